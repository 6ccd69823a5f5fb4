/*
 * See sha256_blocks.h. FIPS 180-4, section 6.2. Without instructions for it, hashing is the largest
 * part of a download's work: docs/PERFORMANCE.md has the speed of each way.
 */
#include "sha256_blocks.h"

#include <pthread.h>
#include <stdbool.h>
#include <string.h>

#if defined(__x86_64__)
#include <cpuid.h>
#include <immintrin.h>
#elif defined(__aarch64__) && defined(__linux__)
#include <arm_neon.h>
#include <sys/auxv.h>
#endif

static const uint32_t round_constants[64] = {
    0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
    0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
    0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
    0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
    0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
    0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
    0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
    0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2};

/* Inlined, so that it is compiled for the processor that its caller is for. */
#define INLINE static inline __attribute__((always_inline))
#define ROTATE(x, right) ((x) >> (right) | (x) << (32 - (right)))

/* The message schedule does not depend on the state. So it is computed for several blocks at once. */
#define LANES ((size_t)8)
typedef uint32_t lanes __attribute__((vector_size(LANES * sizeof(uint32_t))));

/* Sets what each round adds, for the first LANES blocks. The first stands in for missing ones. */
INLINE void schedule(lanes w[64], const uint8_t *p, size_t blocks)
{
    for (size_t lane = 0; lane < LANES; lane++) {
        const uint8_t *q = p + 64 * (lane < blocks ? lane : 0);
#pragma GCC unroll 16
        for (int i = 0; i < 16; i++, q += 4)
            w[i][lane] = (uint32_t)q[0] << 24 | (uint32_t)q[1] << 16 | (uint32_t)q[2] << 8 | q[3];
    }
    for (int i = 16; i < 64; i++) {
        lanes a = w[i - 15], b = w[i - 2];

        w[i] = w[i - 16] + (ROTATE(a, 7) ^ ROTATE(a, 18) ^ a >> 3) + w[i - 7] +
               (ROTATE(b, 17) ^ ROTATE(b, 19) ^ b >> 10);
    }
    for (int i = 0; i < 64; i++)
        w[i] += round_constants[i];
}

INLINE void add_blocks(uint32_t state[8], const uint8_t *p, size_t blocks)
{
    lanes w[64];

    for (size_t n = 0; n < blocks; n++) {
        uint32_t v[8];

        if (n % LANES == 0)
            schedule(w, p + 64 * n, blocks - n);
        memcpy(v, state, sizeof(v));
/* The variables a to h keep their places; in each round they change their names instead. */
#define VAR(name) v[((name) - 'a' - i) & 7]
        for (const lanes *next = w; next < w + 64; next += 8) {
#pragma GCC unroll 8
            for (int i = 0; i < 8; i++) {
                uint32_t a = VAR('a'), b = VAR('b'), e = VAR('e'), g = VAR('g');
                uint32_t t = VAR('h') + next[i][n % LANES] + (g ^ (e & (VAR('f') ^ g))) +
                             (ROTATE(e, 6) ^ ROTATE(e, 11) ^ ROTATE(e, 25));

                VAR('d') += t;
                VAR('h') = t + (b ^ ((a ^ b) & (b ^ VAR('c')))) +
                           (ROTATE(a, 2) ^ ROTATE(a, 13) ^ ROTATE(a, 22));
            }
        }
#undef VAR
        for (int i = 0; i < 8; i++)
            state[i] += v[i];
    }
}

static void blocks_plain(uint32_t state[8], const uint8_t *p, size_t blocks)
{
    add_blocks(state, p, blocks);
}

#if defined(__x86_64__)

__attribute__((target("avx2,bmi2"))) static void blocks_avx2(uint32_t state[8], const uint8_t *p,
                                                             size_t blocks)
{
    add_blocks(state, p, blocks);
}

/*
 * A round computes a new e and a new a in nearly the same way, so one register holds both. The new a
 * needs the new e, so it runs two rounds behind: x[0] is (e, a of two rounds ago), x[1] to x[3] are
 * the pairs before it. Ch(a ^ c, b, c) is Maj(a, b, c).
 */
__attribute__((target("avx512vl"))) static void blocks_avx512(uint32_t state[8], const uint8_t *p,
                                                              size_t blocks)
{
    enum { E = 1, A = 2, CH = 0xca, XOR = 0x96 }; /* masks of lanes, and truth tables */
#define PAIR(e, a) _mm_setr_epi32((int)(e), (int)(a), 0, 0)
    lanes w[64];

    for (size_t n = 0; n < blocks; n++) {
        __m128i x[4] = {PAIR(state[4], state[2]), PAIR(state[5], state[3]), PAIR(state[6], 0),
                        PAIR(state[7], 0)};

        if (n % LANES == 0)
            schedule(w, p + 64 * n, blocks - n);
#pragma GCC unroll 66
        for (int i = 0; i < 66; i++) {
            __m128i t =
                _mm_add_epi32(_mm_sign_epi32(x[3], PAIR(1, -1)), _mm_shuffle_epi32(x[1], 1));
            __m128i chooser = _mm_mask_xor_epi32(x[0], A, x[0], x[2]);

            t = _mm_mask_add_epi32(t, E, t, _mm_set1_epi32((int)w[i % 64][n % LANES]));
            t = _mm_add_epi32(t, _mm_ternarylogic_epi32(chooser, x[1], x[2], CH));
            t = _mm_add_epi32(t, _mm_ternarylogic_epi32(_mm_rorv_epi32(x[0], PAIR(6, 2)),
                                                        _mm_rorv_epi32(x[0], PAIR(11, 13)),
                                                        _mm_rorv_epi32(x[0], PAIR(25, 22)), XOR));
            if (i < 2)
                t = _mm_insert_epi32(t, (int)state[1 - i], 1);
            if (i >= 60 && i < 64)
                state[67 - i] += (uint32_t)_mm_cvtsi128_si32(t);
            if (i >= 62)
                state[65 - i] += (uint32_t)_mm_extract_epi32(t, 1);
            x[3] = x[2];
            x[2] = x[1];
            x[1] = x[0];
            x[0] = t;
        }
    }
#undef PAIR
}

static bool has_instructions(void)
{
    unsigned a, b, c, d;

    /* leaf 1: SSSE3 and SSE4.1; leaf 7: SHA */
    return __get_cpuid(1, &a, &b, &c, &d) != 0 && (c & 1U << 9) != 0 && (c & 1U << 19) != 0 &&
           __get_cpuid_count(7, 0, &a, &b, &c, &d) != 0 && (b & 1U << 29) != 0;
}

static inline __m128i four_words(const void *from)
{
    return _mm_loadu_si128(from);
}

/* The instructions want a, b, e, f in one register and c, d, g, h in the other, a and c on top. */
__attribute__((target("sha,sse4.1"))) static void blocks_fast(uint32_t state[8], const uint8_t *p,
                                                              size_t blocks)
{
    const __m128i order = _mm_set_epi64x(0x0c0d0e0f08090a0b, 0x0405060700010203);
    __m128i low = four_words(state);
    __m128i high = four_words(state + 4);
    __m128i abef = _mm_shuffle_epi32(_mm_unpacklo_epi64(low, high), 0x1b);
    __m128i cdgh = _mm_shuffle_epi32(_mm_unpackhi_epi64(low, high), 0x1b);

    for (; blocks > 0; blocks--, p += 64) {
        __m128i w[4], abef_before = abef, cdgh_before = cdgh;

#pragma GCC unroll 16
        for (int i = 0; i < 16; i++) { /* four rounds */
            __m128i *now = &w[i & 3], last = w[(i + 3) & 3];

            if (i < 4)
                *now = _mm_shuffle_epi8(four_words(p + (size_t)16 * (size_t)i), order);
            else
                *now =
                    _mm_sha256msg2_epu32(_mm_add_epi32(_mm_sha256msg1_epu32(*now, w[(i + 1) & 3]),
                                                       _mm_alignr_epi8(last, w[(i + 2) & 3], 4)),
                                         last);

            __m128i sum = _mm_add_epi32(*now, four_words(round_constants + (size_t)4 * (size_t)i));

            cdgh = _mm_sha256rnds2_epu32(cdgh, abef, sum);
            abef = _mm_sha256rnds2_epu32(abef, cdgh, _mm_shuffle_epi32(sum, 0x0e));
        }
        abef = _mm_add_epi32(abef, abef_before);
        cdgh = _mm_add_epi32(cdgh, cdgh_before);
    }
    abef = _mm_shuffle_epi32(abef, 0x1b);
    cdgh = _mm_shuffle_epi32(cdgh, 0x1b);
    _mm_storeu_si128((void *)state, _mm_unpacklo_epi64(abef, cdgh));
    _mm_storeu_si128((void *)(state + 4), _mm_unpackhi_epi64(abef, cdgh));
}

#elif defined(__aarch64__) && defined(__linux__)

static bool has_instructions(void)
{
    return (getauxval(AT_HWCAP) & HWCAP_SHA2) != 0;
}

__attribute__((target("+crypto"))) static void blocks_fast(uint32_t state[8], const uint8_t *p,
                                                           size_t blocks)
{
    uint32x4_t abcd = vld1q_u32(state), efgh = vld1q_u32(state + 4);

    for (; blocks > 0; blocks--, p += 64) {
        uint32x4_t w[4], abcd_before = abcd, efgh_before = efgh;

#pragma GCC unroll 16
        for (int i = 0; i < 16; i++) { /* four rounds */
            uint32x4_t *now = &w[i & 3], abcd_old = abcd;

            if (i < 4)
                *now = vreinterpretq_u32_u8(vrev32q_u8(vld1q_u8(p + (size_t)16 * (size_t)i)));
            else
                *now = vsha256su1q_u32(vsha256su0q_u32(*now, w[(i + 1) & 3]), w[(i + 2) & 3],
                                       w[(i + 3) & 3]);

            uint32x4_t sum = vaddq_u32(*now, vld1q_u32(round_constants + 4 * i));

            abcd = vsha256hq_u32(abcd, efgh, sum);
            efgh = vsha256h2q_u32(efgh, abcd_old, sum);
        }
        abcd = vaddq_u32(abcd, abcd_before);
        efgh = vaddq_u32(efgh, efgh_before);
    }
    vst1q_u32(state, abcd);
    vst1q_u32(state + 4, efgh);
}

#endif

size_t sha256_ways(struct sha256_way out[SHA256_WAYS_MAX])
{
    size_t count = 0;

#if defined(__x86_64__) || (defined(__aarch64__) && defined(__linux__))
    if (has_instructions())
        out[count++] = (struct sha256_way){"SHA instructions", blocks_fast};
#endif
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx512vl"))
        out[count++] = (struct sha256_way){"AVX-512", blocks_avx512};
    if (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi2"))
        out[count++] = (struct sha256_way){"AVX2", blocks_avx2};
#endif
    out[count++] = (struct sha256_way){"plain", blocks_plain};
    return count;
}

static pthread_once_t ways_once = PTHREAD_ONCE_INIT;
static struct sha256_way ways[SHA256_WAYS_MAX];

static void find_ways(void)
{
    (void)sha256_ways(ways);
}

void sha256_blocks(uint32_t state[8], const uint8_t *p, size_t blocks)
{
    (void)pthread_once(&ways_once, find_ways);
    ways[0].blocks(state, p, blocks);
}
