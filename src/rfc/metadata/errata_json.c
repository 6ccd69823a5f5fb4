/*
 * Parses errata.json, an 11 MB array of flat objects. This file walks the array, and jansson parses
 * one object at a time. Pure.
 */
#include "p2pdi/rfc/metadata/errata_json.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/number_set.h"
#include "p2pdi/rfc/metadata/content_check.h"

#include "p2pdi/common/base/rfc_attrs.h"

#include <jansson.h>
#include <string.h>

#define OBJECT_MAX ((size_t)1 << 20) /* the longest real erratum is about 25 KB */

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

static const char *string_member(const json_t *object, const char *key)
{
    const char *value = json_string_value(json_object_get(object, key));
    return value == NULL ? "" : value;
}

/* Reads an erratum's id, which may be a string or a number in errata.json. */
static bool read_id(const json_t *object, uint32_t *id)
{
    json_int_t number = json_integer_value(json_object_get(object, "errata_id"));
    *id = (uint32_t)number;
    return (number > 0 && number <= UINT32_MAX) ||
           text_parse_u32(slice_of(string_member(object, "errata_id")), UINT32_MAX, id);
}

/* Parses "RFC0791". Returns 0 for anything else. */
static uint32_t parse_doc_id(struct slice doc)
{
    uint32_t rfc = 0;
    return slice_strip_prefix(&doc, SLICE("RFC")) && text_parse_u32(doc, RFC_NUMBER_MAX, &rfc) ? rfc
                                                                                               : 0;
}

static bool read_erratum(const json_t *object, struct rfc_erratum *e)
{
    *e = (struct rfc_erratum){
        .state = RFC_ERRATUM_REPORTED,
        .is_technical = strcmp(string_member(object, "errata_type_code"), "Technical") == 0,
        .section = string_member(object, "section"),
        .original_text = string_member(object, "orig_text"),
        .corrected_text = string_member(object, "correct_text"),
        .notes = string_member(object, "notes"),
        .submit_date = string_member(object, "submit_date"),
        .submitter = string_member(object, "submitter_name")};
    for (enum rfc_erratum_state state = 0; state < RFC_ERRATUM_STATE_COUNT; state++)
        if (strcmp(string_member(object, "errata_status_code"), states[state].text) == 0)
            e->state = state;
    e->rfc = parse_doc_id(slice_of(string_member(object, "doc-id")));
    return read_id(object, &e->id) && e->rfc != 0;
}

/* Parses "2019-09-10 16:09:03", or a date without a time. Returns 0 for anything else. */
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

static bool is_json_space(char c)
{
    return c == ' ' || c == '\n' || c == '\r' || c == '\t';
}

static void skip_space(struct slice *s)
{
    while (s->n > 0 && is_json_space(*s->p))
        *s = (struct slice){s->p + 1, s->n - 1};
}

/* Consumes the token and any white space after it, if s begins with the token. */
static bool consume_token(struct slice *s, struct slice token)
{
    if (s->n < token.n || memcmp(s->p, token.p, token.n) != 0)
        return false;
    *s = (struct slice){s->p + token.n, s->n - token.n};
    skip_space(s);
    return true;
}

/*
 * Consumes a JSON value. On failure, returns NULL and sets *is_truncated if s ends within the
 * value.
 */
static json_t *consume_value(struct slice *s, bool *is_truncated)
{
    json_error_t error;
    json_t *value =
        json_loadb(s->p, DI_MIN(s->n, OBJECT_MAX), JSON_DISABLE_EOF_CHECK | JSON_ALLOW_NUL, &error);
    *is_truncated = value == NULL && json_error_code(&error) == json_error_premature_end_of_input;
    if (value != NULL) {
        *s = (struct slice){s->p + error.position, s->n - (size_t)error.position};
        skip_space(s);
    }
    return value;
}

/*
 * Returns the offset of the next object after the start of s, or s.n. Counting brackets would not
 * work, because a quotation mark may be damaged.
 */
static size_t find_next_object(struct slice s)
{
    for (size_t at = 1; at < s.n; at++) {
        struct slice rest = slice_after(s, at);
        if (s.p[at] == '{' && consume_token(&rest, SLICE("{")) && consume_token(&rest, SLICE("\"")))
            return at;
    }
    return s.n;
}

/* Returns the RFC of a damaged entry, or 0 if the damage may extend to other errata. */
static uint32_t damaged_entry_rfc(struct slice bytes)
{
    uint32_t rfc = 0;
    size_t names = 0;
    while (bytes.n > 0) {
        if ((unsigned char)bytes.p[0] < ' ' && !is_json_space(bytes.p[0]))
            return 0; /* control characters suggest an overwritten disk block */
        if (consume_token(&bytes, SLICE("\"doc-id\""))) {
            names++;
            if (consume_token(&bytes, SLICE(":")) && consume_token(&bytes, SLICE("\"")))
                rfc = parse_doc_id(slice_split(bytes, '"', &(struct slice){0}));
        } else {
            bytes = slice_after(bytes, 1);
        }
    }
    return names == 1 ? rfc : 0;
}

static bool ends_with_bracket(struct slice s)
{
    while (s.n > 0 && is_json_space(s.p[s.n - 1]))
        s.n--;
    return s.n > 0 && s.p[s.n - 1] == ']';
}

/* Counts the erratum unless `ids` has it, and passes it to `each`. Returns whether to continue. */
static bool report_erratum(struct rfc_list_edition *edition, struct number_set *ids,
                           const json_t *object, int64_t now_s, rfc_erratum_fn *each, void *ctx)
{
    struct rfc_erratum erratum;
    if (!read_erratum(object, &erratum))
        return true;
    const int64_t date_s = read_date(string_member(object, "update_date"));
    if (date_s > edition->date_s && date_s <= now_s + RFC_LIST_MAX_AHEAD_S)
        edition->date_s = date_s;
    if (number_set_add(ids, erratum.id) || ids->has_failed)
        edition->entry_count++;
    return each == NULL || each(ctx, &erratum);
}

struct rfc_list_edition rfc_errata_read(struct slice json, int64_t now_s, rfc_erratum_fn *each,
                                        void *ctx)
{
    struct rfc_list_edition edition = {
        .verdict = content_check_is_utf16(json) ? RFC_LIST_UTF16 : RFC_LIST_UNRECOGNISED};
    (void)consume_token(&json, TEXT_BOM);
    skip_space(&json);
    if (!consume_token(&json, SLICE("[")))
        return edition;
    struct number_set ids = {0};
    bool is_complete = false;
    for (bool continues = true; continues && json.n > 0;) {
        const struct slice from = json;
        bool is_truncated = false;
        json_t *object = consume_value(&json, &is_truncated);
        if (json_is_object(object)) {
            continues = report_erratum(&edition, &ids, object, now_s, each, ctx);
            if (continues && !consume_token(&json, SLICE(",")) &&
                consume_token(&json, SLICE("]"))) {
                is_complete = json.n == 0;
                continues = false;
            }
        } else if (edition.damaged_count < RFC_LIST_DAMAGED_MAX) {
            const size_t next = find_next_object(from);
            json = slice_after(from, next);
            is_complete = json.n == 0 && !is_truncated && ends_with_bracket(from);
            if (json.n > 0 || is_complete)
                edition.damaged_rfcs[edition.damaged_count++] =
                    damaged_entry_rfc((struct slice){from.p, next});
        } else {
            continues = false;
        }
        json_decref(object);
    }
    number_set_fini(&ids);
    for (size_t i = 0; i < edition.damaged_count; i++)
        if (edition.damaged_rfcs[i] == 0) /* the damaged bytes may have held any number of errata */
            is_complete = false;
    if (edition.entry_count > 0)
        edition.verdict = is_complete ? RFC_LIST_COMPLETE : RFC_LIST_TRUNCATED;
    return edition;
}
