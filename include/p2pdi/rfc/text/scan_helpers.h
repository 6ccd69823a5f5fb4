/*
 * Scanning helpers for the text parsers, and the parsing steps of rfc_text_new in the order in
 * which they must run. Pure. A step that returns DI_LIMIT has omitted what did not fit (lines.h);
 * the next step can still run.
 */
#ifndef P2PDI_TEXT_SCAN_HELPERS_H
#define P2PDI_TEXT_SCAN_HELPERS_H

#include "p2pdi/rfc/text/lines.h"

enum di_err pages_find(struct rfc_text *t);
/* Removes page footers and headers, and limits runs of empty lines to two. */
void pages_remove_breaks(struct rfc_text *t);
enum di_err sections_find(struct rfc_text *t);
/* Classifies each line as body, abstract, references and so on (rfc_line.part). */
void regions_mark(struct rfc_text *t);
enum di_err references_find(struct rfc_text *t);
enum di_err links_find(struct rfc_text *t);

static inline bool is_upper(char c)
{
    return c >= 'A' && c <= 'Z';
}
static inline bool is_lower(char c)
{
    return c >= 'a' && c <= 'z';
}
static inline bool is_alnum(char c)
{
    return is_upper(c) || is_lower(c) || text_is_digit(c);
}

/*
 * Returns the length of the first of the "|"-separated words that s begins with, ignoring case; 0
 * if none matches.
 */
size_t scan_word(const char *s, const char *words);
/* Does s contain one of the "|"-separated words, ignoring case? */
bool contains_word(const char *s, const char *words);
/* Parses an RFC number. Returns its digit count, or 0 if there is none. */
size_t scan_rfc_number(const char *s, uint32_t *rfc);
/* Parses "RFC 793", "RFC-793" or "RFC0793". Returns its length, or 0 if s does not match. */
size_t scan_rfc(const char *s, uint32_t *rfc);
/*
 * Parses "4.2", "A.1", "A-1" or "IV", excluding a final dot. Returns its length, or 0 if s does not
 * match.
 */
size_t scan_section(const char *s, char out[RFC_SECTION_SIZE]);
/* Returns the next position where a citation, section or figure may be named, or `end`. */
const char *scan_link_start(const char *s, const char *end);
/* Joins lines into one, separated by single spaces. Truncates the result to fit. */
void join_lines(const struct rfc_text *t, size_t line, size_t end, char *out, size_t size);
bool is_references_title(const char *title);
/* Is the line a table of contents entry, with dots or a gap before a page number? */
bool is_toc_entry(const struct rfc_line *l);

#endif
