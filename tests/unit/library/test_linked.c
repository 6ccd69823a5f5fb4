/* Links in the library are followed to RFCs, and to nothing else. */
#include "../../support/test.h"

#include "../store_help.h"

#include "p2pdi/common/base/log.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DOCUMENT_BYTES 3000

static char dir[256], other[256], state_dir[256];
static struct help_library h;

static int make_dirs(void **state)
{
    (void)state;
    help_make_dir(dir, "lib");
    help_make_dir(other, "other");
    help_make_dir(state_dir, "state");
    log_set_level(LOG_ERROR);
    return 0;
}

static void path_of(char out[600], const char *in, const char *name)
{
    (void)snprintf(out, 600, "%s/%s", in, name);
}

/* Writes a document into the other directory. */
static void write_rfc(const char *name, uint32_t rfc)
{
    size_t len = 0;
    char *doc = help_document(rfc, "The Title", 1, DOCUMENT_BYTES, &len);
    help_write_file(other, name, doc, len);
    free(doc);
}

/* Makes a link in the library. */
static void make_link(const char *name, const char *target)
{
    char path[600];
    path_of(path, dir, name);
    assert_int_equal(symlink(target, path), 0);
}

static void link_to_other(const char *name, const char *target)
{
    char path[600];
    path_of(path, other, target);
    make_link(name, path);
}

TEST_WITH(links_are_followed_to_rfcs_and_to_nothing_else, make_dirs, NULL)
{
    char path[600];
    write_rfc("a document", 1);
    link_to_other("rfc1.txt", "a document");
    link_to_other("RFC 2.txt", "a document"); /* it is RFC 1 */
    help_write_text(other, "rfc3.txt", "a private text with a good name");
    link_to_other("rfc3.txt", "rfc3.txt");
    help_write_text(other, "rfc4.pdf", "%PDF-1.4 private");
    link_to_other("rfc4.pdf", "rfc4.pdf");
    make_link("rfc5.txt", "/etc/shadow");
    make_link("rfc6.txt", "rfc6.txt");
    make_link("rfc7.txt", "nowhere");
    make_link("rfc8.txt", "/dev/zero");
    make_link("rfc9.txt", ".");
    path_of(path, other, "fifo");
    assert_int_equal(mkfifo(path, 0600), 0);
    link_to_other("rfc10.txt", "fifo");
    make_link("rfc11.txt", "/proc/self/environ");
    write_rfc("rfc12.txt", 12);
    make_link("more", other);
    make_link("loop", ".");
    help_write_text(dir, "rfc13.txt", "a file");
    help_library_open(&h, dir, state_dir);
    const struct library_doc *d = help_get(&h, 1);
    assert_string_equal(d->title, "The Title");
    library_doc_unref(d);
    help_assert_listed(&h, 13, "a file");
    assert_int_equal(library_count(h.lib), 2);
    help_library_close(&h);
}

/* ---- a link that changes all the time ------------------------------------------------------- */

static atomic_bool stop;

/* Each link takes the place of the one before it at once. */
static void *exchange_links(void *arg)
{
    static const char *const targets[] = {"public", "private"};
    char new_link[600], link_path[600], target[600];
    (void)arg;
    path_of(new_link, other, "new link");
    path_of(link_path, dir, "rfc1.txt");
    for (int i = 0; !atomic_load(&stop); i++) {
        path_of(target, other, targets[i % 2]);
        if (symlink(target, new_link) != 0 || rename(new_link, link_path) != 0)
            abort();
    }
    return NULL;
}

TEST_WITH(a_link_that_changes_never_gives_a_private_file, make_dirs, NULL)
{
    char path[600], text[DOCUMENT_BYTES + 1] = "", private_text[DOCUMENT_BYTES];
    struct stat st;
    pthread_t thread;
    memset(private_text, 'p', sizeof private_text);
    write_rfc("public", 1);
    help_write_file(other, "private", private_text, sizeof private_text);
    /* Both have the same size and date. */
    path_of(path, other, "public");
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_size, DOCUMENT_BYTES);
    path_of(path, other, "private");
    const struct timespec times[2] = {st.st_atim, st.st_mtim};
    assert_int_equal(utimensat(AT_FDCWD, path, times, 0), 0);
    link_to_other("rfc1.txt", "public");
    help_library_open(&h, dir, state_dir);

    atomic_store(&stop, false);
    assert_int_equal(pthread_create(&thread, NULL, exchange_links, NULL), 0);
    /* Each scan that meets the private file takes the document off the list until the next one. */
    size_t reads = 0;
    for (int i = 0; i < 20000 || reads == 0; i++) {
        struct library_file *f = NULL;
        const struct library_doc *d = library_get(h.lib, 1, LIBRARY_TXT);
        if (d == NULL || library_file_open(h.lib, d, &f) != DI_OK) {
            library_doc_unref(d);
            continue;
        }
        if (library_file_read(f, 0, text, DOCUMENT_BYTES)) {
            reads++;
            if (strstr(text, "Request for Comments: 1") == NULL)
                fail_msg("a private file was read");
        }
        library_file_release(f);
        library_doc_unref(d);
    }
    atomic_store(&stop, true);
    assert_int_equal(pthread_join(thread, NULL), 0);
    help_library_close(&h);
}
