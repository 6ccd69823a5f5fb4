/*
 * Slices, parsing and formatting of numbers and times, and sanitising of untrusted strings. Pure.
 */
#ifndef P2PDI_BASE_TEXT_H
#define P2PDI_BASE_TEXT_H

#include "p2pdi/common/base/err.h"

#include <stddef.h>
#include <stdint.h>

/* Borrowed bytes, not NUL-terminated. */
struct slice {
    const char *p;
    size_t n;
};

/* Works like memchr, but finds the last occurrence. */
static inline const char *text_find_last(const char *p, char c, size_t n)
{
    while (n-- > 0)
        if (p[n] == c)
            return p + n;
    return NULL;
}

#define SLICE(literal) ((struct slice){(literal), sizeof(literal) - 1})
#define TEXT_BOM SLICE("\xef\xbb\xbf") /* the byte order mark of UTF-8 */
struct slice slice_of(const char *str);
bool slice_equal(struct slice a, struct slice b);
bool slice_equal_nocase(struct slice a, struct slice b); /* ASCII letters only */
bool slice_starts_with(struct slice s, struct slice prefix);
bool slice_has_substring(struct slice s, const char *text);
/* Removes the prefix from *s. Returns false, leaving *s unchanged, if it does not match. */
bool slice_strip_prefix(struct slice *s, struct slice prefix);
/* Returns what follows the first n bytes; n <= s.n. */
static inline struct slice slice_after(struct slice s, size_t n)
{
    return (struct slice){s.p + n, s.n - n};
}
struct slice slice_trim(struct slice s); /* strips spaces and tabs at both ends */
/*
 * Splits at the first sep. Returns the part before it, and sets *rest to the part after it; rest->p
 * is NULL if there is no sep.
 */
struct slice slice_split(struct slice s, char sep, struct slice *rest);

/* Returns the part of a path after its last slash. */
const char *text_base_name(const char *path);
/*
 * Appends formatted text to the string in `out`, which has room for `size` bytes. Returns false if
 * the text had to be truncated.
 */
bool text_append(char *out, size_t size, const char *format, ...) DI_PRINTF(3, 4);

/* Converts an ASCII letter to lower case, and leaves other characters unchanged. */
static inline char text_lower(char c)
{
    return (char)(c >= 'A' && c <= 'Z' ? c | 0x20 : c);
}
static inline bool text_is_digit(char c)
{
    return c >= '0' && c <= '9';
}
/* Parses the whole slice as a decimal number. Returns false if it is invalid or exceeds max. */
bool text_parse_u64(struct slice s, uint64_t max, uint64_t *out);
bool text_parse_u32(struct slice s, uint32_t max, uint32_t *out);
/*
 * Consumes a number such as "12", "0.5" or ".5" from the front of s, and stores its integer part
 * and its fraction in millionths. Returns false if there is no number.
 */
bool text_next_decimal(struct slice *s, uint64_t *whole, uint64_t *millionths);
/*
 * Parses a human-readable size or rate into bytes: "500k", "2.5m", "2 MB/s", "1GiB", "16Mbit",
 * "16Mbps". k, m, g and t are powers of 1000, or of 1024 if followed by i. Rejects "2mb", which
 * could mean bits or bytes, and "0.5", which would become 0.
 */
bool text_parse_size(struct slice s, uint64_t *out_bytes);

/*
 * Decodes the first character of s (s.n > 0) into *cp, and returns its length in bytes. Each
 * byte that does not begin a valid UTF-8 sequence yields U+FFFD, the replacement character, with a
 * length of 1.
 */
size_t text_utf8_next(struct slice s, uint32_t *cp);
/*
 * Copies src into dst (dst_size bytes, always NUL-terminated), removing anything that could corrupt
 * a terminal, a log or a table. Each run of control characters (C0, DEL, C1) and bidirectional
 * controls becomes one space. Invalid UTF-8 becomes U+FFFD. Text that is too long is truncated at a
 * character boundary. Returns strlen(dst).
 */
size_t text_sanitise(char *dst, size_t dst_size, struct slice src);

#define TEXT_RFC3339_SIZE 21 /* "2026-01-02T03:04:05Z" and NUL */
void text_format_rfc3339(int64_t wall_s, char out[TEXT_RFC3339_SIZE]);
/* Parses any RFC 3339 form of a UTC time. Ignores fractional seconds. */
bool text_parse_rfc3339(struct slice s, int64_t *out_wall_s);
#define TEXT_HTTP_DATE_SIZE 30 /* "Sun, 06 Nov 1994 08:49:37 GMT" and NUL */

void text_format_http_date(int64_t wall_s, char out[TEXT_HTTP_DATE_SIZE]);
/* Parses any of the three forms of an HTTP date. now_s decides the century of a two-digit year. */
bool text_parse_http_date(struct slice s, int64_t now_s, int64_t *out_s);

#define TEXT_HUMAN_SIZE 16
/* Writes a size in at most six characters: "83 kB", "3.1 MB". Append "/s" for a rate. */
void text_format_bytes(uint64_t bytes, char out[TEXT_HUMAN_SIZE]);
/*
 * Writes a size such as "83K" or "3.1M", in at most five characters. Only for printed tables, which
 * scripts split at spaces.
 */
void text_format_bytes_short(uint64_t bytes, char out[TEXT_HUMAN_SIZE]);
/* Writes a duration such as "842us", "39.0ms", "1.05s", "2:13", "1:59:48". */
void text_format_duration_us(int64_t us, char out[TEXT_HUMAN_SIZE]);

#endif
