/* Gathers what this library and the other peers know about one RFC. Runs on the calling thread. */
#include "lookup_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/cite/draft.h"
#include "p2pdi/rfc/metadata/first_page.h"

#include <string.h>

static const enum info_list reference_lists[] = {[RFC_REFERENCE_UNCLASSIFIED] = INFO_UNDIVIDED,
                                                 [RFC_NORMATIVE] = INFO_NORMATIVE,
                                                 [RFC_INFORMATIVE] = INFO_INFORMATIVE};

static enum di_err add_sections_and_references(struct rfc_info *info, const struct rfc_text *t)
{
    for (const struct rfc_section *s = t->sections; s < t->sections + t->section_count; s++) {
        if (!ARRAY_ROOM(info->sections, info->section_count, info->section_cap))
            return DI_NOMEM;
        struct info_section *own = &info->sections[info->section_count++];
        (void)text_sanitise(own->number, sizeof own->number, slice_of(s->number));
        (void)text_sanitise(own->title, sizeof own->title, slice_of(s->title));
    }
    for (size_t i = 0; i < t->reference_count; i++) {
        const struct rfc_reference *r = &t->references[i];
        if (r->rfc != 0 && r->rfc != t->rfc)
            (void)number_set_add(&info->related_rfcs[reference_lists[r->kind]], r->rfc);
    }
    return DI_OK;
}

enum di_err search_gather_draft_info(uint32_t number, struct rfc_info *out)
{
    const struct slice bytes = slice_of(draft_text(number));
    struct rfc_text *t = NULL;
    out->card.rfc = number;
    out->has_text = out->has_errata = true;
    const struct slice head = {bytes.p, DI_MIN(bytes.n, (size_t)TITLE_HEAD_BYTES)};
    enum di_err err = rfc_card_from_first_page(head, &out->card);
    char *name = strstr(out->card.title, " draft-"); /* the draft's name follows the title */
    if (name != NULL)
        *name = '\0';
    /* A draft has no status, whatever its first page claims. */
    out->card.status = RFC_STATUS_UNKNOWN;
    for (enum rfc_relation r = 0; r < RFC_RELATION_COUNT; r++)
        for (size_t i = 0; i < out->card.relatives[r].count; i++)
            (void)number_set_add(&out->related_rfcs[r], out->card.relatives[r].rfcs[i]);
    if (err == DI_OK)
        err = rfc_text_new(number, bytes, &t);
    if (err == DI_OK)
        err = add_sections_and_references(out, t);
    rfc_text_free(t);
    return err;
}

static enum di_err read_text(struct cards *cards, struct rfc_info *info)
{
    struct rfc_text *t = NULL;
    struct buf file;
    enum di_err err = DI_OK;
    const struct search_context *context = cards_context(cards);
    const enum trust_result verdict = cards_verify_text(cards, info->card.rfc);
    buf_init(&file, INFO_TEXT_MAX);
    info->has_text =
        verdict != TRUST_DIFFERS && cards_read_text(cards, info->card.rfc, &file) == DI_OK;
    info->is_truncated = file.len == INFO_TEXT_MAX;
    info->is_unchecked |= info->has_text && verdict != TRUST_OK;
    if (info->has_text)
        err =
            rfc_text_new_cancellable(info->card.rfc, buf_slice(&file),
                                     (struct rfc_cancel){context->is_cancelled, context->arg}, &t);
    if (t != NULL)
        err = add_sections_and_references(info, t);
    rfc_text_free(t);
    buf_fini(&file);
    return err;
}

bool search_add_info_erratum(struct rfc_info *info, const struct rfc_erratum *e)
{
    if (!ARRAY_ROOM(info->errata, info->erratum_count, info->erratum_cap))
        return false;
    struct info_erratum *own = &info->errata[info->erratum_count++];
    *own = (struct info_erratum){.id = e->id, .state = e->state, .is_technical = e->is_technical};
    (void)text_sanitise(own->section, sizeof own->section, slice_of(e->section));
    return true;
}

static bool add_erratum(void *info, const struct rfc_erratum *e)
{
    return search_add_info_erratum(info, e);
}

static enum di_err add_local_info(const struct search_sources *s, uint32_t rfc,
                                  struct rfc_info *info)
{
    (void)cards_get(s->cards, rfc, &info->card);
    info->absence = cards_absence(s->cards, rfc);
    info->has_rfc_index = cards_index_date_s(s->cards) != 0;
    for (enum rfc_relation r = 0; r < RFC_RELATION_COUNT; r++)
        for (size_t i = 0; i < info->card.relatives[r].count; i++) {
            (void)number_set_add(&info->related_rfcs[r], info->card.relatives[r].rfcs[i]);
            info->is_unchecked |=
                cards_is_card_unchecked(s->cards, info->card.relatives[r].rfcs[i]);
        }
    info->has_errata = cards_each_erratum(s->cards, rfc, add_erratum, info);
    const bool uses_errata = info->has_errata || info->erratum_count > 0;
    info->is_unchecked |=
        cards_is_card_unchecked(s->cards, rfc) ||
        (s->is_trusting && uses_errata && !cards_are_signed(s->cards, CARDS_ERRATA));
    if (s->fulltext != NULL)
        fulltext_list_citers(s->fulltext, rfc, &info->related_rfcs[INFO_CITED_BY]);
    if (s->skips_text)
        return DI_OK;
    return read_text(s->second_library != NULL ? s->second_library->cards : s->cards, info);
}

/* Fills in what a card from a first page is missing. */
static void complete_card(struct rfc_card *card, const struct rfc_card *other)
{
    card->status = briefs_better_status(card->status, other->status);
    if (card->year == 0) {
        card->year = other->year;
        card->month = other->month;
        card->day = other->day;
    }
    if (card->series == RFC_SERIES_NONE) {
        card->series = other->series;
        card->series_number = other->series_number;
    }
}

/*
 * Fills in what is missing in `info` from a peer's response. Arrays are swapped, so the caller
 * still frees `theirs`.
 */
static void merge_info(const struct search_sources *s, struct rfc_info *info,
                       struct rfc_info *theirs, bool is_index_signed)
{
    struct rfc_info own = *info;
    if (own.card.title[0] == '\0')
        info->card = theirs->card;
    else if (!s->is_trusting)
        complete_card(&info->card, &theirs->card);
    if (own.absence == RFC_NOT_ABSENT && !s->is_trusting)
        info->absence = theirs->absence;
    for (enum info_list l = 0; l < INFO_LIST_COUNT; l++) {
        bool is_from_text = l == INFO_NORMATIVE || l == INFO_INFORMATIVE || l == INFO_UNDIVIDED;
        bool is_decided = is_index_signed && l <= INFO_UPDATED_BY;
        if (l != INFO_CURRENT && !is_decided && !(is_from_text && own.has_text))
            number_set_add_all(&info->related_rfcs[l], &theirs->related_rfcs[l]);
    }
    if (!own.has_text && theirs->has_text) {
        info->has_text = true;
        info->sections = theirs->sections;
        info->section_count = info->section_cap = theirs->section_count;
        theirs->sections = own.sections;
    }
    if (!own.has_errata && (theirs->has_errata || theirs->erratum_count > own.erratum_count)) {
        info->has_errata = theirs->has_errata;
        info->errata = theirs->errata;
        info->erratum_count = info->erratum_cap = theirs->erratum_count;
        theirs->errata = own.errata;
    }
}

/* Counts the items in `info`, so that the caller can detect whether merge_info added any. */
static size_t count_known_items(const struct rfc_info *info)
{
    size_t count = 0;
    if (info->card.title[0] != '\0')
        count++;
    if (info->has_text)
        count++;
    if (info->has_errata)
        count++;
    count += info->erratum_count;
    for (enum info_list l = 0; l < INFO_LIST_COUNT; l++)
        count += info->related_rfcs[l].count;
    return count;
}

static void add_successors(struct rfc_info *info, const struct lineage *lineage)
{
    lineage_list_direct(lineage, info->card.rfc, LINEAGE_LATER,
                        &info->related_rfcs[INFO_OBSOLETED_BY]);
    lineage_find_current(lineage, info->card.rfc, &info->related_rfcs[INFO_CURRENT]);
}

static void add_peer_info(const struct search_sources *s, struct rfc_info *info,
                          struct lineage *lineage)
{
    struct remote_peers *o = s->peers;
    struct number_set held = {0};
    uint32_t rfc = info->card.rfc;
    char path[REMOTE_PATH_SIZE];
    const bool is_index_signed = s->cards != NULL && cards_are_signed(s->cards, CARDS_INDEX);
    const size_t local_items = count_known_items(info);
    /*
     * With a partial index `held` stays empty, so that the peers also report which local texts cite
     * the RFC.
     */
    if (s->cards != NULL && !s->is_index_partial)
        cards_list_texts(s->cards, &held);
    if (!s->skips_text && !info->has_text && number_set_has(&held, rfc))
        number_set_fini(&held); /* the local copy is unusable, so ask its other holders */
    page_kind_write_path(PAGE_KIND_INFO, rfc, path);
    const bool has_local_result =
        info->card.title[0] != '\0' && (s->skips_text || !s->is_index_partial);
    remote_peers_query_needed(o, &held, has_local_result, slice_of(path));
    for (struct remote_peer *p = o->items; p < o->items + o->count; p++) {
        struct rfc_info theirs;
        if (!is_index_signed && (p->state == REMOTE_RESPONDED || p->state == REMOTE_NOT_NEEDED)) {
            lineage_add_all(lineage, &p->holdings.lineage);
            info->has_peer_lineage |= p->holdings.index_date_s != 0;
        }
        if (p->state != REMOTE_RESPONDED)
            continue;
        if (search_json_read_info(buf_slice(&p->response), &theirs) && theirs.card.rfc == rfc)
            merge_info(s, info, &theirs, is_index_signed);
        else
            p->state = REMOTE_SILENT;
        info->has_rfc_index |= p->state == REMOTE_RESPONDED && p->holdings.index_date_s != 0;
        rfc_info_fini(&theirs);
    }
    struct number_set own_current = info->related_rfcs[INFO_CURRENT];
    info->related_rfcs[INFO_CURRENT] = (struct number_set){0};
    add_successors(info, lineage);
    bool has_more = count_known_items(info) != local_items;
    for (size_t i = 0; i < own_current.count; i++)
        has_more |= !number_set_has(&info->related_rfcs[INFO_CURRENT], own_current.numbers[i]);
    info->is_unchecked |= has_more && s->is_trusting;
    number_set_fini(&own_current);
    number_set_fini(&held);
}

static void mark_obsolete_references(struct rfc_info *info, const struct lineage *lineage)
{
    for (size_t k = 0; k < ARRAY_COUNT(reference_lists); k++) {
        const struct number_set *list = &info->related_rfcs[reference_lists[k]];
        for (size_t i = 0; i < list->count; i++)
            if (lineage_is_obsolete(lineage, list->numbers[i]))
                (void)number_set_add(&info->obsolete_references, list->numbers[i]);
    }
}

enum di_err search_gather_rfc_info(const struct search_sources *s, uint32_t rfc,
                                   struct rfc_info *out)
{
    struct lineage lineage = {0};
    enum di_err err = DI_OK;
    memset(out, 0, sizeof *out);
    out->card.rfc = rfc;
    if (s->cards != NULL) {
        lineage_add_all(&lineage, cards_lineage(s->cards));
        err = add_local_info(s, rfc, out);
        add_successors(out, &lineage);
    }
    if (err == DI_OK)
        err = search_sources_status(s);
    if (err == DI_OK && s->peers != NULL)
        add_peer_info(s, out, &lineage);
    mark_obsolete_references(out, &lineage);
    lineage_fini(&lineage);
    bool is_known = out->has_text || out->card.title[0] != '\0' || out->erratum_count > 0;
    for (enum info_list l = 0; l < INFO_LIST_COUNT; l++) {
        is_known |= out->related_rfcs[l].count > 0;
        if (out->related_rfcs[l].has_failed)
            err = DI_NOMEM;
    }
    /*
     * Other RFCs may cite a number that was never issued, and a team may use such a number for a
     * private document. That document has a title, unlike a mirror's "never issued" placeholder.
     */
    if (out->absence == RFC_NOT_ISSUED ? out->card.title[0] != '\0' : out->has_text)
        out->absence = RFC_NOT_ABSENT;
    return err == DI_OK && (!is_known || out->absence == RFC_NOT_ISSUED) ? DI_NOT_FOUND : err;
}
