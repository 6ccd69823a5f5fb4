/* The cache of compressed documents. */
/* ld: -Wl,--wrap=coding_encode,--wrap=cond_wait */
#include "../../support/test.h"

#include "p2pdi/library/compressed/compressed.h"

#include "../store_help.h"

#include <fcntl.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DOCUMENTS 20
#define SIZE ((size_t)30000)
#define WRITTEN_TO (DOCUMENTS + 1)
#define TIME_PUT_BACK (DOCUMENTS + 2)
#define LARGE (DOCUMENTS + 3) /* has nearly 2 MiB */
#define NOISE 100             /* does not shrink */

static char dir[256];
static struct help_library lib;
static _Atomic(size_t) compressions;
static struct compressed_cache *cache;
static _Atomic(bool) holds_compressing;
static _Thread_local bool is_second_asker;

void __real_cond_wait(struct cond *c, struct lock *l);
void __wrap_cond_wait(struct cond *c, struct lock *l);
void __wrap_cond_wait(struct cond *c, struct lock *l)
{
    if (is_second_asker)
        holds_compressing = false;
    __real_cond_wait(c, l);
}

enum di_err __real_coding_encode(enum coding c, int level, const void *bytes, size_t len,
                                 struct buf *out);
enum di_err __wrap_coding_encode(enum coding c, int level, const void *bytes, size_t len,
                                 struct buf *out);
enum di_err __wrap_coding_encode(enum coding c, int level, const void *bytes, size_t len,
                                 struct buf *out)
{
    atomic_fetch_add(&compressions, 1);
    while (holds_compressing)
        sched_yield();
    return __real_coding_encode(c, level, bytes, len, out);
}

static int open_library(void **state)
{
    (void)state;
    char state_dir[256];
    help_make_dir(dir, "compressed");
    help_make_dir(state_dir, "compressed-state");
    for (uint32_t n = 1; n <= LARGE; n++) {
        char name[32];
        size_t len = 0;
        char *text = help_document(n, "Compressed", n, n == LARGE ? 2090000 : SIZE, &len);
        snprintf(name, sizeof(name), "rfc%u.txt", n);
        help_write_file(dir, name, text, len);
        free(text);
    }
    unsigned char noise[5000];
    uint32_t x = 7;
    for (size_t i = 0; i < sizeof(noise); i++) {
        x = x * 1664525 + 1013904223;
        noise[i] = (unsigned char)(x >> 24);
    }
    help_write_file(dir, "rfc100.txt", noise, sizeof(noise));
    help_library_open(&lib, dir, state_dir);
    return 0;
}

static int close_library(void **state)
{
    (void)state;
    help_library_close(&lib);
    return 0;
}

static void start(size_t max_bytes)
{
    compressed_cache_free(cache);
    assert_int_equal(compressed_cache_new(max_bytes, &cache), DI_OK);
    compressions = 0;
}

static int stop(void **state)
{
    (void)state;
    compressed_cache_free(cache);
    cache = NULL;
    return 0;
}

#define TEST_CACHE(name) TEST_WITH(name, NULL, stop)

static struct sha256 digest_of(uint32_t rfc)
{
    const struct library_doc *doc = library_get(lib.lib, rfc, LIBRARY_TXT);
    assert_non_null(doc);
    struct sha256 d = doc->sha256;
    library_doc_unref(doc);
    return d;
}

static struct compressed *get(uint32_t rfc, enum coding c)
{
    struct sha256 d = digest_of(rfc);
    return compressed_get(cache, &d, c);
}

static bool is_there(uint32_t rfc)
{
    struct compressed *d = get(rfc, CODING_ZSTD);
    compressed_unref(d);
    return d != NULL;
}

static struct compressed *make(uint32_t rfc, enum di_err expected)
{
    struct library_file *file = NULL;
    struct compressed *d = NULL;
    const struct library_doc *doc = library_get(lib.lib, rfc, LIBRARY_TXT);
    assert_non_null(doc);
    assert_int_equal(library_file_open(lib.lib, doc, &file), DI_OK);
    assert_int_equal(compressed_get_or_create(cache, doc, file, CODING_ZSTD, 3, &d), expected);
    library_file_release(file);
    library_doc_unref(doc);
    return d;
}

static void must_decode(uint32_t rfc, const struct compressed *d)
{
    struct sha256 want = digest_of(rfc), got;
    struct slice bytes = compressed_bytes(d);
    struct buf text;
    buf_init(&text, 1 << 20);
    assert_int_equal(coding_decode(bytes.p, bytes.n, &text), DI_OK);
    sha256_of(buf_bytes(&text), text.len, &got);
    assert_true(sha256_equal(&got, &want));
    buf_fini(&text);
}

TEST_CACHE(a_document_is_compressed_once_for_each_coding)
{
    start(1 << 20);
    assert_null(get(3, CODING_ZSTD));
    struct compressed *a = make(3, DI_OK), *b = make(3, DI_OK), *c = get(3, CODING_ZSTD);
    must_decode(3, a);
    assert_true(a == b && b == c);
    assert_null(get(3, CODING_GZIP));
    assert_int_equal(compressions, 1);
    compressed_unref(a);
    compressed_unref(b);
    compressed_unref(c);
}

TEST_CACHE(the_least_recently_used_goes_first_and_stays_valid_for_its_readers)
{
    start(1 << 20);
    struct compressed *first = make(1, DI_OK);
    size_t one = compressed_bytes(first).n;
    start(3 * one); /* room for two, with what the cache needs besides */
    compressed_unref(make(1, DI_OK));
    compressed_unref(make(2, DI_OK));
    assert_true(is_there(1));
    compressed_unref(make(3, DI_OK));
    assert_true(is_there(1) && !is_there(2));
    for (uint32_t n = 4; n <= DOCUMENTS; n++)
        compressed_unref(make(n, DI_OK));
    assert_false(is_there(1));
    must_decode(1, first);
    compressed_unref(first);
}

TEST_CACHE(a_document_that_does_not_shrink_is_tried_once)
{
    start(1 << 20);
    for (int i = 0; i < 2; i++)
        assert_null(make(NOISE, DI_NOT_FOUND));
    assert_false(is_there(NOISE));
    assert_int_equal(compressions, 1);
}

TEST_CACHE(a_document_that_was_received_compressed_is_kept_if_that_saves_something)
{
    static const struct {
        uint64_t size_bytes;
        size_t cut; /* this much of the bytes is left out */
        bool is_kept;
    } cases[] = {
        {SIZE, 0, true},
        {SIZE, SIZE, false},
        {100, 0, false},
        {COMPRESSED_DOCUMENT_MAX + 1, 0, false},
    };
    start(1 << 20);
    struct compressed *sent = make(5, DI_OK);
    struct slice bytes = compressed_bytes(sent);
    struct sha256 digest = digest_of(5);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        start(1 << 20);
        size_t len = cases[i].cut < bytes.n ? bytes.n - cases[i].cut : 0;
        compressed_put(cache, &digest, NULL, cases[i].size_bytes, (struct slice){bytes.p, len});
        struct compressed *kept = get(5, CODING_ZSTD);
        if ((kept != NULL) != cases[i].is_kept)
            fail_msg("case %zu", i);
        if (kept != NULL)
            assert_memory_equal(compressed_bytes(kept).p, bytes.p, bytes.n);
        compressed_unref(kept);
    }
    compressed_unref(sent);
}

/* Changes a byte of the open file, until the clock of the file system shows it; or no more than its ctime. */
static void write_in_place(uint32_t rfc)
{
    char path[sizeof(dir) + 20];
    struct stat before, after;
    snprintf(path, sizeof(path), "%s/rfc%u.txt", dir, rfc);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(fstat(fd, &before), 0);
    do {
        assert_int_equal(pwrite(fd, "X", 1, SIZE / 2), 1);
        assert_int_equal(fstat(fd, &after), 0);
    } while (after.st_mtim.tv_sec == before.st_mtim.tv_sec &&
             after.st_mtim.tv_nsec == before.st_mtim.tv_nsec);
    const struct timespec times[] = {before.st_atim, before.st_mtim};
    if (rfc == TIME_PUT_BACK)
        assert_int_equal(futimens(fd, times), 0);
    assert_int_equal(close(fd), 0);
}

TEST_CACHE(a_file_that_changed_after_it_was_opened_is_not_compressed)
{
    start(1 << 20);
    for (uint32_t rfc = WRITTEN_TO; rfc <= TIME_PUT_BACK; rfc++) {
        struct compressed *d = NULL;
        struct library_file *file = NULL;
        const struct library_doc *doc = library_get(lib.lib, rfc, LIBRARY_TXT);
        assert_int_equal(library_file_open(lib.lib, doc, &file), DI_OK);
        write_in_place(rfc);
        assert_int_equal(compressed_get_or_create(cache, doc, file, CODING_ZSTD, 3, &d), DI_IN_USE);
        assert_null(compressed_get(cache, &doc->sha256, CODING_ZSTD));
        library_file_release(file);
        library_doc_unref(doc);
    }
}

static void make_all(void *arg)
{
    _Atomic(size_t) *ready = arg;
    atomic_fetch_add(ready, 1);
    while (atomic_load(ready) < 6) /* all at once */
        ;
    for (uint32_t n = 1; n <= DOCUMENTS; n++) {
        struct compressed *d = make(n, DI_OK);
        must_decode(n, d);
        compressed_unref(d);
    }
}

TEST_CACHE(many_threads_compress_each_document_once)
{
    _Atomic(size_t) ready = 0;
    struct thread t[6];
    start(1 << 20);
    for (size_t i = 0; i < 6; i++)
        assert_int_equal(thread_start(&t[i], "rush", make_all, &ready), DI_OK);
    for (size_t i = 0; i < 6; i++)
        thread_join(&t[i]);
    assert_int_equal(compressions, DOCUMENTS);
}

static void make_large(void *arg)
{
    (void)arg;
    compressed_unref(make(LARGE, DI_OK));
}

TEST_CACHE(a_second_asker_of_2_mib_waits_for_the_compressed_text)
{
    struct thread first;
    start(8 << 20);
    holds_compressing = true; /* until the second asker waits */
    assert_int_equal(thread_start(&first, "first", make_large, NULL), DI_OK);
    WAIT_UNTIL(compressions > 0);
    is_second_asker = true;
    make_large(NULL);
    is_second_asker = false;
    thread_join(&first);
    assert_int_equal(compressions, 1);
}

TEST_GROUP(open_library, close_library)
