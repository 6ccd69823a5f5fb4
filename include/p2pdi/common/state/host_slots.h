/*
 * Lets several computers use one state directory on a network disk (docs/FILES.md). SQLite's
 * write-ahead log needs all users of a database on one computer. So each computer that runs p2pdi
 * holds a numbered slot, and keeps its shared databases in the directory of that slot. Slot 1 is
 * the state directory itself, and slot N is its subdirectory "host-N".
 *
 * In all functions, root is the state directory that --state names.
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
 * A server shares no file with other commands, so the two groups take their slots separately. A
 * server thus finds its records while another computer runs a peer.
 */
enum slot_group { SLOTS_OF_PEERS, SLOTS_OF_SERVERS };

/*
 * Takes the slot that this computer holds already, or else the first free one, until the process
 * ends. It does nothing on a local disk that no other computer has used, or where files cannot be
 * locked. Call it once, before any thread uses the state.
 *
 * DI_IN_USE: no slot is free, or another computer holds slot 1 and may_step_aside is false. holder
 * then has the name of the computer in slot 1, or "" if that name is unknown.
 */
enum di_err state_slot_take(const char *root, enum slot_group group, bool may_step_aside,
                            char holder[STATE_HOST_NAME_SIZE]) DI_MUST_CHECK;

/* Returns the directory of this computer's slot: root, or a path in buffer. Any thread. */
const char *state_slot_directory(const char *root, char buffer[STATE_PATH_SIZE]);

/* Returns the directory of the given slot: root, or a path in buffer. */
const char *state_slot_path(const char *root, unsigned slot, char buffer[STATE_PATH_SIZE]);
/* Returns the highest slot that has a directory; at least 1. Any thread. */
unsigned state_slot_last(const char *root);
/* Returns this computer's slot; 0 if the state directory has no slots. Any thread. */
unsigned state_slot_own(void);

/* Is that entry of the state directory the directory of a slot that no computer holds? Any thread. */
bool state_slot_is_vacant(const char *name);

/*
 * Returns the name of the state's disk, such as "SMB", if state_slot_take has found that SQLite cannot
 * lock files there. Else NULL. Any thread.
 */
const char *state_unfit_disk(void);
/* Says why a database of the state has failed with err. Any thread. */
const char *state_why_not_kept(enum di_err err);
#define STATE_UNFIT_FORMAT "the state directory is on %s, where database locking does not work"
#define STATE_UNFIT_HINT                                                                           \
    "choose a local directory with --state DIR, or with `state = DIR` in the configuration file"

/* Returns the offset of the byte that this computer locks in a file, to identify itself. */
off_t state_host_byte(void);

/*
 * Between these calls no other process chooses a slot or a peer's directory. The wait has a limit, so
 * a stopped process only delays others. Without slots they do nothing. Main thread.
 */
void state_turn_begin(void);
void state_turn_end(void);

#endif
