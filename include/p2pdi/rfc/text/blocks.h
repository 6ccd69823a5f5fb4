/*
 * Divides a text into blocks, for a page that is narrower than 72 columns. Paragraphs may flow.
 * Diagrams, tables and code keep their shape, and so does a block in doubt. Pure.
 */
#ifndef P2PDI_RFC_BLOCKS_H
#define P2PDI_RFC_BLOCKS_H

#include "p2pdi/rfc/text/text.h"

enum rfc_block_kind {
    RFC_BLOCK_SHAPE,     /* may have empty lines within */
    RFC_BLOCK_PARAGRAPH, /* the next one may follow without an empty line */
    /* A section's heading, with the paragraph that begins in the same line, if any. */
    RFC_BLOCK_HEADING,
    RFC_BLOCK_ASIDE, /* prose with "|" before each line; a bare "|" ends a paragraph */
};

struct rfc_block {
    enum rfc_block_kind kind;
    size_t line, end; /* its first line, and the one behind its last */
    uint16_t indent;  /* the smallest indentation among its lines */
    uint16_t hanging; /* how much more a paragraph's other lines are indented than its first */
    uint16_t marker;  /* the bytes of "*", "1." or "[HTTP]" behind the first line's indentation */
    bool has_term;    /* the marker is a term that the paragraph explains in a column of its own */
};

/* Every line that is not empty is in one block. The caller frees *out. DI_NOMEM, DI_CANCELLED. */
enum di_err rfc_blocks_find(const struct rfc_text *t, struct rfc_block **out, size_t *count)
    DI_MUST_CHECK;

#endif
