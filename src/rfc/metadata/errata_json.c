/*
 * Parses errata.json, an array of flat objects of 11 MB in all. This file walks the array, and
 * jansson reads one object at a time. Pure.
 */
#include "p2pdi/rfc/metadata/errata_json.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/metadata/no_text.h"

#include "p2pdi/common/base/rfc_facts.h"

#include <jansson.h>
#include <string.h>

#define OBJECT_MAX ((size_t)1 << 20) /* the longest real erratum has about 25 KB */

static const struct {
    const char *text, *word;
} states[] = {
#define X(name, text, word) {text, word},
    RFC_ERRATUM_STATE_MAP(X)
#undef X
};

const char *rfc_erratum_state_text(enum rfc_erratum_state state)
{
    return states[state < RFC_ERRATUM_STATE_COUNT ? state : RFC_ERRATUM_REPORTED].text;
}

const char *rfc_erratum_state_word(enum rfc_erratum_state state)
{
    return states[state < RFC_ERRATUM_STATE_COUNT ? state : RFC_ERRATUM_REPORTED].word;
}

static const char *string_of(const json_t *object, const char *key)
{
    const char *value = json_string_value(json_object_get(object, key));
    return value == NULL ? "" : value;
}

/* Reads an erratum's id, which errata.json has as a string or as a number. */
static bool read_id(const json_t *object, uint32_t *id)
{
    json_int_t number = json_integer_value(json_object_get(object, "errata_id"));
    *id = (uint32_t)number;
    return (number > 0 && number <= UINT32_MAX) ||
           text_parse_u32(slice_of(string_of(object, "errata_id")), UINT32_MAX, id);
}

static bool read_erratum(const json_t *object, struct rfc_erratum *e)
{
    *e = (struct rfc_erratum){.state = RFC_ERRATUM_REPORTED,
                              .technical =
                                  strcmp(string_of(object, "errata_type_code"), "Technical") == 0,
                              .section = string_of(object, "section"),
                              .original = string_of(object, "orig_text"),
                              .corrected = string_of(object, "correct_text"),
                              .notes = string_of(object, "notes"),
                              .submitted = string_of(object, "submit_date"),
                              .submitter = string_of(object, "submitter_name")};
    for (enum rfc_erratum_state state = 0; state < RFC_ERRATUM_STATE_COUNT; state++)
        if (strcmp(string_of(object, "errata_status_code"), states[state].text) == 0)
            e->state = state;
    const char *doc = string_of(object, "doc-id");
    return read_id(object, &e->id) && strncmp(doc, "RFC", 3) == 0 &&
           text_parse_u32(slice_of(doc + 3), RFC_NUMBER_MAX, &e->rfc) && e->rfc != 0;
}

/* Reads "2019-09-10 16:09:03", or a day alone. Returns 0 for anything else. */
static int64_t read_date(const char *date)
{
    char stamp[TEXT_RFC3339_SIZE] = "0000-00-00T00:00:00Z";
    size_t len = strlen(date);
    int64_t date_s = 0;
    if (len >= 10)
        memcpy(stamp, date, 10);
    if (len >= 19)
        memcpy(stamp + 11, date + 11, 8);
    return text_parse_rfc3339(slice_of(stamp), &date_s) ? date_s : 0;
}

static void skip_space(struct slice *s)
{
    while (s->n > 0 && (*s->p == ' ' || *s->p == '\n' || *s->p == '\r' || *s->p == '\t'))
        *s = (struct slice){s->p + 1, s->n - 1};
}

/* Takes the token, and the white space behind it, if s begins with it. */
static bool take(struct slice *s, struct slice token)
{
    if (s->n < token.n || memcmp(s->p, token.p, token.n) != 0)
        return false;
    *s = (struct slice){s->p + token.n, s->n - token.n};
    skip_space(s);
    return true;
}

static json_t *take_value(struct slice *s)
{
    json_error_t where;
    json_t *value =
        json_loadb(s->p, DI_MIN(s->n, OBJECT_MAX), JSON_DISABLE_EOF_CHECK | JSON_ALLOW_NUL, &where);
    if (value != NULL) {
        *s = (struct slice){s->p + where.position, s->n - (size_t)where.position};
        skip_space(s);
    }
    return value;
}

struct rfc_list_edition rfc_errata_read(struct slice json, int64_t now_s, rfc_erratum_fn *each,
                                        void *ctx)
{
    struct rfc_list_edition edition = {.verdict = no_text_is_utf16(json) ? RFC_LIST_UTF16
                                                                         : RFC_LIST_OTHER};
    (void)take(&json, TEXT_BOM);
    skip_space(&json);
    if (!take(&json, SLICE("[")))
        return edition;
    bool sound = true;
    do {
        json_t *object = take_value(&json);
        struct rfc_erratum erratum;
        sound = json_is_object(object);
        if (sound && read_erratum(object, &erratum)) {
            int64_t date_s = read_date(string_of(object, "update_date"));
            if (date_s > edition.date_s && date_s <= now_s + RFC_LIST_AHEAD_S)
                edition.date_s = date_s;
            edition.count++;
            sound = each == NULL || each(ctx, &erratum);
        }
        json_decref(object);
    } while (sound && take(&json, SLICE(",")));
    if (edition.count > 0)
        edition.verdict =
            sound && take(&json, SLICE("]")) && json.n == 0 ? RFC_LIST_WHOLE : RFC_LIST_CUT_OFF;
    return edition;
}
