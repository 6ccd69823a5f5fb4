/*
 * Locks the directory of a peer or server. Other processes can find out the PID of the lock's
 * owner, and whether it runs on their computer. Never query a directory that this process has
 * locked: that would release the lock that identifies the process. Main thread.
 */
#ifndef P2PDI_STATE_DIR_LOCK_H
#define P2PDI_STATE_DIR_LOCK_H

#include "p2pdi/common/state/state.h"

#include <sys/types.h>

/* Like state_dir_open, but also lets others find this process's id until state_dir_close. */
enum di_err state_lock_dir(const char *root, const char *name, struct state_dir *out,
                           char why[DI_WHY_SIZE]);
/*
 * Like state_lock_dir, but for a peer's directory, which may be in any slot (host_slots.h). If
 * another computer has locked it, this uses another directory of the same name. Returns DI_IN_USE
 * if a process on this computer has locked one; out->path then names that directory.
 */
enum di_err state_lock_peer_dir(const char *root, const char *name, struct state_dir *out,
                                char why[DI_WHY_SIZE]);

/*
 * Returns the PID of the process that has locked dir, or 0 if there is none or its PID is not
 * visible to this process.
 */
pid_t state_lock_owner_pid(const char *dir);
/*
 * Does the process that has locked dir run on another computer? dir must be locked, and be in the
 * given slot.
 */
bool state_lock_owner_is_remote(const char *dir, unsigned slot);

#endif
