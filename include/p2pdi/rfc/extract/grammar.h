/* Collects rules of a grammar with all that they refer to, also in other RFCs, as ABNF. Pure. */
#ifndef P2PDI_RFC_GRAMMAR_H
#define P2PDI_RFC_GRAMMAR_H

#include "p2pdi/rfc/notes/annotations.h"

struct rfc_grammar {
    /* The caller sets these two, and leaves the rest zero. */
    const char *rule;                 /* its name, in any case; NULL or "": all rules */
    const struct rfc_section *within; /* where to take them from; NULL: the whole text */

    struct buf abnf; /* printable ASCII in lines that end with LF; empty: there is no such rule */
    struct buf missing;  /* the names that were not found, with ", " between them */
    struct buf left_out; /* a string, often empty, that names the lines that only look like rules */
};

/* Fills *text and the empty notes, which the caller frees. *text stays NULL if there is none. */
typedef enum di_err rfc_open_fn(void *arg, uint32_t rfc, struct rfc_text **text,
                                struct rfc_notes *notes);

/*
 * The text has no notes between its lines, and its number may be 0. Call rfc_grammar_fini in any
 * case. DI_LIMIT: the grammar is far larger than any real one. DI_NOMEM, DI_CANCELLED, or the error
 * of open.
 */
enum di_err rfc_grammar_make(const struct rfc_text *t, const struct rfc_notes *notes,
                             rfc_open_fn *open, void *arg, struct rfc_grammar *g) DI_MUST_CHECK;
void rfc_grammar_fini(struct rfc_grammar *g);

#endif
