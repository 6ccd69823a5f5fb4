/* Compares fresh hashes with those that the library's peers have cached. The caller's thread. */
#include "p2pdi/library/store/bit_rot.h"

#include "doc.h"
#include "hash_cache.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/state/state.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NS_PER_S INT64_C(1000000000)

struct peer_cache {
    struct state_peer_dir peer;
    struct hash_rows rows;
    bool has_corrections;
};

struct rot_check {
    int dir_fd;
    struct peer_cache *caches;
    size_t count, cap;
    enum di_err err;
};

static void add_cache(void *arg, const struct state_peer_dir *peer)
{
    struct rot_check *r = arg;

    if (!ARRAY_ROOM(r->caches, r->count, r->cap)) {
        r->err = DI_NOMEM;
        return;
    }
    struct peer_cache *c = &r->caches[r->count++];
    *c = (struct peer_cache){.peer = *peer};
    const enum di_err err = hash_rows_load(peer->directory, &c->rows);
    if (err == DI_NOMEM)
        r->err = err;
    else if (err != DI_OK && err != DI_NOT_FOUND)
        log_write(LOG_WARN, "cannot compare the library with the hashes stored in %s: %s",
                  peer->directory, di_err_text(err));
}

enum di_err bit_rot_check_open(const char *state_root, const char *servers, const char *library,
                               struct rot_check **out)
{
    struct rot_check *r = calloc(1, sizeof *r);

    if (r == NULL)
        return DI_NOMEM;
    r->dir_fd = open(library, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (r->dir_fd >= 0 && state_root != NULL)
        state_walk_peers(state_root, servers != NULL ? servers : "", library, add_cache, r);
    const enum di_err err = r->err;
    if (err == DI_OK)
        *out = r;
    else
        bit_rot_check_close(r);
    return err;
}

static int compare_name(const void *name, const void *row)
{
    return strcmp(name, ((const struct hash_row *)row)->name);
}

/* Returns the file's cache row, or NULL if there is none or the file has changed since. */
static struct hash_row *find_row(const struct rot_check *r, const struct peer_cache *c,
                                 const char *path)
{
    struct hash_row *row = NULL;
    struct file_id id;
    struct stat st;

    if (c->rows.count > 0)
        row = bsearch(path, c->rows.items, c->rows.count, sizeof *row, compare_name);
    if (row == NULL || fstatat(r->dir_fd, path, &st, 0) != 0)
        return NULL;
    file_id_from_stat(&st, &id);
    return file_id_equal(&id, &row->id) ? row : NULL;
}

static void correct_row(struct peer_cache *c, struct hash_row *row, const struct sha256 *digest)
{
    row->sha256 = *digest;
    row->is_corrected = c->has_corrections = true;
}

bool bit_rot_check_text(struct rot_check *r, const struct survey_entry *text, struct bit_rot *out)
{
    bool has_rotted = false;

    *out = (struct bit_rot){0};
    for (size_t i = 0; i < r->count; i++) {
        struct peer_cache *c = &r->caches[i];
        struct hash_row *row = find_row(r, c, text->path);
        if (row == NULL)
            continue;
        if (sha256_equal(&row->sha256, &text->sha256)) {
            if (c->peer.is_running)
                out->new_offer_count++;
        } else if (c->peer.is_secondary) {
            correct_row(c, row, &text->sha256); /* a secondary peer never offers its cached hash */
        } else {
            has_rotted = true;
            out->cached_sha256 = row->sha256;
            if (c->peer.is_running)
                out->cached_offer_count++;
        }
    }
    return has_rotted;
}

bool bit_rot_check_doc(struct rot_check *r, const struct library_doc *doc, struct bit_rot *out)
{
    const struct survey_entry text = {.path = doc_from_public(doc)->name, .sha256 = doc->sha256};

    return bit_rot_check_text(r, &text, out);
}

void bit_rot_check_accept(struct rot_check *r, const struct survey_entry *text)
{
    for (size_t i = 0; i < r->count; i++) {
        struct hash_row *row = find_row(r, &r->caches[i], text->path);
        if (row != NULL && !sha256_equal(&row->sha256, &text->sha256))
            correct_row(&r->caches[i], row, &text->sha256);
    }
}

/* A running peer has its hashes in memory. Touching a file makes the peer rehash it. */
static void touch_corrected(const struct rot_check *r, const struct hash_rows *rows)
{
    for (size_t i = 0; i < rows->count; i++) {
        const struct hash_row *row = &rows->items[i];
        const struct timespec times[2] = {
            {.tv_nsec = UTIME_NOW},
            {row->id.mtime_ns / NS_PER_S, (long)(row->id.mtime_ns % NS_PER_S)}};
        if (row->is_corrected && (utimensat(r->dir_fd, row->name, times, 0) != 0 ||
                                  !file_mark_changed(r->dir_fd, row->name, &row->id)))
            log_write(LOG_WARN,
                      "the running peer is still using an incorrect hash for %s; restart the peer",
                      row->name);
    }
}

void bit_rot_check_close(struct rot_check *r)
{
    for (size_t i = 0; i < r->count; i++) {
        struct peer_cache *c = &r->caches[i];
        const enum di_err err =
            c->has_corrections ? hash_rows_save(c->peer.directory, &c->rows) : DI_OK;
        if (err != DI_OK)
            log_write(LOG_WARN, "cannot correct the hashes in %s: %s", c->peer.directory,
                      di_err_text(err));
        if (c->peer.is_running)
            touch_corrected(r, &c->rows);
        hash_rows_fini(&c->rows);
    }
    if (r->dir_fd >= 0)
        (void)close(r->dir_fd);
    free(r->caches);
    free(r);
}
