/* Predicts how long runs will take at least, and which documents keep a fair repeat short. Pure. */
#ifndef P2PDI_EXPERIMENT_FORECAST_H
#define P2PDI_EXPERIMENT_FORECAST_H

#include "documents.h"

/* Returns the sum of the bounds of all runs of cfg, with the links and the --up of e. 0: not known. */
int64_t forecast_us(const struct experiment_config *cfg, const struct documents *docs,
                    const struct experiment *e);
/* Sets e->without_lost_us and e->fair, where they apply. may_resize: the documents can be replaced. */
void forecast_repeats(const struct experiment_config *cfg, const struct documents *docs,
                      bool may_resize, struct experiment *e);

#endif
