/*
 * Records the mount point of each library that is on a separate mount, in the state's "mounts"
 * directory. Any thread.
 */
#include "p2pdi/common/state/mounts.h"

#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/state/host_slots.h"
#include "p2pdi/common/system/host.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define STEPS_MAX 64 /* bounds path resolution, since symlinks may form a loop */
#define ID_SIZE 40

/* Like realpath, but the end of the path may be missing, or a dangling symlink. */
static void resolve_path(const char *path, char out[PATH_MAX])
{
    char head[2 * PATH_MAX], tail[PATH_MAX] = "", part[PATH_MAX];

    (void)snprintf(head, PATH_MAX, "%s%s", path[0] == '/' ? "/" : "./", path);
    for (int step = 0; realpath(head, out) == NULL; step++) {
        const ssize_t n = readlink(head, part, sizeof(part));
        char *slash = strrchr(head, '/');

        if (slash == NULL || step == STEPS_MAX) {
            (void)snprintf(out, PATH_MAX, "%s", path);
            return;
        }
        if (n > 0) {
            (void)snprintf(part[0] == '/' ? head : slash, PATH_MAX, "/%.*s", (int)n, part);
            continue;
        }
        if (slash[1] != '\0' && strcmp(slash, "/.") != 0 &&
            snprintf(part, sizeof(part), "%s%s", slash, tail) < PATH_MAX)
            memcpy(tail, part, sizeof(tail));
        *slash = '\0';
    }
    const size_t len = out[1] == '\0' && tail[0] != '\0' ? 0 : strlen(out);

    (void)!snprintf(out + len, PATH_MAX - len, "%s", tail);
}

void state_path_digest(const char *path, char out[STATE_DIGEST_SIZE])
{
    char real[PATH_MAX], hex[SHA256_HEX_SIZE];
    struct sha256 digest;

    resolve_path(path, real);
    sha256_of(real, strlen(real), &digest);
    sha256_format(&digest, hex);
    (void)snprintf(out, STATE_DIGEST_SIZE, "%.32s", hex);
}

/* Is the directory bind-mounted onto itself? If so, its entry in the parent has the same inode. */
static bool is_self_bind_mount(const char *point)
{
    char above[PATH_MAX + 4];
    struct stat own, parent;
    const struct dirent *e = NULL;

    (void)snprintf(above, sizeof(above), "%s/..", point);
    if (point[0] == '\0' || point[1] == '\0' || stat(point, &own) != 0 ||
        stat(above, &parent) != 0 || own.st_dev != parent.st_dev)
        return false;
    DIR *list = opendir(above);

    if (list == NULL)
        return false;
    while ((e = readdir(list)) != NULL && strcmp(e->d_name, strrchr(point, '/') + 1) != 0)
        continue;
    const bool is_bound = e != NULL && e->d_ino == own.st_ino;

    (void)closedir(list);
    return is_bound;
}

/*
 * Finds the mount that contains a path. Skips a directory that a sandbox has mounted onto itself,
 * unless it is accepted_point.
 */
static void find_mount(const char *path, const char *accepted_point, char out[PATH_MAX])
{
    char real[PATH_MAX];

    resolve_path(path, real);
    host_mount_point(real, out);
    while (strcmp(out, accepted_point) != 0 && is_self_bind_mount(out)) {
        real[strrchr(out, '/') - out + 1] = '\0';
        host_mount_point(real, out);
    }
}

/*
 * Identifies a directory by its file system and inode. Unlike st_dev, most such ids survive a
 * reboot.
 */
static void format_directory_id(const char *path, char out[ID_SIZE])
{
    struct statvfs fs;
    struct stat st;

    out[0] = '\0';
    if (stat(path, &st) == 0 && statvfs(path, &fs) == 0)
        (void)snprintf(out, ID_SIZE, "%jx %jx",
                       fs.f_fsid != 0 ? (uintmax_t)fs.f_fsid : (uintmax_t)st.st_dev,
                       (uintmax_t)st.st_ino);
}

/*
 * May the current mount replace the recorded one? A container may have mounted the empty mount
 * point of an absent disk, or a directory below it. In that case the record must be kept.
 */
static bool can_replace_mount_record(const char *recorded, const char *recorded_id,
                                     const char *current, const char *id)
{
    const char *recorded_inode = strchr(recorded_id, ' '), *inode = strchr(id, ' ');
    char point[PATH_MAX];

    if (strcmp(recorded, current) == 0) /* a reboot may change the id of a file system */
        return recorded_inode != NULL && inode != NULL && strcmp(recorded_inode, inode) == 0 &&
               strcmp(recorded_id, id) != 0;
    host_mount_point(recorded, point);
    return recorded[0] == '\0' || strcmp(point, recorded) == 0;
}

bool state_mount_is_absent(const char *root, const char *library, struct absent_mount *out)
{
    char dir[STATE_PATH_SIZE], name[STATE_DIGEST_SIZE], current[PATH_MAX], state_mount[PATH_MAX];
    char id_name[STATE_DIGEST_SIZE + 3], recorded_id[ID_SIZE], id[ID_SIZE], slot[STATE_PATH_SIZE];

    (void)snprintf(dir, sizeof(dir), "%s/mounts", state_own_slot_path(root, slot));
    state_path_digest(library, name);
    (void)snprintf(id_name, sizeof(id_name), "%s.id", name);
    (void)snprintf(out->record_path, sizeof(out->record_path), "%s/%s", dir, name);
    if (!state_file_load(dir, name, out->mount_point, sizeof(out->mount_point)) ||
        out->mount_point[0] != '/')
        out->mount_point[0] = '\0';
    /*
     * A mount recorded without an id may be either a disk or a sandbox's bind mount, so leave such
     * a record unchanged when running inside a sandbox.
     */
    const bool has_id = state_file_load(dir, id_name, recorded_id, sizeof(recorded_id));

    find_mount(library, has_id ? "" : out->mount_point, current);
    if (current[0] == '\0' || is_self_bind_mount(current))
        return false;
    /*
     * Both mount points are prefixes of the library's path, so the longer one is the inner mount.
     */
    if (strlen(current) < strlen(out->mount_point)) {
        format_directory_id(out->mount_point, id);
        if (!has_id || strcmp(id, recorded_id) != 0)
            return true;
        state_file_delete(dir, name); /* the recorded mount was only a container's bind mount */
        state_file_delete(dir, id_name);
        out->mount_point[0] = '\0';
    }
    find_mount(root, "", state_mount);
    format_directory_id(current, id);
    if (strcmp(current, "/") != 0 && strcmp(current, state_mount) != 0 &&
        can_replace_mount_record(out->mount_point, recorded_id, current, id)) {
        (void)state_file_save(dir, name, current);
        (void)state_file_save(dir, id_name, id);
    }
    return false;
}
