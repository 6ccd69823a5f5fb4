/*
 * Decides how hard a document is compressed while a client waits for it, and keeps the encoders.
 *
 * Compressing has an allowance of time that fills up steadily. The more of it is left, the harder the
 * next document is compressed. A slow link asks for few documents, so the allowance stays full. A fast
 * link drains it. So does a busy processor, because waiting for the processor costs more than using it.
 */
#ifndef P2PDI_COMPRESSED_CPU_BUDGET_H
#define P2PDI_COMPRESSED_CPU_BUDGET_H

#include "p2pdi/common/base/thread.h"
#include "p2pdi/library/compressed/compressed.h"

#define CPU_BUDGET_STEPS 3 /* compression strengths with a dictionary; step 0 uses no dictionary */

/* A token bucket of time for compressing. Starts as all zero. Its functions are pure. */
struct allowance {
    int64_t left_us, at_us;
};
/* Returns how hard to compress the next document, from 0 to CPU_BUDGET_STEPS. */
unsigned allowance_step(struct allowance *a, int64_t now_us);
/* Charges a compression that took took_us of elapsed time and ran_us of processor time. */
void allowance_spend(struct allowance *a, int64_t took_us, int64_t ran_us);

/* The allowance of time, and an encoder for each strength. Any thread. */
struct cpu_budget {
    struct lock lock;  /* guards what follows */
    struct cond ended; /* signalled by cpu_budget_end */
    struct allowance allowance;
    struct cpu_budget_step {
        bool is_taken; /* an effort_turn is using encoder and dictionary */
        struct encoder *encoder;
        struct sha256 dictionary;
    } steps[CPU_BUDGET_STEPS];
};
void cpu_budget_init(struct cpu_budget *e);
void cpu_budget_fini(struct cpu_budget *e);
/* Frees the encoders that nobody uses. */
void cpu_budget_rest(struct cpu_budget *e);

/* The state for compressing one document, from cpu_budget_begin to cpu_budget_end. */
struct cpu_budget_turn {
    struct cpu_budget *effort;
    struct cpu_budget_step *step; /* NULL: there is no time for the dictionary */
    bool has_time;                /* the allowance permits the strongest compression */
    const struct sha256 *name;    /* the dictionary's digest; NULL: the client has none */
    struct slice dictionary;
};
/*
 * Chooses a strength, and waits while another thread uses its encoder. The dictionary and its name
 * must stay valid until cpu_budget_end.
 */
struct cpu_budget_turn cpu_budget_begin(struct cpu_budget *e, const struct sha256 *name,
                                        struct slice dictionary);
/* As coding_encode with zstd. level applies if t has neither a dictionary encoder nor spare time. */
enum di_err cpu_budget_encode(const struct cpu_budget_turn *t, int level, struct slice text,
                              struct buf *out) DI_MUST_CHECK;
void cpu_budget_end(const struct cpu_budget_turn *t);

#endif
