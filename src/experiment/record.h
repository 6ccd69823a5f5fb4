/* Records the peer index, an RFC index and a sample of each request and response for the report. */
#ifndef P2PDI_EXPERIMENT_RECORD_H
#define P2PDI_EXPERIMENT_RECORD_H

#include "run_loop.h"

/*
 * Runs an extra peer on this computer, and sets r->runner->result->recording. Call it after the
 * timed part of a run, because it lifts P0's upload limit. A failure of the extra peer is only
 * stored in the recording. Errors: DI_CANCELLED, DI_NOMEM, and failures of the run's own processes.
 */
enum di_err record_messages(struct run *r);

#endif
