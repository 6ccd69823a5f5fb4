/* Random numbers: secrets come from the kernel, policy decisions from a reproducible seed. */
#ifndef P2PDI_BASE_RANDOM_H
#define P2PDI_BASE_RANDOM_H

#include <stddef.h>
#include <stdint.h>

/* Unpredictable bytes from the kernel; never fails on Linux once booted. Any thread. */
void random_secret(void *bytes, size_t len);
/* A new cookie: 63 unpredictable bits, never 0. */
uint64_t random_cookie(void);

/* Rotates left by 1 to 63 bits, for xoshiro and SipHash. */
static inline uint64_t rotl(uint64_t x, unsigned n)
{
    return (x << n) | (x >> (64 - n));
}

/* xoshiro256**; not for secrets. One thread at a time. */
struct prng {
    uint64_t state[4];
};
void prng_seed(struct prng *p, uint64_t seed);
uint64_t prng_next(struct prng *p);
/* Uniform in 0 .. n-1; n > 0. */
uint64_t prng_below(struct prng *p, uint64_t n);

#endif
