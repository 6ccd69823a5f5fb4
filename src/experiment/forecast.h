/*
 * Predicts the minimum duration of runs, and the document size that keeps a fair repeat short.
 * Pure.
 */
#ifndef P2PDI_EXPERIMENT_FORECAST_H
#define P2PDI_EXPERIMENT_FORECAST_H

#include "documents.h"

/*
 * Returns the sum of the bounds of all runs of cfg, given e's link rates and upload limit; 0 if
 * unknown.
 */
int64_t forecast_min_duration_us(const struct experiment_config *cfg, const struct documents *docs,
                                 const struct experiment *e);
/*
 * Sets e->min_us_without_lost_computer and e->fair_repeat, where applicable. `can_resize` means
 * that the documents can be regenerated with a smaller size.
 */
void forecast_repeats(const struct experiment_config *cfg, const struct documents *docs,
                      bool can_resize, struct experiment *e);

#endif
