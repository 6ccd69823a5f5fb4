/*
 * Parses the Holds field, which lists the RFCs that a peer has, and writes its bitmap (PROTOCOL.md,
 * "Firewalled peers"). Pure.
 */
#ifndef P2PDI_WIRE_HOLDS_H
#define P2PDI_WIRE_HOLDS_H

#include "p2pdi/common/wire/message.h"

/* A cursor over the ranges of a Holds value. Its slices point into the value. */
struct wire_holds_cursor {
    uint32_t first_rfc, last_rfc; /* the current range */
    bool is_malformed;            /* the value is empty or invalid; the peer may hold anything */
    struct slice extra_items;     /* the list after the semicolon */
    /* The remaining fields are private. */
    struct slice ranges, bitmap;
    uint32_t bitmap_first_rfc;
};

struct wire_holds_cursor wire_holds_begin(struct slice value);
/* Moves to the next range. Returns false after the last one, or if the value is malformed. */
bool wire_holds_next_range(struct wire_holds_cursor *h);
/* Is the RFC in the current range, and not excluded by the bitmap? */
bool wire_holds_has_rfc(const struct wire_holds_cursor *h, uint32_t rfc);

/*
 * Appends a bitmap to the string `items`, covering as many of the lowest numbers in `held` as fit.
 * `held` must be ascending and non-empty.
 */
void wire_holds_append_bitmap(const uint32_t *held, size_t count, char items[WIRE_HOLDS_MAX]);

#endif
