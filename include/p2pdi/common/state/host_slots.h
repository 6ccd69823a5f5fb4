/*
 * Lets several computers share one state directory on a network disk (docs/FILES.md). SQLite's
 * write-ahead log requires all users of a database to be on one computer. Each computer that runs
 * p2pdi therefore holds a numbered slot, and keeps its shared databases in that slot's directory.
 * Slot 1 is the state directory itself, and slot N is its subdirectory "host-N".
 *
 * In all functions, root is the state directory given by --state.
 */
#ifndef P2PDI_STATE_HOST_SLOTS_H
#define P2PDI_STATE_HOST_SLOTS_H

#include "p2pdi/common/state/state.h"

#include <sys/types.h>

#define STATE_HOSTS_FILE "hosts"
#define STATE_SLOT_PREFIX "host-"
#define STATE_SLOTS_MAX 1000
#define STATE_HOST_NAME_SIZE 256

/*
 * Servers share no files with other commands, so the two groups acquire slots separately. This lets
 * a server find its records even while another computer runs a peer.
 */
enum slot_group { SLOT_GROUP_PEERS, SLOT_GROUP_SERVERS };

/*
 * Acquires the slot that this computer already holds, or else the first free one, until the process
 * exits. Does nothing on a local disk that no other computer has used, or where files cannot be
 * locked. Call it once, before any thread uses the state.
 *
 * Returns DI_IN_USE if no slot is free, or if another computer holds slot 1 and can_use_other_slot
 * is false. `holder` then receives the name of the computer in slot 1, or "" if it is unknown.
 */
enum di_err state_slot_acquire(const char *root, enum slot_group group, bool can_use_other_slot,
                               char holder[STATE_HOST_NAME_SIZE]);

/* Returns the directory of this computer's slot: root, or a path in buffer. Any thread. */
const char *state_own_slot_path(const char *root, char buffer[STATE_PATH_SIZE]);

/* Returns the directory of the given slot: root, or a path in buffer. */
const char *state_slot_path(const char *root, unsigned slot, char buffer[STATE_PATH_SIZE]);
/* Returns the highest slot that has a directory; at least 1. Any thread. */
unsigned state_highest_slot(const char *root);
/* Returns this computer's slot; 0 if the state directory has no slots. Any thread. */
unsigned state_own_slot(void);

/* Is `name`, an entry of the state directory, a slot that no computer holds? Any thread. */
bool state_slot_is_vacant(const char *name);

/*
 * Returns the type of the state's disk, such as "SMB", if state_slot_acquire found that SQLite
 * cannot lock files there; otherwise NULL. Any thread.
 */
const char *state_unsupported_disk_type(void);
/* Returns a message that explains why a state database failed with err. Any thread. */
const char *state_db_error_text(enum di_err err);
#define STATE_UNSUPPORTED_FORMAT                                                                   \
    "the state directory is on %s, where database locking does not work"
#define STATE_UNSUPPORTED_HINT                                                                     \
    "choose a local directory with --state DIR, or with `state = DIR` in the configuration file"

/* Returns the offset of the byte that this computer locks in a file, to identify itself. */
off_t state_host_lock_offset(void);

/*
 * Lock and unlock the selection of slots and peer directories against other processes. The wait is
 * bounded, so a suspended process only delays others. No-ops without slots. Main thread.
 */
void state_slot_selection_lock(void);
void state_slot_selection_unlock(void);

#endif
