/* Handles slices, and parses and formats numbers, sizes and durations. Pure. */
#include "p2pdi/common/base/text.h"

#include "p2pdi/common/base/array.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* the longest duration that fits a table column */
#define DURATION_MAX_US (INT64_C(9999) * 3600 * 1000000)

const char *text_base_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

bool text_append(char *out, size_t size, const char *format, ...)
{
    const size_t len = strlen(out);
    va_list args;

    va_start(args, format);
    const int added = vsnprintf(out + len, size - len, format, args);
    va_end(args);
    return added >= 0 && (size_t)added < size - len;
}

struct slice slice_of(const char *str)
{
    return (struct slice){str, strlen(str)};
}

bool slice_equal(struct slice a, struct slice b)
{
    return a.n == b.n && (a.n == 0 || memcmp(a.p, b.p, a.n) == 0);
}

bool slice_starts_with(struct slice s, struct slice prefix)
{
    return s.n >= prefix.n && slice_equal((struct slice){s.p, prefix.n}, prefix);
}

bool slice_has_substring(struct slice s, const char *text)
{
    return text[0] == '\0' || (s.n > 0 && memmem(s.p, s.n, text, strlen(text)) != NULL);
}

bool slice_strip_prefix(struct slice *s, struct slice prefix)
{
    if (!slice_starts_with(*s, prefix))
        return false;
    *s = slice_after(*s, prefix.n);
    return true;
}

bool slice_equal_nocase(struct slice a, struct slice b)
{
    if (a.n != b.n)
        return false;
    for (size_t i = 0; i < a.n; i++) {
        if (text_lower(a.p[i]) != text_lower(b.p[i]))
            return false;
    }
    return true;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

struct slice slice_trim(struct slice s)
{
    while (s.n > 0 && is_blank(s.p[0])) {
        s.p++;
        s.n--;
    }
    while (s.n > 0 && is_blank(s.p[s.n - 1]))
        s.n--;
    return s;
}

struct slice slice_split(struct slice s, char sep, struct slice *rest)
{
    const char *at = s.n == 0 ? NULL : memchr(s.p, sep, s.n);

    if (at == NULL) {
        *rest = (struct slice){NULL, 0};
        return s;
    }

    size_t before = (size_t)(at - s.p);

    *rest = (struct slice){at + 1, s.n - before - 1};
    return (struct slice){s.p, before};
}

bool text_parse_u64(struct slice s, uint64_t max, uint64_t *out)
{
    uint64_t value = 0;

    if (s.n == 0)
        return false;
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] < '0' || s.p[i] > '9')
            return false;

        uint64_t digit = (uint64_t)(s.p[i] - '0');

        if (value > max / 10 || digit > max - value * 10)
            return false;
        value = value * 10 + digit;
    }
    *out = value;
    return true;
}

bool text_parse_u32(struct slice s, uint32_t max, uint32_t *out)
{
    uint64_t value;

    if (!text_parse_u64(s, max, &value))
        return false;
    *out = (uint32_t)value;
    return true;
}

/* Parses the unit of a size, such as "B" or "bit/s". Rejects "b", which may mean bits or bytes. */
static bool parse_unit(struct slice s, unsigned *bits)
{
    static const struct {
        const char *name;
        unsigned bits;
        bool is_case_sensitive; /* the case of the first letter must match */
    } units[] = {{"", 8, false},     {"B", 8, true},      {"Bps", 8, true},  {"bps", 1, true},
                 {"byte", 8, false}, {"bytes", 8, false}, {"bit", 1, false}, {"bits", 1, false}};
    struct slice time;

    s = slice_trim(slice_split(s, '/', &time));
    time = slice_trim(time);
    if (time.p != NULL && !slice_equal_nocase(time, SLICE("s")) &&
        !slice_equal_nocase(time, SLICE("sec")))
        return false;
    for (size_t i = 0; i < ARRAY_COUNT(units); i++) {
        *bits = units[i].bits;
        if (slice_equal_nocase(s, slice_of(units[i].name)) &&
            (!units[i].is_case_sensitive || s.p[0] == units[i].name[0]))
            return true;
    }
    return false;
}

/* Consumes the leading digits of s. */
static struct slice consume_digits(struct slice *s)
{
    struct slice digits = {s->p, 0};

    while (digits.n < s->n && s->p[digits.n] >= '0' && s->p[digits.n] <= '9')
        digits.n++;
    *s = (struct slice){s->p + digits.n, s->n - digits.n};
    return digits;
}

bool text_next_decimal(struct slice *s, uint64_t *whole, uint64_t *millionths)
{
    struct slice digits = consume_digits(s), fraction = {0};
    bool has_point = s->n > 0 && s->p[0] == '.';

    *whole = *millionths = 0;
    if (has_point) {
        *s = (struct slice){s->p + 1, s->n - 1};
        fraction = consume_digits(s);
    }
    for (size_t i = 0; i < 6; i++) {
        *millionths *= 10;
        if (i < fraction.n)
            *millionths += (uint64_t)(fraction.p[i] - '0');
    }
    if (has_point && fraction.n == 0)
        return false;
    if (digits.n == 0)
        return has_point;
    return text_parse_u64(digits, UINT64_MAX, whole);
}

/* Consumes a prefix such as "k" or "Mi". Returns its factor, or 1 if there is none. */
static uint64_t parse_unit_prefix(struct slice *s)
{
    static const char prefixes[] = "kmgt";
    const char *prefix = s->n > 0 ? strchr(prefixes, text_lower(s->p[0])) : NULL;
    uint64_t base = 1000, factor = 1;

    if (prefix == NULL || *prefix == '\0')
        return 1;
    *s = slice_after(*s, 1);
    if (s->n > 0 && text_lower(s->p[0]) == 'i') {
        base = 1024;
        *s = slice_after(*s, 1);
    }
    for (const char *c = prefixes; c <= prefix; c++)
        factor *= base;
    return factor;
}

bool text_parse_size(struct slice s, uint64_t *out_bytes)
{
    uint64_t whole = 0, part = 0;
    unsigned bits = 8;

    s = slice_trim(s);
    const char *digit = s.p;
    if (!text_next_decimal(&s, &whole, &part))
        return false;
    while (digit < s.p && (*digit == '0' || *digit == '.'))
        digit++;
    bool is_zero = digit == s.p;
    s = slice_trim(s);
    const uint64_t factor = parse_unit_prefix(&s);
    part = part * factor / 1000000;
    if (!parse_unit(s, &bits) || whole > (UINT64_MAX - part) / factor)
        return false;
    *out_bytes = (whole * factor + part) / (8 / bits);
    /* 0 means "no limit", so reject a non-zero value that rounds to 0 */
    return *out_bytes > 0 || is_zero;
}

/* Divides by an even number, rounding half up. */
static uint64_t divide_rounded(uint64_t n, uint64_t divisor)
{
    uint64_t quotient = n / divisor;

    if (n % divisor >= divisor / 2)
        quotient++;
    return quotient;
}

void text_format_bytes_short(uint64_t bytes, char out[TEXT_HUMAN_SIZE])
{
    static const char units[] = "BKMGTPE";
    uint64_t scale = 1;
    size_t unit = 0;

    /* Move to the next unit as soon as rounding would print 1000. */
    while (unit < sizeof(units) - 2 && bytes >= 1000 * scale - scale / 2) {
        scale *= 1000;
        unit++;
    }

    if (unit == 0) {
        snprintf(out, TEXT_HUMAN_SIZE, "%uB", (unsigned)bytes);
        return;
    }

    const uint64_t tenths = divide_rounded(bytes, scale / 10);

    if (tenths < 100)
        snprintf(out, TEXT_HUMAN_SIZE, "%u.%u%c", (unsigned)(tenths / 10), (unsigned)(tenths % 10),
                 units[unit]);
    else
        snprintf(out, TEXT_HUMAN_SIZE, "%u%c", (unsigned)divide_rounded(bytes, scale), units[unit]);
}

void text_format_bytes(uint64_t bytes, char out[TEXT_HUMAN_SIZE])
{
    text_format_bytes_short(bytes, out);

    size_t n = strlen(out) - 1;
    char unit = out[n];

    if (unit == 'B')
        snprintf(out + n, TEXT_HUMAN_SIZE - n, " B");
    else
        snprintf(out + n, TEXT_HUMAN_SIZE - n, " %cB", unit == 'K' ? 'k' : unit);
}

void text_format_duration_us(int64_t us, char out[TEXT_HUMAN_SIZE])
{
    if (us < 0)
        us = 0;
    if (us > DURATION_MAX_US)
        us = DURATION_MAX_US;

    const uint64_t ms_tenths = divide_rounded((uint64_t)us, 100);
    const uint64_t s_hundredths = divide_rounded((uint64_t)us, 10000);
    const uint64_t s = divide_rounded((uint64_t)us, 1000000);

    if (us < 1000)
        snprintf(out, TEXT_HUMAN_SIZE, "%dus", (int)us);
    else if (ms_tenths < 10000)
        snprintf(out, TEXT_HUMAN_SIZE, "%d.%dms", (int)(ms_tenths / 10), (int)(ms_tenths % 10));
    else if (s_hundredths < 6000)
        snprintf(out, TEXT_HUMAN_SIZE, "%d.%02ds", (int)(s_hundredths / 100),
                 (int)(s_hundredths % 100));
    else if (s < 3600)
        snprintf(out, TEXT_HUMAN_SIZE, "%d:%02d", (int)(s / 60), (int)(s % 60));
    else
        snprintf(out, TEXT_HUMAN_SIZE, "%d:%02d:%02d", (int)(s / 3600), (int)(s / 60 % 60),
                 (int)(s % 60));
}
