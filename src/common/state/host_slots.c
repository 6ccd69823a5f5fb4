/*
 * Gives each computer a slot in the state directory, using byte-range locks on the file "hosts".
 * Each slot is a range of that file. Within a range, each computer has one byte, chosen by a hash
 * of its identity. A process holds a shared lock on that byte. Shared locks need no write
 * permission, so they also work in a read-only home directory, and the file server releases them
 * after a crash.
 *
 * The main thread acquires the slot, after which nothing changes.
 *
 * A computer's identity is its host name and boot id, so after a rename, new commands count as
 * another computer's. On a local disk, 9p or FUSE, a command takes a slot only if another computer
 * has written the file; this is meant for the file server that exports the directory.
 */
#include "p2pdi/common/state/host_slots.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/base/text_file.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/state/owner.h"
#include "p2pdi/common/system/system.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SLOT_BYTES ((off_t)1 << 48)
#define HASH_BYTES 5 /* bytes of hash in a lock's offset; few enough to stay within SLOT_BYTES */
/* Fits a host name and a boot id, which the file "hosts" stores for the computer in slot 1. */
#define IDENTITY_SIZE 320
#define SELECTION_BYTE 4096 /* a process locks this byte while it chooses a slot or a directory */

static int hosts_fd = -1; /* stays open, since closing it would drop the lock */
static bool can_write;    /* hosts_fd is open for writing */
static unsigned own_slot = 1;
static const char *unsupported_disk;

/* ---- computers ------------------------------------------------------------------------------- */

/* Writes the host name, a newline and the boot id. Cloned computers may have the same name. */
static void read_own_identity(char out[IDENTITY_SIZE])
{
    char name[STATE_HOST_NAME_SIZE] = "", boot_id[40] = "", path[PATH_MAX];
    const int fd =
        open(text_file_system_path("/proc/sys/kernel/random/boot_id", path), O_RDONLY | O_CLOEXEC);

    if (fd >= 0)
        (void)!read(fd, boot_id, sizeof boot_id - 1);
    close_if_open(fd);
    (void)gethostname(name, sizeof name - 1);
    (void)snprintf(out, IDENTITY_SIZE, "%s\n%s", name, boot_id);
}

static off_t slot_offset(unsigned slot)
{
    return slot * SLOT_BYTES;
}

/* Returns the offset of the byte that a computer locks in a slot; never the first or last. */
static off_t host_lock_offset(const char *identity, unsigned slot)
{
    struct sha256 digest;
    off_t hash = 0;

    sha256_of(identity, strlen(identity), &digest);
    for (size_t i = 0; i < HASH_BYTES; i++)
        hash = hash * 256 + digest.byte[i];
    return slot_offset(slot) + 1 + hash;
}

off_t state_host_lock_offset(void)
{
    char identity[IDENTITY_SIZE];

    read_own_identity(identity);
    return host_lock_offset(identity, 0);
}

/* ---- locks ----------------------------------------------------------------------------------- */

static bool set_byte_lock(off_t byte, short type)
{
    struct flock lock = {.l_type = type, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};

    return fcntl(hosts_fd, F_OFD_SETLK, &lock) == 0;
}

/* Has another process locked a byte from start up to, but not including, end? */
static bool is_range_locked(off_t start, off_t end)
{
    struct flock lock = {
        .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = start, .l_len = end - start};

    return fcntl(hosts_fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

static bool is_slot_held_by(const char *identity, unsigned slot)
{
    const off_t byte = host_lock_offset(identity, slot);

    return is_range_locked(byte, byte + 1);
}

static bool is_slot_held_by_others(const char *identity, unsigned slot)
{
    const off_t byte = host_lock_offset(identity, slot);

    return is_range_locked(slot_offset(slot), byte) ||
           is_range_locked(byte + 1, slot_offset(slot + 1));
}

/* Without this lock, two computers that start together could both skip slot 1. */
void state_slot_selection_lock(void)
{
    const int64_t until_us = clock_mono_us() + timeout_scaled(WAIT_CALL);

    while (hosts_fd >= 0 && !set_byte_lock(SELECTION_BYTE, can_write ? F_WRLCK : F_RDLCK)) {
        const bool is_busy = errno == EAGAIN || errno == EACCES;

        if (!is_busy || clock_mono_us() >= until_us)
            return;
        clock_retry_sleep();
    }
}

void state_slot_selection_unlock(void)
{
    if (hosts_fd >= 0)
        (void)set_byte_lock(SELECTION_BYTE, F_UNLCK);
}

/* Does the file system refuse to upgrade a read lock to a write lock, as SQLite requires? */
static bool refuses_lock_upgrade(void)
{
    struct flock lock = {.l_type = F_RDLCK, .l_whence = SEEK_SET, .l_len = 1};

    lock.l_start =
        SELECTION_BYTE + state_host_lock_offset() + getpid(); /* no other process locks this byte */
    if (fcntl(hosts_fd, F_SETLK, &lock) != 0)
        return false;
    lock.l_type = F_WRLCK;
    const bool refuses =
        fcntl(hosts_fd, F_SETLK, &lock) != 0 && (errno == EAGAIN || errno == EACCES);

    lock.l_type = F_UNLCK;
    (void)fcntl(hosts_fd, F_SETLK, &lock);
    return refuses;
}

const char *state_unsupported_disk_type(void)
{
    return unsupported_disk;
}

const char *state_db_error_text(enum di_err err)
{
    if (unsupported_disk != NULL && (err == DI_READ_ONLY || err == DI_IN_USE))
        return "a local disk is required";
    if (err == DI_MISMATCH)
        return "it is read-only, and another version of p2pdi wrote its index; run one search with "
               "write access to rebuild the index";
    return di_err_text(err);
}

/* ---- acquiring a slot ------------------------------------------------------------------------ */

/*
 * Tries to acquire a slot. Checks again after locking, so that two computers cannot both succeed.
 */
static bool try_acquire_slot(const char *identity, unsigned slot)
{
    if (is_slot_held_by_others(identity, slot))
        return false;
    /* On a disk without locks this fails, and every computer takes slot 1. */
    (void)set_byte_lock(host_lock_offset(identity, slot), F_RDLCK);
    if (is_slot_held_by_others(identity, slot)) {
        (void)set_byte_lock(host_lock_offset(identity, slot), F_UNLCK);
        return false;
    }
    own_slot = slot;
    return true;
}

static bool join_held_slot(const char *identity)
{
    const off_t end = slot_offset(STATE_SLOTS_MAX + 1);

    for (unsigned slot = 1; slot <= STATE_SLOTS_MAX && is_range_locked(slot_offset(slot), end);
         slot++)
        if (is_slot_held_by(identity, slot))
            return try_acquire_slot(identity, slot);
    return false;
}

static bool acquire_free_slot(const char *identity)
{
    for (unsigned slot = 1; slot <= STATE_SLOTS_MAX; slot++)
        if (try_acquire_slot(identity, slot))
            return true;
    return false;
}

/*
 * Reads the name of the computer in slot 1. Verifies the stored identity against the lock, since a
 * computer without write access leaves an earlier holder's identity in the file.
 */
static void read_first_holder_name(char out[STATE_HOST_NAME_SIZE])
{
    char identity[IDENTITY_SIZE] = "";

    out[0] = '\0';
    if (pread(hosts_fd, identity, sizeof identity - 1, 0) > 0 && is_slot_held_by(identity, 1))
        (void)text_sanitise(out, STATE_HOST_NAME_SIZE,
                            (struct slice){identity, strcspn(identity, "\n")});
}

/* Is the directory on a network disk, or would it be once it is created? */
static bool is_on_network_disk(const char *directory)
{
    char path[STATE_PATH_SIZE];
    int fd = -1;

    (void)snprintf(path, sizeof path, "%s", directory);
    while ((fd = open(path, HOST_O_SEARCH | O_CLOEXEC)) < 0) {
        if (errno != ENOENT || strcmp(path, ".") == 0)
            return false;
        const char *parent = dirname(path);
        memmove(path, parent, strlen(parent) + 1);
    }
    const enum disk_kind kind = disk_kind(fd, NULL);

    (void)close(fd);
    return kind == DISK_REMOTE;
}

/*
 * Has a computer written its identity to this file? An identity ends with a NUL, which
 * distinguishes it from a user's text file of the same name.
 */
static bool has_host_identity(const char *path)
{
    char content[IDENTITY_SIZE];
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);

    if (fd < 0)
        return false;
    const ssize_t len = read(fd, content, sizeof content);

    (void)close(fd);
    return len > 0 && content[len - 1] == '\0';
}

/* Opens hosts_fd for writing, or failing that read-only. Returns whether it is writable. */
static bool open_hosts_file(const char *root, const char *path)
{
    if (state_make_path(root) != DI_OK)
        return false;
    hosts_fd = state_open_file(path, O_RDWR | O_CREAT);
    if (hosts_fd >= 0)
        return true;
    hosts_fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    return false;
}

enum di_err state_slot_acquire(const char *root, enum slot_group group, bool can_use_other_slot,
                               char holder[STATE_HOST_NAME_SIZE])
{
    char identity[IDENTITY_SIZE];
    char path[STATE_PATH_SIZE];
    const char *name = group == SLOT_GROUP_SERVERS ? STATE_HOSTS_FILE "-rs" : STATE_HOSTS_FILE;
    bool has_slot = false;

    if (snprintf(path, sizeof path, "%s/%s", root, name) >= (int)sizeof path)
        return DI_OK;
    /*
     * The computer that exports the directory sees a local disk. It uses slots once a client has
     * written its identity.
     */
    if (!is_on_network_disk(root) && !has_host_identity(path))
        return DI_OK;
    can_write = open_hosts_file(root, path);
    if (hosts_fd < 0)
        return DI_OK; /* commands that need the directory report the error later */
    read_own_identity(identity);
    state_slot_selection_lock();
    if (can_write && refuses_lock_upgrade())
        (void)disk_kind(hosts_fd, &unsupported_disk);
    if (can_use_other_slot || !is_slot_held_by_others(identity, 1))
        has_slot = join_held_slot(identity) || acquire_free_slot(identity);
    if (!has_slot)
        read_first_holder_name(holder);
    else if (own_slot == 1 && can_write)
        (void)!pwrite(hosts_fd, identity, strlen(identity) + 1, 0);
    state_slot_selection_unlock(); /* on NFS this also flushes the identity to the server */
    return has_slot ? DI_OK : DI_IN_USE;
}

/* ---- the directories of the slots ------------------------------------------------------------ */

const char *state_slot_path(const char *root, unsigned slot, char buffer[STATE_PATH_SIZE])
{
    if (slot == 1)
        return root;
    /* A path truncated here leaves no room for a file name, so every use of it fails. */
    (void)snprintf(buffer, STATE_PATH_SIZE, "%s/" STATE_SLOT_PREFIX "%u", root, slot);
    return buffer;
}

const char *state_own_slot_path(const char *root, char buffer[STATE_PATH_SIZE])
{
    return state_slot_path(root, own_slot, buffer);
}

unsigned state_own_slot(void)
{
    return hosts_fd >= 0 ? own_slot : 0;
}

static bool parse_slot(const char *name, uint32_t *slot)
{
    const size_t prefix_len = strlen(STATE_SLOT_PREFIX);

    return strncmp(name, STATE_SLOT_PREFIX, prefix_len) == 0 &&
           text_parse_u32(slice_of(name + prefix_len), STATE_SLOTS_MAX, slot);
}

unsigned state_highest_slot(const char *root)
{
    DIR *dir = opendir(root);
    uint32_t last = 1, slot = 0;

    if (dir == NULL)
        return last;
    for (const struct dirent *e; (e = readdir(dir)) != NULL;)
        if (parse_slot(e->d_name, &slot) && slot > last)
            last = slot;
    (void)closedir(dir);
    return last;
}

bool state_slot_is_vacant(const char *name)
{
    uint32_t slot = 0;

    if (hosts_fd < 0 || !parse_slot(name, &slot))
        return false;
    return slot != own_slot && !is_range_locked(slot_offset(slot), slot_offset(slot + 1));
}
