/* The table of documents. Lookups run on any thread, changes on the library's thread. */
#include "library_impl.h"

#include "p2pdi/common/base/log.h"
#include "p2pdi/library/companion/trust.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void doc_table_init(struct doc_table *t)
{
    lock_init(&t->lock);
    file_cache_init(&t->files);
}

static struct doc *find_locked(struct doc_table *t, uint32_t key)
{
    lock_assert_held(&t->lock);
    struct doc *d = NULL;
    HASH_FIND(hh, t->docs, &key, sizeof key, d);
    return d;
}

/* Removes d from the table. Returns its cached file, to be released after unlocking, or NULL. */
static struct library_file *unlist_locked(struct doc_table *t, struct doc *d)
{
    lock_assert_held(&t->lock);
    HASH_DELETE(hh, t->docs, d);
    d->is_listed = false;
    return file_cache_drop_locked(&t->files, d);
}

void doc_table_fini(struct doc_table *t)
{
    struct doc *d = NULL, *next = NULL;
    lock_acquire(&t->lock);
    HASH_ITER (hh, t->docs, d, next) {
        library_file_release(unlist_locked(t, d));
        library_doc_unref(&d->pub);
    }
    lock_release(&t->lock);
    lock_fini(&t->lock);
}

struct doc *doc_table_peek(struct library *lib, uint32_t key)
{
    lock_acquire(&lib->table.lock);
    struct doc *d = find_locked(&lib->table, key);
    lock_release(&lib->table.lock);
    return d;
}

/* ---- notifications --------------------------------------------------------------------------- */

/*
 * A text that differs from the signed list is hidden but kept, since a later list may allow it. A
 * withheld text is exempt: if it counted as missing, a download would replace or hide it.
 */
static bool is_untrusted(const struct library_doc *doc)
{
    return doc->format == LIBRARY_TXT && !doc->is_withheld &&
           trust_check(doc->rfc, &doc->sha256) == TRUST_DIFFERS;
}

static void notify_doc(struct library *lib, const struct doc *d)
{
    if (!is_untrusted(&d->pub)) {
        lib->events.added(lib->arg, &d->pub);
        return;
    }
    log_write(LOG_WARN, "not sharing %s: its hash does not match the signed list", d->name);
    lib->events.removed(lib->arg, d->pub.rfc);
}

/* Returns the document that the index lists for an RFC: the first available format, or NULL. */
static const struct doc *find_preferred_format(struct library *lib, uint32_t rfc)
{
    const struct doc *d = NULL;
    for (int f = 0; f < LIBRARY_FORMATS && d == NULL; f++)
        d = doc_table_peek(lib, doc_key(rfc, (enum library_format)f));
    return d;
}

/*
 * Reports that d has replaced old, which may be NULL. Reports nothing if the digest and the title
 * are the same, as after a download or a touch.
 */
static void notify_put(struct library *lib, const struct doc *old, const struct doc *d)
{
    bool is_known = old != NULL && sha256_equal(&old->pub.sha256, &d->pub.sha256) &&
                    old->pub.is_withheld == d->pub.is_withheld &&
                    strcmp(old->pub.title, d->pub.title) == 0;
    if (!is_known && (d->pub.format == LIBRARY_TXT || find_preferred_format(lib, d->pub.rfc) == d))
        notify_doc(lib, d);
}

/* Reports a removed document, or the other format that takes its place in the index. */
static void notify_removed(struct library *lib, const struct doc *gone)
{
    const struct doc *d = find_preferred_format(lib, gone->pub.rfc);
    if (d == NULL)
        lib->events.removed(lib->arg, gone->pub.rfc);
    else if (d->pub.format > gone->pub.format)
        notify_doc(lib, d);
}

void doc_table_notify_all(struct library *lib)
{
    /* No lock: only this thread changes the table. */
    for (const struct doc *d = lib->table.docs; d != NULL; d = d->hh.next)
        if (d->pub.format == LIBRARY_TXT)
            notify_doc(lib, d);
}

/* ---- updates --------------------------------------------------------------------------------- */

void doc_table_put(struct library *lib, struct doc *d)
{
    struct doc_table *t = &lib->table;
    struct library_file *file = NULL;
    lock_acquire(&t->lock);
    struct doc *old = find_locked(t, d->key);
    if (old != NULL)
        file = unlist_locked(t, old);
    HASH_ADD(hh, t->docs, key, sizeof d->key, d);
    d->is_listed = hash_was_added(d);
    d->last_scan_number = lib->scan_count;
    lock_release(&t->lock);

    /* On a file system that hides writers, the content can change while the times do not. */
    if (file != NULL && file_id_equal(&old->id, &d->id) &&
        !sha256_equal(&old->pub.sha256, &d->pub.sha256))
        atomic_store(&file->has_changed, true);
    library_file_release(file);
    if (!d->is_listed)
        log_write(LOG_ERROR, "cannot share %s: out of memory", d->name);
    if (d->is_listed)
        notify_put(lib, old, d);
    else if (old != NULL)
        notify_removed(lib, old);
    if (old != NULL)
        library_doc_unref(&old->pub);
    if (!d->is_listed)
        library_doc_unref(&d->pub);
}

void doc_table_remove(struct library *lib, uint32_t key)
{
    struct library_file *file = NULL;
    lock_acquire(&lib->table.lock);
    struct doc *d = find_locked(&lib->table, key);
    if (d != NULL)
        file = unlist_locked(&lib->table, d);
    lock_release(&lib->table.lock);

    library_file_release(file);
    if (d == NULL)
        return;
    notify_removed(lib, d);
    library_doc_unref(&d->pub);
}

const struct library_doc *library_get_for_owner(struct library *lib, uint32_t rfc,
                                                enum library_format f)
{
    if (rfc == 0 || rfc > RFC_NUMBER_MAX)
        return NULL;
    lock_acquire(&lib->table.lock);
    struct doc *d = find_locked(&lib->table, doc_key(rfc, f));
    if (d != NULL && is_untrusted(&d->pub))
        d = NULL;
    if (d != NULL)
        (void)doc_ref(d);
    lock_release(&lib->table.lock);
    return d == NULL ? NULL : &d->pub;
}

const struct library_doc *library_get(struct library *lib, uint32_t rfc, enum library_format f)
{
    const struct library_doc *doc = library_get_for_owner(lib, rfc, f);
    if (doc == NULL || !doc->is_withheld)
        return doc;
    library_doc_unref(doc);
    return NULL;
}

size_t library_count(struct library *lib)
{
    lock_acquire(&lib->table.lock);
    size_t n = HASH_COUNT(lib->table.docs);
    lock_release(&lib->table.lock);
    return n;
}

static int compare_numbers(const void *a, const void *b)
{
    const struct library_doc *const *x = a, *const *y = b;
    if ((*x)->rfc == (*y)->rfc)
        return 0;
    return (*x)->rfc < (*y)->rfc ? -1 : 1;
}

enum di_err library_get_texts(struct library *lib, uint64_t max_bytes,
                              const struct library_doc ***out, size_t *count)
{
    const size_t item_size = sizeof(const struct library_doc *);
    *count = 0;
    lock_acquire(&lib->table.lock);
    *out = calloc((size_t)HASH_COUNT(lib->table.docs) + 1, item_size);
    for (struct doc *d = lib->table.docs; d != NULL && *out != NULL; d = d->hh.next)
        if (d->pub.format == LIBRARY_TXT && d->pub.size_bytes <= max_bytes && !d->pub.is_withheld &&
            !is_untrusted(&d->pub))
            (*out)[(*count)++] = &doc_ref(d)->pub;
    lock_release(&lib->table.lock);
    if (*out == NULL)
        return DI_NOMEM;
    qsort(*out, *count, item_size, compare_numbers);
    return DI_OK;
}

/* ---- open files ----------------------------------------------------------------------------- */

/* Reads the file into memory, where it stays as long as the file is open. */
static void cache_bytes(struct doc_table *t, struct library_file *f)
{
    const size_t size = (size_t)f->id.size_bytes;
    char *bytes = malloc(size);
    if (bytes != NULL && library_file_read(f, 0, bytes, size)) {
        lock_acquire(&t->lock);
        if (file_cache_wants_bytes_locked(&t->files, f)) {
            f->bytes = bytes;
            t->files.memory_bytes += size;
            bytes = NULL;
        }
        lock_release(&t->lock);
    }
    free(bytes);
}

static enum di_err open_file(struct library *lib, const struct doc *d, int *fd, struct file_id *id)
{
    char name[NAME_PLAIN_SIZE];
    enum di_err err = file_open_follow_links(lib->dir_fd, d->name, fd, id);
    if (err == DI_NOT_FOUND && d->has_hidden_name) {
        name_format_plain(d->pub.rfc, d->pub.format, name);
        err = beneath_open(lib->dir_fd, name, fd, id);
    }
    if (err == DI_INVALID)
        return DI_NOT_FOUND;
    if (err != DI_OK)
        return err;
    if (doc_matches_file(d, id))
        return DI_OK;
    (void)close(*fd);
    return DI_IN_USE;
}

enum di_err library_read(struct library *lib, const struct library_doc *doc, char **text)
{
    struct file_id id;
    struct sha256 digest;
    size_t got = 0;
    int fd = -1;
    *text = malloc((size_t)doc->size_bytes + 1);
    enum di_err err = *text == NULL ? DI_NOMEM : open_file(lib, doc_from_public(doc), &fd, &id);
    if (err != DI_OK)
        return err;
    err = file_read(fd, 0, *text, (size_t)doc->size_bytes, &got);
    (void)close(fd);
    if (err != DI_OK)
        return err;
    sha256_of(*text, got, &digest);
    return sha256_equal(&digest, &doc->sha256) ? DI_OK : DI_IN_USE;
}

/*
 * Notifies the library's thread that a file has changed. inotify misses the change if the writer
 * keeps the file open or is on another machine, or if the name is a link to another directory.
 */
static void report_changed(struct library *lib)
{
    if (!atomic_exchange(&lib->has_changed_file, true))
        library_wake(lib);
}

enum di_err library_file_open(struct library *lib, const struct library_doc *doc,
                              struct library_file **out)
{
    struct doc_table *t = &lib->table;
    struct doc *d = doc_from_public(doc);
    lock_acquire(&t->lock);
    bool listed = d->is_listed;
    struct library_file *f = file_cache_get_locked(&t->files, d);
    bool wants_bytes = f != NULL && file_cache_wants_bytes_locked(&t->files, f);
    lock_release(&t->lock);
    if (f != NULL && file_matches_hash(f)) {
        if (wants_bytes)
            cache_bytes(t, f);
        *out = f;
        return DI_OK;
    }
    library_file_release(f); /* the cached file is stale; reopen it to find out why */
    /* A document that was being published may be listed under its final name by now. */
    if (!listed && !d->has_hidden_name)
        return DI_NOT_FOUND;

    int fd = -1;
    struct file_id id = d->id;
    enum di_err err = open_file(lib, d, &fd, &id);
    /* A new ctime may mean new content. */
    bool changed = !d->has_hidden_name && id.ctime_ns != d->id.ctime_ns;
    /*
     * A link with a new inode may lead to a private file with the same times. For a regular file, a
     * new inode means nothing: FAT and sshfs renumber their inodes.
     */
    struct file_id unused;
    bool is_other = !d->has_hidden_name && id.inode != d->id.inode &&
                    beneath_stat(lib->dir_fd, d->name, &unused) != DI_OK;
    if (err == DI_IN_USE || err == DI_NOT_FOUND || changed)
        report_changed(lib);
    if (err != DI_OK)
        return err;
    f = file_new(d, fd);
    if (f == NULL)
        return DI_NOMEM;
    if (is_other)
        file_force_rehash(f);
    if ((changed || is_other) && !file_matches_hash(f)) {
        library_file_release(f);
        return DI_IN_USE;
    }
    /* Cache only local files: an open remote file also uses a descriptor on its file server. */
    const bool is_local = disk_kind(fd, NULL) < DISK_FOREIGN;
    struct library_file *gone = NULL;
    lock_acquire(&t->lock);
    if (is_local && d->is_listed && d->file == NULL)
        gone = file_cache_put_locked(&t->files, d, f);
    lock_release(&t->lock);
    library_file_release(gone);
    *out = f;
    return DI_OK;
}
