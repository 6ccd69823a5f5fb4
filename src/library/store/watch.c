/*
 * Waits for what happens to the library, above all in its directories. Run by the library's thread.
 *
 * inotify watches each directory by itself. So a scan calls watch_directory for those that it finds,
 * and a directory that comes, goes or is renamed causes another scan.
 *
 * scans_often is set where inotify does not tell everything: there are too many directories, or
 * other machines change the files in one of them (NFS, SMB). It is also set on systems without inotify.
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

static struct watched *find_watched(const struct library *lib, int wd)
{
    for (size_t i = 0; i < lib->watched_count; i++)
        if (lib->watched[i].wd == wd)
            return &lib->watched[i];
    return NULL;
}

/* Records the path of a watch. A renamed directory keeps its wd. False: no memory. */
static bool note_watched(struct library *lib, int wd, const char *path)
{
    struct watched *w = find_watched(lib, wd);
    if (w != NULL && strcmp(w->path, path) == 0)
        return true;
    char *copy = strdup(path);
    if (copy == NULL ||
        (w == NULL && !ARRAY_ROOM(lib->watched, lib->watched_count, lib->watched_cap))) {
        free(copy);
        return false;
    }
    if (w == NULL) {
        w = &lib->watched[lib->watched_count++];
        w->path = NULL;
    }
    free(w->path);
    *w = (struct watched){wd, copy};
    /* cppcheck-suppress memleak ; the row has it */
    return true;
}

static void forget_watched(struct library *lib, struct watched *w)
{
    free(w->path);
    *w = lib->watched[--lib->watched_count];
}

void watch_directory(struct library *lib, const char *path)
{
    if (lib->watch_fd < 0)
        return;
    int fd =
        openat(lib->dir_fd, path[0] == '\0' ? "." : path, HOST_O_SEARCH | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0) {
        lib->scans_often = lib->scans_often || !disk_reports_changes(fd);
        (void)close(fd);
    }
    int wd = add_watch(lib, path);
    if (wd < 0 && (errno == ENOENT || errno == ENOTDIR))
        return;
    if ((wd >= 0 && note_watched(lib, wd, path)) || lib->scans_often)
        return;
    log_write(
        LOG_WARN,
        "cannot watch %s%s%s for changes (%s); scanning the library every 5 seconds instead%s",
        lib->path, path[0] == '\0' ? "" : "/", path, strerror(errno),
        errno == ENOSPC ? "; see fs.inotify.max_user_watches" : "");
    lib->scans_often = true;
}

void watch_start(struct library *lib)
{
    lib->scans_often = !disk_reports_changes(lib->dir_fd);
    lib->watch_fd = system_watch_open();
    if (lib->watch_fd >= 0 || !system_watches_files) {
        watch_directory(lib, "");
        return;
    }
    log_write(LOG_WARN,
              "cannot watch %s for changes (%s); scanning it every 5 seconds instead; see "
              "fs.inotify.max_user_instances",
              lib->path, strerror(errno));
    lib->scans_often = true;
}

void watch_stop(struct library *lib)
{
    close_if_open(lib->watch_fd);
    lib->watch_fd = -1;
    while (lib->watched_count > 0)
        forget_watched(lib, &lib->watched[lib->watched_count - 1]);
    free(lib->watched);
    lib->watched = NULL;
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
           library_find_text(dir, UINT32_MAX) != DI_OK;
}

void library_tell_disk_is_away(const char *dir, const struct absent_mount *disk)
{
    log_write(LOG_ERROR, "waiting for the disk that holds the library %s: nothing is mounted at %s",
              dir, disk->mount_point);
    log_write(LOG_ERROR, "if that disk has been removed permanently, delete the file %s",
              disk->record_path);
}

static void set_gone(struct library *lib)
{
    lib->check_us = clock_mono_us() + CHECK_US;
    if (atomic_exchange(&lib->gone, true))
        return;
    lib->is_away = true;
    lib->rescan = true; /* the scan removes all documents */
    if (lib->events.away != NULL)
        lib->events.away(lib->arg, true);
    if (!lib->is_disk_missed)
        log_write(LOG_ERROR,
                  "the library %s was deleted or moved; sharing and downloading are paused until "
                  "the directory is restored",
                  lib->path);
}

static void watch_anew(struct library *lib)
{
    watch_stop(lib);
    watch_start(lib);
    lib->rescan = true;
}

/* Does the library's path still lead to dir_fd? Also true if an error hides the answer. */
static bool is_at_its_path(const struct library *lib)
{
    struct stat there, ours;
    if (stat(lib->path, &there) != 0)
        return errno != ENOENT && errno != ENOTDIR;
    if (fstat(lib->dir_fd, &ours) != 0)
        return true;
    return there.st_dev == ours.st_dev && there.st_ino == ours.st_ino;
}

/* Uses the directory that is at the library's path, unless that is the bare mount point of its disk. */
static void follow_path(struct library *lib)
{
    struct absent_mount disk;
    const bool is_first = lib->checked_us == 0;
    lib->checked_us = clock_mono_us();
    if (lib->checked_us >= lib->check_us)
        lib->check_us = INT64_MAX;
    const bool is_same = is_at_its_path(lib);
    if (is_same && !lib->gone && !is_first)
        return;
    const bool was_missed = lib->is_disk_missed;
    lib->is_disk_missed = library_disk_is_away(lib->state_root, lib->path, &disk);
    if (lib->is_disk_missed && !was_missed)
        library_tell_disk_is_away(lib->path, &disk);
    else if (was_missed && !lib->is_disk_missed && lib->write)
        (void)!state_make_directory(lib->path, 0777);
    if (is_same && !lib->gone && !lib->is_disk_missed)
        return;
    const int fd = lib->is_disk_missed ? -1 : open(lib->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    /* dir_fd keeps its number, so other threads can go on using it. Their open downloads fail. */
    if (fd >= 0 && system_replace_fd(fd, lib->dir_fd) >= 0) {
        if (lib->gone)
            log_recovery("%s is available again; sharing its documents", lib->path);
        else
            log_write(LOG_WARN, "%s was replaced by another directory; sharing its documents",
                      lib->path);
        lib->gone = false;
        lib->list_serial = 0; /* so that this folder gets the signed list, too */
        watch_anew(lib);
    } else {
        set_gone(lib);
    }
    close_if_open(fd);
}

void watch_check_directory(struct library *lib)
{
    const int64_t now_us = clock_mono_us();
    if (now_us >= lib->check_us || now_us - lib->checked_us >= CHECK_US)
        follow_path(lib);
}

void watch_look_at_mounts(struct library *lib)
{
    bool changed = false;
    lib->mounts_changed = false;
    follow_path(lib);
    for (size_t i = 0; i < lib->watched_count && !changed && !lib->gone; i++)
        changed = add_watch(lib, lib->watched[i].path) != lib->watched[i].wd;
    if (changed)
        watch_anew(lib);
}

/* Schedules a scan within a second. Not at once: many directories may follow, as in a copied tree. */
static void scan_soon(struct library *lib)
{
    int64_t due_us = clock_mono_us() + CHECK_US;
    if (!lib->incomplete || lib->next_scan_us > due_us)
        lib->next_scan_us = due_us;
    lib->incomplete = true;
}

/*
 * Handles a new directory entry. A file that is being written has the same mtime and ctime, and
 * inotify tells when its writer closes it. link(2) sets only the ctime, and no further event comes.
 * Where the times do not tell the two apart, a scan does.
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
        look_at_file(lib, path, LOOK_NAMED);
    else if (id.size_bytes > 0)
        scan_soon(lib);
}

static void on_entry(struct library *lib, const char *dir, const struct file_event *ev)
{
    char path[PATH_MAX];
    int n = snprintf(path, sizeof path, "%s%s%s", dir, dir[0] == '\0' ? "" : "/", ev->name);
    /* A deleted directory causes no event while we have it open. But its files are deleted first. */
    if (ev->kind == FILE_REMOVED)
        lib->check_us = clock_mono_us() + CHECK_US;
    if (n < 0 || (size_t)n >= sizeof path)
        return;
    const bool is_top = dir[0] == '\0', is_hidden = strcmp(dir, HIDDEN_DIR) == 0;
    if (strcmp(path, HIDDEN_DIR) == 0)
        watch_directory(lib, path); /* may free dir */
    enum companion companion;
    if (strcmp(path, HIDDEN_DIR) == 0 || sums_is_file_name(path) ||
        ((is_hidden || is_top) && companion_find(slice_of(ev->name), &companion))) {
        atomic_store(&lib->companions_due, true);
        return;
    }
    if (is_hidden || ev->name[0] == '.')
        return;
    if (ev->is_directory) {
        /* Watch a new directory at once, to get the close events of its files. */
        if (ev->kind == FILE_CREATED && listing_enters(path) &&
            lib->watched_count <= LISTING_DIRECTORIES_MAX)
            watch_directory(lib, path);
        scan_soon(lib);
    } else if (ev->kind == FILE_CREATED) {
        on_created(lib, path);
    } else if (ev->kind == FILE_WRITTEN) {
        /*
         * A write sets the file's times when it begins. If a scan read the file in the middle of
         * it, the times do not show the rest.
         */
        look_at_file(lib, path, LOOK_WRITTEN);
    } else {
        look_at_file(lib, path, ev->kind == FILE_MOVED_IN ? LOOK_NAMED : LOOK_TOUCHED);
    }
}

static void on_event(void *arg, const struct file_event *ev)
{
    struct library *lib = arg;
    if (ev->kind == FILE_EVENTS_LOST) {
        log_write(LOG_INFO, "%s: too many changes at once; rescanning the library", lib->path);
        lib->rescan = true;
        return;
    }
    struct watched *w = find_watched(lib, ev->wd);
    if (w == NULL || lib->gone)
        return;
    bool is_own = w->path[0] == '\0';
    if (ev->name != NULL) {
        on_entry(lib, w->path, ev);
    } else if (is_own && (ev->kind == DIRECTORY_MOVED || ev->kind == DIRECTORY_GONE)) {
        lib->check_us = 0;
    } else if (ev->kind == DIRECTORY_MOVED) {
        /* If the moved directory is still inside the library, the scan finds it. */
        scan_soon(lib);
    } else if (!is_own && ev->kind == DIRECTORY_UNWATCHED) {
        forget_watched(lib, w);
        scan_soon(lib); /* if its disk was unmounted, another directory has its path */
    }
}

void watch_read(struct library *lib)
{
    if (lib->watch_fd < 0)
        return;
    if (lib->gone) { /* a directory that was moved still causes events */
        watch_stop(lib);
        return;
    }
    system_watch_read(lib->watch_fd, on_event, lib);
}
