/*
 * Compares an RFC, or one of its sections, with its current replacement (docs/SEARCH.md, "What
 * changed"). The result is a list of items, which can be rendered as terminal text, HTML or JSON.
 * Pure.
 */
#ifndef P2PDI_RFC_DIFF_H
#define P2PDI_RFC_DIFF_H

#include "p2pdi/rfc/compare/later_rfcs.h"

/*
 * In an item's text, \1 starts removed words and \2 starts added words. \3 ends either, on the same
 * line.
 */
#define RFC_DIFF_MARKS "\1\2\3"
enum rfc_diff_mark { RFC_DIFF_PLAIN, RFC_DIFF_REMOVED, RFC_DIFF_ADDED, RFC_DIFF_END };

/* X(name, its name in JSON) */
#define RFC_DIFF_KIND_MAP(X)                                                                       \
    X(NOTE, "note")                                                                                \
    X(CHANGES, "changes") /* a later RFC's own list of changes */                                  \
    X(ROW, "row")         /* a section in the overview */                                          \
    X(SECTION, "section") /* heading for the items about one section */                            \
    X(TEXT, "text")       /* the old or new text, without change marks */                          \
    X(REQUIREMENT, "requirement")

enum rfc_diff_kind {
#define X(name, key) RFC_DIFF_##name,
    RFC_DIFF_KIND_MAP(X)
#undef X
};

/*
 * One item of a diff. Its strings have no control characters, except line breaks and marks in
 * `text`.
 */
struct rfc_diff_item {
    enum rfc_diff_kind kind;
    /*
     * For a section: "same", "changed", "unknown" (no successor was found) or "new". For a
     * requirement: "came", "went", "level", "reworded" or "moved". Otherwise "".
     */
    const char *change_type;
    struct rfc_finding old_location; /* its `rfc` is 0 if the item has no location in the old RFC */
    struct rfc_finding later_locations[RFC_SUCCESSORS_MAX];
    size_t later_count;
    char summary[256];
    char *text; /* may be NULL; each paragraph is one line */
};

/* The result of a comparison. A zeroed struct is an empty diff. */
struct rfc_diff {
    struct rfc_diff_item *items;
    size_t count, cap;
    char failure[192]; /* the error message if the comparison failed; else "" */
    /* the comparison failed because an RFC is unavailable, not because the request is invalid */
    bool is_text_missing;
};

struct rfc_diff_request {
    const char *anchor; /* section of the old RFC; "" for an overview of all sections */
    uint32_t
        against_rfc; /* the RFC to compare with; 0: the current RFCs that replace the old one */
    const char *against_anchor; /* the section to compare with; "" to find it automatically */
};

/*
 * Compares `old` with later RFCs, and fills the empty *out, which the caller frees even on failure.
 * `notes` is the old RFC's metadata, and `replacers` are the RFCs that obsolete it directly.
 * Errors: DI_NOMEM, DI_CANCELLED.
 */
enum di_err rfc_diff_make(const struct rfc_diff_request *q, const struct rfc_text *old,
                          const struct rfc_notes *notes, const struct rfc_relatives *replacers,
                          rfc_read_fn *read, void *arg, struct rfc_diff *out);
/*
 * Appends a note if the later RFC `rfc`, whose metadata is `notes`, is obsolete or updated. Errors:
 * DI_NOMEM.
 */
enum di_err rfc_diff_add_standing_note(struct rfc_diff *d, uint32_t rfc,
                                       const struct rfc_notes *notes);
void rfc_diff_fini(struct rfc_diff *d);

/* ---- as text (diff_text.c) ------------------------------------------------------------------- */

/* Appends a piece of a line, optionally in colour. */
typedef void rfc_diff_put_fn(struct buf *out, enum rfc_diff_mark mark, struct slice text);

/*
 * Appends an item, wrapped at `columns`, with [-removed-] and {+added+} words. `put` may be NULL.
 */
void rfc_diff_write(struct buf *out, const struct rfc_diff *d, size_t item, size_t columns,
                    rfc_diff_put_fn *put);
/* Appends the item's members to a JSON object that the caller has opened. */
void rfc_diff_json(struct buf *out, const struct rfc_diff_item *item);

#endif
