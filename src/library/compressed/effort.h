/*
 * Decides how hard a document is compressed while a client waits for it, and keeps the encoders.
 *
 * Compressing has an allowance of time that fills up steadily. The more of it is left, the harder the
 * next document is compressed. A slow link asks for few documents, so the allowance stays full. A fast
 * link drains it. So does a busy processor, because waiting for the processor costs more than using it.
 */
#ifndef P2PDI_COMPRESSED_EFFORT_H
#define P2PDI_COMPRESSED_EFFORT_H

#include "p2pdi/common/base/thread.h"
#include "p2pdi/library/compressed/compressed.h"

#define EFFORT_STEPS 3 /* compression strengths with a dictionary; step 0 uses no dictionary */

/* A token bucket of time for compressing. Starts as all zero. Its functions are pure. */
struct allowance {
    int64_t left_us, at_us;
};
/* Returns how hard to compress the next document, from 0 to EFFORT_STEPS. */
unsigned allowance_step(struct allowance *a, int64_t now_us);
/* Charges a compression that took took_us of elapsed time and ran_us of processor time. */
void allowance_spend(struct allowance *a, int64_t took_us, int64_t ran_us);

/* The allowance of time, and an encoder for each strength. Any thread. */
struct effort {
    struct lock lock;  /* guards what follows */
    struct cond ended; /* signalled by effort_end */
    struct allowance allowance;
    struct effort_step {
        bool is_taken; /* an effort_turn is using encoder and dictionary */
        struct encoder *encoder;
        struct sha256 dictionary;
    } steps[EFFORT_STEPS];
};
void effort_init(struct effort *e);
void effort_fini(struct effort *e);
/* Frees the encoders that nobody uses. */
void effort_rest(struct effort *e);

/* The state for compressing one document, from effort_begin to effort_end. */
struct effort_turn {
    struct effort *effort;
    struct effort_step *step;  /* NULL: there is no time for the dictionary */
    bool has_time;             /* the allowance permits the strongest compression */
    const struct sha256 *name; /* the dictionary's digest; NULL: the client has none */
    struct slice dictionary;
};
/*
 * Chooses a strength, and waits while another thread uses its encoder. The dictionary and its name
 * must stay valid until effort_end.
 */
struct effort_turn effort_begin(struct effort *e, const struct sha256 *name,
                                struct slice dictionary);
/* As coding_encode with zstd. level applies if t has neither a dictionary encoder nor spare time. */
enum di_err effort_encode(const struct effort_turn *t, int level, struct slice text,
                          struct buf *out) DI_MUST_CHECK;
void effort_end(const struct effort_turn *t);

#endif
