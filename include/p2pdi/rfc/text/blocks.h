/*
 * Divides a text into blocks, for display in fewer than 72 columns. Paragraphs may be reflowed.
 * Diagrams, tables, code and ambiguous blocks stay preformatted. Pure.
 */
#ifndef P2PDI_RFC_BLOCKS_H
#define P2PDI_RFC_BLOCKS_H

#include "p2pdi/rfc/text/text.h"

enum rfc_block_kind {
    RFC_BLOCK_PREFORMATTED, /* may contain empty lines */
    RFC_BLOCK_PARAGRAPH,    /* another may follow it without an empty line in between */
    /* A section's heading, with any paragraph that begins on the same line. */
    RFC_BLOCK_HEADING,
    RFC_BLOCK_ASIDE, /* prose with "|" before each line; a bare "|" ends a paragraph */
};

struct rfc_block {
    enum rfc_block_kind kind;
    size_t line, end;        /* `end` is exclusive */
    uint16_t indent;         /* the smallest indentation among its lines */
    uint16_t hanging_indent; /* extra indentation of a paragraph's continuation lines */
    uint16_t marker_len;     /* length of a leading "*", "1." or "[HTTP]", after the indentation */
    bool has_term; /* the marker is a term, which the paragraph defines in a second column */
};

/*
 * Divides a text into blocks, so that every non-empty line is in exactly one. The caller frees
 * *out. Errors: DI_NOMEM, DI_CANCELLED.
 */
enum di_err rfc_blocks_find(const struct rfc_text *t, struct rfc_block **out, size_t *count);
/* Returns the indentation of ordinary paragraphs. */
unsigned rfc_blocks_margin(const struct rfc_block *blocks, size_t count);

#endif
