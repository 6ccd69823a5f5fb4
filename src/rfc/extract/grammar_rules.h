/* Finds the rules of a grammar in a text, and rewrites them as ABNF of RFC 5234. Pure. */
#ifndef P2PDI_RFC_GRAMMAR_RULES_H
#define P2PDI_RFC_GRAMMAR_RULES_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/rfc/text/text.h"

#define GRAMMAR_MARK '\1' /* stands before each name in a body */

struct grammar_rule {
    struct slice name;
    size_t line, end;
    const struct rfc_section *section; /* the innermost; may be NULL */
    size_t at, len;                    /* of its body, which is all that follows the name */
    uint64_t sum;                      /* is equal if only blanks and comments differ */
    size_t neighbours;                 /* the rules in its section */
    struct slice prose; /* if it is one prose value: the rest of the line from there */
    bool adds;          /* with "=/" */
    bool has_literal, has_list;
    bool is_typical;  /* it has what formulas and settings lack: 1*x, %x41, or "a" among others */
    bool is_broken;   /* it does not parse, so only its name and place count */
    const char *rest; /* the line behind it, if that may belong to it; else NULL */
};

struct grammar_rules {
    struct grammar_rule *at, *end; /* in the order of the text */
    size_t count, cap;
    struct buf bodies;
};

/* The caller frees at and bodies in any case. DI_NOMEM, DI_CANCELLED. */
enum di_err grammar_rules_find(const struct rfc_text *t, struct grammar_rules *out) DI_MUST_CHECK;
/* Returns the name that begins at p, which may be empty. */
struct slice grammar_name(const char *p);
/* Appends a text as a comment may have it: other bytes become "?". */
void grammar_append_ascii(struct buf *out, const char *text);

#endif
