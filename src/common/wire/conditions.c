/*
 * Evaluates conditional requests: If-Match and the other fields of RFC 9110, section 13. Pure, any
 * thread.
 */
#include "head.h"

#include <string.h>

/* ---- entity tags ----------------------------------------------------------------------------- */

/* Does a list of ETags contain this digest? A strong comparison ignores weak (W/) tags. */
static bool etag_list_contains(struct slice tags, const char *hex, bool is_strong)
{
    while (tags.p != NULL) {
        struct slice before = slice_split(tags, '"', &tags), rest = {0};
        struct slice tag = tags.p != NULL ? slice_split(tags, '"', &rest) : SLICE("");
        const bool is_weak = before.n > 0 && before.p[before.n - 1] == '/';
        if (rest.p != NULL && !(is_strong && is_weak) && slice_equal_nocase(tag, slice_of(hex)))
            return true;
        tags = rest;
    }
    return false;
}

/*
 * Does the field's list of ETags contain this digest? `value` may span several fields of that name,
 * with other fields between them.
 */
static bool field_matches_digest(const struct wire_request *r, enum head_field field,
                                 struct slice value, const struct sha256 *digest)
{
    const bool is_strong = r->form == WIRE_HTTP && field != HEAD_IF_NONE_MATCH;
    char hex[SHA256_HEX_SIZE];

    sha256_format(digest, hex);
    for (bool is_first = true; value.p != NULL; is_first = false) {
        struct slice tags = slice_split(value, '\n', &value);
        if (!is_first) {
            const struct slice name = slice_split(tags, ':', &tags);

            if (!slice_equal_nocase(name, slice_of(head_field_name(field))))
                continue;
        }
        if (etag_list_contains(tags, hex, is_strong))
            return true;
    }
    return false;
}

/* ---- evaluating the conditions --------------------------------------------------------------- */

int wire_check_conditions(const struct wire_request *r, const struct wire_validators *now)
{
    const bool is_http = r->form == WIRE_HTTP;
    int64_t date_s;

    if (r->has_if_match) {
        if (!r->if_match_any &&
            (now == NULL || !field_matches_digest(r, HEAD_IF_MATCH, r->if_match, now->sha256)))
            return is_http ? 412 : 409;
    } else if (now != NULL && text_parse_http_date(r->if_unmodified_since, now->now_s, &date_s) &&
               now->modified_s > date_s) {
        return 412;
    }
    if (r->has_if_none_match) {
        const bool is_known = r->if_none_match_any ||
                              (now != NULL && field_matches_digest(r, HEAD_IF_NONE_MATCH,
                                                                   r->if_none_match, now->sha256));
        return is_known ? 304 : 200;
    }
    if (now != NULL && text_parse_http_date(r->if_modified_since, now->now_s, &date_s) &&
        now->modified_s <= date_s)
        return 304;
    return 200;
}

struct wire_range wire_requested_range(const struct wire_request *r,
                                       const struct wire_validators *now)
{
    int64_t date_s;

    if (r->if_range.p == NULL || field_matches_digest(r, HEAD_IF_RANGE, r->if_range, now->sha256) ||
        (text_parse_http_date(r->if_range, now->now_s, &date_s) && date_s == now->modified_s))
        return r->range;
    return (struct wire_range){0};
}
