/* Reads a Holds value, and writes its bitmap (PROTOCOL.md, "Firewalled peers"). Pure. */
#ifndef P2PDI_WIRE_HOLDS_H
#define P2PDI_WIRE_HOLDS_H

#include "p2pdi/common/wire/message.h"

/* A cursor over the ranges of a Holds value. Its slices point into the value. */
struct wire_holds {
    uint32_t first, last; /* the current range */
    bool is_malformed;    /* the value is empty or invalid, so the peer may hold anything */
    struct slice items;   /* the list after the semicolon */
    /* The remaining fields are private. */
    struct slice ranges, bitmap;
    uint32_t bitmap_first;
};

struct wire_holds wire_holds_begin(struct slice value);
/* Moves to the next range. Returns false after the last one, or if the value is malformed. */
bool wire_holds_next(struct wire_holds *h);
/* Does the current range contain the RFC, without the bitmap excluding it? */
bool wire_holds_has(const struct wire_holds *h, uint32_t rfc);

/* Appends the bitmap of the lowest numbers to the items. `held` is ascending, and not empty. */
void wire_holds_append_bitmap(const uint32_t *held, size_t count, char items[WIRE_HOLDS_MAX]);

#endif
