/* Collects rules of a grammar with all that they refer to, also in other RFCs, as ABNF. Pure. */
#ifndef P2PDI_RFC_GRAMMAR_H
#define P2PDI_RFC_GRAMMAR_H

#include "p2pdi/rfc/notes/annotations.h"

struct rfc_grammar {
    /* The caller sets `rule` and `within`, and leaves the rest zero. */
    const char *rule; /* the name of the wanted rule, in any case; NULL or "": all rules */
    const struct rfc_section *within; /* the section to take rules from; NULL: the whole text */

    struct buf abnf; /* printable ASCII in lines that end with LF; empty: there is no such rule */
    struct buf missing;  /* the names that were not found, with ", " between them */
    struct buf left_out; /* a string, often empty, that names the lines that only look like rules */
};

/*
 * Loads an RFC into *text and the empty notes, which the caller frees. *text stays NULL if
 * unavailable.
 */
typedef enum di_err rfc_open_fn(void *arg, uint32_t rfc, struct rfc_text **text,
                                struct rfc_notes *notes);

/*
 * Collects the grammar that g asks for. t must have no inserted notes; t->rfc may be 0. Call
 * rfc_grammar_fini even on failure. DI_LIMIT: the grammar is far larger than any real one.
 * DI_NOMEM, DI_CANCELLED, or the error of `open`.
 */
enum di_err rfc_grammar_make(const struct rfc_text *t, const struct rfc_notes *notes,
                             rfc_open_fn *open, void *arg, struct rfc_grammar *g) DI_MUST_CHECK;
void rfc_grammar_fini(struct rfc_grammar *g);

#endif
