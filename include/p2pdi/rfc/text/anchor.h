/* Finds anchors: the targets of a URL's "#..." fragment, as used on the public RFC sites. Pure. */
#ifndef P2PDI_RFC_ANCHOR_H
#define P2PDI_RFC_ANCHOR_H

#include "p2pdi/rfc/text/text.h"

#define RFC_ANCHOR_SIZE 96 /* buffer for an anchor that a user types */
#define RFC_ID_SIZE 52     /* buffer for a generated anchor */

/*
 * Parses the section number in "4.2", "section-4.2", "section-4.2-3" (one of its paragraphs) or
 * "appendix-A". Returns false if the anchor has no number.
 */
bool rfc_anchor_parse_number(const char *anchor, char out[RFC_SECTION_SIZE]);
/* Could a user who typed this anchor, such as "8.3-5", have meant a range instead of a paragraph? */
bool rfc_anchor_resembles_range(const char *anchor);
/*
 * Is the anchor a range of top-level sections, such as "8-9"? Only the text can tell that from a
 * paragraph: "8-2" is the second paragraph of section 8, and "section-8-9" is the ninth. The
 * functions below find only the first section of a range, so check this before printing a section.
 */
bool rfc_anchor_is_range(const struct rfc_text *t, const char *anchor);
/*
 * Finds a section by its number ("section-4.2") or title ("name-freshness", "abstract"). For a
 * figure, table, page or reference, returns the section in which it begins. Returns NULL if not
 * found.
 */
const struct rfc_section *rfc_anchor_find(const struct rfc_text *t, const char *anchor);
/*
 * Copies the section that rfc_anchor_find finds. For a figure, table, page or reference, the copy
 * spans only the lines of that target. Returns false if the text has no such anchor.
 */
bool rfc_anchor_find_lines(const struct rfc_text *t, const char *anchor, struct rfc_section *out);

/* ---- all anchors of a text (anchor_list.c) ----------------------------------------------------- */

struct rfc_anchor {
    char id[RFC_ID_SIZE]; /* "section-8.3", "name-content-type", "figure-3", "page-49" */
    uint32_t line, end;   /* the target's lines; the first is non-empty, `end` is exclusive */
    uint32_t rank;        /* orders the anchors that share a line */
};

struct rfc_anchors {
    struct rfc_anchor *items; /* in text order, with unique ids; the caller frees it */
    size_t count;
};

struct rfc_block;

/*
 * Lists all anchors of a text. `blocks` is the result of rfc_blocks_find. Errors: DI_NOMEM,
 * DI_CANCELLED.
 */
enum di_err rfc_anchors_list(const struct rfc_text *t, const struct rfc_block *blocks, size_t count,
                             struct rfc_anchors *out);
/*
 * Rebuilds the links of a text, adding links to its figures and tables (links.c). The text must
 * have no inserted notes. Errors: DI_NOMEM, DI_CANCELLED.
 */
enum di_err rfc_anchors_link_figures(struct rfc_text *t, const struct rfc_anchors *all);
/*
 * Like rfc_anchor_find_lines, for repeated lookups in one text. *all starts empty, and is filled on
 * demand.
 */
bool rfc_anchor_find_lines_cached(const struct rfc_text *t, const char *anchor,
                                  struct rfc_anchors *all, struct rfc_section *out);
/*
 * Returns the anchors of a line, and stores their count in *count. For a heading, the section
 * number and "name-..." anchors come first.
 */
const struct rfc_anchor *rfc_anchors_at(const struct rfc_anchors *all, size_t line, size_t *count);
/* Is the anchor the number of a figure or table, such as "figure-3"? */
bool rfc_anchor_is_figure(const struct rfc_anchor *a);
/*
 * Writes the "name-..." anchor for a title, assuming that no earlier title uses it. The result may
 * be "".
 */
void rfc_anchor_from_title(const char *title, char out[RFC_ID_SIZE]);

#endif
