/* Writes and parses the answers of a search as JSON. Each parser follows its writer. Pure. */
#include "p2pdi/lookup/answer/search_json.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/json.h"
#include "p2pdi/rfc/cite/draft.h"

#include <jansson.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define ITEMS_MAX 10000 /* sections or errata of one RFC */

/*
 * The second number in a row of scores is the text score on the scale of version 1.0.0. Peers of
 * that version read only the first four numbers.
 */
#define OLD_TEXT_MAX 5000
#define OLD_TEXT_STEP 10 /* units of struct score's `text` in one unit of the old scale */
enum score_column {
    SCORE_RFC,
    SCORE_OLD_TEXT,
    SCORE_CALLED,
    SCORE_CITED,
    SCORE_TEXT,
    SCORE_BY_TERM
};

static const char *const list_keys[] = {
#define X(name, key) key,
    INFO_LIST_MAP(X)
#undef X
};

static json_t *load(struct slice json)
{
    return json_loadb(json.p, json.n, 0, NULL);
}

/* Returns the value if it is an integer from 1 to max; else 0. */
static uint32_t number_of(const json_t *value, uint32_t max)
{
    json_int_t n = json_integer_value(value);
    return n > 0 && n <= max ? (uint32_t)n : 0;
}

static struct slice text_at(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return slice_of(text == NULL ? "" : text);
}

#define READ_TEXT(object, key, out) (void)text_clean(out, sizeof(out), text_at(object, key))
#define READ_NUMBER(object, key, max) number_of(json_object_get(object, key), max)
#define READ_FLAG(object, key) json_is_true(json_object_get(object, key))

/* Replaces *to if the parsed list is longer: that list comes from a library that knows more. */
static void read_relatives(const json_t *list, struct rfc_relatives *to)
{
    struct rfc_relatives r = {0};
    for (size_t i = 0; i < json_array_size(list) && r.count < RFC_RELATIVES_MAX; i++) {
        const uint32_t rfc = number_of(json_array_get(list, i), RFC_NUMBER_MAX);
        if (rfc != 0)
            r.rfcs[r.count++] = rfc;
    }
    if (r.count > to->count)
        *to = r;
}

static void write_index_date(struct buf *out, int64_t date_s)
{
    char date[TEXT_RFC3339_SIZE];
    text_format_rfc3339(date_s, date);
    if (date_s > 0)
        json_text(out, "index_date", date);
}

/* Replaces *date_s if the answer has a newer index date. */
static void read_index_date(const json_t *root, int64_t *date_s)
{
    int64_t told_s = 0;
    if (text_parse_rfc3339(text_at(root, "index_date"), &told_s) && told_s > *date_s)
        *date_s = told_s;
}

static void write_successors(struct buf *out, const struct lineage *lineage)
{
    json_array_begin(out, "successors");
    for (size_t i = 0; i < lineage->count; i++) {
        const struct lineage_step *step = &lineage->steps[LINEAGE_LATER][i];
        json_numbers(out, NULL, (uint32_t[]){step->from, step->to}, 2);
    }
    json_array_end(out);
}

static void read_successors(const json_t *steps, struct lineage *lineage)
{
    for (size_t i = 0; i < json_array_size(steps) && !lineage->failed; i++) {
        uint32_t from = number_of(json_array_get(json_array_get(steps, i), 0), RFC_NUMBER_MAX);
        uint32_t to = number_of(json_array_get(json_array_get(steps, i), 1), RFC_NUMBER_MAX);
        if (from != 0 && to != 0)
            lineage_add(lineage, from, to);
    }
}

/* ---- holdings and scores --------------------------------------------------------------------- */

void holdings_fini(struct holdings *h)
{
    number_set_fini(&h->rfcs);
    lineage_fini(&h->lineage);
    *h = (struct holdings){0};
}

void search_json_holdings(struct buf *out, const struct holdings *h)
{
    json_bool(out, "indexing", h->is_indexing);
    write_index_date(out, h->index_date_s);
    buf_append_str(out, ",\"rfcs\":\"");
    number_set_format(&h->rfcs, out);
    buf_append_char(out, '"');
    write_successors(out, &h->lineage);
}

bool search_json_read_holdings(struct slice json, struct holdings *out)
{
    json_t *root = load(json), *steps = json_object_get(root, "successors");
    bool is_good = json_is_array(steps) && number_set_parse(&out->rfcs, text_at(root, "rfcs"));
    out->is_indexing = READ_FLAG(root, "indexing");
    read_index_date(root, &out->index_date_s);
    read_successors(steps, &out->lineage);
    json_decref(root);
    return is_good;
}

static void write_score(struct buf *out, const struct score *s)
{
    const uint32_t old_text = (s->text + OLD_TEXT_STEP - 1) / OLD_TEXT_STEP;
    uint32_t row[SCORE_BY_TERM + QUERY_TERMS_MAX] = {
        s->rfc, old_text < OLD_TEXT_MAX ? old_text : OLD_TEXT_MAX, s->called.by_all, s->cited,
        s->text};
    size_t count = SCORE_BY_TERM;
    for (size_t i = 0; i < QUERY_TERMS_MAX; i++) {
        row[SCORE_BY_TERM + i] = s->called.by_term[i];
        if (s->called.by_term[i] > 0)
            count = SCORE_BY_TERM + i + 1;
    }
    json_numbers(out, NULL, row, count);
}

void search_json_scores(struct buf *out, const struct scores *s)
{
    json_bool(out, "all_words", s->has_all_words);
    json_array_begin(out, "terms");
    for (size_t i = 0; i < QUERY_TERMS_MAX && s->weights[i] > 0; i++) {
        json_object_begin(out, NULL);
        json_u64(out, "weight", (uint64_t)lround(1000 * s->weights[i]));
        json_u64(out, "texts", s->spellings[i].texts);
        json_text(out, "meant", s->spellings[i].meant);
        json_object_end(out);
    }
    json_array_end(out);
    json_array_begin(out, "scores");
    for (size_t i = 0; i < s->count; i++)
        write_score(out, &s->at[i]);
    json_array_end(out);
    if (s->defined_count == 0)
        return;
    json_array_begin(out, "definitions");
    for (const struct defined *d = s->defined; d < s->defined + s->defined_count; d++)
        json_numbers(out, NULL, (uint32_t[]){d->rfc, d->strength, d->is_sure}, 3);
    json_array_end(out);
}

static struct score read_score(const json_t *row, bool has_all_words)
{
    struct score s = {.rfc = number_of(json_array_get(row, SCORE_RFC), RFC_NUMBER_MAX),
                      .text = number_of(json_array_get(row, SCORE_TEXT), SCORE_TEXT_MAX),
                      .cited = number_of(json_array_get(row, SCORE_CITED), NUMBER_SET_MAX),
                      .called.by_all =
                          (uint16_t)number_of(json_array_get(row, SCORE_CALLED), UINT16_MAX)};
    const bool is_old = json_array_size(row) <= SCORE_TEXT;
    if (is_old)
        s.text = number_of(json_array_get(row, SCORE_OLD_TEXT), OLD_TEXT_MAX) *
                 (has_all_words ? OLD_TEXT_STEP : OLD_TEXT_STEP / 2);
    for (size_t i = 0; i < QUERY_TERMS_MAX; i++)
        s.called.by_term[i] =
            is_old ? s.called.by_all
                   : (uint16_t)number_of(json_array_get(row, SCORE_BY_TERM + i), UINT16_MAX);
    return s;
}

/* A peer's proposed spelling becomes part of the query, so it must not contain query syntax. */
static void read_term(const json_t *term, double *weight, struct spelling *spelling)
{
    *weight = READ_NUMBER(term, "weight", 1000) / 1000.0;
    spelling->texts = READ_NUMBER(term, "texts", NUMBER_SET_MAX);
    READ_TEXT(term, "meant", spelling->meant);
    if (strpbrk(spelling->meant, "\"*#") != NULL)
        *spelling = (struct spelling){0};
}

static void read_definitions(const json_t *rows, struct scores *out)
{
    for (size_t i = 0; i < json_array_size(rows) && i < DEFINED_MAX; i++) {
        const json_t *row = json_array_get(rows, i);
        const struct defined d = {number_of(json_array_get(row, 0), RFC_NUMBER_MAX),
                                  number_of(json_array_get(row, 1), DEFINED_STRENGTH_MAX),
                                  DEFINED_ANYWHERE, number_of(json_array_get(row, 2), 1) == 1};
        if (d.rfc != 0 && d.strength != 0)
            scores_define(out, d);
    }
}

bool search_json_read_scores(struct slice json, struct scores *out)
{
    json_t *root = load(json), *rows = json_object_get(root, "scores");
    const json_t *terms = json_object_get(root, "terms");
    bool is_good = json_is_array(rows);
    out->has_all_words = READ_FLAG(root, "all_words");
    for (size_t i = 0; i < QUERY_TERMS_MAX; i++) {
        read_term(json_array_get(terms, i), &out->weights[i], &out->spellings[i]);
        /* An older peer sends no terms; if it has all words, none is corrected. */
        if (terms == NULL)
            out->spellings[i].texts = out->has_all_words ? 1 : 0;
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const struct score s = read_score(json_array_get(rows, i), out->has_all_words);
        if (s.rfc != 0 && !scores_add(out, s))
            break;
    }
    read_definitions(json_object_get(root, "definitions"), out);
    json_decref(root);
    return is_good;
}

/* ---- hits ------------------------------------------------------------------------------------ */

void search_json_correction(struct buf *out, const struct search_results *r)
{
    if (r->is_corrected)
        json_text(out, "corrected", r->query.typed);
}

static void write_updates(struct buf *out, const struct hit_section *s)
{
    json_array_begin(out, "updated_by");
    for (const struct hit_update *u = s->updates; u < s->updates + s->update_count; u++) {
        json_object_begin(out, NULL);
        json_u64(out, "rfc", u->rfc);
        if (u->section[0] != '\0')
            json_text(out, "section", u->section);
        if (u->is_change)
            json_bool(out, "says_change", true);
        json_object_end(out);
    }
    json_array_end(out);
}

static void read_updates(const json_t *list, struct hit_section *s)
{
    for (size_t i = 0; i < json_array_size(list) && s->update_count < HIT_UPDATES_MAX; i++) {
        const json_t *from = json_array_get(list, i);
        struct hit_update u = {.rfc = READ_NUMBER(from, "rfc", RFC_NUMBER_MAX),
                               .is_change = READ_FLAG(from, "says_change")};
        READ_TEXT(from, "section", u.section);
        if (u.rfc != 0)
            s->updates[s->update_count++] = u;
    }
}

void search_json_hit(struct buf *out, const struct search_hit *hit)
{
    json_u64(out, "rfc", hit->rfc);
    json_text(out, "title", hit->title);
    json_text(out, "status", rfc_status_text(hit->status));
    json_u64(out, "year", hit->year);
    json_bool(out, "obsolete", hit->is_obsolete);
    json_numbers(out, "current", hit->current, hit->current_count);
    write_updates(out, &hit->sections[0]);
    json_text(out, "standing", rfc_standing_word(hit->standing));
    json_array_begin(out, "sections");
    for (const struct hit_section *s = hit->sections; s < hit->sections + hit->section_count; s++) {
        json_object_begin(out, NULL);
        json_text(out, "section", s->number);
        json_text(out, "title", s->title);
        json_text(out, "text", s->text);
        if (s->update_count > 0)
            write_updates(out, s);
        const uint32_t best[] = {s->best.from, s->best.len, (uint32_t)fmax(1000 * s->score, 0)};
        if (s->score > 0)
            json_numbers(out, "best", best, 3);
        json_object_end(out);
    }
    json_array_end(out);
    /*
     * These members follow the list, so that a script that takes the line's last "section" gets the
     * best one.
     */
    json_text(out, "section", hit->sections[0].number);
    json_text(out, "section_title", hit->sections[0].title);
    json_text(out, "text", hit->sections[0].text);
    if (hit->is_unchecked)
        json_bool(out, "unchecked", true);
}

void search_json_results(struct buf *out, const struct search_query *q,
                         const struct search_results *r)
{
    json_text(out, "query", q->typed);
    search_json_correction(out, r);
    json_bool(out, "all_words", r->has_all_words);
    json_array_begin(out, "hits");
    for (size_t i = 0; i < r->count; i++) {
        json_object_begin(out, NULL);
        search_json_hit(out, &r->hits[i]);
        if (r->hits[i].updaters.count > 0)
            json_numbers(out, "updaters", r->hits[i].updaters.rfcs, r->hits[i].updaters.count);
        json_object_end(out);
    }
    json_array_end(out);
}

/* An older peer sends a single section in place of the list "sections". */
static void read_hit_sections(const json_t *from, struct search_hit *hit)
{
    const json_t *list = json_object_get(from, "sections");
    const size_t count = list == NULL ? 1 : json_array_size(list);
    for (; hit->section_count < count && hit->section_count < HIT_SECTIONS_MAX;
         hit->section_count++) {
        const json_t *told = list == NULL ? from : json_array_get(list, hit->section_count);
        struct hit_section *s = &hit->sections[hit->section_count];
        READ_TEXT(told, "section", s->number);
        READ_TEXT(told, list == NULL ? "section_title" : "title", s->title);
        READ_TEXT(told, "text", s->text);
        read_updates(json_object_get(told, "updated_by"), s);
        const json_t *best = json_object_get(told, "best");
        const uint32_t bytes = (uint32_t)strlen(s->text),
                       at = number_of(json_array_get(best, 0), bytes);
        /* Otherwise the offset may split a UTF-8 character. */
        if (at == 0 || s->text[at - 1] == ' ')
            s->best = (struct query_span){(uint16_t)at,
                                          (uint16_t)number_of(json_array_get(best, 1), bytes - at)};
        s->score = number_of(json_array_get(best, 2), SCORE_TEXT_MAX) / 1000.0;
    }
}

/*
 * Ignores the member "obsolete": the caller derives that from the successors that all libraries
 * know.
 */
bool search_json_read_results(struct slice json, struct search_results *out)
{
    json_t *root = load(json), *hits = json_object_get(root, "hits");
    size_t count = json_array_size(hits);
    *out = (struct search_results){.has_all_words = READ_FLAG(root, "all_words")};
    if (json_is_array(hits) && count <= SEARCH_LIMIT_MAX)
        out->hits = calloc(count + 1, sizeof *out->hits);
    for (; out->hits != NULL && out->count < count; out->count++) {
        const json_t *from = json_array_get(hits, out->count);
        struct search_hit *hit = &out->hits[out->count];
        hit->rfc = READ_NUMBER(from, "rfc", RFC_NUMBER_MAX);
        hit->status = rfc_status_parse(text_at(from, "status"));
        hit->year = READ_NUMBER(from, "year", 9999);
        READ_TEXT(from, "title", hit->title);
        read_hit_sections(from, hit);
        read_relatives(json_object_get(from, "updaters"), &hit->updaters);
    }
    json_decref(root);
    return out->hits != NULL;
}

/* ---- what is known about an RFC -------------------------------------------------------------- */

static void write_card(struct buf *out, const struct rfc_card *card)
{
    rfc_name_json(out, card->rfc);
    json_text(out, "title", card->title);
    json_text(out, "authors", card->authors);
    json_u64(out, "year", card->year);
    json_u64(out, "month", card->month);
    json_u64(out, "day", card->day);
    json_text(out, "status", rfc_status_text(card->status));
    if (card->series != RFC_SERIES_NONE)
        buf_printf(out, ",\"also\":\"%s%u\"", rfc_series_text(card->series), card->series_number);
}

static void read_card(const json_t *root, struct rfc_card *card)
{
    card->rfc = READ_NUMBER(root, "rfc", RFC_NUMBER_MAX);
    READ_TEXT(root, "title", card->title);
    READ_TEXT(root, "authors", card->authors);
    card->year = READ_NUMBER(root, "year", 9999);
    card->month = READ_NUMBER(root, "month", 12);
    card->day = READ_NUMBER(root, "day", 31);
    card->status = rfc_status_parse(text_at(root, "status"));
    card->series = rfc_series_parse(text_at(root, "also"), &card->series_number);
}

void search_json_info(struct buf *out, const struct rfc_info *info)
{
    write_card(out, &info->card);
    for (enum info_list l = 0; l < INFO_LIST_COUNT; l++)
        json_numbers(out, list_keys[l], info->lists[l].at, info->lists[l].count);
    json_text(out, "standing", rfc_standing_word(info->standing));
    if (info->is_unchecked)
        json_bool(out, "unchecked", true);
    if (info->changes.count > 0) {
        json_array_begin(out, "changes");
        for (size_t i = 0; i < info->changes.count; i++)
            rfc_finding_json(out, NULL, &info->changes.at[i]);
        json_array_end(out);
    }
    json_bool(out, "text_known", info->has_text);
    json_array_begin(out, "sections");
    for (size_t i = 0; i < info->section_count; i++) {
        json_object_begin(out, NULL);
        json_text(out, "number", info->sections[i].number);
        json_text(out, "title", info->sections[i].title);
        json_object_end(out);
    }
    json_array_end(out);
    json_bool(out, "errata_known", info->has_errata);
    if (info->absence != RFC_NOT_ABSENT)
        json_bool(out, info->absence == RFC_NOT_ISSUED ? "not_issued" : "no_text", true);
    json_array_begin(out, "errata");
    for (size_t i = 0; i < info->erratum_count; i++) {
        const struct info_erratum *e = &info->errata[i];
        json_object_begin(out, NULL);
        json_u64(out, "id", e->id);
        json_text(out, "state", rfc_erratum_state_word(e->state));
        json_text(out, "type", e->technical ? "technical" : "editorial");
        json_text(out, "section", e->section);
        json_object_end(out);
    }
    json_array_end(out);
}

static void read_sections(const json_t *list, struct rfc_info *info)
{
    for (size_t i = 0; i < json_array_size(list) && i < ITEMS_MAX &&
                       ARRAY_ROOM(info->sections, info->section_count, info->section_cap);
         i++) {
        struct info_section *s = &info->sections[info->section_count++];
        READ_TEXT(json_array_get(list, i), "number", s->number);
        READ_TEXT(json_array_get(list, i), "title", s->title);
    }
}

static enum rfc_erratum_state read_state(const json_t *erratum)
{
    for (enum rfc_erratum_state state = 0; state < RFC_ERRATUM_STATE_COUNT; state++)
        if (slice_equal(text_at(erratum, "state"), slice_of(rfc_erratum_state_word(state))))
            return state;
    return RFC_ERRATUM_REPORTED;
}

static void read_errata(const json_t *list, struct rfc_info *info)
{
    for (size_t i = 0; i < json_array_size(list) && i < ITEMS_MAX &&
                       ARRAY_ROOM(info->errata, info->erratum_count, info->erratum_cap);
         i++) {
        const json_t *from = json_array_get(list, i);
        struct info_erratum *e = &info->errata[info->erratum_count++];
        e->id = READ_NUMBER(from, "id", UINT32_MAX);
        e->technical = slice_equal(text_at(from, "type"), SLICE("technical"));
        e->state = read_state(from);
        READ_TEXT(from, "section", e->section);
    }
}

bool search_json_read_info(struct slice json, struct rfc_info *out)
{
    json_t *root = load(json);
    memset(out, 0, sizeof *out);
    read_card(root, &out->card);
    for (enum info_list l = 0; l < INFO_LIST_COUNT; l++) {
        const json_t *list = json_object_get(root, list_keys[l]);
        for (size_t i = 0, last = 0; i < json_array_size(list); i++) {
            uint32_t rfc = number_of(json_array_get(list, i), RFC_NUMBER_MAX);
            if (rfc > last && number_set_add(&out->lists[l], rfc))
                last = rfc;
        }
    }
    out->has_text = READ_FLAG(root, "text_known");
    out->has_errata = READ_FLAG(root, "errata_known");
    if (READ_FLAG(root, "not_issued"))
        out->absence = RFC_NOT_ISSUED;
    else if (READ_FLAG(root, "no_text"))
        out->absence = RFC_WITHOUT_TEXT;
    read_sections(json_object_get(root, "sections"), out);
    read_errata(json_object_get(root, "errata"), out);
    json_decref(root);
    return out->card.rfc != 0;
}

void rfc_info_fini(struct rfc_info *info)
{
    for (enum info_list l = 0; l < INFO_LIST_COUNT; l++)
        number_set_fini(&info->lists[l]);
    free(info->sections);
    free(info->errata);
    memset(info, 0, sizeof *info);
}

/* ---- briefs and notes ------------------------------------------------------------------------ */

void search_json_briefs(struct buf *out, const struct briefs *b)
{
    json_array_begin(out, "cards");
    for (const struct brief *c = b->at; c != NULL && c < b->at + b->count; c++) {
        json_array_begin(out, NULL);
        json_u64(out, NULL, c->rfc);
        json_u64(out, NULL, c->year);
        json_text(out, NULL, rfc_status_brief(c->status));
        json_array_end(out);
    }
    json_array_end(out);
    write_successors(out, &b->lineage);
    write_index_date(out, b->index_date_s);
    buf_append_str(out, ",\"updated\":\"");
    number_set_format(&b->updated, out);
    buf_append_char(out, '"');
}

bool search_json_read_briefs(struct slice json, struct briefs *to)
{
    json_t *root = load(json), *cards = json_object_get(root, "cards");
    bool is_good = json_is_array(cards);
    for (size_t i = 0, last = 0; i < json_array_size(cards); i++) {
        const json_t *row = json_array_get(cards, i);
        const char *status = json_string_value(json_array_get(row, 2));
        struct brief b = {.rfc = number_of(json_array_get(row, 0), RFC_NUMBER_MAX),
                          .year = number_of(json_array_get(row, 1), 9999)};
        for (enum rfc_status s = 0; s < RFC_STATUS_COUNT && status != NULL; s++)
            if (strcmp(status, rfc_status_brief(s)) == 0)
                b.status = s;
        if (b.rfc > last) {
            briefs_add(to, b);
            last = b.rfc;
        }
    }
    read_successors(json_object_get(root, "successors"), &to->lineage);
    struct number_set updated = {0};
    if (number_set_parse(&updated, text_at(root, "updated")))
        read_index_date(root, &to->index_date_s);
    number_set_add_all(&to->updated, &updated);
    number_set_fini(&updated);
    json_decref(root);
    return is_good;
}

void search_json_notes(struct buf *out, const struct rfc_notes *n)
{
    json_u64(out, "year", n->year);
    json_text(out, "status", rfc_status_text(n->status));
    json_numbers(out, "current", n->current.rfcs, n->current.count);
    json_numbers(out, "updated_by", n->updated_by.rfcs, n->updated_by.count);
    json_bool(out, "index_known", n->has_index);
    write_index_date(out, n->index_date_s);
    json_bool(out, "errata_known", n->has_errata);
    json_array_begin(out, "errata");
    for (const struct rfc_erratum *e = n->errata; e < n->errata + n->errata_count; e++) {
        json_object_begin(out, NULL);
        json_u64(out, "id", e->id);
        json_text(out, "state", rfc_erratum_state_word(e->state));
        json_text(out, "type", e->technical ? "technical" : "editorial");
        json_text(out, "section", e->section);
        json_text(out, "original", e->original);
        json_text(out, "corrected", e->corrected);
        json_text(out, "notes", e->notes);
        json_text(out, "submitted", e->submitted);
        json_text(out, "submitter", e->submitter);
        json_object_end(out);
    }
    json_array_end(out);
}

bool search_json_read_notes(struct slice json, uint32_t rfc, struct rfc_notes *to)
{
    json_t *root = load(json), *errata = json_object_get(root, "errata");
    bool is_good = json_is_array(errata), takes_errata = to->errata_count == 0;
    if (to->year == 0)
        to->year = READ_NUMBER(root, "year", 9999);
    to->status = briefs_better_status(to->status, rfc_status_parse(text_at(root, "status")));
    to->has_index |= READ_FLAG(root, "index_known");
    read_index_date(root, &to->index_date_s);
    to->has_errata |= READ_FLAG(root, "errata_known");
    read_relatives(json_object_get(root, "current"), &to->current);
    read_relatives(json_object_get(root, "updated_by"), &to->updated_by);
    for (size_t i = 0; i < json_array_size(errata) && i < ITEMS_MAX && takes_errata; i++) {
        const json_t *from = json_array_get(errata, i);
        const struct rfc_erratum e = {.id = READ_NUMBER(from, "id", UINT32_MAX),
                                      .rfc = rfc,
                                      .state = read_state(from),
                                      .technical =
                                          slice_equal(text_at(from, "type"), SLICE("technical")),
                                      .section = text_at(from, "section").p,
                                      .original = text_at(from, "original").p,
                                      .corrected = text_at(from, "corrected").p,
                                      .notes = text_at(from, "notes").p,
                                      .submitted = text_at(from, "submitted").p,
                                      .submitter = text_at(from, "submitter").p};
        takes_errata = rfc_notes_add_erratum(to, &e);
    }
    json_decref(root);
    return is_good;
}
