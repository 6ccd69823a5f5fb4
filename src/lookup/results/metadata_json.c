/* Writes and parses RFC metadata as JSON: info, briefs and notes. Pure. */
#include "json_members.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/rfc/cite/draft.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ITEMS_MAX 10000 /* sections or errata of one RFC */

static const char *const list_keys[] = {
#define X(name, key) key,
    INFO_LIST_MAP(X)
#undef X
};

/* ---- info ------------------------------------------------------------------------------------ */

static void write_card(struct buf *out, const struct rfc_card *card)
{
    rfc_name_json(out, card->rfc);
    json_write_text(out, "title", card->title);
    json_write_text(out, "authors", card->authors);
    json_write_u64(out, "year", card->year);
    json_write_u64(out, "month", card->month);
    json_write_u64(out, "day", card->day);
    json_write_text(out, "status", rfc_status_text(card->status));
    if (card->series != RFC_SERIES_NONE) {
        char name[16];
        (void)snprintf(name, sizeof name, "%s%u", rfc_series_text(card->series),
                       card->series_number);
        json_write_text(out, "also", name);
    }
}

static void read_card(const json_t *root, struct rfc_card *card)
{
    card->rfc = READ_NUMBER(root, "rfc", RFC_NUMBER_MAX);
    READ_TEXT(root, "title", card->title);
    READ_TEXT(root, "authors", card->authors);
    card->year = READ_NUMBER(root, "year", 9999);
    card->month = READ_NUMBER(root, "month", 12);
    card->day = READ_NUMBER(root, "day", 31);
    card->status = rfc_status_parse(read_string_member(root, "status"));
    card->series = rfc_series_parse(read_string_member(root, "also"), &card->series_number);
}

void search_json_write_info(struct buf *out, const struct rfc_info *info)
{
    write_card(out, &info->card);
    for (enum info_list l = 0; l < INFO_LIST_COUNT; l++)
        json_write_numbers(out, list_keys[l], info->related_rfcs[l].numbers,
                           info->related_rfcs[l].count);
    json_write_text(out, "standing", rfc_standing_word(info->standing));
    if (info->is_unchecked)
        json_write_bool(out, "unchecked", true);
    if (info->changes.count > 0) {
        json_write_array_begin(out, "changes");
        for (size_t i = 0; i < info->changes.count; i++)
            rfc_finding_json(out, NULL, &info->changes.items[i]);
        json_write_array_end(out);
    }
    json_write_bool(out, "text_known", info->has_text);
    json_write_array_begin(out, "sections");
    for (size_t i = 0; i < info->section_count; i++) {
        json_write_object_begin(out, NULL);
        json_write_text(out, "number", info->sections[i].number);
        json_write_text(out, "title", info->sections[i].title);
        json_write_object_end(out);
    }
    json_write_array_end(out);
    json_write_bool(out, "errata_known", info->has_errata);
    if (info->absence != RFC_NOT_ABSENT)
        json_write_bool(out, info->absence == RFC_NOT_ISSUED ? "not_issued" : "no_text", true);
    json_write_array_begin(out, "errata");
    for (size_t i = 0; i < info->erratum_count; i++) {
        const struct info_erratum *e = &info->errata[i];
        json_write_object_begin(out, NULL);
        json_write_u64(out, "id", e->id);
        json_write_text(out, "state", rfc_erratum_state_word(e->state));
        json_write_text(out, "type", e->is_technical ? "technical" : "editorial");
        json_write_text(out, "section", e->section);
        json_write_object_end(out);
    }
    json_write_array_end(out);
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

static enum rfc_erratum_state read_erratum_state(const json_t *erratum)
{
    for (enum rfc_erratum_state state = 0; state < RFC_ERRATUM_STATE_COUNT; state++)
        if (slice_equal(read_string_member(erratum, "state"),
                        slice_of(rfc_erratum_state_word(state))))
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
        e->is_technical = slice_equal(read_string_member(from, "type"), SLICE("technical"));
        e->state = read_erratum_state(from);
        READ_TEXT(from, "section", e->section);
    }
}

bool search_json_read_info(struct slice json, struct rfc_info *out)
{
    json_t *root = load_json_slice(json);
    memset(out, 0, sizeof *out);
    read_card(root, &out->card);
    for (enum info_list l = 0; l < INFO_LIST_COUNT; l++) {
        const json_t *list = json_object_get(root, list_keys[l]);
        for (size_t i = 0, last = 0; i < json_array_size(list); i++) {
            uint32_t rfc = read_positive_number(json_array_get(list, i), RFC_NUMBER_MAX);
            if (rfc > last && number_set_add(&out->related_rfcs[l], rfc))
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
        number_set_fini(&info->related_rfcs[l]);
    number_set_fini(&info->obsolete_references);
    free(info->sections);
    free(info->errata);
    memset(info, 0, sizeof *info);
}

/* ---- briefs and notes ------------------------------------------------------------------------ */

void search_json_write_briefs(struct buf *out, const struct briefs *b)
{
    json_write_array_begin(out, "cards");
    for (const struct brief *c = b->items; c != NULL && c < b->items + b->count; c++) {
        json_write_array_begin(out, NULL);
        json_write_u64(out, NULL, c->rfc);
        json_write_u64(out, NULL, c->year);
        json_write_text(out, NULL, rfc_status_abbreviation(c->status));
        json_write_array_end(out);
    }
    json_write_array_end(out);
    write_successors(out, &b->lineage);
    write_index_date(out, b->index_date_s);
    json_write_ranges(out, "updated", &b->updated_rfcs);
}

bool search_json_read_briefs(struct slice json, struct briefs *to)
{
    json_t *root = load_json_slice(json), *cards = json_object_get(root, "cards");
    bool is_good = json_is_array(cards);
    for (size_t i = 0, last = 0; i < json_array_size(cards); i++) {
        const json_t *row = json_array_get(cards, i);
        const char *status = json_string_value(json_array_get(row, 2));
        struct brief b = {.rfc = read_positive_number(json_array_get(row, 0), RFC_NUMBER_MAX),
                          .year = read_positive_number(json_array_get(row, 1), 9999)};
        for (enum rfc_status s = 0; s < RFC_STATUS_COUNT && status != NULL; s++)
            if (strcmp(status, rfc_status_abbreviation(s)) == 0)
                b.status = s;
        if (b.rfc > last) {
            briefs_add(to, b);
            last = b.rfc;
        }
    }
    read_successors(json_object_get(root, "successors"), &to->lineage);
    struct number_set updated = {0};
    if (number_set_parse(&updated, read_string_member(root, "updated")))
        read_index_date(root, &to->index_date_s);
    number_set_add_all(&to->updated_rfcs, &updated);
    number_set_fini(&updated);
    json_decref(root);
    return is_good;
}

void search_json_write_notes(struct buf *out, const struct rfc_notes *n)
{
    json_write_u64(out, "year", n->year);
    json_write_text(out, "status", rfc_status_text(n->status));
    json_write_numbers(out, "current", n->current_replacements.rfcs, n->current_replacements.count);
    json_write_numbers(out, "updated_by", n->updated_by.rfcs, n->updated_by.count);
    json_write_bool(out, "index_known", n->has_index);
    write_index_date(out, n->index_date_s);
    json_write_bool(out, "errata_known", n->has_errata);
    json_write_array_begin(out, "errata");
    for (const struct rfc_erratum *e = n->errata; e < n->errata + n->errata_count; e++) {
        json_write_object_begin(out, NULL);
        json_write_u64(out, "id", e->id);
        json_write_text(out, "state", rfc_erratum_state_word(e->state));
        json_write_text(out, "type", e->is_technical ? "technical" : "editorial");
        json_write_text(out, "section", e->section);
        json_write_text(out, "original", e->original_text);
        json_write_text(out, "corrected", e->corrected_text);
        json_write_text(out, "notes", e->notes);
        json_write_text(out, "submitted", e->submit_date);
        json_write_text(out, "submitter", e->submitter);
        json_write_object_end(out);
    }
    json_write_array_end(out);
}

bool search_json_read_notes(struct slice json, uint32_t rfc, struct rfc_notes *to)
{
    json_t *root = load_json_slice(json), *errata = json_object_get(root, "errata");
    bool is_good = json_is_array(errata), accepts_errata = to->errata_count == 0 || !to->has_errata;
    if (to->year == 0)
        to->year = READ_NUMBER(root, "year", 9999);
    to->status =
        briefs_better_status(to->status, rfc_status_parse(read_string_member(root, "status")));
    to->has_index |= READ_FLAG(root, "index_known");
    read_index_date(root, &to->index_date_s);
    to->has_errata |= READ_FLAG(root, "errata_known");
    read_relatives(json_object_get(root, "current"), &to->current_replacements);
    read_relatives(json_object_get(root, "updated_by"), &to->updated_by);
    for (size_t i = 0; i < json_array_size(errata) && i < ITEMS_MAX && accepts_errata; i++) {
        const json_t *from = json_array_get(errata, i);
        const struct rfc_erratum e = {
            .id = READ_NUMBER(from, "id", UINT32_MAX),
            .rfc = rfc,
            .state = read_erratum_state(from),
            .is_technical = slice_equal(read_string_member(from, "type"), SLICE("technical")),
            .section = read_string_member(from, "section").p,
            .original_text = read_string_member(from, "original").p,
            .corrected_text = read_string_member(from, "corrected").p,
            .notes = read_string_member(from, "notes").p,
            .submit_date = read_string_member(from, "submitted").p,
            .submitter = read_string_member(from, "submitter").p};
        accepts_errata = rfc_notes_add_erratum(to, &e);
    }
    json_decref(root);
    return is_good;
}
