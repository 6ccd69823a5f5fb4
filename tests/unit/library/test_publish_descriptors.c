/* Open parts and parts that wait for the disk must fit within a low limit on file descriptors. */
#include "../../support/test.h"

#include "../store_help.h"
#include <stdatomic.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define TEXT "the text that was verified\n"
#define DESCRIPTORS 64
#define DESCRIPTORS_IN_USE 40 /* a peer's sockets, pipes and state files */
#define DOCUMENTS 100

static atomic_uint published_count;

static void count_published(void *arg, enum di_err err, const char *kept)
{
    (void)arg, (void)kept;
    if (err == DI_OK)
        published_count++;
}

static struct library_part *open_part(struct library *lib, uint32_t rfc)
{
    struct library_part *part = NULL;
    struct sha256 digest;
    uint64_t stored_bytes = 0;
    sha256_of(TEXT, strlen(TEXT), &digest);
    assert_int_equal(library_part_open(lib, rfc, &digest, strlen(TEXT), &part, &stored_bytes),
                     DI_OK);
    return part;
}

/* One downloader's holder has stalled, while another downloader keeps using its first part. */
TEST(stalled_and_queued_parts_fit_beside_the_other_descriptors)
{
    char dir[256], state_dir[256];
    struct help_library h;
    struct library_part *stalled[DESCRIPTORS];
    unsigned stalled_count = 0;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){DESCRIPTORS, DESCRIPTORS}), 0);
    help_make_dir(dir, "lib");
    help_make_dir(state_dir, "state");
    help_library_open(&h, dir, state_dir);
    for (int fd = 0; fd < DESCRIPTORS_IN_USE - 1;) {
        fd = dup(STDERR_FILENO);
        assert_true(fd >= 0);
    }

    for (; stalled_count < DESCRIPTORS && library_can_open_part(h.lib); stalled_count++)
        stalled[stalled_count] = open_part(h.lib, 1000 + stalled_count);
    assert_true(stalled_count < DESCRIPTORS);

    for (unsigned rfc = 1; rfc <= DOCUMENTS; rfc++) {
        struct library_part *part = open_part(h.lib, rfc);
        assert_int_equal(library_part_append(part, TEXT, strlen(TEXT)), DI_OK);
        assert_int_equal(library_part_verify(part), DI_OK);
        library_publish(h.lib, part, "", count_published, NULL);
    }

    while (stalled_count > 0)
        library_part_discard(stalled[--stalled_count]);
    help_library_close(&h);
    assert_int_equal(published_count, DOCUMENTS);
}
