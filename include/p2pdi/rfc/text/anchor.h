/* The places in a text that the "#..." of a link can name, as the public sites call them. Pure. */
#ifndef P2PDI_RFC_ANCHOR_H
#define P2PDI_RFC_ANCHOR_H

#include "p2pdi/rfc/text/text.h"

#define RFC_ANCHOR_SIZE 96 /* of what a user may type */
#define RFC_ID_SIZE 52     /* of an anchor that a text has */

/*
 * Reads the number in "4.2", "section-4.2", "section-4.2-3" (a paragraph of it) or "appendix-A".
 * false: the anchor names no number.
 */
bool rfc_anchor_number(const char *anchor, char out[RFC_SECTION_SIZE]);
/*
 * Finds a section by such a number, or by its title: "name-freshness", "abstract". For a figure, a
 * table, a page or a reference it finds the section in which that begins. NULL: none.
 */
const struct rfc_section *rfc_anchor_find(const struct rfc_text *t, const char *anchor);
/*
 * Copies the section that rfc_anchor_find finds. For a figure, a table, a page or a reference, the
 * copy has only the lines of that. false: the text has no such anchor.
 */
bool rfc_anchor_lines(const struct rfc_text *t, const char *anchor, struct rfc_section *out);

/* ---- all anchors of a text (anchor_list.c) ----------------------------------------------------- */

struct rfc_anchor {
    char id[RFC_ID_SIZE]; /* "section-8.3", "name-content-type", "figure-3", "page-49" */
    uint32_t line, end;   /* its first line, which is not empty, and the one behind its last */
    uint32_t rank;        /* among those of its line */
};

struct rfc_anchors {
    struct rfc_anchor *at; /* in the order of the text; the caller frees it. No id comes twice. */
    size_t count;
};

struct rfc_block;

/* blocks: all that rfc_blocks_find has found. DI_NOMEM, DI_CANCELLED. */
enum di_err rfc_anchors_list(const struct rfc_text *t, const struct rfc_block *blocks, size_t count,
                             struct rfc_anchors *out) DI_MUST_CHECK;
/*
 * Finds the links of a text anew, with those to its figures and tables (links.c). It must have no
 * inserted notes. DI_NOMEM, DI_CANCELLED.
 */
enum di_err rfc_anchors_link(struct rfc_text *t, const struct rfc_anchors *all) DI_MUST_CHECK;
/* As rfc_anchor_lines, for many anchors of one text. *all begins empty, and is filled when needed. */
bool rfc_anchor_lines_among(const struct rfc_text *t, const char *anchor, struct rfc_anchors *all,
                            struct rfc_section *out);
/* Returns the anchors of a line: *count of them. At a heading, number and name come first. */
const struct rfc_anchor *rfc_anchors_at(const struct rfc_anchors *all, size_t line, size_t *count);
/* Writes the anchor of a title, if no title before it begins alike. "": it has none. */
void rfc_anchor_name(const char *title, char out[RFC_ID_SIZE]);

#endif
