/* RFC 3339 and HTTP dates, in UTC with one-second resolution. Any thread. */
#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/text.h"

#include "p2pdi/common/base/minmax.h"

#include <string.h>
#include <time.h>

#define YEAR_0000_S INT64_C(-62167219200) /* 0000-01-01T00:00:00Z */
#define YEAR_9999_S INT64_C(253402300799) /* 9999-12-31T23:59:59Z */
#define YEAR_S INT64_C(31556952)          /* the average length of a year */

static void write_digits(char *to, int value, size_t width)
{
    while (width-- > 0) {
        to[width] = (char)('0' + value % 10);
        value /= 10;
    }
}

/* Converts a time to a date in UTC, clamped to the years 0 to 9999. */
static struct tm to_utc_date(int64_t wall_s)
{
    const int64_t capped_s = DI_MIN(wall_s, YEAR_9999_S);
    const time_t at = DI_MAX(capped_s, YEAR_0000_S);
    struct tm t;

    gmtime_r(&at, &t);
    return t;
}

static void write_time_of_day(char *to, const struct tm *t)
{
    write_digits(to, t->tm_hour, 2);
    write_digits(to + 3, t->tm_min, 2);
    write_digits(to + 6, t->tm_sec, 2);
}

void text_format_rfc3339(int64_t wall_s, char out[TEXT_RFC3339_SIZE])
{
    struct tm t = to_utc_date(wall_s);

    memcpy(out, "0000-00-00T00:00:00Z", TEXT_RFC3339_SIZE);
    write_digits(out, t.tm_year + 1900, 4);
    write_digits(out + 5, t.tm_mon + 1, 2);
    write_digits(out + 8, t.tm_mday, 2);
    write_time_of_day(out + 11, &t);
}

/* The names of days and months are English, because the program never sets LC_TIME. */
void text_format_http_date(int64_t wall_s, char out[TEXT_HTTP_DATE_SIZE])
{
    const struct tm t = to_utc_date(wall_s);

    /* %Y does not pad a year to four digits. */
    (void)strftime(out, TEXT_HTTP_DATE_SIZE, "%a, %d %b 0000 %T GMT", &t);
    write_digits(out + 12, t.tm_year + 1900, 4);
}

/* Puts a two-digit year into the latest century that is at most 50 years ahead. */
static void complete_year(struct tm *t, int64_t now_s)
{
    const int this_year = (int)(1970 + now_s / YEAR_S);

    t->tm_year += this_year - this_year % 100;
    if (timegm(t) > now_s + 50 * YEAR_S)
        t->tm_year -= 100;
}

bool text_parse_http_date(struct slice s, int64_t now_s, int64_t *out_s)
{
    /* RFC 9110, section 5.6.7 */
    static const char *const formats[] = {
        "%a, %d %b %Y %T GMT", /* Sun, 06 Nov 1994 08:49:37 GMT */
        "%a, %d-%b-%Y %T GMT", /* Sunday, 06-Nov-94 08:49:37 GMT */
        "%a %b %d %T %Y",      /* Sun Nov  6 08:49:37 1994 */
    };
    char text[64];

    if (s.n == 0) /* most requests have no date, and strptime is slow */
        return false;
    (void)text_sanitise(text, sizeof text, s);
    for (size_t i = 0; i < ARRAY_COUNT(formats); i++) {
        struct tm t = {0};
        const char *end = strptime(text, formats[i], &t);
        const int day = t.tm_mday;

        if (end == NULL || *end != '\0')
            continue;
        if (t.tm_year + 1900 < 100)
            complete_year(&t, now_s);
        *out_s = timegm(&t);
        return t.tm_mday == day; /* timegm() turns 31 February into a day in March */
    }
    return false;
}

/* Is s a valid ending for a UTC time: an optional fraction of a second, then the zone? */
static bool is_utc_suffix(struct slice s)
{
    if (s.n > 1 && s.p[0] == '.' && text_is_digit(s.p[1])) {
        s = slice_after(s, 1);
        while (s.n > 0 && text_is_digit(s.p[0]))
            s = slice_after(s, 1);
    }
    return slice_equal_nocase(s, SLICE("Z")) || slice_equal(s, SLICE("+00:00")) ||
           slice_equal(s, SLICE("-00:00"));
}

bool text_parse_rfc3339(struct slice s, int64_t *out_wall_s)
{
    static const struct {
        size_t at, width;
    } numbers[] = {{0, 4}, {5, 2}, {8, 2}, {11, 2}, {14, 2}, {17, 2}};
    enum { T_AT = 10, SECONDS_AT = 17, SUFFIX_AT = 19 };
    uint64_t n[6];
    char again[TEXT_RFC3339_SIZE];

    if (s.n <= SUFFIX_AT || !is_utc_suffix(slice_after(s, SUFFIX_AT)))
        return false;
    for (size_t i = 0; i < 6; i++)
        if (!text_parse_u64((struct slice){s.p + numbers[i].at, numbers[i].width}, 9999, &n[i]))
            return false;
    if (n[3] == 23 && n[4] == 59 && n[5] == 60) /* a leap second */
        n[5] = 59;

    struct tm t = {.tm_year = (int)n[0] - 1900,
                   .tm_mon = (int)n[1] - 1,
                   .tm_mday = (int)n[2],
                   .tm_hour = (int)n[3],
                   .tm_min = (int)n[4],
                   .tm_sec = (int)n[5]};
    int64_t wall_s = timegm(&t);

    /* timegm() accepts 31 February as 3 March, so check that formatting gives the same text. */
    text_format_rfc3339(wall_s, again);
    if (s.p[T_AT] == 't' || s.p[T_AT] == ' ') /* RFC 3339, section 5.6, allows these for "T" */
        again[T_AT] = s.p[T_AT];
    if (memcmp(again, s.p, SECONDS_AT) != 0)
        return false;
    *out_wall_s = wall_s;
    return true;
}
