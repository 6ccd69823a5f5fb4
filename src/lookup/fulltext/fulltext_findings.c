/*
 * Keeps the findings of all RFCs here, so that a page need not wait for them. Run by the thread that
 * opened the index.
 */
#include "fulltext_impl.h"

#include "p2pdi/common/base/hash.h"
#include "p2pdi/rfc/findings.h"

#define NOTE_COMPARED "compared" /* for which cards and signed list all findings are kept */

/* What the findings of an RFC are made from. */
struct sources {
    struct rfc_notes notes; /* only the later RFCs */
    int64_t stamp;          /* of all their texts, and of the signed list */
    bool is_whole;          /* its own text is here, and each one in force */
};

/* Returns whether the text is here. */
static bool add_stamp(struct cards *cards, uint32_t rfc, int64_t *stamp)
{
    char title[RFC_TITLE_SIZE];
    const uint64_t text = (uint64_t)cards_text_stamp(cards, rfc, title);
    *stamp = (int64_t)hash_sip13((const uint64_t[]){(uint64_t)*stamp, text}, &rfc, sizeof rfc);
    return text != 0 && cards_is_listed(rfc);
}

/* Returns false if the RFC is neither obsolete nor updated. */
static bool find_sources(struct cards *cards, uint32_t rfc, struct sources *out)
{
    struct rfc_card card;
    *out = (struct sources){.stamp = cards_list_stamp()};
    (void)cards_get(cards, rfc, &card);
    out->notes.updated_by = card.relatives[RFC_UPDATED_BY];
    lineage_list_current(cards_lineage(cards), rfc, &out->notes.current);
    out->is_whole = add_stamp(cards, rfc, &out->stamp);
    for (size_t i = 0; i < out->notes.current.count; i++)
        out->is_whole &= add_stamp(cards, out->notes.current.rfcs[i], &out->stamp);
    out->stamp ^= (int64_t)out->notes.current.count; /* a successor is not an update */
    for (size_t i = 0; i < out->notes.updated_by.count; i++)
        (void)add_stamp(cards, out->notes.updated_by.rfcs[i], &out->stamp);
    return out->notes.current.count + out->notes.updated_by.count > 0;
}

/* A page does not mark its findings as unchecked, so they come only from signed texts. */
static enum di_err read_text(void *cards, uint32_t rfc, struct buf *out)
{
    const enum di_err err = cards_read_text(cards, rfc, out);
    return err == DI_OK && cards_judge_bytes(rfc, out) != TRUST_RIGHT ? DI_NOT_FOUND : err;
}

static void keep(struct db *db, const struct rfc_text *t, const struct sources *s)
{
    db_begin(db);
    db_set_note(db, NOTE_COMPARED, 0);
    (void)db_run(db, "REPLACE INTO compared VALUES (?, ?, ?)", "uii", t->rfc, s->stamp,
                 (int64_t)t->size_bytes);
    (void)db_run(db, "DELETE FROM finding WHERE rfc = ?", "u", t->rfc);
    for (size_t i = 0; i < s->notes.finding_count; i++) {
        const struct rfc_finding *f = &s->notes.findings[i];
        (void)db_run(db, "INSERT INTO finding VALUES (?, ?, ?, ?, ?, ?)", "uiuuss", t->rfc,
                     (int64_t)f->from, f->kind, f->rfc, f->section, f->title);
    }
    db_end(db);
}

/* A text that cannot be read is tried again after the library's next change. */
static void compare(struct fulltext *f, uint32_t rfc, struct sources *s)
{
    const struct rfc_cancel cancel = {f->db.place.is_cancelled, f->db.place.arg};
    struct rfc_text *t = NULL;
    db_fail(&f->db, rfc_findings_read(rfc, read_text, f->cards, cancel, &t));
    if (t != NULL) {
        db_fail(&f->db, rfc_findings_add(&s->notes, t, RFC_FINDINGS_ALL, read_text, f->cards));
        keep(&f->db, t, s);
    }
    rfc_text_free(t);
    rfc_notes_fini(&s->notes);
}

enum di_err fulltext_keep_findings(struct fulltext *f, const struct fulltext_work *work)
{
    struct number_set texts = {0};
    const int64_t stamp =
        (cards_stamp(f->cards) ^ (int64_t)((uint64_t)cards_list_stamp() << 1)) | 1;
    bool gives_way = false;
    if (db_note(&f->db, NOTE_COMPARED) == stamp)
        return fulltext_status(f);
    cards_texts(f->cards, &texts);
    for (size_t i = 0; i < texts.count && !gives_way && db_goes_on(&f->db); i++) {
        struct sources s;
        if (find_sources(f->cards, texts.at[i], &s) &&
            db_run(&f->db, "SELECT stamp FROM compared WHERE rfc = ?", "u", texts.at[i]) !=
                s.stamp) {
            compare(f, texts.at[i], &s);
            gives_way = work->gives_way != NULL && work->gives_way(work->arg);
        }
    }
    if (!gives_way && cards_status(f->cards) == DI_OK) {
        db_begin(&f->db);
        db_set_note(&f->db, NOTE_COMPARED, stamp);
        db_end(&f->db);
    }
    number_set_fini(&texts);
    return fulltext_status(f);
}

bool fulltext_findings(struct fulltext *f, const struct rfc_text *t, struct rfc_notes *notes)
{
    struct sources s;
    bool is_kept = false;
    if (!find_sources(f->cards, t->rfc, &s))
        return false;
    sqlite3_stmt *rows = db_ask(&f->db,
                                "SELECT own, kind, later, section, title FROM compared"
                                " LEFT JOIN finding USING (rfc)"
                                " WHERE rfc = ? AND stamp = ? AND size = ? ORDER BY 1, 2, 3",
                                "uii", t->rfc, s.stamp, (int64_t)t->size_bytes);
    for (; db_next(&f->db, rows); is_kept = true) {
        struct rfc_finding found = {
            .from = db_u32(rows, 0), .kind = db_u32(rows, 1), .rfc = db_u32(rows, 2)};
        (void)text_clean(found.section, sizeof found.section, slice_of(db_text(rows, 3)));
        (void)text_clean(found.title, sizeof found.title, slice_of(db_text(rows, 4)));
        if (found.rfc != 0 && found.from < t->section_count)
            s.is_whole &= rfc_notes_add_finding(notes, &found);
    }
    return is_kept && s.is_whole;
}
