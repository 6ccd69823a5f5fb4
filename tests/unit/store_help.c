#include "store_help.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/random.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/system/system.h"

#include "../support/test.h"
#include <fcntl.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

void help_make_dir(char out[256], const char *name)
{
    const char *tmp = getenv("TMPDIR");
    (void)snprintf(out, 256, "%s/%s.XXXXXX", tmp != NULL ? tmp : "/tmp", name);
    assert_non_null(mkdtemp(out));
}

void help_write_file(const char *dir, const char *name, const void *bytes, size_t len)
{
    char path[512];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, bytes, len), (ssize_t)len);
    if (!system_watches_files) { /* then only its age tells that the file is finished */
        const struct timespec old = host_timespec(clock_wall_us() - 100 * CLOCK_US_PER_S);
        assert_int_equal(futimens(fd, (struct timespec[]){old, old}), 0);
    }
    assert_int_equal(close(fd), 0);
}

void help_write_text(const char *dir, const char *name, const char *text)
{
    help_write_file(dir, name, text, strlen(text));
}

char *help_document(uint32_t rfc, const char *title, uint64_t seed, size_t size, size_t *len)
{
    char *doc = malloc(size + 512);
    assert_non_null(doc);
    int n =
        snprintf(doc, 512,
                 "\n\n\nNetwork Working Group                                         A. Author\n"
                 "Request for Comments: %u                                       May 2026\n\n\n"
                 "                  %s\n\nAbstract\n\n",
                 rfc, title);
    struct prng r;
    prng_seed(&r, seed ^ rfc);
    size_t at = (size_t)n;
    while (at < size)
        doc[at++] = (char)('a' + prng_below(&r, 26));
    *len = at;
    return doc;
}

bool help_exists(const char *dir, const char *name)
{
    char path[512];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    return access(path, F_OK) == 0;
}

/* ---- events --------------------------------------------------------------------------------- */

static void add_event(struct help_library *h, const struct help_event *e)
{
    lock_acquire(&h->lock);
    h->event = realloc(h->event, (h->count + 1) * sizeof *h->event);
    if (h->event == NULL)
        abort();
    h->event[h->count++] = *e;
    cond_broadcast(&h->cond);
    lock_release(&h->lock);
}

static void on_added(void *arg, const struct library_doc *doc)
{
    struct help_event e = {.kind = HELP_ADDED, .rfc = doc->rfc, .sha256 = doc->sha256};
    (void)snprintf(e.title, sizeof e.title, "%s", doc->title);
    add_event(arg, &e);
}

static void on_removed(void *arg, uint32_t rfc)
{
    add_event(arg, &(struct help_event){.kind = HELP_REMOVED, .rfc = rfc});
}

static void on_scanned(void *arg, size_t documents, size_t left_out)
{
    add_event(arg, &(struct help_event){
                       .kind = HELP_SCANNED, .rfc = (uint32_t)documents, .left_out = left_out});
}

static void ignore_doc(void *arg, const struct library_doc *doc)
{
    (void)arg;
    (void)doc;
}

static void ignore_number(void *arg, uint32_t rfc)
{
    (void)arg;
    (void)rfc;
}

static sem_t scanned;

__attribute__((constructor)) static void init_scanned(void)
{
    (void)sem_init(&scanned, 0, 0);
}

static void post_scanned(void *arg, size_t documents, size_t left_out)
{
    (void)left_out;
    (void)arg;
    (void)documents;
    (void)sem_post(&scanned);
}

const struct library_events help_ignore_events = {
    .added = ignore_doc, .removed = ignore_number, .scanned = post_scanned};

void help_wait_scanned(void)
{
    test_await_post(&scanned);
}

void help_library_open(struct help_library *h, const char *dir, const char *state)
{
    static const struct library_events events = {
        .added = on_added, .removed = on_removed, .scanned = on_scanned};
    char why[256] = "";
    *h = (struct help_library){0};
    (void)snprintf(h->dir, sizeof h->dir, "%s", dir);
    (void)snprintf(h->state, sizeof h->state, "%s", state);
    lock_init(&h->lock);
    cond_init(&h->cond);
    struct library_config cfg = {.dir = h->dir, .state_dir = h->state, .is_writable = true};
    enum di_err err = library_open(&cfg, &events, h, &h->lib, why);
    if (err != DI_OK)
        fail_msg("library_open: %s", why);
    lock_acquire(&h->lock);
    while (h->count == 0 || h->event[h->count - 1].kind != HELP_SCANNED)
        assert_true(cond_wait_until(&h->cond, &h->lock, test_deadline_us()));
    lock_release(&h->lock);
}

void help_library_close(struct help_library *h)
{
    library_close(h->lib);
    free(h->event);
    cond_fini(&h->cond);
    lock_fini(&h->lock);
}

size_t help_wait_event(struct help_library *h, int kind, uint32_t rfc, size_t from)
{
    int64_t deadline_us = clock_mono_us() + 30 * CLOCK_US_PER_S;
    bool in_time = true;
    lock_acquire(&h->lock);
    size_t i = from;
    for (;;) {
        while (i < h->count && ((int)h->event[i].kind != kind || h->event[i].rfc != rfc))
            i++;
        if (i < h->count || !in_time)
            break;
        in_time = cond_wait_until(&h->cond, &h->lock, deadline_us);
    }
    bool found = i < h->count;
    lock_release(&h->lock);
    if (!found)
        fail_msg("no event of kind %d for %u came within 30 s", kind, rfc);
    return i;
}

size_t help_event_count(struct help_library *h)
{
    lock_acquire(&h->lock);
    size_t n = h->count;
    lock_release(&h->lock);
    return n;
}

struct help_event help_event_at(struct help_library *h, size_t i)
{
    lock_acquire(&h->lock);
    assert_true(i < h->count);
    struct help_event e = h->event[i];
    lock_release(&h->lock);
    return e;
}

const struct library_doc *help_get(struct help_library *h, uint32_t rfc)
{
    const struct library_doc *d = library_get(h->lib, rfc, LIBRARY_TXT);
    if (d == NULL)
        fail_msg("%u is not listed", rfc);
    return d;
}

void help_assert_listed(struct help_library *h, uint32_t rfc, const char *text)
{
    struct sha256 expect;
    const struct library_doc *d = help_get(h, rfc);
    assert_int_equal(d->size_bytes, strlen(text));
    sha256_of(text, strlen(text), &expect);
    assert_true(sha256_equal(&d->sha256, &expect));
    library_doc_unref(d);
}

/* ---- publishing ----------------------------------------------------------------------------- */

void help_waiter_init(struct help_waiter *w)
{
    assert_int_equal(sem_init(&w->done, 0, 0), 0);
}

void help_on_done(void *waiter, enum di_err err)
{
    struct help_waiter *w = waiter;
    w->err = err;
    (void)sem_post(&w->done);
}

void help_on_published(void *waiter, enum di_err err, const char *kept)
{
    struct help_waiter *w = waiter;
    (void)snprintf(w->kept, sizeof w->kept, "%s", kept != NULL ? kept : "");
    help_on_done(w, err);
}

enum di_err help_wait_done(struct help_waiter *w)
{
    test_await_post(&w->done);
    return w->err;
}

enum di_err help_publish(struct library *lib, uint32_t rfc, const void *bytes, size_t len,
                         const char *title)
{
    struct sha256 digest;
    struct library_part *p = NULL;
    uint64_t have = 0;
    sha256_of(bytes, len, &digest);
    assert_int_equal(library_part_open(lib, rfc, &digest, len, &p, &have), DI_OK);
    assert_int_equal(library_part_append(p, (const char *)bytes + have, len - have), DI_OK);
    assert_int_equal(library_part_verify(p), DI_OK);
    struct help_waiter w;
    help_waiter_init(&w);
    library_publish(lib, p, title, help_on_published, &w);
    return help_wait_done(&w);
}
