/*
 * Evaluates conditional requests: If-Match and the other fields of RFC 9110, section 13. Pure, any
 * thread.
 */
#include "head.h"

#include <string.h>
#include <time.h>

/* ---- dates ----------------------------------------------------------------------------------- */

#define YEAR_S INT64_C(31556952) /* the average length of a year */

/* Consumes the next word. Spaces, commas and hyphens separate words. */
static struct slice next_word(struct slice *rest)
{
    static const char separators[] = " ,-";
    struct slice word;

    while (rest->n > 0 && strchr(separators, rest->p[0]) != NULL)
        *rest = (struct slice){rest->p + 1, rest->n - 1};
    word = (struct slice){rest->p, 0};
    while (word.n < rest->n && strchr(separators, rest->p[word.n]) == NULL)
        word.n++;
    *rest = (struct slice){rest->p + word.n, rest->n - word.n};
    return word;
}

static bool parse_month(struct slice word, int *month)
{
    static const char names[] = "JanFebMarAprMayJunJulAugSepOctNovDec";

    for (*month = 0; *month < 12; ++*month)
        if (slice_equal(word, (struct slice){names + (ptrdiff_t)3 * *month, 3}))
            return true;
    return false;
}

static bool parse_number(struct slice word, uint64_t max, int *out)
{
    uint64_t n = 0;

    if (!text_parse_u64(word, max, &n))
        return false;
    *out = (int)n;
    return true;
}

/* Parses a time such as "08:49:37". */
static bool parse_time(struct slice word, struct tm *t)
{
    struct slice minute, second;
    struct slice hour = slice_split(word, ':', &minute);

    minute = slice_split(minute, ':', &second);
    return parse_number(hour, 23, &t->tm_hour) && parse_number(minute, 59, &t->tm_min) &&
           parse_number(second, 59, &t->tm_sec);
}

/*
 * Accepts the three date formats of RFC 9110, section 5.6.7:
 *
 *    Sun, 06 Nov 1994 08:49:37 GMT
 *    Sunday, 06-Nov-94 08:49:37 GMT
 *    Sun Nov  6 08:49:37 1994
 */
bool head_parse_date(struct slice s, int64_t now_s, int64_t *out_s)
{
    struct slice words[6];
    struct tm t = {0};
    int year = 0;

    if (s.p == NULL)
        return false;
    for (size_t i = 0; i < 6; i++)
        words[i] = next_word(&s);

    const bool month_first = parse_month(words[1], &t.tm_mon);
    const struct slice day = words[month_first ? 2 : 1];
    const struct slice year_word = words[month_first ? 4 : 3];
    const struct slice time_word = words[month_first ? 3 : 4];
    const struct slice zone = month_first ? SLICE("") : SLICE("GMT");

    if (words[0].n < 3 || s.n > 0 || !slice_equal(words[5], zone))
        return false;
    if (!month_first && !parse_month(words[2], &t.tm_mon))
        return false;
    if (!parse_number(day, 31, &t.tm_mday) || !parse_number(year_word, 9999, &year) ||
        !parse_time(time_word, &t))
        return false;
    t.tm_year = year - 1900;
    if (year_word.n == 2) {
        const int this_year = (int)(1970 + now_s / YEAR_S);
        t.tm_year += this_year - this_year % 100;
        /* A date more than 50 years ahead belongs to the previous century. */
        if (timegm(&t) > now_s + 50 * YEAR_S)
            t.tm_year -= 100;
    }

    const int day_of_month = t.tm_mday;

    *out_s = timegm(&t);
    /* reject dates such as 31 February, which timegm() normalises */
    return t.tm_mday == day_of_month;
}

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
    } else if (now != NULL && head_parse_date(r->if_unmodified_since, now->now_s, &date_s) &&
               now->modified_s > date_s) {
        return 412;
    }
    if (r->has_if_none_match) {
        const bool is_known = r->if_none_match_any ||
                              (now != NULL && field_matches_digest(r, HEAD_IF_NONE_MATCH,
                                                                   r->if_none_match, now->sha256));
        return is_known ? 304 : 200;
    }
    if (now != NULL && head_parse_date(r->if_modified_since, now->now_s, &date_s) &&
        now->modified_s <= date_s)
        return 304;
    return 200;
}

struct wire_range wire_requested_range(const struct wire_request *r,
                                       const struct wire_validators *now)
{
    int64_t date_s;

    if (r->if_range.p == NULL || field_matches_digest(r, HEAD_IF_RANGE, r->if_range, now->sha256) ||
        (head_parse_date(r->if_range, now->now_s, &date_s) && date_s == now->modified_s))
        return r->range;
    return (struct wire_range){0};
}
