/*
 * Creates, copies and verifies the files of an experiment's documents. Runs on the experiment
 * thread.
 */
#include "documents.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/random.h"
#include "p2pdi/common/base/text_file.h"
#include "p2pdi/library/store/library.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DIR_SHOWN_MAX 60 /* the report shows only this many trailing bytes of a directory's name */

/* Creates a file. Returns DI_EXISTS if the path already exists. */
static enum di_err write_file(const char *path, const void *bytes, size_t len)
{
    FILE *f = fopen(path, "wxe");
    enum di_err err = DI_OK;

    if (f == NULL || fwrite(bytes, 1, len, f) != len)
        err = di_err_from_errno(errno);
    if (f != NULL && fclose(f) != 0 && err == DI_OK)
        err = di_err_from_errno(errno);
    return err;
}

static enum di_err copy_file(const char *from, const char *to)
{
    char *bytes = NULL;
    size_t size = 0;
    enum di_err err = text_file_read_bytes(from, DOCUMENT_BYTES_MAX, &bytes, &size);

    if (err == DI_OK)
        err = write_file(to, bytes, size);
    free(bytes);
    return err;
}

static void document_path(char path[4200], const char *dir, uint32_t number)
{
    snprintf(path, 4200, "%s/rfc%u.txt", dir, number);
}

static enum di_err hash_document(const char *path, struct experiment_document *doc)
{
    char *bytes = NULL;
    size_t size = 0;
    enum di_err err = text_file_read_bytes(path, DOCUMENT_BYTES_MAX, &bytes, &size);

    if (err == DI_OK) {
        doc->bytes = size;
        sha256_of(bytes, size, &doc->sha256);
    }
    free(bytes);
    return err;
}

static int compare_by_number(const void *a, const void *b)
{
    const struct experiment_document *x = a, *y = b;

    if (x->number == y->number)
        return 0;
    return x->number < y->number ? -1 : 1;
}

/* Moves d->count random documents to the front of the list, and sorts each peer's group by number. */
static void choose_documents(struct documents *d, size_t available, uint64_t seed)
{
    struct prng p;

    prng_seed(&p, seed);
    for (size_t i = 0; i < d->count; i++) {
        size_t k = i + (size_t)prng_below(&p, available - i);
        struct experiment_document swap = d->list[i];

        d->list[i] = d->list[k];
        d->list[k] = swap;
    }
    for (size_t i = 0; i < d->count; i += d->group_size)
        qsort(d->list + i, d->group_size, sizeof(*d->list), compare_by_number);
}

/* ---- a user's directory ---------------------------------------------------------------------- */

struct directory_scan {
    struct documents *docs;
    const char *source_dir;
    size_t count, capacity; /* used and allocated entries of docs->list */
    enum di_err err;
    char *why;
};

static void add_to_list(void *arg, uint32_t rfc, const char *name)
{
    struct directory_scan *t = arg;

    (void)name;
    if (ARRAY_ROOM(t->docs->list, t->count, t->capacity))
        t->docs->list[t->count++] = (struct experiment_document){.number = rfc};
    else
        t->err = DI_NOMEM;
}

static void copy_if_chosen(void *arg, uint32_t rfc, const char *name)
{
    struct directory_scan *t = arg;
    char from[PATH_MAX], to[4200];

    if (t->err != DI_OK || documents_find(t->docs, rfc) == NULL)
        return;
    snprintf(from, sizeof(from), "%s/%s", t->source_dir, name);
    document_path(to, t->docs->dir, rfc);
    t->err = copy_file(from, to);
    if (t->err != DI_OK)
        snprintf(t->why, DI_LONG_WHY_SIZE, "cannot copy %.300s: %s", from, di_err_text(t->err));
}

/*
 * Copies documents from cfg->rfc_dir. Selects only files that a peer would share, since a peer of
 * the experiment waits until it offers all of its documents.
 */
static enum di_err copy_from_directory(struct documents *d, const struct experiment_config *cfg,
                                       char why[DI_LONG_WHY_SIZE])
{
    struct directory_scan t = {.docs = d, .source_dir = cfg->rfc_dir, .why = why};
    enum di_err err = library_walk_checked_texts(cfg->rfc_dir, add_to_list, &t);

    if (err != DI_OK) {
        snprintf(why, DI_LONG_WHY_SIZE, "cannot read the directory %.300s: %s", cfg->rfc_dir,
                 di_err_text(err));
        return err;
    }
    if (t.err != DI_OK)
        return t.err;
    if (t.count < d->count) {
        snprintf(why, DI_LONG_WHY_SIZE,
                 "%.300s contains %zu shareable text documents, but %zu are needed; reduce --peers "
                 "or --files, or omit --rfcs to use generated documents",
                 cfg->rfc_dir, t.count, d->count);
        return DI_NOT_FOUND;
    }
    choose_documents(d, t.count, cfg->seed);
    err = library_walk_texts(cfg->rfc_dir, copy_if_chosen, NULL, &t);
    return err != DI_OK ? err : t.err;
}

static void count_document(void *arg, uint32_t rfc, const char *name)
{
    size_t *count = arg;

    (void)rfc;
    (void)name;
    ++*count;
}

size_t documents_count_in_dir(const char *dir)
{
    size_t count = 0;

    return library_walk_checked_texts(dir, count_document, &count) == DI_OK ? count : 0;
}

/* ---- all documents --------------------------------------------------------------------------- */

static enum di_err init_generated_list(struct documents *d, uint64_t seed)
{
    d->list = calloc(d->count, sizeof(*d->list));
    if (d->list == NULL)
        return DI_NOMEM;
    for (size_t i = 0; i < d->count; i++)
        d->list[i].number = EXPERIMENT_RFC_FIRST + (uint32_t)i;
    choose_documents(d, d->count, seed);
    return DI_OK;
}

static enum di_err generate_files(const struct documents *d, const struct experiment_config *cfg,
                                  char why[DI_LONG_WHY_SIZE])
{
    struct buf b;
    enum di_err err = DI_OK;
    char path[4200];

    buf_init(&b, DOCUMENT_BYTES_MAX);
    for (size_t i = 0; i < d->count && err == DI_OK; i++) {
        buf_clear(&b);
        if (cfg->size_bytes == 0)
            experiment_generate_rfc(cfg->seed, d->list[i].number, &b);
        else
            experiment_generate_sized(cfg->seed, d->list[i].number, (size_t)cfg->size_bytes, &b);
        document_path(path, d->dir, d->list[i].number);
        err = buf_status(&b);
        if (err == DI_OK)
            err = write_file(path, buf_bytes(&b), b.len);
    }
    buf_fini(&b);
    if (err != DI_OK)
        snprintf(why, DI_LONG_WHY_SIZE, "cannot write documents to %.300s: %s", d->dir,
                 di_err_text(err));
    return err;
}

enum di_err documents_init(struct documents *d, size_t peers, size_t files, const char *tempdir)
{
    *d = (struct documents){.group_size = files / (peers - 1)};
    d->count = d->group_size * peers;
    snprintf(d->dir, sizeof(d->dir), "%s/source", tempdir);
    return mkdir(d->dir, 0700) == 0 ? DI_OK : di_err_from_errno(errno);
}

/* Returns a directory's base name. Reports get shared, and a full path may identify the user. */
static struct slice last_component(const char *path)
{
    size_t end = strlen(path);

    while (end > 1 && path[end - 1] == '/')
        end--;
    size_t start = end;
    while (start > 0 && path[start - 1] != '/')
        start--;
    return start < end ? (struct slice){path + start, end - start} : (struct slice){path, end};
}

/*
 * Generates the listed documents unless they were copied, and sets their sizes, their hashes and
 * d->description.
 */
static enum di_err generate_and_hash(struct documents *d, const struct experiment_config *cfg,
                                     char why[DI_LONG_WHY_SIZE])
{
    enum di_err err = DI_OK;
    char path[4200], human[TEXT_HUMAN_SIZE];

    if (cfg->rfc_dir == NULL)
        err = generate_files(d, cfg, why);
    d->total_bytes = 0;
    for (size_t i = 0; i < d->count && err == DI_OK; i++) {
        document_path(path, d->dir, d->list[i].number);
        err = hash_document(path, &d->list[i]);
        d->total_bytes += d->list[i].bytes;
        if (err != DI_OK)
            snprintf(why, DI_LONG_WHY_SIZE, "cannot read %.300s: %s", path, di_err_text(err));
    }
    if (err != DI_OK)
        return err;
    text_format_bytes(d->total_bytes, human);
    if (cfg->rfc_dir == NULL) {
        snprintf(d->description, sizeof(d->description), "%zu generated documents, %s", d->count,
                 human);
    } else {
        struct slice dir = last_component(cfg->rfc_dir);
        char shown[DIR_SHOWN_MAX + 1];
        bool is_truncated = dir.n > DIR_SHOWN_MAX;

        if (is_truncated)
            dir = (struct slice){dir.p + dir.n - DIR_SHOWN_MAX, DIR_SHOWN_MAX};
        text_sanitise(shown, sizeof(shown), dir);
        snprintf(d->description, sizeof(d->description), "%zu RFCs from %s%s, %s", d->count,
                 is_truncated ? "..." : "", shown, human);
    }
    return DI_OK;
}

enum di_err documents_open(struct documents *d, const struct experiment_config *cfg,
                           const char *tempdir, char why[DI_LONG_WHY_SIZE])
{
    enum di_err err = documents_init(d, cfg->peers, cfg->files_per_peer, tempdir);

    if (err != DI_OK)
        return err;
    if (cfg->rfc_dir != NULL)
        err = copy_from_directory(d, cfg, why);
    else
        err = init_generated_list(d, cfg->seed);
    if (err == DI_OK)
        err = generate_and_hash(d, cfg, why);
    if (err != DI_OK)
        documents_close(d);
    return err;
}

void documents_remove_files(const struct documents *d)
{
    char path[4200];

    for (size_t i = 0; i < d->count; i++) {
        document_path(path, d->dir, d->list[i].number);
        (void)unlink(path); /* may fail: a guest has only some of the files */
    }
}

enum di_err documents_regenerate(struct documents *d, const struct experiment_config *cfg,
                                 char why[DI_LONG_WHY_SIZE])
{
    documents_remove_files(d);
    return generate_and_hash(d, cfg, why);
}

void documents_close(struct documents *d)
{
    free(d->list);
    d->list = NULL;
    d->count = 0;
}

enum di_err documents_read(const struct documents *d, size_t index, struct buf *out)
{
    char path[4200], *bytes = NULL;
    size_t size = 0;

    document_path(path, d->dir, d->list[index].number);
    buf_init(out, DOCUMENT_BYTES_MAX);

    const enum di_err err = text_file_read_bytes(path, DOCUMENT_BYTES_MAX, &bytes, &size);

    if (err == DI_OK)
        buf_append(out, bytes, size);
    free(bytes);
    return err == DI_OK ? buf_status(out) : err;
}

bool documents_file_exists(const struct documents *d, size_t index)
{
    char path[4200];

    document_path(path, d->dir, d->list[index].number);
    return access(path, F_OK) == 0;
}

enum di_err documents_write(const struct documents *d, size_t index, const struct buf *text,
                            char why[DI_LONG_WHY_SIZE])
{
    struct sha256 sha256;
    char path[4200];

    document_path(path, d->dir, d->list[index].number);
    sha256_of(buf_bytes(text), text->len, &sha256);

    enum di_err err = DI_MISMATCH;

    if (sha256_equal(&sha256, &d->list[index].sha256))
        err = write_file(path, buf_bytes(text), text->len);
    if (err != DI_OK)
        snprintf(why, DI_LONG_WHY_SIZE, "cannot store %.300s: %s", path, di_err_text(err));
    return err;
}

enum di_err documents_install(const struct documents *d, size_t first, size_t count,
                              const char *dir, char why[DI_LONG_WHY_SIZE])
{
    for (size_t i = first; i < first + count; i++) {
        char from[4200], to[4200];
        enum di_err err = DI_OK;

        document_path(from, d->dir, d->list[i].number);
        document_path(to, dir, d->list[i].number);
        /* Fall back to copying, since not every file system supports hard links. */
        if (link(from, to) != 0)
            err = copy_file(from, to);
        if (err != DI_OK) {
            snprintf(why, DI_LONG_WHY_SIZE, "cannot copy to %.300s: %s", to, di_err_text(err));
            return err;
        }
    }
    return DI_OK;
}

enum di_err documents_verify_copy(const struct experiment_document *doc, const char *dir,
                                  char why[DI_LONG_WHY_SIZE])
{
    struct experiment_document copy = {.number = doc->number};
    char path[4200];
    enum di_err err;

    document_path(path, dir, doc->number);
    err = hash_document(path, &copy);
    if (err != DI_OK)
        snprintf(why, DI_LONG_WHY_SIZE, "%.300s was reported as downloaded but cannot be read: %s",
                 path, di_err_text(err));
    else if (copy.bytes != doc->bytes || !sha256_equal(&copy.sha256, &doc->sha256))
        snprintf(why, DI_LONG_WHY_SIZE,
                 "%.300s differs from the original (copy: %llu bytes, original: %llu bytes)", path,
                 (unsigned long long)copy.bytes, (unsigned long long)doc->bytes);
    else
        return DI_OK;
    return DI_MISMATCH;
}

const struct experiment_document *documents_find(const struct documents *d, uint32_t number)
{
    for (size_t i = 0; i < d->count; i++) {
        if (d->list[i].number == number)
            return &d->list[i];
    }
    return NULL;
}
