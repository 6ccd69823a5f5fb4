/* See own_index.h. The library's thread scans, and the main thread waits for it. */
#include "p2pdi/front/setup/own_index.h"

#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/library/store/library.h"

#include <errno.h>
#include <unistd.h>

#define LONG_US CLOCK_US_PER_S

/* The library's thread writes it. */
struct scan {
    struct number_set rfcs; /* that were listed at some time; constant once the scan is over */
    atomic_bool is_over;
};

static void note_number(void *arg, uint32_t rfc)
{
    struct scan *s = arg;
    if (!s->is_over)
        (void)number_set_add(&s->rfcs, rfc);
}

static void on_added(void *arg, const struct library_doc *doc)
{
    note_number(arg, doc->rfc);
}

static void on_scanned(void *arg, size_t documents, size_t left_out)
{
    (void)documents;
    (void)left_out;
    ((struct scan *)arg)->is_over = true;
}

static bool await_scan(const struct scan *s, struct events *e, const char *library)
{
    int64_t tell_us = clock_mono_us() + LONG_US;
    for (; !s->is_over && signals_exit_code() == 0; clock_nap()) {
        if (clock_mono_us() < tell_us)
            continue;
        events_say(e, "reading the files of %s for this and all later lists; Ctrl-C stops",
                   library);
        tell_us = INT64_MAX;
    }
    return s->is_over;
}

/* Adds the text, else the first other format. */
static void add_row(struct library *lib, uint32_t rfc, struct index_table *out)
{
    const struct library_doc *doc = NULL;
    for (enum library_format f = 0; f < LIBRARY_FORMATS && doc == NULL; f++)
        doc = library_get(lib, rfc, f);
    if (doc == NULL)
        return;
    (void)index_table_add(
        out,
        &(struct rfc_entry){
            .rfc = rfc, .own = true, .ttl_s = RFC_TTL_S, .facts = doc->facts, .title = doc->title});
    library_doc_unref(doc);
}

enum di_err own_index_read(const struct options *o, struct events *e, struct index_table *out,
                           size_t *count)
{
    static const struct library_events events = {
        .added = on_added, .removed = note_number, .scanned = on_scanned};
    char state[STATE_PATH_SIZE] = "", why[256];
    const struct library_config cfg = {.dir = options_text(o, OPT_SHARE), .state = state};
    struct library *lib = NULL;
    struct scan s = {0};

    *count = 0;
    if (access(cfg.dir, F_OK) != 0 && errno == ENOENT)
        return DI_OK;
    if (options_text(o, OPT_STATE) == NULL)
        return DI_INVALID;
    enum di_err err = state_library_directory(options_text(o, OPT_STATE), cfg.dir, state);
    if (state[0] != '\0') /* if it could not be made, the library warns and does without */
        err = library_open(&cfg, &events, &s, &lib, why);
    if (err == DI_OK && !await_scan(&s, e, cfg.dir))
        err = DI_CANCELLED;
    for (size_t i = 0; err == DI_OK && i < s.rfcs.count; i++)
        add_row(lib, s.rfcs.at[i], out);
    if (err == DI_OK)
        *count = library_count(lib);
    library_close(lib);
    out->failed |= s.rfcs.failed;
    number_set_fini(&s.rfcs);
    return err;
}
