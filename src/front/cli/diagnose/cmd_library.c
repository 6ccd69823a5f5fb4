/* `p2pdi library`: lists the files that a peer would not offer, and why. Main thread. */
#include "p2pdi/front/cli/commands.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/setup/setup.h"
#include "p2pdi/front/setup/user_library.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/state/libraries.h"
#include "p2pdi/library/store/foreign.h"
#include "p2pdi/library/store/library.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct excluded_files {
    char **files; /* each entry holds a file name and then the reason, both NUL-terminated */
    size_t count, cap;
    size_t reviewed_count; /* the entries after these are foreign files */
    bool is_incomplete;    /* some files were dropped (out of memory) */
};

static void add_excluded_file(void *arg, const char *name, const char *why)
{
    struct excluded_files *l = arg;

    if (!ARRAY_ROOM(l->files, l->count, l->cap) ||
        asprintf(&l->files[l->count], "%s%c%s", name, '\0', why) < 0)
        l->is_incomplete = true;
    else
        l->count++;
}

static void add_foreign_file(void *arg, const char *name, bool is_text)
{
    struct excluded_files *l = arg;

    for (size_t i = 0; i < l->reviewed_count; i++)
        if (strcmp(l->files[i], name) == 0)
            return;
    add_excluded_file(l, name,
                      is_text ? FOREIGN_WHY "; a peer refuses this directory without --share"
                              : FOREIGN_WHY "; a peer offers it only with --share");
}

static int compare_by_name(const void *a, const void *b)
{
    char *const *x = a, *const *y = b;
    return strcmp(*x, *y);
}

static void format_excluded_file(const struct events *e, const char *file, struct buf *out)
{
    struct left_out l = {.file = file, .why = file + strlen(file) + 1};

    if (e->json) {
        event_format_left_out(out, &l, events_since_start_us(e));
        return;
    }
    /* The reason is sanitised too, since it may contain file names. */
    event_append_clean(out, slice_of(l.file));
    buf_append_str(out, ": ");
    event_append_clean(out, slice_of(l.why));
    buf_append_char(out, '\n');
}

enum cli_exit cmd_library(struct cmd_context *w, struct events *e)
{
    struct excluded_files l = {0};
    struct buf out;
    struct library_offer_counts offer;
    char cache_dir[STATE_PATH_SIZE];
    const char *state = options_text(w->options, OPT_STATE);
    const bool has_cache =
        state != NULL && state_library_path(state, w->library, cache_dir) == DI_OK;

    buf_init(&out, EVENTS_RESULT_MAX);
    enum di_err err = library_review(w->library, has_cache ? cache_dir : NULL, NULL,
                                     add_excluded_file, &l, &offer);
    l.reviewed_count = l.count;
    if (err == DI_OK && !user_library_is_chosen(w, w->library))
        (void)foreign_walk(w->library, user_library_is_exempt(w, w->library), add_foreign_file, &l);
    offer.document_count -= DI_MIN(l.count - l.reviewed_count, offer.document_count);
    if (l.count > 0)
        qsort(l.files, l.count, sizeof(l.files[0]), compare_by_name);
    for (size_t i = 0; i < l.count; i++) {
        format_excluded_file(e, l.files[i], &out);
        free(l.files[i]);
    }
    free(l.files);
    if (err == DI_OK)
        err = l.is_incomplete ? DI_NOMEM : buf_status(&out);
    if (err == DI_OK) {
        struct peer_event ev = {.kind = PEER_EV_LIBRARY,
                                .at_us = clock_mono_us(),
                                .documents = offer.document_count,
                                .files = l.count};
        events_print_result(e, &out);
        events_on_peer_event(e, &ev);
    } else {
        struct problem p;
        setup_describe_library_error(w, "read", err, &p);
        events_report_problem(e, &p);
    }
    buf_fini(&out);
    return err == DI_OK ? CLI_EXIT_OK : CLI_EXIT_OPEN;
}
