/* Loads the later RFCs, and collects the results of section_match.c and mentions.c. Pure. */
#include "p2pdi/rfc/compare/later_rfcs.h"

#include "p2pdi/rfc/compare/mentions.h"
#include "section_match.h"

#include <stdlib.h>

#define TEXT_MAX ((size_t)16 << 20)

enum di_err rfc_findings_load_text(uint32_t rfc, rfc_read_fn *read, void *arg,
                                   struct rfc_cancel cancel, struct rfc_text **out)
{
    struct buf bytes;

    *out = NULL;
    buf_init(&bytes, TEXT_MAX);

    enum di_err err = read(arg, rfc, &bytes);

    if (err == DI_OK)
        err = rfc_text_new_cancellable(rfc, buf_slice(&bytes), cancel, out);
    buf_fini(&bytes);
    return err == DI_CANCELLED || err == DI_NOMEM ? err : DI_OK;
}

static enum di_err add_successors(struct rfc_notes *notes, const struct rfc_text *t,
                                  rfc_read_fn *read, void *arg)
{
    struct section_match *m = section_match_new(t->rfc);
    enum di_err err = m == NULL ? DI_NOMEM : section_match_add(m, t);
    bool has_all_texts = true;

    for (size_t i = 0; i < notes->current_replacements.count && err == DI_OK; i++) {
        struct rfc_text *later = NULL;

        err = rfc_findings_load_text(notes->current_replacements.rfcs[i], read, arg, t->cancel,
                                     &later);
        has_all_texts = has_all_texts && later != NULL;
        if (later != NULL)
            err = section_match_add(m, later);
        rfc_text_free(later);
    }
    if (err == DI_OK)
        err = section_match_find(m, has_all_texts, notes);
    section_match_free(m);
    return err == DI_LIMIT ? DI_OK : err;
}

/* The best mention in a later RFC of each section of `text`. */
struct section_mentions {
    const struct rfc_text *text;
    struct rfc_mention *best_mentions;
};

static void record_mention(void *arg, const char *number, struct rfc_mention mention)
{
    const struct section_mentions *named = arg;
    const struct rfc_section *s = rfc_text_find_section(named->text, number);

    if (s != NULL)
        rfc_mention_keep_better(&named->best_mentions[s - named->text->sections], mention);
}

static enum di_err add_update_findings(struct rfc_notes *notes, const struct rfc_text *t,
                                       const struct rfc_text *later)
{
    struct section_mentions named = {t, calloc(t->section_count + 1, sizeof(*named.best_mentions))};
    bool has_room = named.best_mentions != NULL;

    if (has_room)
        rfc_mentions_find(later, t->rfc, record_mention, &named);
    for (size_t i = 0; i < t->section_count && has_room; i++)
        if (named.best_mentions[i].weight != RFC_MENTION_NONE) {
            const struct rfc_finding f =
                rfc_finding_make(later, named.best_mentions[i].section, RFC_FINDING_UPDATE, i);

            has_room = rfc_notes_add_finding(notes, &f);
        }
    free(named.best_mentions);
    return has_room ? DI_OK : DI_NOMEM;
}

static int compare_findings(const void *x, const void *y)
{
    const struct rfc_finding *a = x, *b = y;

    if (a->old_section != b->old_section)
        return a->old_section < b->old_section ? -1 : 1;
    if (a->kind != b->kind)
        return a->kind < b->kind ? -1 : 1;
    if (a->rank != b->rank)
        return a->rank < b->rank ? -1 : 1;
    if (a->rfc != b->rfc)
        return a->rfc < b->rfc ? -1 : 1;
    return 0;
}

enum di_err rfc_findings_add(struct rfc_notes *notes, const struct rfc_text *t, unsigned kinds,
                             rfc_read_fn *read, void *arg)
{
    const size_t updates = (kinds & RFC_FINDING_UPDATE) != 0 ? notes->updated_by.count : 0;
    enum di_err err = DI_OK;

    if (t->section_count == 0)
        return DI_OK;
    if ((kinds & RFC_FINDING_SUCCESSOR) != 0 && notes->current_replacements.count > 0)
        err = add_successors(notes, t, read, arg);
    for (size_t i = 0; i < updates && err == DI_OK; i++) {
        struct rfc_text *later = NULL;

        err = rfc_findings_load_text(notes->updated_by.rfcs[i], read, arg, t->cancel, &later);
        if (later != NULL)
            err = add_update_findings(notes, t, later);
        rfc_text_free(later);
    }
    if (notes->finding_count > 0)
        qsort(notes->findings, notes->finding_count, sizeof(*notes->findings), compare_findings);
    return err;
}
