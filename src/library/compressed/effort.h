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

#define EFFORT_STEPS 3 /* with a dictionary; step 0 has none */

/* Pure. Begin with all zero. */
struct allowance {
    int64_t left_us, at_us;
};
/* Returns the step for the next document, from 0 to EFFORT_STEPS. */
unsigned allowance_step(struct allowance *a, int64_t now_us);
/* A document took took_us, of which the thread ran for ran_us. */
void allowance_spend(struct allowance *a, int64_t took_us, int64_t ran_us);

/* Any thread. */
struct effort {
    struct lock lock;  /* guards what follows */
    struct cond ended; /* a turn */
    struct allowance allowance;
    struct effort_step {
        bool is_taken; /* by a turn, which then owns the rest */
        struct encoder *encoder;
        struct sha256 dictionary;
    } steps[EFFORT_STEPS];
};
void effort_init(struct effort *e);
void effort_fini(struct effort *e);
/* Frees the encoders that nobody uses. */
void effort_rest(struct effort *e);

/* The compressing of one document. */
struct effort_turn {
    struct effort *effort;
    struct effort_step *step;  /* NULL: there is no time for the dictionary */
    bool has_time;             /* for the last step */
    const struct sha256 *name; /* NULL: the client has no dictionary */
    struct slice dictionary;
};
/* Waits while another turn has the step's encoder. The dictionary and its name must stay until effort_end. */
struct effort_turn effort_begin(struct effort *e, const struct sha256 *name,
                                struct slice dictionary);
/* As coding_encode with zstd. level: for a turn without a step. */
enum di_err effort_encode(const struct effort_turn *t, int level, struct slice text,
                          struct buf *out) DI_MUST_CHECK;
void effort_end(const struct effort_turn *t);

#endif
