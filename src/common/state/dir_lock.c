/*
 * Tells which process occupies a directory, and chooses a peer's directory by that. The occupant
 * locks its computer's byte of the empty file "process". It takes a lock of the process, not of the
 * open file, because fcntl(2) then tells others its id as they see it. A written id could outlive
 * its process, or be that of another container. Main thread.
 */
#include "p2pdi/common/state/dir_lock.h"

#include "p2pdi/common/state/host_slots.h"
#include "p2pdi/common/state/owner.h"
#include "p2pdi/common/system/system.h"

#include <stdio.h>

#define NAME "process"
#define DIR_SIZE (STATE_PATH_SIZE + NAME_MAX + 1)

struct occupant {
    enum { OCCUPANT_UNKNOWN, OCCUPANT_HERE, OCCUPANT_ELSEWHERE } place;
    pid_t id;
};

static int open_in(const char *dir, const char *name, int flags)
{
    char path[DIR_SIZE + NAME_MAX + 1];

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    return state_open_file(path, flags | O_NONBLOCK);
}

static struct flock own_byte(short type)
{
    return (struct flock){
        .l_type = type, .l_whence = SEEK_SET, .l_start = state_host_byte(), .l_len = 1};
}

static bool finds_lock(int fd, struct flock *range)
{
    return fcntl(fd, F_GETLK, range) == 0 && range->l_type != F_UNLCK;
}

static struct occupant find_occupant(const char *dir)
{
    const int fd = open_in(dir, NAME, O_RDONLY);
    struct occupant found = {OCCUPANT_UNKNOWN, 0};

    if (fd < 0)
        return found;
    struct flock own = own_byte(F_RDLCK), any = {.l_type = F_RDLCK, .l_whence = SEEK_SET};

    if (finds_lock(fd, &own))
        found = (struct occupant){OCCUPANT_HERE, own.l_pid > 0 ? own.l_pid : 0};
    /* If no other computer shares the state, the lock is that of a container here. */
    else if (finds_lock(fd, &any))
        found.place = state_slot_own() == 0 ? OCCUPANT_HERE : OCCUPANT_ELSEWHERE;
    (void)close(fd);
    return found;
}

pid_t state_occupant_id(const char *dir)
{
    return find_occupant(dir).id;
}

bool state_occupant_is_elsewhere(const char *dir, unsigned slot)
{
    const struct occupant found = find_occupant(dir);

    /* Version 1.6.0 does not identify itself, but uses only its own computer's slot. */
    if (found.place == OCCUPANT_UNKNOWN)
        return state_slot_own() != 0 && state_slot_own() != slot;
    return found.place == OCCUPANT_ELSEWHERE;
}

enum di_err state_occupy(const char *root, const char *name, struct state_dir *out,
                         char why[DI_WHY_SIZE])
{
    const enum di_err err = state_dir_open(root, name, out, why);

    if (err != DI_OK)
        return err;
    struct flock own = own_byte(F_WRLCK);

    out->process_fd = open_in(out->path, NAME, O_RDWR | O_CREAT);
    /* Without the file, other processes merely cannot identify this one. */
    if (out->process_fd >= 0)
        (void)fcntl(out->process_fd, F_SETLK, &own);
    return DI_OK;
}

/* ---- a peer's directory ---------------------------------------------------------------------- */

/* A peer tries the directory with the highest rank, and among equals the one in the lowest slot. */
enum peer_rank {
    RANK_MISSING,
    RANK_ELSEWHERE, /* another computer occupies the directory */
    RANK_FREE,
    RANK_OF_PEER, /* free, and a peer has used the directory, not only `get` or `verify` */
    RANK_HERE     /* this computer occupies the directory, and must not get a second one */
};

static enum peer_rank rank_of(const char *slot, const char *name)
{
    char dir[DIR_SIZE], running[DIR_SIZE + sizeof STATE_RUNNING_FILE];

    (void)snprintf(dir, sizeof dir, "%s/%s", slot, name);
    (void)snprintf(running, sizeof running, "%s/" STATE_RUNNING_FILE, dir);
    if (access(dir, F_OK) != 0)
        return RANK_MISSING;
    const struct occupant found = find_occupant(dir);

    if (found.place != OCCUPANT_UNKNOWN)
        return found.place == OCCUPANT_HERE ? RANK_HERE : RANK_ELSEWHERE;
    return access(running, F_OK) == 0 ? RANK_OF_PEER : RANK_FREE;
}

/*
 * Chooses the slot of a peer's directory. A new directory gets a higher slot than all existing
 * ones, so that it never displaces the peer's first one.
 */
static unsigned choose_slot(const char *root, const char *name, unsigned first)
{
    const unsigned last = state_slot_last(root);
    enum peer_rank best = RANK_ELSEWHERE;
    unsigned chosen = 0, behind = first;
    char buffer[STATE_PATH_SIZE];

    for (unsigned slot = first; slot <= last; slot++) {
        const enum peer_rank rank = rank_of(state_slot_path(root, slot, buffer), name);

        if (rank != RANK_MISSING)
            behind = slot + 1;
        if (rank > best) {
            best = rank;
            chosen = slot;
        }
    }
    return chosen != 0 ? chosen : behind;
}

enum di_err state_occupy_peer(const char *root, const char *name, struct state_dir *out,
                              char why[DI_WHY_SIZE])
{
    char buffer[STATE_PATH_SIZE];
    enum di_err err = DI_OK;
    unsigned slot = 0;

    state_turn_begin();
    /* choose_slot can miss an unidentified occupant, or a directory that NFS does not list yet. */
    do {
        slot = choose_slot(root, name, slot + 1);
        err = state_occupy(state_slot_path(root, slot, buffer), name, out, why);
    } while (err == DI_IN_USE && slot < STATE_SLOTS_MAX &&
             state_occupant_is_elsewhere(out->path, slot));
    state_turn_end();
    return err;
}
