/* Implements the time budget for on-demand compression, and manages its encoders. Any thread. */
#include "cpu_budget.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

/*
 * The maximum share of time spent compressing. The thread must also read and send enough to keep
 * the connection busy.
 */
#define SHARE_PERCENT 50
#define WAIT_COST_FACTOR 2 /* waiting for the processor costs this many times as much as running */
/*
 * The maximum cost of a compression, as a multiple of its CPU time. This lets slow clients benefit
 * even on a busy machine.
 */
#define COST_FACTOR_MAX 6
#define STRONG_LEVEL 9       /* the zstd level if there is spare time, but no dictionary */
#define STRONG_COST_FACTOR 4 /* multiplies the cost of STRONG_LEVEL, which saves only a tenth */
#define STEP_US (30 * CLOCK_US_PER_MS)
#define FULL_US ((CPU_BUDGET_STEPS + 1) * STEP_US)
/* A request after an idle period this long starts a new download, and resets the allowance. */
#define PAUSE_US (2 * CLOCK_US_PER_S)

static const enum encoder_strength strengths[CPU_BUDGET_STEPS] = {ENCODER_QUICK, ENCODER_MEDIUM,
                                                                  ENCODER_STRONG};

unsigned allowance_step(struct time_allowance *a, int64_t now_us)
{
    const int64_t since_us = now_us - a->updated_us;
    if (since_us < PAUSE_US)
        a->left_us += since_us * SHARE_PERCENT / 100;
    else
        a->left_us = 0;
    a->updated_us = now_us;
    if (a->left_us >= FULL_US)
        a->left_us = FULL_US - 1;
    return a->left_us > 0 ? (unsigned)(a->left_us / STEP_US) : 0;
}

void allowance_spend(struct time_allowance *a, int64_t elapsed_us, int64_t cpu_us)
{
    const int64_t waited_us = DI_MAX(elapsed_us - cpu_us, 0);
    a->left_us -= DI_MIN(cpu_us + waited_us * WAIT_COST_FACTOR, cpu_us * COST_FACTOR_MAX);
    /* Limit the debt, or one large document would weaken the compression for seconds. */
    if (a->left_us < -STEP_US)
        a->left_us = -STEP_US;
}

void cpu_budget_init(struct cpu_budget *e)
{
    *e = (struct cpu_budget){0};
    lock_init(&e->lock);
    cond_init(&e->turn_ended);
}

void cpu_budget_trim(struct cpu_budget *e)
{
    lock_acquire(&e->lock);
    for (struct cpu_budget_step *s = e->steps; s < e->steps + CPU_BUDGET_STEPS; s++) {
        if (!s->is_in_use) {
            encoder_free(s->encoder);
            s->encoder = NULL;
        }
    }
    lock_release(&e->lock);
}

void cpu_budget_fini(struct cpu_budget *e)
{
    cpu_budget_trim(e);
    cond_fini(&e->turn_ended);
    lock_fini(&e->lock);
}

struct cpu_budget_turn cpu_budget_begin(struct cpu_budget *e, const struct sha256 *digest,
                                        struct slice dictionary)
{
    struct cpu_budget_turn t = {.budget = e, .dictionary_digest = digest, .dictionary = dictionary};
    lock_acquire(&e->lock);
    unsigned step = 0;
    while ((step = allowance_step(&e->allowance, clock_mono_us())) > 0 && digest != NULL &&
           e->steps[step - 1].is_in_use)
        cond_wait(&e->turn_ended, &e->lock);
    t.has_spare_time = step == CPU_BUDGET_STEPS;
    if (step > 0 && digest != NULL) {
        t.step = &e->steps[step - 1];
        t.step->is_in_use = true;
    }
    lock_release(&e->lock);
    return t;
}

static enum di_err encode_with_dict(const struct cpu_budget_turn *t, struct slice text,
                                    struct buf *out)
{
    struct cpu_budget_step *s = t->step;
    if (s->encoder == NULL || !sha256_equal(&s->dictionary, t->dictionary_digest)) {
        encoder_free(s->encoder);
        s->encoder = encoder_new(t->dictionary, strengths[s - t->budget->steps]);
        s->dictionary = *t->dictionary_digest;
    }
    return s->encoder != NULL ? encoder_encode(s->encoder, text, NULL, out) : DI_NOMEM;
}

enum di_err cpu_budget_encode(const struct cpu_budget_turn *t, int level, struct slice text,
                              struct buf *out)
{
    if (t->has_spare_time)
        level = STRONG_LEVEL;
    int64_t cpu_us = clock_thread_cpu_us(), elapsed_us = clock_mono_us();
    const enum di_err err = t->step != NULL
                                ? encode_with_dict(t, text, out)
                                : coding_encode(CODING_ZSTD, level, text.p, text.n, out);
    elapsed_us = clock_mono_us() - elapsed_us;
    cpu_us = clock_thread_cpu_us() - cpu_us;
    const int64_t times = t->has_spare_time && t->step == NULL ? STRONG_COST_FACTOR : 1;
    lock_acquire(&t->budget->lock);
    allowance_spend(&t->budget->allowance, times * elapsed_us, times * cpu_us);
    lock_release(&t->budget->lock);
    return err;
}

void cpu_budget_end(const struct cpu_budget_turn *t)
{
    lock_acquire(&t->budget->lock);
    if (t->step != NULL)
        t->step->is_in_use = false;
    cond_broadcast(&t->budget->turn_ended);
    lock_release(&t->budget->lock);
}
