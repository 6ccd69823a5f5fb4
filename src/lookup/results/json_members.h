/* Writes and parses the JSON members shared by search_json.c and metadata_json.c. Pure. */
#ifndef P2PDI_RESULTS_JSON_MEMBERS_H
#define P2PDI_RESULTS_JSON_MEMBERS_H

#include "p2pdi/common/base/json_write.h"
#include "p2pdi/lookup/results/search_json.h"

#include <jansson.h>

static inline json_t *load_json_slice(struct slice json)
{
    return json_loadb(json.p, json.n, 0, NULL);
}

/* Returns the value if it is an integer from 1 to max; else 0. */
static inline uint32_t read_positive_number(const json_t *value, uint32_t max)
{
    json_int_t n = json_integer_value(value);
    return n > 0 && n <= max ? (uint32_t)n : 0;
}

static inline struct slice read_string_member(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return slice_of(text == NULL ? "" : text);
}

#define READ_TEXT(object, key, out)                                                                \
    (void)text_sanitise(out, sizeof(out), read_string_member(object, key))
#define READ_NUMBER(object, key, max) read_positive_number(json_object_get(object, key), max)
#define READ_FLAG(object, key) json_is_true(json_object_get(object, key))

/* Replaces *to if the parsed list is longer, since a longer list is more complete. */
static inline void read_relatives(const json_t *list, struct rfc_relatives *to)
{
    struct rfc_relatives r = {0};
    for (size_t i = 0; i < json_array_size(list) && r.count < RFC_RELATIVES_MAX; i++) {
        const uint32_t rfc = read_positive_number(json_array_get(list, i), RFC_NUMBER_MAX);
        if (rfc != 0)
            r.rfcs[r.count++] = rfc;
    }
    if (r.count > to->count)
        *to = r;
}

static inline void write_index_date(struct buf *out, int64_t date_s)
{
    char date[TEXT_RFC3339_SIZE];
    text_format_rfc3339(date_s, date);
    if (date_s > 0)
        json_write_text(out, "index_date", date);
}

/* Replaces the given date if the response has a newer index date. */
static inline void read_index_date(const json_t *root, int64_t *date_s)
{
    int64_t parsed_s = 0;
    if (text_parse_rfc3339(read_string_member(root, "index_date"), &parsed_s) && parsed_s > *date_s)
        *date_s = parsed_s;
}

static inline void write_successors(struct buf *out, const struct lineage *lineage)
{
    json_write_array_begin(out, "successors");
    for (size_t i = 0; i < lineage->count; i++) {
        const struct lineage_step *step = &lineage->steps[LINEAGE_LATER][i];
        json_write_numbers(out, NULL, (uint32_t[]){step->from, step->to}, 2);
    }
    json_write_array_end(out);
}

static inline void read_successors(const json_t *steps, struct lineage *lineage)
{
    for (size_t i = 0; i < json_array_size(steps) && !lineage->has_failed; i++) {
        uint32_t from =
            read_positive_number(json_array_get(json_array_get(steps, i), 0), RFC_NUMBER_MAX);
        uint32_t to =
            read_positive_number(json_array_get(json_array_get(steps, i), 1), RFC_NUMBER_MAX);
        if (from != 0 && to != 0)
            lineage_add(lineage, from, to);
    }
}

#endif
