/*
 * Another program changes a published file after it was renamed, and before the library lists it.
 */
/* ld: -Wl,--wrap=fsync */
#include "../../support/test.h"

#include "../store_help.h"
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TEXT "the text that was verified\n"
#define OTHER "the text of somebody else.\n" /* as long */

static char dir[256], state_dir[256];
static struct help_library h;

/*
 * Called with rfc7.txt before the directory is synced. The file has its name, and the library does
 * not know yet.
 */
static void (*_Atomic touch)(const char *path);

int __real_fsync(int fd);
int __wrap_fsync(int fd);

int __wrap_fsync(int fd)
{
    struct stat st;
    char path[300];
    void (*now)(const char *path) = NULL;
    if (fstat(fd, &st) == 0 && S_ISDIR(st.st_mode) && faccessat(fd, "rfc7.txt", F_OK, 0) == 0)
        now = atomic_exchange(&touch, NULL);
    snprintf(path, sizeof(path), "%s/rfc7.txt", dir);
    if (now != NULL)
        now(path);
    return __real_fsync(fd);
}

static int open_library(void **state)
{
    (void)state;
    help_make_dir(dir, "lib");
    help_make_dir(state_dir, "state");
    help_library_open(&h, dir, state_dir);
    return 0;
}

static int close_library(void **state)
{
    (void)state;
    help_library_close(&h);
    return 0;
}

static void publish(void (*meanwhile)(const char *path))
{
    struct library_part *p = NULL;
    struct sha256 digest;
    uint64_t have = 0;
    struct help_waiter done;
    help_waiter_init(&done);
    sha256_of(TEXT, strlen(TEXT), &digest);
    assert_int_equal(library_part_open(h.lib, 7, &digest, strlen(TEXT), &p, &have), DI_OK);
    assert_int_equal(library_part_append(p, TEXT, strlen(TEXT)), DI_OK);
    assert_int_equal(library_part_verify(p), DI_OK);
    char path[300]; /* keeping a replaced file would sync the directory earlier */
    snprintf(path, sizeof(path), "%s/rfc7.txt", dir);
    (void)unlink(path);
    atomic_store(&touch, meanwhile);
    library_publish(h.lib, p, "", help_on_published, &done);
    assert_int_equal(help_wait_done(&done), DI_OK);
    assert_null(atomic_load(&touch));
}

/* Checks that rfc7.txt is listed with that text and can be opened. NULL: that it is not listed. */
static void assert_listed(const char *text)
{
    const struct library_doc *d = library_get(h.lib, 7, LIBRARY_TXT);
    struct library_file *f = NULL;
    struct sha256 digest;
    if (text == NULL) {
        assert_null(d);
        return;
    }
    assert_non_null(d);
    sha256_of(text, strlen(text), &digest);
    assert_memory_equal(&d->sha256, &digest, sizeof(digest));
    assert_int_equal(library_file_open(h.lib, d, &f), DI_OK);
    library_file_release(f);
    library_doc_unref(d);
}

/* The cached digest must not be used for another file either. */
static void open_again(void)
{
    help_library_close(&h);
    help_library_open(&h, dir, state_dir);
}

static void write_text(const char *path, const char *mode)
{
    FILE *f = fopen(path, mode);
    assert_non_null(f);
    assert_true(fputs(OTHER, f) >= 0);
    assert_int_equal(fclose(f), 0);
}

static void leave_alone(const char *path)
{
    assert_int_equal(access(path, R_OK), 0);
}

static void delete (const char *path)
{
    assert_int_equal(unlink(path), 0);
}

static void replace(const char *path)
{
    char other[310];
    snprintf(other, sizeof(other), "%s.other", path);
    write_text(other, "w");
    assert_int_equal(rename(other, path), 0);
}

static void write_in_place(const char *path)
{
    write_text(path, "r+");
}

TEST_WITH(a_published_file_that_another_program_changes_is_listed_as_it_is, open_library,
          close_library)
{
    static const struct {
        void (*meanwhile)(const char *path);
        const char *text;
    } cases[] = {{leave_alone, TEXT}, {replace, OTHER}, {write_in_place, OTHER}, {delete, NULL}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        publish(cases[i].meanwhile);
        assert_listed(cases[i].text);
        open_again();
        assert_listed(cases[i].text);
    }
}
