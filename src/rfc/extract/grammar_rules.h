/* Finds the grammar rules in a text, and rewrites them as RFC 5234 ABNF. Pure. */
#ifndef P2PDI_RFC_GRAMMAR_RULES_H
#define P2PDI_RFC_GRAMMAR_RULES_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/rfc/text/text.h"

#define GRAMMAR_NAME_MARK '\1' /* precedes each rule name within a stored rule body */

struct grammar_rule {
    struct slice name;
    size_t line, end_line;
    const struct rfc_section *section; /* the innermost enclosing section, or NULL */
    size_t body_offset, body_len; /* position of the text after the name in grammar_rules.bodies */
    uint64_t body_hash;           /* excludes white space and comments */
    size_t section_rule_count;    /* the number of valid rules in the same section */
    struct slice prose_value; /* if the body is a single "<...>": the rest of the line after "<" */
    bool is_extension;        /* the rule extends another one, with "=/" */
    bool has_literal, has_list_notation;
    /* Uses syntax specific to ABNF: 1*x, %x41, or a literal among other elements. */
    bool has_abnf_syntax;
    bool is_broken;           /* the body does not parse; only the name and location are valid */
    const char *omitted_line; /* the next line, if omitted but possibly part of the rule; or NULL */
};

struct grammar_rules {
    struct grammar_rule *items, *end; /* in the order of the text */
    size_t count, cap;
    struct buf bodies;
};

/*
 * Finds all rules. The caller frees out->items and out->bodies, even on DI_NOMEM or DI_CANCELLED.
 */
enum di_err grammar_rules_find(const struct rfc_text *t, struct grammar_rules *out);
/* Returns the name that begins at p, which may be empty. */
struct slice grammar_scan_name(const char *p);
/* Appends text for an ABNF comment. Bytes other than printable ASCII become "?". */
void grammar_append_ascii(struct buf *out, const char *text);

#endif
