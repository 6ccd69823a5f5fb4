/*
 * Collects grammar rules and all their dependencies, including those in other RFCs, as ABNF. Pure.
 */
#ifndef P2PDI_RFC_GRAMMAR_H
#define P2PDI_RFC_GRAMMAR_H

#include "p2pdi/rfc/notes/annotations.h"

struct rfc_grammar {
    /* The caller sets `rule_name` and `section`, and leaves the rest zero. */
    const char *rule_name;             /* case-insensitive; NULL or "" for all rules */
    const struct rfc_section *section; /* the section to take rules from; NULL: the whole text */

    struct buf abnf;          /* printable ASCII with LF line ends; empty if no rule was found */
    struct buf missing_names; /* the names that were not found, separated by ", " */
    struct buf omitted_rules; /* message naming the rules that may not be ABNF; "" if none */
};

/*
 * Loads an RFC into *text, and its notes into the empty *notes; the caller frees both. *text stays
 * NULL if the RFC is unavailable.
 */
typedef enum di_err rfc_open_fn(void *arg, uint32_t rfc, struct rfc_text **text,
                                struct rfc_notes *notes);

/*
 * Collects the grammar that `g` specifies. `t` must have no inserted notes; t->rfc may be 0. Call
 * rfc_grammar_fini even on failure. Returns DI_LIMIT if the grammar is far larger than any real
 * one; other errors are DI_NOMEM, DI_CANCELLED and those of `open`.
 */
enum di_err rfc_grammar_make(const struct rfc_text *t, const struct rfc_notes *notes,
                             rfc_open_fn *open, void *arg, struct rfc_grammar *g);
void rfc_grammar_fini(struct rfc_grammar *g);

#endif
