/*
 * Lists a library as its peer would, without running a peer or opening a port. The library's thread
 * scans while the calling thread waits.
 */
#include "lookup_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/library/store/library.h"

#include <errno.h>
#include <unistd.h>

/* The result of a library's first scan. The library's thread writes it. */
struct first_scan {
    struct number_set rfcs; /* every RFC that the scan reported; constant once is_done is set */
    atomic_bool is_done;
};

static void record_rfc(void *arg, uint32_t rfc)
{
    struct first_scan *s = arg;
    if (!s->is_done)
        (void)number_set_add(&s->rfcs, rfc);
}

static void on_added(void *arg, const struct library_doc *doc)
{
    record_rfc(arg, doc->rfc);
}

static void on_scanned(void *arg, size_t documents, size_t left_out)
{
    (void)documents;
    (void)left_out;
    ((struct first_scan *)arg)->is_done = true;
}

static bool await_scan(struct lookup *c, const struct search_context *context,
                       const struct first_scan *s)
{
    lookup_begin_step(c, "scanning the library's files (the results will be cached)");
    while (!s->is_done && !context->is_cancelled(context->arg))
        clock_retry_sleep();
    lookup_begin_step(c, NULL);
    return s->is_done;
}

/* Visits the RFC's text, or else its first other format. */
static void visit_document(struct library *lib, uint32_t rfc,
                           bool (*visit)(void *arg, const struct rfc_entry *e), void *arg)
{
    const struct library_doc *doc = NULL;
    for (enum library_format f = 0; f < LIBRARY_FORMATS && doc == NULL; f++)
        doc = library_get(lib, rfc, f);
    if (doc == NULL)
        return;
    (void)visit(arg, &(struct rfc_entry){.rfc = rfc,
                                         .is_own = true,
                                         .ttl_s = RFC_TTL_S,
                                         .attrs = doc->attrs,
                                         .title = doc->title});
    library_doc_unref(doc);
}

enum di_err lookup_list_local(struct lookup *c, const struct lookup_library *l,
                              bool (*visit)(void *arg, const struct rfc_entry *e), void *arg)
{
    static const struct library_events events = {
        .added = on_added, .removed = record_rfc, .scanned = on_scanned};
    char state[STATE_PATH_SIZE] = "", why[DI_WHY_SIZE];
    const struct library_config cfg = {.dir = l->context.library_dir, .state_dir = state};
    struct library *lib = NULL;
    struct first_scan s = {0};

    if (access(cfg.dir, F_OK) != 0 && errno == ENOENT)
        return DI_OK;
    if (l->context.state_dir == NULL)
        return DI_INVALID;
    enum di_err err = state_library_directory(l->context.state_dir, cfg.dir, state);
    /* If the state directory could not be created, library_open warns and runs without a cache. */
    if (state[0] != '\0')
        err = library_open(&cfg, &events, &s, &lib, why);
    if (err == DI_OK && !await_scan(c, &l->context, &s))
        err = DI_CANCELLED;
    for (size_t i = 0; err == DI_OK && i < s.rfcs.count; i++)
        visit_document(lib, s.rfcs.numbers[i], visit, arg);
    library_close(lib);
    if (s.rfcs.has_failed)
        err = DI_NOMEM;
    number_set_fini(&s.rfcs);
    return err;
}
