/* Assembles one RFC: text, metadata, errata and findings. Runs on the calling thread. */
#include "lookup_impl.h"
#include "unsearched.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/cite/draft.h"

#include <stdlib.h>

/* ---- the text -------------------------------------------------------------------------------- */

static bool is_fatal(enum di_err err)
{
    return err == DI_CANCELLED || err == DI_NOMEM;
}

static enum di_err add_bytes(struct lookup *c, struct lookup_rfc *doc)
{
    const enum lookup_library_id first = c->cfg.is_for_web_page ? LOOKUP_SECOND : LOOKUP_FIRST;
    const unsigned parts = doc->loaded_parts & LOOKUP_NOTES ? CARDS_ALL : CARDS_INDEX | CARDS_TEXTS;
    buf_init(&doc->bytes, SIZE_MAX / 2); /* the library and the download enforce their own limits */
    doc->text_err = lookup_read_local_text(c, first, parts, doc->rfc, &doc->bytes);
    if (doc->text_err == DI_OK && c->cfg.may_cache_signed_metadata &&
        !cards_is_in_signed_list(doc->rfc)) {
        /* Selecting the library may download a signed list, so read and verify the text again. */
        (void)lookup_select_for_rfc(c, doc->rfc);
        doc->text_err = lookup_read_local_text(c, first, parts, doc->rfc, &doc->bytes);
    }
    if (doc->text_err == DI_NOT_FOUND || doc->text_err == DI_IO) {
        buf_clear(&doc->bytes);
        const enum di_err err = lookup_fetch_text(c, doc->rfc, &doc->bytes);
        doc->is_from_peer = err == DI_OK;
        if (err != DI_NOT_FOUND)
            doc->text_err = err;
    } else if (doc->text_err != DI_OK && doc->text_err != DI_LIMIT) {
        return doc->text_err; /* the library cannot be read */
    }
    doc->signed_status = lookup_signed_status(doc->rfc);
    return is_fatal(doc->text_err) ? doc->text_err : DI_OK;
}

static enum di_err add_text(struct lookup *c, struct lookup_rfc *doc)
{
    const struct search_context *context = &c->current_library->context;
    if (doc->text_err != DI_OK)
        return DI_OK;
    doc->text_err = rfc_text_new_cancellable(
        doc->rfc, buf_slice(&doc->bytes), (struct rfc_cancel){context->is_cancelled, context->arg},
        &doc->text);
    doc->shown_text = doc->text;
    return is_fatal(doc->text_err) ? doc->text_err : DI_OK;
}

/* ---- the metadata ---------------------------------------------------------------------------- */

/*
 * Takes the errata from the peers' notes. A peer with errata.json sends these even if it sends no
 * info, because it cannot search or knows nothing else about the RFC.
 */
static void add_errata_from_notes(struct lookup *c, struct rfc_info *info)
{
    struct rfc_notes notes = {0};
    if (!c->remote->has_no_errata && lookup_find_notes(c, info->card.rfc, false, &notes) == DI_OK)
        info->has_errata = notes.has_errata;
    c->remote->has_no_errata = !notes.has_errata && notes.errata_count == 0;
    for (size_t i = 0; i < notes.errata_count; i++)
        if (!search_add_info_erratum(info, &notes.errata[i]))
            info->has_errata = false;
    info->is_unchecked |= c->is_trusting && (info->has_errata || info->erratum_count > 0);
    c->gap_flags->are_errata_unknown |= !info->has_errata;
    rfc_notes_fini(&notes);
}

static enum di_err add_info(struct lookup *c, struct lookup_rfc *doc)
{
    doc->info_err = lookup_find_info(c, doc->rfc, doc->loaded_parts & LOOKUP_CONTENTS, &doc->info);
    if (doc->info_err == DI_OK && c->remote != NULL && !doc->info.has_errata &&
        doc->info.erratum_count == 0)
        add_errata_from_notes(c, &doc->info);
    if (doc->info_err == DI_OK)
        unsearched_record(c); /* those RFCs may cite this one */
    return doc->info_err == DI_NOT_FOUND || doc->info_err == DI_BUSY ? DI_OK : doc->info_err;
}

static enum di_err add_absence(struct lookup *c, struct lookup_rfc *doc)
{
    if (doc->info.absence == RFC_NOT_ABSENT)
        doc->info.absence = lookup_find_absence(c, doc->rfc);
    return DI_OK;
}

static enum di_err query_citers(struct lookup *c, void *arg)
{
    struct rfc_info *info = arg;
    struct lookup_library *l = c->current_library;
    enum di_err err = lookup_open_index(c, l);
    /* The other metadata is already a usable result, so do not wait for another index writer. */
    if (err == DI_OK && lookup_has_unsearched_texts(l, c->remote) &&
        lookup_may_build_index(c, l, true))
        err = lookup_build_index(c, l);
    c->gap_flags->is_index_incomplete = lookup_has_unsearched_texts(l, c->remote);
    if (err == DI_OK && l->sources.fulltext != NULL)
        fulltext_list_citers(l->sources.fulltext, info->card.rfc,
                             &info->related_rfcs[INFO_CITED_BY]);
    return err;
}

static enum di_err add_citers(struct lookup *c, struct lookup_rfc *doc)
{
    (void)lookup_select_for_rfc(c, doc->rfc);
    return lookup_run_query(c, CARDS_ALL, query_citers, &doc->info);
}

static enum di_err add_notes(struct lookup *c, struct lookup_rfc *doc)
{
    const enum di_err err = lookup_find_notes(c, doc->rfc, doc->is_from_peer, &doc->notes);
    c->gap_flags->are_errata_unknown |= !doc->notes.has_errata;
    lookup_record_standing(c, rfc_notes_standing(&doc->notes), doc->notes.has_index);
    if ((doc->shown_text != NULL || (doc->loaded_parts & LOOKUP_BYTES) != 0) &&
        !cards_is_in_signed_list(doc->rfc))
        c->gap_flags->unlisted_rfc = doc->rfc;
    return err;
}

static enum di_err add_brief_notes(struct lookup *c, struct lookup_rfc *doc)
{
    if (doc->loaded_parts & LOOKUP_NOTES)
        return DI_OK;
    const enum di_err err = lookup_find_standing(c, doc->rfc, &doc->notes);
    lookup_record_standing(c, rfc_notes_standing(&doc->notes), doc->notes.has_index);
    return err;
}

static void add_relatives(struct number_set *to, const struct rfc_relatives *more)
{
    for (size_t i = 0; i < more->count; i++)
        (void)number_set_add(to, more->rfcs[i]);
}

/* Does a local library, or a peer that has just sent notes, have an rfc-index.txt? */
static bool is_any_rfc_index_known(const struct lookup *c)
{
    for (size_t i = 0; i < ARRAY_COUNT(c->libraries); i++)
        if (lookup_has_rfc_index(&c->libraries[i]))
            return true;
    return c->gap_flags->peer_index_date_s != 0;
}

/* Returns the cards of the library that has an rfc-index.txt, or NULL. */
static struct cards *open_index_cards(struct lookup *c)
{
    lookup_select_for_rfc_index(c, CARDS_INDEX);
    if (!lookup_has_rfc_index(c->current_library) ||
        lookup_run_query(c, CARDS_INDEX | CARDS_TEXTS, NULL, NULL) != DI_OK)
        return NULL;
    return c->current_library->sources.cards;
}

/*
 * Looks up the standing of each reference, for info that came without the lineage of an index. Asks
 * the peers only about the references that a local index does not list.
 */
static enum di_err add_obsolete_references(struct lookup *c, struct lookup_rfc *doc)
{
    const struct number_set *lists = doc->info.related_rfcs;
    struct number_set all = {0};
    enum di_err err = DI_OK;
    number_set_add_all(&all, &lists[INFO_NORMATIVE]);
    number_set_add_all(&all, &lists[INFO_INFORMATIVE]);
    number_set_add_all(&all, &lists[INFO_UNDIVIDED]);
    struct cards *cards = open_index_cards(c);
    for (size_t i = all.count; cards != NULL && i > 0; i--) {
        const uint32_t rfc = all.numbers[i - 1];
        struct rfc_card card;
        if (!cards_get(cards, rfc, &card) || card.year == 0)
            continue;
        if (lineage_is_obsolete(cards_lineage(cards), rfc))
            (void)number_set_add(&doc->info.obsolete_references, rfc);
        number_set_remove(&all, rfc);
    }
    lookup_expect(c, LOOKUP_EXPECT_STANDING, all.numbers, all.count);
    for (size_t i = 0; i < all.count && err == DI_OK; i++) {
        struct rfc_notes notes = {0};
        err = lookup_find_standing(c, all.numbers[i], &notes);
        if (rfc_notes_standing(&notes) == RFC_STANDING_OBSOLETE)
            (void)number_set_add(&doc->info.obsolete_references, all.numbers[i]);
        rfc_notes_fini(&notes);
    }
    number_set_fini(&all);
    return err;
}

/*
 * Determines whether the RFC is obsolete or updated. The holders that sent the info may not have
 * rfc-index.txt, so this also uses the notes, which any peer can send.
 */
static enum di_err add_standing(struct lookup *c, struct lookup_rfc *doc)
{
    struct rfc_info *info = &doc->info;
    struct number_set *lists = info->related_rfcs;
    enum di_err err = DI_OK;
    if (doc->info_err != DI_OK)
        return DI_OK;
    if (!info->has_rfc_index && c->remote != NULL && (doc->loaded_parts & LOOKUP_NOTES) == 0) {
        doc->loaded_parts |= LOOKUP_NOTES;
        err = add_notes(c, doc);
    }
    if (err == DI_OK && (doc->loaded_parts & LOOKUP_OBSOLETE_REFERENCES) != 0 &&
        !info->has_rfc_index && !info->has_peer_lineage && is_any_rfc_index_known(c))
        err = add_obsolete_references(c, doc);
    if (!info->has_rfc_index && doc->notes.has_index) {
        number_set_fini(&lists[INFO_CURRENT]);
        add_relatives(&lists[INFO_CURRENT], &doc->notes.current_replacements);
        add_relatives(&lists[INFO_UPDATED_BY], &doc->notes.updated_by);
        info->has_rfc_index = true;
        info->is_unchecked |= c->is_trusting;
    }
    const size_t successors = lists[INFO_OBSOLETED_BY].count + lists[INFO_CURRENT].count;
    info->has_rfc_index &= info->card.year != 0;
    info->standing =
        rfc_standing_of(successors > 0, lists[INFO_UPDATED_BY].count > 0, info->has_rfc_index);
    lookup_record_standing(c, info->standing, info->has_rfc_index);
    return err;
}

static enum di_err add_erratum_places(struct lookup *c, struct lookup_rfc *doc)
{
    const struct rfc_notes *n = &doc->notes;
    (void)c;
    if (doc->shown_text == NULL)
        return DI_OK;
    return rfc_errata_place(doc->shown_text, n->errata, n->errata_count, &doc->erratum_places);
}

/* ---- the findings ---------------------------------------------------------------------------- */

struct later_texts {
    struct lookup *lookup;
    struct rfc_relatives missing_updaters; /* optional texts that could not be downloaded */
};

/*
 * Downloads the updating RFCs that are not held locally. This is done in parallel, since sequential
 * downloads from distant peers would take minutes.
 */
static enum di_err download_updating_rfcs(struct later_texts *f, const struct rfc_notes *notes)
{
    struct rfc_relatives wanted = {0};
    struct buf text;
    buf_init(&text, LOOKUP_BORROW_MAX);
    for (size_t i = 0; i < notes->updated_by.count; i++) {
        const uint32_t rfc = notes->updated_by.rfcs[i];
        if (!rfc_relatives_has(&notes->current_replacements, rfc) &&
            lookup_read_local_text(f->lookup, LOOKUP_FIRST, CARDS_ALL, rfc, &text) != DI_OK)
            wanted.rfcs[wanted.count++] = rfc;
    }
    buf_fini(&text);
    return lookup_prefetch_texts(f->lookup, &wanted, &f->missing_updaters);
}

static void expect_later_texts(struct lookup *c, const uint32_t *rfcs, size_t count)
{
    if (count > 1)
        lookup_expect(c, LOOKUP_EXPECT_TEXT, rfcs, count);
}

static enum di_err read_later_text(void *arg, uint32_t rfc, struct buf *out)
{
    struct later_texts *f = arg;
    struct lookup *c = f->lookup;
    const bool is_needed = !rfc_relatives_has(&f->missing_updaters, rfc);
    if (draft_text(rfc) != NULL) {
        buf_append_str(out, draft_text(rfc));
        return buf_status(out);
    }
    enum di_err err = lookup_read_local_text(c, LOOKUP_FIRST, CARDS_ALL, rfc, out);
    const bool is_missing = err == DI_NOT_FOUND || err == DI_IO;
    if (is_missing && is_needed && lookup_get_peers(c, LOOKUP_PEERS_OPTIONAL) != NULL) {
        buf_clear(out);
        err = lookup_fetch_text(c, rfc, out);
    }
    lookup_begin_step(c, NULL);
    if (err != DI_OK && is_needed)
        lookup_sample_add(&c->gap_flags->uncompared_rfcs, rfc);
    c->gap_flags->has_unsigned_metadata |= err == DI_OK && !cards_is_in_signed_list(rfc);
    return err;
}

/* Computes all requested kinds of findings in one pass, since they are sorted together. */
static enum di_err add_findings(struct lookup *c, struct lookup_rfc *doc)
{
    struct later_texts f = {.lookup = c};
    unsigned kinds = 0;
    if (doc->loaded_parts & LOOKUP_SUCCESSORS)
        kinds |= RFC_FINDING_SUCCESSOR;
    if (doc->loaded_parts & LOOKUP_UPDATES)
        kinds |= RFC_FINDING_UPDATE;
    doc->notes.finding_count = 0;
    if (doc->shown_text == NULL || doc->shown_text->section_count == 0)
        return DI_OK;
    if (kinds & RFC_FINDING_SUCCESSOR)
        expect_later_texts(c, doc->notes.current_replacements.rfcs,
                           doc->notes.current_replacements.count);
    enum di_err err = kinds & RFC_FINDING_UPDATE ? download_updating_rfcs(&f, &doc->notes) : DI_OK;
    if (err == DI_OK)
        err = rfc_findings_add(&doc->notes, doc->shown_text, kinds, read_later_text, &f);
    return err;
}

static enum di_err add_cached_findings(struct lookup *c, struct lookup_rfc *doc)
{
    /* The step LOOKUP_INFO has opened the index. */
    struct fulltext *f = c->libraries[LOOKUP_FIRST].sources.fulltext;
    doc->has_cached_findings = f != NULL && doc->shown_text != NULL &&
                               fulltext_load_findings(f, doc->shown_text, &doc->notes);
    return DI_OK;
}

/* ---- changes --------------------------------------------------------------------------------- */

static enum di_err add_changes(struct lookup *c, struct lookup_rfc *doc)
{
    const struct number_set *direct = &doc->info.related_rfcs[INFO_OBSOLETED_BY];
    const struct number_set *current = &doc->info.related_rfcs[INFO_CURRENT];
    lookup_expect_successors(c); /* the other announced RFCs will need the same */
    lookup_expect(c, LOOKUP_EXPECT_INFO, direct->numbers,
                  DI_MIN(direct->count, (size_t)INFO_CHANGES_MAX));
    /* Callers show the titles of these. */
    lookup_expect(c, LOOKUP_EXPECT_INFO, current->numbers, current->count);
    return lookup_add_changes(c, &doc->info);
}

static enum di_err find_direct_successors(struct lookup *c, uint32_t rfc, struct rfc_relatives *out)
{
    const struct number_set one = {.numbers = &rfc, .count = 1};
    struct number_set next = {0};
    struct briefs briefs = {0};
    const enum di_err err = lookup_find_briefs(c, &(struct briefs_query){.rfcs = &one}, &briefs);
    lineage_list_direct(&briefs.lineage, rfc, LINEAGE_LATER, &next);
    for (; out->count < next.count && out->count < RFC_RELATIVES_MAX; out->count++)
        out->rfcs[out->count] = next.numbers[out->count];
    number_set_fini(&next);
    briefs_fini(&briefs);
    return err;
}

/* Adds a note to the diff if `rfc`, the later RFC, is itself obsolete or updated. */
static enum di_err add_diff_standing(struct lookup *c, uint32_t rfc, struct rfc_diff *diff)
{
    struct rfc_notes notes = {0};
    enum di_err err = lookup_find_notes(c, rfc, false, &notes);
    if (err == DI_OK)
        err = rfc_diff_add_standing_note(diff, rfc, &notes);
    rfc_notes_fini(&notes);
    return err;
}

static enum di_err add_diff(struct lookup *c, struct lookup_rfc *doc)
{
    const struct rfc_relatives named = {{doc->diff_request.against_rfc}, 1};
    const struct rfc_relatives *later =
        named.rfcs[0] != 0 ? &named : &doc->notes.current_replacements;
    struct rfc_relatives replacers = {0};
    struct number_set texts = {0};
    if (doc->shown_text == NULL)
        return DI_OK;
    lookup_expect(c, LOOKUP_EXPECT_NOTES, later->rfcs, later->count);
    enum di_err err = doc->notes.current_replacements.count > 0
                          ? find_direct_successors(c, doc->rfc, &replacers)
                          : DI_OK;
    add_relatives(&texts, later);
    /* An overview also quotes the lists of changes of the direct successors. */
    if (named.rfcs[0] == 0 && doc->diff_request.anchor[0] == '\0')
        add_relatives(&texts, &replacers);
    expect_later_texts(c, texts.numbers, texts.count);
    number_set_fini(&texts);
    if (err == DI_OK)
        err = rfc_diff_make(&doc->diff_request, doc->shown_text, &doc->notes, &replacers,
                            read_later_text, &(struct later_texts){.lookup = c}, &doc->diff);
    for (size_t i = 0; i < later->count && doc->diff.count > 0 && err == DI_OK; i++)
        if (draft_text(later->rfcs[i]) == NULL)
            err = add_diff_standing(c, later->rfcs[i], &doc->diff);
    return err;
}

/* ---- drafts, which need no library or peer --------------------------------------------------- */

static enum di_err add_draft_bytes(struct lookup *c, struct lookup_rfc *doc)
{
    (void)c;
    buf_init(&doc->bytes, SIZE_MAX / 2);
    buf_append_str(&doc->bytes, draft_text(doc->rfc));
    return buf_status(&doc->bytes);
}

static enum di_err add_draft_info(struct lookup *c, struct lookup_rfc *doc)
{
    (void)c;
    return search_gather_draft_info(doc->rfc, &doc->info);
}

static enum di_err add_draft_notes(struct lookup *c, struct lookup_rfc *doc)
{
    (void)c;
    /* A draft has no index entry or errata, so suppress the warnings about them. */
    doc->notes.has_index = doc->notes.has_errata = true;
    return DI_OK;
}

/* ---- the grammar ----------------------------------------------------------------------------- */

/*
 * Which RFCs a grammar imports from shows only while it is collected. A pass therefore skips the
 * texts that would have to be downloaded, and the next pass downloads them together.
 */
#define GRAMMAR_PASSES 4 /* the last pass skips nothing */
#define CORE_RULES_RFC 5234

struct grammar_pass {
    struct lookup *lookup;
    bool may_skip;
    struct number_set skipped_rfcs; /* by this pass */
    struct number_set wanted_rfcs;  /* skipped by an earlier pass */
    struct number_set failed_rfcs;
};

static bool should_skip_rfc(struct grammar_pass *p, uint32_t rfc)
{
    if (number_set_has(&p->failed_rfcs, rfc))
        return true;
    if (!p->may_skip || number_set_has(&p->wanted_rfcs, rfc) ||
        !lookup_can_prefetch_text(p->lookup, rfc))
        return false;
    /* Without the core rules, the pass would look for DIGIT and its like in all cited RFCs. */
    if (rfc == CORE_RULES_RFC) {
        lookup_expect(p->lookup, LOOKUP_EXPECT_TEXT, &rfc, 1);
        lookup_expect(p->lookup, LOOKUP_EXPECT_NOTES, &rfc, 1);
        (void)number_set_add(&p->wanted_rfcs, rfc);
        return false;
    }
    return number_set_add(&p->skipped_rfcs, rfc);
}

/*
 * Opens an RFC from which the grammar imports rules. A missing text is not an error: the grammar
 * reports it.
 */
static enum di_err open_cited_rfc(void *arg, uint32_t rfc, struct rfc_text **text,
                                  struct rfc_notes *notes)
{
    struct grammar_pass *p = arg;
    struct lookup *c = p->lookup;
    struct lookup_rfc doc = {.rfc = rfc, .loaded_parts = LOOKUP_NOTES};
    if (should_skip_rfc(p, rfc))
        return DI_OK;
    enum di_err err = add_bytes(c, &doc);
    if (doc.text_err != DI_OK)
        (void)number_set_add(&p->failed_rfcs, rfc);
    if (err == DI_OK)
        err = add_text(c, &doc);
    if (err == DI_OK && doc.text != NULL)
        err = add_notes(c, &doc);
    *text = doc.text;
    *notes = doc.notes;
    buf_fini(&doc.bytes);
    return err;
}

static enum di_err add_grammar(struct lookup *c, struct lookup_rfc *doc)
{
    const struct rfc_grammar request = doc->grammar;
    struct grammar_pass p = {.lookup = c};
    enum di_err err = DI_OK;
    for (int pass = 1; doc->shown_text != NULL; pass++) {
        p.may_skip = pass < GRAMMAR_PASSES;
        err = rfc_grammar_make(doc->shown_text, &doc->notes, open_cited_rfc, &p, &doc->grammar);
        if (is_fatal(err) || p.skipped_rfcs.count == 0)
            break;
        rfc_grammar_fini(&doc->grammar);
        doc->grammar = request;
        lookup_expect(c, LOOKUP_EXPECT_TEXT, p.skipped_rfcs.numbers, p.skipped_rfcs.count);
        lookup_expect(c, LOOKUP_EXPECT_NOTES, p.skipped_rfcs.numbers, p.skipped_rfcs.count);
        number_set_add_all(&p.wanted_rfcs, &p.skipped_rfcs);
        number_set_fini(&p.skipped_rfcs);
    }
    number_set_fini(&p.skipped_rfcs);
    number_set_fini(&p.wanted_rfcs);
    number_set_fini(&p.failed_rfcs);
    return err;
}

/* ---- running the steps ----------------------------------------------------------------------- */

typedef enum di_err step_fn(struct lookup *c, struct lookup_rfc *doc);

/* The steps of lookup_open, in order. A step depends only on earlier steps. */
static const struct part_step {
    unsigned parts, required_parts;
    step_fn *add, *add_for_draft; /* add_for_draft is NULL if drafts have no such part */
} steps[] = {
    {LOOKUP_BYTES, 0, add_bytes, add_draft_bytes},
    {LOOKUP_TEXT, LOOKUP_BYTES, add_text, add_text},
    {LOOKUP_INFO | LOOKUP_CONTENTS, LOOKUP_INFO, add_info, add_draft_info},
    {LOOKUP_CITERS, LOOKUP_INFO, add_citers, NULL},
    {LOOKUP_ABSENCE, 0, add_absence, NULL},
    {LOOKUP_NOTES, 0, add_notes, add_draft_notes},
    {LOOKUP_STANDING, 0, add_brief_notes, add_draft_notes},
    {LOOKUP_INFO | LOOKUP_CONTENTS, 0, add_standing, NULL},
    {LOOKUP_PLACES, LOOKUP_NOTES, add_erratum_places, add_erratum_places},
    {LOOKUP_FINDINGS, LOOKUP_NOTES, add_findings, NULL},
    {LOOKUP_CACHED_FINDINGS, LOOKUP_INFO, add_cached_findings, NULL},
    {LOOKUP_CHANGES, LOOKUP_INFO | LOOKUP_CONTENTS, add_changes, NULL},
    {LOOKUP_OBSOLETE_REFERENCES, LOOKUP_INFO | LOOKUP_CONTENTS, NULL, add_obsolete_references},
    {LOOKUP_DIFF, LOOKUP_BYTES | LOOKUP_TEXT | LOOKUP_NOTES, add_diff, add_diff},
    {LOOKUP_GRAMMAR, LOOKUP_NOTES, add_grammar, add_grammar},
};
#define STEP_COUNT ARRAY_COUNT(steps)

/* Implements LOOKUP_ANNOUNCE. `parts` must include their dependencies. */
static enum di_err announce_parts(struct lookup *c, unsigned parts, uint32_t rfc)
{
    static const unsigned needed_by[LOOKUP_EXPECTATIONS] = {
        [LOOKUP_EXPECT_TEXT] = LOOKUP_BYTES | LOOKUP_TEXT,
        [LOOKUP_EXPECT_INFO] = LOOKUP_INFO,
        [LOOKUP_EXPECT_NOTES] = LOOKUP_NOTES,
        [LOOKUP_EXPECT_STANDING] = LOOKUP_STANDING};
    struct rfc_notes notes = {0};
    for (enum lookup_expectation what = 0; what < LOOKUP_EXPECTATIONS; what++)
        if (parts & needed_by[what])
            lookup_expect(c, what, &rfc, 1);
    const enum di_err err =
        parts & LOOKUP_SUCCESSORS ? lookup_find_standing(c, rfc, &notes) : DI_OK;
    lookup_expect(c, LOOKUP_EXPECT_TEXT, notes.current_replacements.rfcs,
                  notes.current_replacements.count);
    rfc_notes_fini(&notes);
    return err;
}

enum di_err lookup_open(struct lookup *c, unsigned parts, struct lookup_rfc *doc)
{
    const bool is_draft = draft_text(doc->rfc) != NULL;
    enum di_err err = DI_OK;
    for (const struct part_step *s = steps; s < steps + STEP_COUNT; s++)
        if (parts & s->parts)
            parts |= s->required_parts;
    if (parts & LOOKUP_ANNOUNCE)
        return announce_parts(c, parts, doc->rfc);
    parts &= ~doc->loaded_parts;
    doc->loaded_parts |= parts & ~(unsigned)LOOKUP_THEN_IDLE;
    lookup_begin_gaps(c, &doc->gaps);
    for (const struct part_step *s = steps; s < steps + STEP_COUNT && err == DI_OK; s++) {
        step_fn *add = is_draft ? s->add_for_draft : s->add;
        if ((parts & s->parts) != 0 && add != NULL)
            err = add(c, doc);
    }
    if (parts & LOOKUP_THEN_IDLE)
        lookup_release_peers(c);
    doc->info.is_unchecked |=
        !is_draft && doc->shown_text != NULL && !cards_is_in_signed_list(doc->rfc);
    return lookup_end_gaps(c, &doc->gaps, err);
}

void lookup_close(struct lookup_rfc *doc)
{
    rfc_grammar_fini(&doc->grammar);
    rfc_diff_fini(&doc->diff);
    free(doc->erratum_places);
    rfc_notes_fini(&doc->notes);
    rfc_info_fini(&doc->info);
    rfc_text_free(doc->text);
    buf_fini(&doc->bytes);
    *doc = (struct lookup_rfc){0};
}
