/*
 * The occupant is the process that has locked the directory of a peer or server. Others can learn
 * its id, and whether it runs on their computer. Never ask about a directory that this process
 * occupies: that would drop the lock that identifies the process. Main thread.
 */
#ifndef P2PDI_STATE_DIR_LOCK_H
#define P2PDI_STATE_DIR_LOCK_H

#include "p2pdi/common/state/state.h"

#include <sys/types.h>

/* Works like state_dir_open, and lets others find this process's id until state_dir_close. */
enum di_err state_occupy(const char *root, const char *name, struct state_dir *out,
                         char why[DI_WHY_SIZE]) DI_MUST_CHECK;
/*
 * Works like state_occupy, for a peer's directory, in whichever slot it lies (host_slots.h). If another
 * computer occupies it, this takes a further one of that name. DI_IN_USE: a process of this
 * computer occupies one, and out->path names that directory.
 */
enum di_err state_occupy_peer(const char *root, const char *name, struct state_dir *out,
                              char why[DI_WHY_SIZE]) DI_MUST_CHECK;

/*
 * Returns the id of the process that has locked dir; 0 if there is none, or its id is not visible
 * here.
 */
pid_t state_occupant_id(const char *dir);
/*
 * Does the process that has locked dir run on another computer? dir must be locked, and lie in that
 * slot.
 */
bool state_occupant_is_elsewhere(const char *dir, unsigned slot);

#endif
