/*
 * Decides when a slow download pauses to try another holder, and when such a trial is given up. The
 * caller supplies the time. Pure.
 */
#ifndef P2PDI_COMPANION_SYNC_TRIAL_H
#define P2PDI_COMPANION_SYNC_TRIAL_H

#include <stdbool.h>
#include <stdint.h>

/* The progress of one download. The caller sets begun_us before it connects. */
struct trial_meter {
    int64_t begun_us, connected_us, head_us, body_us; /* 0: not yet */
    int64_t next_trial_us;
    uint64_t size_bytes, here_bytes;
};

/* Counts received bytes. The first call, which may have none, marks the end of connecting. */
void trial_on_bytes(struct trial_meter *m, uint64_t count, int64_t now_us);
void trial_on_head(struct trial_meter *m, uint64_t size_bytes, int64_t now_us);
/*
 * Returns the time within which another holder would have to send the whole file, or 0 if no trial
 * is due. down_rate is the limit on downloads in bytes per second; 0: none.
 */
int64_t trial_allowance_us(const struct trial_meter *m, uint64_t down_rate, int64_t now_us);
/* Is the trial on course to finish within its allowance? */
bool trial_keeps_up(const struct trial_meter *trial, int64_t allowance_us, int64_t now_us);
/* Records that the download m resumes after the trial. */
void trial_on_end(struct trial_meter *m, const struct trial_meter *trial, int64_t now_us);

#endif
