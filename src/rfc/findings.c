/* See findings.h. */
#include "p2pdi/rfc/findings.h"

#include "moves.h"

#include <stdlib.h>

#define TEXT_MAX ((size_t)16 << 20)

enum di_err rfc_findings_read(uint32_t rfc, rfc_read_fn *read, void *arg, struct rfc_cancel cancel,
                              struct rfc_text **out)
{
    struct buf bytes;

    *out = NULL;
    buf_init(&bytes, TEXT_MAX);

    enum di_err err = read(arg, rfc, &bytes);

    if (err == DI_OK)
        err = rfc_text_new_cancellable(rfc, (struct slice){buf_bytes(&bytes), bytes.len}, cancel,
                                       out);
    buf_fini(&bytes);
    return err == DI_CANCELLED || err == DI_NOMEM ? err : DI_OK;
}

static enum di_err add_successors(struct rfc_notes *notes, const struct rfc_text *t,
                                  rfc_read_fn *read, void *arg)
{
    struct moves *m = moves_new(t->rfc);
    enum di_err err = m == NULL ? DI_NOMEM : moves_add(m, t);
    bool is_whole = true;

    for (size_t i = 0; i < notes->current.count && err == DI_OK; i++) {
        struct rfc_text *later = NULL;

        err = rfc_findings_read(notes->current.rfcs[i], read, arg, t->cancel, &later);
        is_whole = is_whole && later != NULL;
        if (later != NULL)
            err = moves_add(m, later);
        rfc_text_free(later);
    }
    if (err == DI_OK)
        err = moves_find(m, is_whole, notes);
    moves_free(m);
    return err == DI_LIMIT ? DI_OK : err;
}

/* Takes for each section of t the last place that names it: an introduction only sums up. */
static enum di_err add_update(struct rfc_notes *notes, const struct rfc_text *t,
                              const struct rfc_text *later)
{
    bool *is_named = calloc(t->section_count + 1, sizeof(*is_named));
    bool has_room = is_named != NULL;

    for (size_t i = later->link_count; i-- > 0 && has_room;) {
        const struct rfc_link *link = &later->links[i];
        const struct rfc_section *s =
            link->rfc == t->rfc ? rfc_text_section(t, link->section) : NULL;

        if (s == NULL || is_named[s - t->sections] ||
            later->lines[link->line].part > RFC_PART_ABSTRACT)
            continue;

        const struct rfc_finding f = rfc_finding_of(later, rfc_text_section_at(later, link->line),
                                                    RFC_FINDING_UPDATE, (size_t)(s - t->sections));

        is_named[f.from] = true;
        has_room = rfc_notes_add_finding(notes, &f);
    }
    free(is_named);
    return has_room ? DI_OK : DI_NOMEM;
}

static int compare_findings(const void *x, const void *y)
{
    const struct rfc_finding *a = x, *b = y;

    if (a->from != b->from)
        return a->from < b->from ? -1 : 1;
    if (a->kind != b->kind)
        return a->kind < b->kind ? -1 : 1;
    return (a->rfc > b->rfc) - (a->rfc < b->rfc);
}

enum di_err rfc_findings_add(struct rfc_notes *notes, const struct rfc_text *t, unsigned kinds,
                             rfc_read_fn *read, void *arg)
{
    const size_t updates = (kinds & RFC_FINDING_UPDATE) != 0 ? notes->updated_by.count : 0;
    enum di_err err = DI_OK;

    if (t->section_count == 0)
        return DI_OK;
    if ((kinds & RFC_FINDING_SUCCESSOR) != 0 && notes->current.count > 0)
        err = add_successors(notes, t, read, arg);
    for (size_t i = 0; i < updates && err == DI_OK; i++) {
        struct rfc_text *later = NULL;

        err = rfc_findings_read(notes->updated_by.rfcs[i], read, arg, t->cancel, &later);
        if (later != NULL)
            err = add_update(notes, t, later);
        rfc_text_free(later);
    }
    if (notes->finding_count > 0)
        qsort(notes->findings, notes->finding_count, sizeof(*notes->findings), compare_findings);
    return err;
}
