/* The inner part of SHA-256: whole blocks of 64 bytes. Pure. */
#ifndef P2PDI_BASE_SHA256_BLOCKS_H
#define P2PDI_BASE_SHA256_BLOCKS_H

#include <stddef.h>
#include <stdint.h>

/* Adds the blocks to the state, in the fastest way that the processor has. */
void sha256_blocks(uint32_t state[8], const uint8_t *p, size_t blocks);

#define SHA256_WAYS_MAX 4
struct sha256_way {
    const char *name;
    void (*blocks)(uint32_t state[8], const uint8_t *p, size_t blocks);
};
/* Lists the ways that this processor has, the fastest first. Returns how many there are. */
size_t sha256_ways(struct sha256_way out[SHA256_WAYS_MAX]);

#endif
