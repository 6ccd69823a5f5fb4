/*
 * Waits for events that affect the library, mainly changes in its directories. Run by the library's
 * thread.
 *
 * inotify is not recursive, so a scan calls watch_directory for each directory that it finds, and
 * creating, deleting or renaming a directory triggers another scan.
 *
 * is_polling is set when inotify would miss changes: there are too many directories, or other
 * machines can change the files in one of them (NFS, SMB). It is also set on systems without
 * inotify.
 */
#include "library_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/state/disk.h"
#include "p2pdi/library/companion/sums.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CHECK_US CLOCK_US_PER_S

/* ---- directories ---------------------------------------------------------------------------- */

/* Returns the watch descriptor, or -1. */
static int add_watch(const struct library *lib, const char *path)
{
    return system_watch_add(lib->watch_fd, lib->dir_fd, lib->path, path);
}

static struct watched_dir *find_watched(const struct library *lib, int wd)
{
    for (size_t i = 0; i < lib->watched_count; i++)
        if (lib->watched_dirs[i].wd == wd)
            return &lib->watched_dirs[i];
    return NULL;
}

/* Records the path of a watch. A renamed directory keeps its wd. Returns false if out of memory. */
static bool record_watch(struct library *lib, int wd, const char *path)
{
    struct watched_dir *w = find_watched(lib, wd);
    if (w != NULL && strcmp(w->path, path) == 0)
        return true;
    char *copy = strdup(path);
    if (copy == NULL ||
        (w == NULL && !ARRAY_ROOM(lib->watched_dirs, lib->watched_count, lib->watched_cap))) {
        free(copy);
        return false;
    }
    if (w == NULL) {
        w = &lib->watched_dirs[lib->watched_count++];
        w->path = NULL;
    }
    free(w->path);
    *w = (struct watched_dir){wd, copy};
    /* cppcheck-suppress memleak ; the row has it */
    return true;
}

static void remove_watch(struct library *lib, struct watched_dir *w)
{
    free(w->path);
    *w = lib->watched_dirs[--lib->watched_count];
}

void watch_directory(struct library *lib, const char *path)
{
    if (lib->watch_fd < 0)
        return;
    int fd =
        openat(lib->dir_fd, path[0] == '\0' ? "." : path, HOST_O_SEARCH | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0) {
        lib->is_polling = lib->is_polling || !disk_reports_changes(fd);
        (void)close(fd);
    }
    int wd = add_watch(lib, path);
    if (wd < 0 && (errno == ENOENT || errno == ENOTDIR))
        return;
    if ((wd >= 0 && record_watch(lib, wd, path)) || lib->is_polling)
        return;
    log_write(
        LOG_WARN,
        "cannot watch %s%s%s for changes (%s); scanning the library every 5 seconds instead%s",
        lib->path, path[0] == '\0' ? "" : "/", path, strerror(errno),
        errno == ENOSPC ? "; see fs.inotify.max_user_watches" : "");
    lib->is_polling = true;
}

void watch_start(struct library *lib)
{
    lib->is_polling = !disk_reports_changes(lib->dir_fd);
    lib->watch_fd = system_watch_open();
    if (lib->watch_fd >= 0 || !system_watches_files) {
        watch_directory(lib, "");
        return;
    }
    log_write(LOG_WARN,
              "cannot watch %s for changes (%s); scanning it every 5 seconds instead; see "
              "fs.inotify.max_user_instances",
              lib->path, strerror(errno));
    lib->is_polling = true;
}

void watch_stop(struct library *lib)
{
    close_if_open(lib->watch_fd);
    lib->watch_fd = -1;
    while (lib->watched_count > 0)
        remove_watch(lib, &lib->watched_dirs[lib->watched_count - 1]);
    free(lib->watched_dirs);
    lib->watched_dirs = NULL;
    lib->watched_cap = 0;
}

/* ---- events --------------------------------------------------------------------------------- */

void watch_sleep(struct library *lib, int64_t until_us, bool watching)
{
    int timeout_ms = -1;
    if (until_us != INT64_MAX) {
        int64_t left_us = until_us - clock_mono_us();
        timeout_ms = left_us <= 0 ? 0 : (int)((left_us + 999) / 1000);
    }
    struct pollfd fds[3] = {{.fd = lib->wake.fd, .events = POLLIN},
                            {.fd = watching ? lib->watch_fd : -1, .events = POLLIN},
                            {.fd = lib->mounts_fd, .events = POLLPRI}};
    int ready = poll(fds, lib->mounts_fd >= 0 ? 3 : 2, timeout_ms);
    if (ready < 0 && errno != EINTR)
        clock_retry_sleep();
    if (ready > 0 && fds[2].revents != 0) /* poll reports a mount only once */
        lib->mounts_changed = true;
    if (ready > 0 && (fds[0].revents & POLLIN) != 0)
        wake_fd_clear(lib->wake);
}

bool library_disk_is_away(const char *state_root, const char *dir, struct absent_mount *out)
{
    return state_root != NULL && state_mount_is_absent(state_root, dir, out) &&
           library_find_text_below(dir, UINT32_MAX) != DI_OK;
}

void library_log_disk_is_away(const char *dir, const struct absent_mount *disk)
{
    log_write(LOG_ERROR, "waiting for the disk that holds the library %s: nothing is mounted at %s",
              dir, disk->mount_point);
    log_write(LOG_ERROR, "if that disk has been removed permanently, delete the file %s",
              disk->record_path);
}

static void mark_directory_missing(struct library *lib)
{
    lib->next_path_check_us = clock_mono_us() + CHECK_US;
    if (atomic_exchange(&lib->is_dir_missing, true))
        return;
    lib->is_away = true;
    lib->needs_rescan = true; /* the scan removes all documents */
    if (lib->events.away_changed != NULL)
        lib->events.away_changed(lib->arg, true);
    if (!lib->is_disk_absent)
        log_write(LOG_ERROR,
                  "the library %s was deleted or moved; sharing and downloading are paused until "
                  "the directory is restored",
                  lib->path);
}

static void restart_watching(struct library *lib)
{
    watch_stop(lib);
    watch_start(lib);
    lib->needs_rescan = true;
}

/* Does the library's path still resolve to dir_fd? Also true if an error prevents the check. */
static bool path_matches_dir_fd(const struct library *lib)
{
    struct stat there, ours;
    if (stat(lib->path, &there) != 0)
        return errno != ENOENT && errno != ENOTDIR;
    if (fstat(lib->dir_fd, &ours) != 0)
        return true;
    return there.st_dev == ours.st_dev && there.st_ino == ours.st_ino;
}

/* Reopens the library's path if it leads to another directory, other than an empty mount point. */
static void reopen_if_replaced(struct library *lib)
{
    struct absent_mount disk;
    const bool is_first = lib->last_path_check_us == 0;
    lib->last_path_check_us = clock_mono_us();
    if (lib->last_path_check_us >= lib->next_path_check_us)
        lib->next_path_check_us = INT64_MAX;
    const bool is_same = path_matches_dir_fd(lib);
    if (is_same && !lib->is_dir_missing && !is_first)
        return;
    const bool was_absent = lib->is_disk_absent;
    lib->is_disk_absent = library_disk_is_away(lib->state_root, lib->path, &disk);
    if (lib->is_disk_absent && !was_absent)
        library_log_disk_is_away(lib->path, &disk);
    else if (was_absent && !lib->is_disk_absent && lib->is_writable)
        (void)state_make_directory(lib->path, 0777);
    if (is_same && !lib->is_dir_missing && !lib->is_disk_absent)
        return;
    const int fd = lib->is_disk_absent ? -1 : open(lib->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    /* dir_fd keeps its number, so other threads can still use it. Their open downloads fail. */
    if (fd >= 0 && system_replace_fd(fd, lib->dir_fd) >= 0) {
        if (lib->is_dir_missing)
            log_recovery("%s is available again; sharing its documents", lib->path);
        else
            log_write(LOG_WARN, "%s was replaced by another directory; sharing its documents",
                      lib->path);
        lib->is_dir_missing = false;
        lib->signed_list_serial = 0; /* so that the new directory gets the signed list too */
        restart_watching(lib);
    } else {
        mark_directory_missing(lib);
    }
    close_if_open(fd);
}

void watch_check_directory(struct library *lib)
{
    const int64_t now_us = clock_mono_us();
    if (now_us >= lib->next_path_check_us || now_us - lib->last_path_check_us >= CHECK_US)
        reopen_if_replaced(lib);
}

void watch_check_mounts(struct library *lib)
{
    bool changed = false;
    lib->mounts_changed = false;
    reopen_if_replaced(lib);
    for (size_t i = 0; i < lib->watched_count && !changed && !lib->is_dir_missing; i++)
        changed = add_watch(lib, lib->watched_dirs[i].path) != lib->watched_dirs[i].wd;
    if (changed)
        restart_watching(lib);
}

/* Schedules a scan within a second. The delay batches the events of a tree that is being copied. */
static void scan_soon(struct library *lib)
{
    int64_t due_us = clock_mono_us() + CHECK_US;
    if (!lib->is_scan_incomplete || lib->next_scan_us > due_us)
        lib->next_scan_us = due_us;
    lib->is_scan_incomplete = true;
}

/*
 * Handles a new directory entry. A file that is being written has equal mtime and ctime, and
 * inotify reports when its writer closes it. link(2) sets only the ctime, and no further event
 * follows. If the times cannot distinguish the two cases, a scan is scheduled.
 */
static void on_created(struct library *lib, const char *path)
{
    struct stat st;
    struct file_id id;
    struct doc_name parsed;
    if (!name_parse_document(path, &parsed) ||
        fstatat(lib->dir_fd, path, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return;
    file_id_from_stat(&st, &id);
    if (S_ISLNK(st.st_mode) || st.st_nlink > 1 || id.ctime_ns != id.mtime_ns)
        list_file_refresh(lib, path, LIST_FILE_NAMED);
    else if (id.size_bytes > 0)
        scan_soon(lib);
}

static void on_entry_event(struct library *lib, const char *dir, const struct file_event *ev)
{
    char path[PATH_MAX];
    int n = snprintf(path, sizeof path, "%s%s%s", dir, dir[0] == '\0' ? "" : "/", ev->name);
    /*
     * Deleting the library's directory raises no event while it is open. Its files are deleted
     * first, so check the path after any removal.
     */
    if (ev->kind == FILE_REMOVED)
        lib->next_path_check_us = clock_mono_us() + CHECK_US;
    if (n < 0 || (size_t)n >= sizeof path)
        return;
    const bool is_top = dir[0] == '\0', is_hidden = strcmp(dir, HIDDEN_DIR) == 0;
    if (strcmp(path, HIDDEN_DIR) == 0)
        watch_directory(lib, path); /* this call may invalidate `dir` */
    enum companion companion;
    if (strcmp(path, HIDDEN_DIR) == 0 || sums_is_file_name(path) ||
        ((is_hidden || is_top) && companion_find(slice_of(ev->name), &companion))) {
        atomic_store(&lib->should_check_companions, true);
        return;
    }
    if (is_hidden || ev->name[0] == '.')
        return;
    if (ev->is_directory) {
        /* Watch a new directory at once, to get the close events of its files. */
        if (ev->kind == FILE_CREATED && listing_should_enter(path) &&
            lib->watched_count <= LISTING_DIRECTORIES_MAX)
            watch_directory(lib, path);
        scan_soon(lib);
    } else if (ev->kind == FILE_CREATED) {
        on_created(lib, path);
    } else if (ev->kind == FILE_WRITTEN) {
        /*
         * A write sets the file's times when it begins, so a scan during the write may have hashed
         * partial content under the final times. Always hash the file again.
         */
        list_file_refresh(lib, path, LIST_FILE_WRITTEN);
    } else {
        list_file_refresh(lib, path,
                          ev->kind == FILE_MOVED_IN ? LIST_FILE_NAMED : LIST_FILE_TOUCHED);
    }
}

static void on_event(void *arg, const struct file_event *ev)
{
    struct library *lib = arg;
    if (ev->kind == FILE_EVENTS_LOST) {
        log_write(LOG_INFO, "%s: too many changes at once; rescanning the library", lib->path);
        lib->needs_rescan = true;
        return;
    }
    struct watched_dir *w = find_watched(lib, ev->wd);
    if (w == NULL || lib->is_dir_missing)
        return;
    bool is_own = w->path[0] == '\0';
    if (ev->name != NULL) {
        on_entry_event(lib, w->path, ev);
    } else if (is_own && (ev->kind == DIRECTORY_MOVED || ev->kind == DIRECTORY_GONE)) {
        lib->next_path_check_us = 0;
    } else if (ev->kind == DIRECTORY_MOVED) {
        /* If the moved directory is still inside the library, the scan finds it. */
        scan_soon(lib);
    } else if (!is_own && ev->kind == DIRECTORY_UNWATCHED) {
        remove_watch(lib, w);
        scan_soon(lib); /* after an unmount, the path leads to another directory */
    }
}

void watch_read(struct library *lib)
{
    if (lib->watch_fd < 0)
        return;
    if (lib->is_dir_missing) { /* stop watching: a moved directory still raises events */
        watch_stop(lib);
        return;
    }
    system_watch_read(lib->watch_fd, on_event, lib);
}
