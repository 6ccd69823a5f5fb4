/*
 * Compares an RFC, or one of its sections, with what is in force in its place (docs/SEARCH.md, "What
 * changed"). The result is a list of items, which a terminal, a page and JSON show in turn. Pure.
 */
#ifndef P2PDI_RFC_DIFF_H
#define P2PDI_RFC_DIFF_H

#include "p2pdi/rfc/compare/later_rfcs.h"

/* In an item's text these bytes begin words that went or came. The third ends them, in the same line. */
#define RFC_DIFF_MARKS "\1\2\3"
enum rfc_diff_mark { RFC_DIFF_PLAIN, RFC_DIFF_WENT, RFC_DIFF_CAME, RFC_DIFF_END };

/* X(name, its name in JSON) */
#define RFC_DIFF_KIND_MAP(X)                                                                       \
    X(NOTE, "note")                                                                                \
    X(CHANGES, "changes") /* a later RFC's own list of changes */                                  \
    X(ROW, "row")         /* a section in the overview */                                          \
    X(SECTION, "section") /* the items up to the next one are about it */                          \
    X(TEXT, "text")       /* one side, if the words are not marked */                              \
    X(REQUIREMENT, "requirement")

enum rfc_diff_kind {
#define X(name, key) RFC_DIFF_##name,
    RFC_DIFF_KIND_MAP(X)
#undef X
};

/* All strings are clean, but for the line breaks and marks of the text. */
struct rfc_diff_item {
    enum rfc_diff_kind kind;
    /*
     * Of a section: "same", "changed", "unknown" (its successor) or "new". Of a requirement: "came",
     * "went", "level", "reworded" or "moved". Otherwise "".
     */
    const char *change;
    struct rfc_finding old; /* only its place; rfc is 0 if there is none */
    struct rfc_finding later[RFC_SUCCESSORS_MAX];
    size_t later_count;
    char summary[256];
    char *text; /* NULL: it has none. A paragraph is one line. */
};

/* All zero is an empty one. */
struct rfc_diff {
    struct rfc_diff_item *items;
    size_t count, cap;
    char failure[192]; /* why there are no items; else "" */
    bool lacks_text;   /* that is the reason. Otherwise the question is wrong. */
};

struct rfc_diff_question {
    const char *anchor;         /* of the old text; "": the overview */
    uint32_t against;           /* 0: the RFCs in force */
    const char *against_anchor; /* "": p2pdi finds the sections */
};

/*
 * Fills an empty diff; free it in any case. notes: of the old text. replacers: the RFCs that obsolete
 * it directly. DI_NOMEM, DI_CANCELLED.
 */
enum di_err rfc_diff_make(const struct rfc_diff_question *q, const struct rfc_text *old,
                          const struct rfc_notes *notes, const struct rfc_relatives *replacers,
                          rfc_read_fn *read, void *arg, struct rfc_diff *out) DI_MUST_CHECK;
/* Appends a note if a later RFC is obsolete or updated itself. notes: of that RFC. DI_NOMEM. */
enum di_err rfc_diff_add_standing(struct rfc_diff *d, uint32_t rfc, const struct rfc_notes *notes)
    DI_MUST_CHECK;
void rfc_diff_fini(struct rfc_diff *d);

/* ---- as text (diff_text.c) ------------------------------------------------------------------- */

/* Appends a piece of a line, which may get a colour. */
typedef void rfc_diff_put_fn(struct buf *out, enum rfc_diff_mark mark, struct slice text);

/* Appends an item in lines of so many columns, with [-what went-] and {+what came+}. put may be NULL. */
void rfc_diff_write(struct buf *out, const struct rfc_diff *d, size_t item, size_t columns,
                    rfc_diff_put_fn *put);
/* Appends the members of a JSON object that the caller has begun. */
void rfc_diff_json(struct buf *out, const struct rfc_diff_item *item);

#endif
