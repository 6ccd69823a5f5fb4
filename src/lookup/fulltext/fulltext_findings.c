/*
 * Stores the findings for the library's RFCs, which record where later RFCs replace or update their
 * sections, so that a web page need not wait for the comparison. Also finds the updates to a
 * search's hits. Run by the thread that opened the index.
 */
#include "fulltext_impl.h"

#include "p2pdi/common/base/hash.h"
#include "p2pdi/rfc/compare/later_rfcs.h"

#include <string.h>

/* A stamp of the cards and signed list for which all findings are stored. */
#define META_COMPARED "compared"
/*
 * The version of the comparison, hashed into each stamp. Increase it when the same texts would give
 * different findings.
 */
#define RULES_VERSION 2
#define RANK_SHIFT 8      /* the column `kind` stores kind | rank << RANK_SHIFT */
#define TEXTS_READ_MAX 16 /* maximum number of updating RFCs examined per hit */

/* The inputs from which an RFC's findings are computed. */
struct finding_inputs {
    struct rfc_notes notes; /* lists the RFCs that obsolete or update this one */
    int64_t stamp;    /* changes with the RFC's text, the later RFCs' texts and the signed list */
    bool is_complete; /* the library has the texts of the RFC and all its current successors */
};

static int64_t rules_stamp(void)
{
    return (int64_t)hash_sip13(
        (const uint64_t[]){RULES_VERSION, (uint64_t)cards_signed_list_stamp()}, "", 0);
}

/*
 * Mixes the stamp of an RFC's text into *stamp. Returns whether the text is in the library and,
 * with --trust, in the signed list.
 */
static bool mix_text_stamp(struct cards *cards, uint32_t rfc, int64_t *stamp)
{
    char title[RFC_TITLE_SIZE];
    const uint64_t text = (uint64_t)cards_text_stamp(cards, rfc, title);
    *stamp = (int64_t)hash_sip13((const uint64_t[]){(uint64_t)*stamp, text}, &rfc, sizeof rfc);
    return text != 0 && cards_is_in_signed_list(rfc);
}

/* Collects the inputs for an RFC. Returns false if it is neither obsolete nor updated. */
static bool find_inputs(struct cards *cards, uint32_t rfc, struct finding_inputs *out)
{
    struct rfc_card card;
    *out = (struct finding_inputs){.stamp = rules_stamp()};
    (void)cards_get(cards, rfc, &card);
    out->notes.updated_by = card.relatives[RFC_UPDATED_BY];
    lineage_list_current(cards_lineage(cards), rfc, &out->notes.current_replacements);
    out->is_complete = mix_text_stamp(cards, rfc, &out->stamp);
    for (size_t i = 0; i < out->notes.current_replacements.count; i++)
        out->is_complete &=
            mix_text_stamp(cards, out->notes.current_replacements.rfcs[i], &out->stamp);
    /* Mix in the count, so that the stamp changes if an updating RFC becomes a replacement. */
    out->stamp ^= (int64_t)out->notes.current_replacements.count;
    for (size_t i = 0; i < out->notes.updated_by.count; i++)
        (void)mix_text_stamp(cards, out->notes.updated_by.rfcs[i], &out->stamp);
    return out->notes.current_replacements.count + out->notes.updated_by.count > 0;
}

struct text_reader {
    struct cards *cards;
    bool has_failed; /* some text exists, but could not be read */
};

/* Reads a text only if the signed list allows it: web pages cannot flag unverified findings. */
static enum di_err read_text(void *arg, uint32_t rfc, struct buf *out)
{
    struct text_reader *r = arg;
    const enum di_err err = cards_read_text(r->cards, rfc, out);
    r->has_failed |= err != DI_OK && err != DI_NOT_FOUND;
    return err == DI_OK && cards_verify_bytes(rfc, out) != TRUST_OK ? DI_NOT_FOUND : err;
}

/*
 * Returns the stamp for findings computed while some text was unreadable. A web page shows them as
 * incomplete, and they are recomputed after the library's next change.
 */
static int64_t partial_stamp(const struct finding_inputs *s)
{
    return ~s->stamp;
}

static void store_findings(struct db *db, const struct rfc_text *t, const struct finding_inputs *s,
                           int64_t stamp)
{
    db_begin(db);
    db_set_meta(db, META_COMPARED, 0);
    (void)db_run(db, "REPLACE INTO compared VALUES (?, ?, ?)", "uii", t->rfc, stamp,
                 (int64_t)t->size_bytes);
    (void)db_run(db, "DELETE FROM finding WHERE rfc = ?", "u", t->rfc);
    for (size_t i = 0; i < s->notes.finding_count; i++) {
        const struct rfc_finding *f = &s->notes.findings[i];
        (void)db_run(db, "INSERT INTO finding VALUES (?, ?, ?, ?, ?, ?)", "uiuuss", t->rfc,
                     (int64_t)f->old_section, f->kind | f->rank << RANK_SHIFT, f->rfc, f->section,
                     f->title);
    }
    db_end(db);
}

/* Computes and stores an RFC's findings. Unreadable texts are retried after the next change. */
static void compute_findings(struct fulltext *f, uint32_t rfc, struct finding_inputs *s)
{
    const struct rfc_cancel cancel = {f->db.context.is_cancelled, f->db.context.arg};
    struct text_reader reader = {.cards = f->cards};
    struct rfc_text *t = NULL;
    db_fail(&f->db, rfc_findings_load_text(rfc, read_text, &reader, cancel, &t));
    if (t != NULL) {
        db_fail(&f->db, rfc_findings_add(&s->notes, t, RFC_FINDINGS_ALL, read_text, &reader));
        store_findings(&f->db, t, s, reader.has_failed ? partial_stamp(s) : s->stamp);
    }
    rfc_text_free(t);
    rfc_notes_fini(&s->notes);
}

enum di_err fulltext_store_findings(struct fulltext *f, const struct fulltext_callbacks *work)
{
    struct number_set texts = {0};
    const int64_t stamp = (cards_stamp(f->cards) ^ rules_stamp()) | 1;
    bool should_yield = false;
    if (db_get_meta(&f->db, META_COMPARED) == stamp)
        return fulltext_status(f);
    cards_list_texts(f->cards, &texts);
    for (size_t i = 0; i < texts.count && !should_yield && db_can_continue(&f->db); i++) {
        struct finding_inputs s;
        if (find_inputs(f->cards, texts.numbers[i], &s) &&
            db_run(&f->db, "SELECT stamp FROM compared WHERE rfc = ?", "u", texts.numbers[i]) !=
                s.stamp) {
            compute_findings(f, texts.numbers[i], &s);
            should_yield = work->should_yield != NULL && work->should_yield(work->arg);
        }
    }
    if (!should_yield && cards_status(f->cards) == DI_OK) {
        db_begin(&f->db);
        db_set_meta(&f->db, META_COMPARED, stamp);
        db_end(&f->db);
    }
    number_set_fini(&texts);
    return fulltext_status(f);
}

bool fulltext_load_findings(struct fulltext *f, const struct rfc_text *t, struct rfc_notes *notes)
{
    struct finding_inputs s;
    bool is_stored = false;
    if (!find_inputs(f->cards, t->rfc, &s))
        return false;
    sqlite3_stmt *rows = db_query(&f->db,
                                  "SELECT own, kind, later, section, title, stamp FROM compared"
                                  " LEFT JOIN finding USING (rfc)"
                                  " WHERE rfc = ? AND stamp IN (?, ?) AND size = ? "
                                  " ORDER BY own, kind % ?, kind, later",
                                  "uiiiu", t->rfc, s.stamp, partial_stamp(&s),
                                  (int64_t)t->size_bytes, 1U << RANK_SHIFT);
    for (; db_next_row(&f->db, rows); is_stored = true) {
        struct rfc_finding found = {.old_section = db_u32(rows, 0),
                                    .kind = db_u32(rows, 1) % (1U << RANK_SHIFT),
                                    .rank = db_u32(rows, 1) >> RANK_SHIFT,
                                    .rfc = db_u32(rows, 2)};
        (void)text_sanitise(found.section, sizeof found.section, slice_of(db_text(rows, 3)));
        (void)text_sanitise(found.title, sizeof found.title, slice_of(db_text(rows, 4)));
        if (found.rfc != 0 && found.old_section < t->section_count)
            s.is_complete &= rfc_notes_add_finding(notes, &found);
        s.is_complete &= sqlite3_column_int64(rows, 5) == s.stamp;
    }
    return is_stored && s.is_complete;
}

/* ---- RFCs that update search hits ------------------------------------------------------------ */

/* Adds the RFCs that cite a section of the hit, or a parent of such a section. */
static void find_citers(struct fulltext *f, const struct search_hit *hit, struct number_set *out)
{
    /* An updating RFC may name the section in a heading, which the table `cite` does not record. */
    for (size_t k = 0; k < hit->updaters.count; k++) {
        struct hit_update named[HIT_SECTIONS_MAX] = {0};
        (void)mentions_find(f, hit->updaters.rfcs[k], hit, named);
        for (size_t i = 0; i < hit->section_count; i++)
            if (named[i].rfc != 0)
                (void)number_set_add(out, named[i].rfc);
    }
    for (size_t i = 0; i < hit->section_count; i++) {
        char number[RFC_SECTION_SIZE];
        memcpy(number, hit->sections[i].number, sizeof number);
        for (char *end = number + strlen(number); end != NULL && end > number;
             end = strrchr(number, '.')) {
            *end = '\0';
            sqlite3_stmt *rows =
                db_query(&f->db, "SELECT row FROM cite WHERE cited = ? AND section = ?", "uu",
                         hit->rfc, passage_section_key(number));
            while (db_next_row(&f->db, rows))
                (void)number_set_add(out, row_rfc(sqlite3_column_int64(rows, 0)));
        }
    }
}

/*
 * Inserts an update, so that changes come before mere mentions. The caller adds the newest RFC
 * first.
 */
static void add_update(struct hit_section *s, struct hit_update update)
{
    size_t at = s->update_count;
    while (update.is_change && at > 0 && !s->updates[at - 1].is_change)
        at--;
    if (update.rfc != 0)
        hit_insert_update(s, at, update);
}

void hit_insert_update(struct hit_section *s, size_t at, struct hit_update update)
{
    if (at >= HIT_UPDATES_MAX)
        return;
    if (s->update_count < HIT_UPDATES_MAX)
        s->update_count++;
    memmove(s->updates + at + 1, s->updates + at, (s->update_count - at - 1) * sizeof update);
    s->updates[at] = update;
}

static void add_updates_by(struct fulltext *f, uint32_t rfc, struct search_hit *hit)
{
    const struct rfc_cancel cancel = {f->db.context.is_cancelled, f->db.context.arg};
    struct hit_update stored[HIT_SECTIONS_MAX] = {0};
    struct text_reader reader = {.cards = f->cards};
    struct rfc_text *later = NULL;
    if (cards_verify_text(f->cards, rfc) != TRUST_OK)
        return;
    if (!mentions_find(f, rfc, hit, stored))
        db_fail(&f->db, rfc_findings_load_text(rfc, read_text, &reader, cancel, &later));
    for (size_t i = 0; i < hit->section_count; i++) {
        struct hit_section *s = &hit->sections[i];
        add_update(s, later != NULL ? mentions_scan_text(later, hit->rfc, s->number) : stored[i]);
    }
    rfc_text_free(later);
}

static void find_updates(struct fulltext *f, struct search_hit *hit)
{
    struct number_set citers = {0};
    size_t texts = 0;
    find_citers(f, hit, &citers);
    for (size_t i = hit->updaters.count; i-- > 0 && texts < TEXTS_READ_MAX;)
        if (number_set_has(&citers, hit->updaters.rfcs[i])) {
            add_updates_by(f, hit->updaters.rfcs[i], hit);
            texts++;
        }
    number_set_fini(&citers);
}

void fulltext_find_updates(struct fulltext *f, struct search_hit *const *hits, size_t count)
{
    db_batch_reads(&f->db, true);
    cards_batch_reads(f->cards, true);
    for (size_t i = 0; i < count; i++)
        if (hits[i]->updaters.count > 0)
            find_updates(f, hits[i]);
    cards_batch_reads(f->cards, false);
    db_batch_reads(&f->db, false);
}
