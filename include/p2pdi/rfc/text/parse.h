/*
 * Declares the parsing steps of rfc_text_new, in the order in which they must run, and their
 * helpers. Pure. A step that returns DI_LIMIT has left out what did not fit (lines.h); the next can
 * still run.
 */
#ifndef P2PDI_RFC_PARSE_H
#define P2PDI_RFC_PARSE_H

#include "p2pdi/rfc/text/lines.h"

enum di_err pages_find(struct rfc_text *t) DI_MUST_CHECK;
/* Removes the footers and headers of pages, and more than two empty lines in a row. */
void pages_fold(struct rfc_text *t);
enum di_err sections_find(struct rfc_text *t) DI_MUST_CHECK;
/* Classifies each line as body, abstract, references and so on (rfc_line.part). */
void regions_mark(struct rfc_text *t);
enum di_err references_find(struct rfc_text *t) DI_MUST_CHECK;
enum di_err links_find(struct rfc_text *t) DI_MUST_CHECK;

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

/* Does s begin with one of the words that "|" separates, in any case? Returns its length, or 0. */
size_t scan_word(const char *s, const char *words);
/* Does s contain one of the words that "|" separates, in any case? */
bool contains_word(const char *s, const char *words);
/* Reads the number of an RFC. Returns how many digits it has; 0: there is none. */
size_t scan_number(const char *s, uint32_t *rfc);
/* Reads "RFC 793", "RFC-793" or "RFC0793". Returns its length; 0: it is something else. */
size_t scan_rfc(const char *s, uint32_t *rfc);
/* Reads "4.2", "A.1", "A-1" or "IV", without a final dot. Returns its length; 0: there is none. */
size_t scan_section(const char *s, char out[RFC_SECTION_SIZE]);
/* Joins lines into one, with single blanks. What does not fit is cut off. */
void join_lines(const struct rfc_text *t, size_t line, size_t end, char *out, size_t size);
/* Is it the title of a list of references? */
bool names_references(const char *title);
/* Is it a row of a table of contents, with dots or a gap before the number of a page? */
bool is_contents_row(const struct rfc_line *l);

#endif
