/*
 * Decides how hard to compress a document while a client is waiting for it, and owns the encoders.
 *
 * Compression has a time allowance that refills steadily. The more of it remains, the harder the
 * next document is compressed. A slow client requests few documents, so the allowance stays full. A
 * fast client drains it, and so does a busy CPU, because waiting for the CPU is charged at a higher
 * rate than using it.
 */
#ifndef P2PDI_COMPRESSED_CPU_BUDGET_H
#define P2PDI_COMPRESSED_CPU_BUDGET_H

#include "p2pdi/common/base/thread.h"
#include "p2pdi/library/compressed/compressed.h"

#define CPU_BUDGET_STEPS 3 /* compression strengths with a dictionary; step 0 uses none */

/* A token bucket of compression time. Zero-initialise it. Its functions are pure. */
struct time_allowance {
    int64_t left_us, updated_us;
};
/* Returns how hard to compress the next document, from 0 to CPU_BUDGET_STEPS. */
unsigned allowance_step(struct time_allowance *a, int64_t now_us);
/* Charges the allowance for one compression. */
void allowance_spend(struct time_allowance *a, int64_t elapsed_us, int64_t cpu_us);

/* The time allowance, and one encoder per compression strength. Any thread. */
struct cpu_budget {
    struct lock lock;       /* guards what follows */
    struct cond turn_ended; /* signalled by cpu_budget_end */
    struct time_allowance allowance;
    struct cpu_budget_step {
        bool is_in_use; /* a cpu_budget_turn is using `encoder` and `dictionary` */
        struct encoder *encoder;
        struct sha256 dictionary;
    } steps[CPU_BUDGET_STEPS];
};
void cpu_budget_init(struct cpu_budget *e);
void cpu_budget_fini(struct cpu_budget *e);
/* Frees the encoders that are not in use. */
void cpu_budget_trim(struct cpu_budget *e);

/* The state for compressing one document, from cpu_budget_begin to cpu_budget_end. */
struct cpu_budget_turn {
    struct cpu_budget *budget;
    /* the reserved encoder; NULL if there is no dictionary or no time for it */
    struct cpu_budget_step *step;
    bool has_spare_time;                    /* the allowance permits the strongest compression */
    const struct sha256 *dictionary_digest; /* NULL if the client has no dictionary */
    struct slice dictionary;
};
/*
 * Chooses a strength, and waits while another thread uses its encoder. The dictionary and its
 * digest must stay valid until cpu_budget_end.
 */
struct cpu_budget_turn cpu_budget_begin(struct cpu_budget *e, const struct sha256 *digest,
                                        struct slice dictionary);
/*
 * Works like coding_encode with zstd. `level` applies only if `t` has neither a dictionary encoder
 * nor spare time.
 */
enum di_err cpu_budget_encode(const struct cpu_budget_turn *t, int level, struct slice text,
                              struct buf *out);
void cpu_budget_end(const struct cpu_budget_turn *t);

#endif
