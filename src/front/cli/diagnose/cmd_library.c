/* `p2pdi library`: lists the files that a peer would not offer, and why. Main thread. */
#include "p2pdi/front/cli/commands.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/setup/setup.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/library/store/library.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct review {
    char **files; /* each "NAME NUL REASON NUL" */
    size_t count, cap;
    bool failed; /* some files are missing for lack of memory */
};

static void add(void *arg, const char *name, const char *why)
{
    struct review *l = arg;

    if (!ARRAY_ROOM(l->files, l->count, l->cap) ||
        asprintf(&l->files[l->count], "%s%c%s", name, '\0', why) < 0)
        l->failed = true;
    else
        l->count++;
}

static int by_name(const void *a, const void *b)
{
    char *const *x = a, *const *y = b;
    return strcmp(*x, *y);
}

static void format(const struct events *e, const char *file, struct buf *out)
{
    struct left_out l = {.file = file, .why = file + strlen(file) + 1};

    if (e->json) {
        event_format_left_out(out, &l, events_since_start_us(e));
        return;
    }
    /* The reason is cleaned too, since it may contain file names. */
    event_append_clean(out, slice_of(l.file));
    buf_append_str(out, ": ");
    event_append_clean(out, slice_of(l.why));
    buf_append_char(out, '\n');
}

enum cli_exit cmd_library(struct cmd_context *w, struct events *e)
{
    struct review l = {0};
    struct buf out;
    struct library_offer offer;

    buf_init(&out, EVENTS_RESULT_MAX);
    enum di_err err = library_review(w->library, NULL, add, &l, &offer);
    if (l.count > 0)
        qsort(l.files, l.count, sizeof(l.files[0]), by_name);
    for (size_t i = 0; i < l.count; i++) {
        format(e, l.files[i], &out);
        free(l.files[i]);
    }
    free(l.files);
    if (err == DI_OK)
        err = l.failed ? DI_NOMEM : buf_status(&out);
    if (err == DI_OK) {
        struct peer_event ev = {.kind = PEER_EV_LIBRARY,
                                .at_us = clock_mono_us(),
                                .documents = offer.documents,
                                .files = l.count};
        events_result(e, &out);
        events_peer(e, &ev);
    } else {
        struct problem p;
        setup_library_failed(w, "read", err, &p);
        events_problem(e, &p);
    }
    buf_fini(&out);
    return err == DI_OK ? CLI_EXIT_OK : CLI_EXIT_OPEN;
}
