/* Reading the files of listed documents, while other programs change them. */
#include "../../support/test.h"

#include "../store_help.h"

#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/sha256.h"
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

static char dir[256], state_dir[256];
static struct help_library h;

static int make_dirs(void **state)
{
    (void)state;
    help_make_dir(dir, "lib");
    help_make_dir(state_dir, "state");
    log_set_level(LOG_ERROR);
    return 0;
}

static void path_of(char out[512], const char *name)
{
    (void)snprintf(out, 512, "%s/%s", dir, name);
}

static void assert_file(const struct library_doc *d, const char *text)
{
    struct library_file *f = NULL;
    char bytes[256];
    assert_int_equal(library_file_open(h.lib, d, &f), DI_OK);
    assert_int_equal(d->size_bytes, strlen(text));
    assert_true(library_file_read(f, 0, bytes, strlen(text)));
    assert_memory_equal(bytes, text, strlen(text));
    if (library_file_bytes(f) != NULL)
        assert_memory_equal(library_file_bytes(f), text, strlen(text));
    library_file_release(f);
}

static bool is_in_memory(const struct library_doc *d)
{
    struct library_file *f = NULL;
    assert_int_equal(library_file_open(h.lib, d, &f), DI_OK);
    bool there = library_file_bytes(f) != NULL;
    library_file_release(f);
    return there;
}

TEST_WITH(small_documents_are_kept_in_memory_when_asked_for_often, make_dirs, NULL)
{
    static char large[65537];
    memset(large, 'x', sizeof large);
    help_write_text(dir, "rfc1.txt", "small");
    help_write_file(dir, "rfc2.txt", large, sizeof large);
    help_library_open(&h, dir, state_dir);
    const struct library_doc *small_doc = help_get(&h, 1), *large_doc = help_get(&h, 2);
    assert_false(is_in_memory(small_doc));
    assert_false(is_in_memory(small_doc));
    for (int i = 0; i < 100; i++)
        (void)is_in_memory(small_doc);
    assert_true(is_in_memory(small_doc));
    for (int i = 0; i < 100; i++)
        assert_false(is_in_memory(large_doc));
    assert_file(small_doc, "small");
    library_doc_unref(small_doc);
    library_doc_unref(large_doc);
    help_library_close(&h);
}

TEST_WITH(an_open_file_can_be_read_after_its_replacement_and_after_closing, make_dirs, NULL)
{
    struct library_file *f = NULL;
    char bytes[16];
    help_write_text(dir, "rfc1.txt", "old");
    help_library_open(&h, dir, state_dir);
    const struct library_doc *old = help_get(&h, 1);
    assert_int_equal(library_file_open(h.lib, old, &f), DI_OK);
    assert_int_equal(help_publish(h.lib, 1, "newer", 5, ""), DI_OK);
    help_assert_listed(&h, 1, "newer");
    struct library_file *again = NULL;
    assert_int_equal(library_file_open(h.lib, old, &again), DI_NOT_FOUND);
    help_library_close(&h);
    assert_true(library_file_read(f, 0, bytes, 3));
    assert_memory_equal(bytes, "old", 3);
    assert_string_equal(old->title, "RFC 1");
    library_file_release(f);
    library_doc_unref(old);
    library_doc_unref(NULL);
    library_file_release(NULL);
}

/*
 * The library learns of a change a moment later. Until then it must not serve the new file as the
 * old document.
 */
TEST_WITH(a_file_that_is_not_the_document_is_not_opened, make_dirs, NULL)
{
    struct library_file *f = NULL;
    char path[512];
    help_write_text(dir, "rfc1.txt", "old");
    help_library_open(&h, dir, state_dir);
    const struct library_doc *d = help_get(&h, 1);
    help_write_text(dir, "rfc1.txt", "something longer");
    assert_int_equal(library_file_open(h.lib, d, &f), DI_IN_USE);
    path_of(path, "rfc1.txt");
    assert_int_equal(unlink(path), 0);
    assert_int_equal(library_file_open(h.lib, d, &f), DI_NOT_FOUND);
    assert_int_equal(symlink("/etc/passwd", path), 0);
    assert_int_not_equal(library_file_open(h.lib, d, &f), DI_OK);
    library_doc_unref(d);
    help_library_close(&h);
}

/* Opens the library with one document, rfc1.txt at that path. */
static const struct library_doc *list_old_text(char path[512])
{
    path_of(path, "rfc1.txt");
    help_write_text(dir, "rfc1.txt", "old text");
    help_library_open(&h, dir, state_dir);
    return help_get(&h, 1);
}

/* rsync -t does that. */
TEST_WITH(a_write_is_noticed_though_its_time_was_set_back, make_dirs, NULL)
{
    struct library_file *held = NULL, *f = NULL;
    struct stat st;
    char path[512], other[512], bytes[8];
    const struct library_doc *d = list_old_text(path);
    assert_int_equal(library_file_open(h.lib, d, &held), DI_OK);
    path_of(other, "notes.txt");
    assert_int_equal(stat(path, &st), 0);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_int_equal(pwrite(fd, "new", 3, 0), 3);
    assert_int_equal(futimens(fd, (struct timespec[2]){st.st_atim, st.st_mtim}), 0);
    assert_false(library_file_read(held, 0, bytes, 8));
    assert_int_not_equal(library_file_open(h.lib, d, &f), DI_OK);
    assert_int_equal(rename(path, other), 0);
    assert_false(library_file_read(held, 0, bytes, 8));
    assert_int_not_equal(library_file_open(h.lib, d, &f), DI_OK);
    assert_int_equal(close(fd), 0);
    library_file_release(held);
    library_doc_unref(d);
    help_library_close(&h);
}

TEST_WITH(other_modes_links_and_times_do_not_stop_a_transfer, make_dirs, NULL)
{
    struct library_file *held = NULL;
    char path[512], other[512], bytes[8];
    const struct library_doc *d = list_old_text(path);
    assert_int_equal(library_file_open(h.lib, d, &held), DI_OK);
    path_of(other, "copy.bak");
    assert_int_equal(chmod(path, 0600), 0);
    assert_true(library_file_read(held, 0, bytes, 8));
    assert_int_equal(link(path, other), 0);
    assert_true(library_file_read(held, 0, bytes, 8));
    assert_int_equal(utimensat(AT_FDCWD, path, NULL, 0), 0);
    assert_true(library_file_read(held, 0, bytes, 8));
    assert_int_equal(unlink(path), 0);
    assert_true(library_file_read(held, 0, bytes, 8));
    assert_memory_equal(bytes, "old text", 8);
    library_file_release(held);
    library_doc_unref(d);
    help_library_close(&h);
}

/* The kernel updates the file's times at the first store only. */
TEST_WITH(a_document_that_is_mapped_for_writing_is_not_hashed, make_dirs, NULL)
{
    test_needs_linux("leases");
    struct library_file *f = NULL;
    char path[512];
    const struct library_doc *d = list_old_text(path);
    size_t at = help_event_count(&h);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    char *text = mmap(NULL, 8, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    assert_ptr_not_equal(text, MAP_FAILED);
    assert_int_equal(close(fd), 0);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    bool told = fcntl(fd, F_SETLEASE, F_RDLCK) != 0 && errno == EAGAIN;
    assert_int_equal(close(fd), 0);
    if (!told) {
        print_message("this file system does not tell who writes\n");
        assert_int_equal(munmap(text, 8), 0);
        library_doc_unref(d);
        help_library_close(&h);
        skip();
    }
    text[0] = 'O';
    assert_int_equal(library_file_open(h.lib, d, &f), DI_IN_USE);
    assert_int_equal(chmod(path, 0600), 0); /* makes the library look */
    help_write_text(dir, "rfc2.txt", "looked at behind it");
    (void)help_wait_event(&h, HELP_ADDED, 2, at);
    text[1] = 'L';
    assert_int_equal(library_file_open(h.lib, d, &f), DI_IN_USE);
    assert_int_equal(munmap(text, 8), 0);
    (void)help_wait_event(&h, HELP_ADDED, 1, at);
    help_assert_listed(&h, 1, "OLd text");
    library_doc_unref(d);
    help_library_close(&h);
}

/* ---- many threads --------------------------------------------------------------------------- */

static atomic_bool readers_stop;
static atomic_uint reads;

/* Checks that each document that it finds is complete. */
static void *read_again_and_again(void *arg)
{
    (void)arg;
    char bytes[64];
    for (uint32_t i = 0; !readers_stop; i++) {
        const struct library_doc *d = library_get(h.lib, 1 + i % 4, LIBRARY_TXT);
        struct library_file *f = NULL;
        if (d == NULL)
            continue;
        if (library_file_open(h.lib, d, &f) == DI_OK) {
            struct sha256 digest;
            size_t n = (size_t)d->size_bytes;
            const void *kept = library_file_bytes(f);
            if (!library_file_read(f, 0, bytes, n))
                abort();
            sha256_of(bytes, n, &digest);
            if (!sha256_equal(&digest, &d->sha256) || (kept != NULL && memcmp(kept, bytes, n) != 0))
                abort();
            library_file_release(f);
            (void)atomic_fetch_add(&reads, 1);
        }
        library_doc_unref(d);
    }
    return NULL;
}

TEST_WITH(readers_see_whole_documents_while_they_are_replaced, make_dirs, NULL)
{
    pthread_t thread[4];
    readers_stop = false;
    reads = 0;
    help_library_open(&h, dir, state_dir);
    for (int i = 0; i < 4; i++)
        assert_int_equal(pthread_create(&thread[i], NULL, read_again_and_again, NULL), 0);
    for (unsigned i = 0; i < 200 || reads < 100; i++) {
        char text[64];
        int n = snprintf(text, sizeof text, "edition %u of %u", i, i % 4);
        assert_int_equal(help_publish(h.lib, 1 + i % 4, text, (size_t)n, ""), DI_OK);
    }
    readers_stop = true;
    for (int i = 0; i < 4; i++)
        assert_int_equal(pthread_join(thread[i], NULL), 0);
    help_library_close(&h);
}
