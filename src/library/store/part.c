/*
 * Parts are unfinished downloads: hidden files in the library's directory, named after the RFC
 * number and digest. Such a file always holds a prefix of the document without holes, so a later
 * run can resume it if this one is killed. A part belongs to one thread at a time.
 */
#include "part.h"

#include "library_impl.h"
#include "p2pdi/rfc/metadata/first_page.h"

#include "p2pdi/common/state/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define BLOCK_BYTES ((size_t)128 << 10)
#define OPEN_TRIES 8

static bool is_unreadable(int dir_fd, const char *name)
{
    struct file_id id;
    bool is_link = false;
    return file_stat_follow_links(dir_fd, name, &id, &is_link) == DI_ACCESS;
}

/*
 * Opens or creates the part's file, and locks it. Deletes an unusable file of that name first,
 * unless it is unreadable, because then its lock cannot be tested.
 */
static enum di_err open_file(int dir_fd, const char *name, int *fd, struct file_id *id)
{
    enum di_err err = DI_NOT_FOUND;
    for (int i = 0; i < OPEN_TRIES && err == DI_NOT_FOUND; i++) {
        err = beneath_open_write(dir_fd, name, fd, id);
        if (err != DI_INVALID && (err != DI_ACCESS || is_unreadable(dir_fd, name)))
            continue;
        enum di_err cleared = beneath_delete_unless_locked(dir_fd, name);
        if (cleared == DI_OK)
            err = DI_NOT_FOUND;
        else if (cleared == DI_IN_USE)
            err = DI_IN_USE;
    }
    return err;
}

void part_close(struct library_part *p)
{
    if (p->is_open && atomic_fetch_sub(&p->lib->open_part_count, 1) == 1) {
        /* This was the last open part, so finished documents need not wait for a larger batch. */
        struct publisher *pub = &p->lib->publisher;
        lock_acquire(&pub->lock);
        cond_signal(&pub->has_work);
        lock_release(&pub->lock);
        library_wake(p->lib);
    }
    close_if_open(p->fd);
    free(p);
}

enum di_err library_part_reset(struct library_part *p)
{
    p->is_verified = false;
    p->stored_bytes = 0;
    p->text.title[0] = '\0';
    p->content_check = (struct content_check){.rfc = p->rfc};
    sha256_start(&p->hash);
    return ftruncate(p->fd, 0) == 0 ? DI_OK : di_err_from_errno(errno);
}

/* Counts and hashes the next bytes of the document, which are in the file already. */
static void account_stored_bytes(struct library_part *p, const char *bytes, size_t len)
{
    if (p->stored_bytes == 0 && (len >= TITLE_HEAD_BYTES || len == p->size_bytes))
        (void)first_page_title((struct slice){bytes, len}, p->text.title);
    p->stored_bytes += len;
    content_check_feed(&p->content_check, (struct slice){bytes, len});
    sha256_add(&p->hash, bytes, len);
}

enum di_err part_extend(struct library_part *p, int fd, uint64_t end)
{
    if (p->stored_bytes >= end) /* usually there is nothing to add */
        return DI_OK;
    char *block = malloc(BLOCK_BYTES);
    enum di_err err = block == NULL ? DI_NOMEM : DI_OK;
    while (p->stored_bytes < end && err == DI_OK) {
        size_t got = 0;
        err = file_read(fd, p->stored_bytes, block, BLOCK_BYTES, &got);
        if (err == DI_OK && got == 0)
            err = DI_IO;
        else if (err == DI_OK && fd != p->fd)
            err = library_part_append(p, block, got);
        else if (err == DI_OK)
            account_stored_bytes(p, block, got);
    }
    free(block);
    return err;
}

/* Does the library's guard withhold this text? */
static bool is_foreign(const struct library *lib, const char *name, uint32_t rfc)
{
    struct file_id id;
    return lib->guard == GUARD_ALL && beneath_stat(lib->dir_fd, name, &id) == DI_OK &&
           foreign_check_text(lib->dir_fd, name, rfc, file_id_stamp(&id)) == DI_MISMATCH;
}

/*
 * Does the directory have a text of the RFC that is not listed yet, usually because another program
 * has it open for writing? Such an RFC is not missing, so a download must not replace it.
 */
static bool has_unlisted_text(struct library *lib, uint32_t rfc, uint64_t *size_bytes)
{
    char name[NAME_PLAIN_SIZE];
    struct hash_result h = {0};
    if (doc_table_peek(lib, doc_key(rfc, LIBRARY_TXT)) != NULL)
        return false;
    name_format_plain(rfc, LIBRARY_TXT, name);
    const enum di_err err = hash_file(lib->dir_fd, name, false, LIBRARY_TXT, ARRIVED_COMPLETE, &h);
    if ((err != DI_OK && err != DI_IN_USE) || h.id.size_bytes == 0)
        return false;
    *size_bytes = h.id.size_bytes;
    return true;
}

enum di_err library_part_open(struct library *lib, uint32_t rfc, const struct sha256 *edition,
                              uint64_t size_bytes, struct library_part **out, uint64_t *have)
{
    if (rfc == 0 || rfc > RFC_NUMBER_MAX || size_bytes > LIBRARY_DOCUMENT_MAX)
        return DI_INVALID;
    if (!lib->is_writable)
        return lib->why_unwritable != DI_OK ? lib->why_unwritable : DI_READ_ONLY;
    if (lib->is_dir_missing)
        return DI_NOT_FOUND;
    if (has_unlisted_text(lib, rfc, have))
        return DI_IN_USE;
    struct library_part *p = calloc(1, sizeof *p);
    if (p == NULL)
        return DI_NOMEM;
    p->lib = lib;
    p->rfc = p->content_check.rfc = rfc;
    p->text.sha256 = *edition;
    p->size_bytes = size_bytes;
    p->fd = -1;
    sha256_start(&p->hash);
    name_format_part(rfc, edition, p->name);
    struct file_id id = {0};
    enum di_err err = open_file(lib->dir_fd, p->name, &p->fd, &id);
    if (err == DI_ACCESS) {
        /* Another user's part is unreadable or protected by the sticky bit, so use another name. */
        const uid_t user = geteuid();
        struct sha256 ours = *edition;
        memcpy(&ours, &user, sizeof user);
        name_format_part(rfc, &ours, p->name);
        err = open_file(lib->dir_fd, p->name, &p->fd, &id);
    }
    struct stat st;
    if (err == DI_IN_USE && fstatat(lib->dir_fd, p->name, &st, AT_SYMLINK_NOFOLLOW) == 0)
        *have = (uint64_t)st.st_size;
    if (err == DI_OK && id.size_bytes > size_bytes)
        err = library_part_reset(p);
    else if (err == DI_OK)
        err = part_extend(p, p->fd, id.size_bytes);
    if (err != DI_OK) {
        part_close(p);
        return err;
    }
    if (p->stored_bytes > 0)
        leftovers_untrack(&lib->leftovers, p->name);
    p->is_open = true;
    (void)atomic_fetch_add(&lib->open_part_count, 1);
    *out = p;
    *have = p->stored_bytes;
    return DI_OK;
}

enum di_err library_part_append(struct library_part *p, const void *bytes, size_t len)
{
    if (len > p->size_bytes - p->stored_bytes)
        return DI_LIMIT;
    enum di_err err = file_write(p->fd, p->stored_bytes, bytes, len);
    if (err != DI_OK) {
        /* Remove bytes that were not hashed, or a resumed download would treat them as valid. */
        if (ftruncate(p->fd, (off_t)p->stored_bytes) != 0)
            (void)unlinkat(p->lib->dir_fd, p->name, 0);
        return err;
    }
    account_stored_bytes(p, bytes, len);
    return DI_OK;
}

enum di_err library_part_verify(struct library_part *p)
{
    struct sha256 digest;
    if (p->is_verified)
        return DI_OK;
    if (p->stored_bytes != p->size_bytes)
        return DI_MISMATCH;
    sha256_finish(&p->hash, &digest);
    p->is_verified = sha256_equal(&digest, &p->text.sha256);
    return p->is_verified ? DI_OK : DI_MISMATCH;
}

const char *library_part_why_not_text(const struct library_part *p)
{
    return content_check_reject_reason(&p->content_check);
}

enum di_err library_part_read(const struct library_part *p, void *out)
{
    size_t got = 0;
    enum di_err err = file_read(p->fd, 0, out, (size_t)p->size_bytes, &got);
    return err == DI_OK && got != p->size_bytes ? DI_IO : err;
}

void library_part_set_date(struct library_part *p, int64_t date_s)
{
    p->mtime_s = date_s;
}

bool library_has_private_text(const struct library *lib, uint32_t rfc)
{
    char name[NAME_PLAIN_SIZE];
    name_format_plain(rfc, LIBRARY_TXT, name);
    return file_is_private(lib->dir_fd, name) || is_foreign(lib, name, rfc);
}

void library_part_replace_private(struct library_part *p)
{
    p->may_replace_private = true;
}

void library_part_keep(struct library_part *p)
{
    if (p == NULL)
        return;
    if (p->stored_bytes == 0)
        (void)unlinkat(p->lib->dir_fd, p->name, 0);
    else
        leftovers_add(&p->lib->leftovers, p->name, p->rfc, p->stored_bytes);
    part_close(p);
}

void library_part_discard(struct library_part *p)
{
    if (p == NULL)
        return;
    (void)unlinkat(p->lib->dir_fd, p->name, 0);
    part_close(p);
}

enum di_err library_probe_storage(int dir_fd, bool *is_unsure)
{
    struct sha256 edition = {{0}};
    const pid_t pid = getpid(); /* several processes may probe at once */
    char name[NAME_PART_SIZE], renamed[NAME_PART_SIZE];
    memcpy(&edition, &pid, sizeof pid);
    name_format_part(RFC_NUMBER_MAX, &edition, name);
    name_format_part(RFC_NUMBER_MAX - 1, &edition, renamed);
    int fd = openat(dir_fd, name, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644);
    if (fd < 0)
        return di_err_from_errno(errno);
    bool works = flock(fd, LOCK_EX | LOCK_NB) == 0 && pwrite(fd, "", 1, 0) == 1 &&
                 disk_sync(fd, fdatasync, is_unsure) == DI_OK &&
                 renameat(dir_fd, name, dir_fd, renamed) == 0;
    int errnum = works && disk_sync(dir_fd, fsync, is_unsure) == DI_OK ? 0 : errno;
    (void)unlinkat(dir_fd, works ? renamed : name, 0);
    (void)close(fd);
    errno = errnum;
    return di_err_from_errno(errnum);
}
