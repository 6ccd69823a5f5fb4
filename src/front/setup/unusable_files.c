/* Finds the files that a library excludes, and reports why. Any thread. */
#include "p2pdi/front/setup/unusable_files.h"

#include "p2pdi/library/store/library.h"
#include "p2pdi/library/store/update_marker.h"

#include <string.h>

struct unusable_files {
    const char *wanted_name; /* NULL matches any file */
    size_t count;
    char example_name[200], example_why[UNUSABLE_WHY_SIZE];
};

/* Counts an unusable file, and keeps one as an example, preferably one with "rfc" in its name. */
static void record_unusable(void *arg, const char *name, const char *why)
{
    struct unusable_files *r = arg;

    if (r->wanted_name != NULL && strcmp(name, r->wanted_name) != 0)
        return;
    if (r->count++ > 0 && strcasestr(r->example_name, "rfc") != NULL)
        return;
    (void)text_sanitise(r->example_name, sizeof r->example_name, slice_of(name));
    (void)text_sanitise(r->example_why, sizeof r->example_why, slice_of(why));
}

void unusable_files_report(struct events *e, const char *dir)
{
    struct unusable_files r = {0};
    struct library_offer_counts offer;

    if (library_has_usable_text(dir))
        return;
    const enum di_err err = library_review(dir, NULL, NULL, record_unusable, &r, &offer);

    if (err != DI_OK && err != DI_NOT_FOUND)
        events_info(e, "p2pdi: cannot read %s: %s", dir, state_dir_error_text(dir, err));
    if (err != DI_OK || offer.text_count > 0)
        return;
    if (offer.document_count > 0 && !library_is_updating(dir))
        events_info(e,
                    "p2pdi: %s contains RFCs only as PDF, HTML or XML, but p2pdi needs text files "
                    "such as rfc8609.txt; run `p2pdi update`%s to download them",
                    dir, events_options_reminder(e, "p2pdi update").text);
    if (r.count == 1)
        events_info(e, "p2pdi: %s contains an unusable file, %s: %s", dir, r.example_name,
                    r.example_why);
    else if (r.count > 1)
        events_info(e,
                    "p2pdi: %s contains %zu files that cannot be used, such as %s: %s\n"
                    "  try: p2pdi library --share %s to list them",
                    dir, r.count, r.example_name, r.example_why, shell_quote_path(dir, "DIR").text);
}

bool unusable_files_find(const char *library, const char *name, char why[UNUSABLE_WHY_SIZE])
{
    struct unusable_files r = {.wanted_name = name};
    struct library_offer_counts offer;
    const enum di_err err = library_review(library, NULL, name, record_unusable, &r, &offer);

    memcpy(why, r.example_why, sizeof r.example_why);
    return err == DI_OK && r.count > 0;
}
