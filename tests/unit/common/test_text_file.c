/* Text files of other systems: which encodings and line ends are read, also piece by piece. */
#include "../../support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "p2pdi/common/base/text_file.h"

#define BYTES(literal)                                                                             \
    {                                                                                              \
        (literal), sizeof(literal) - 1                                                             \
    }

static const struct {
    const char *what;
    struct slice bytes;
    const char *text;
} files[] = {
    {"empty", BYTES(""), ""},
    {"one byte", BYTES("a"), "a"},
    {"LF", BYTES("a\nb\n"), "a\nb\n"},
    {"CR LF", BYTES("a\r\n\r\nb\r\n"), "a\n\nb\n"},
    {"CR", BYTES("a\r\rb"), "a\n\nb"},
    {"UTF-8 with a mark", BYTES("\xef\xbb\xbf\xc3\xa4\n"), "\xc3\xa4\n"},
    {"Latin-1", BYTES("\xe4\n"), "\xe4\n"},
    {"a mark alone", BYTES("\xff\xfe"), ""},
    {"UTF-16 LE", BYTES("\xff\xfe\xe4\0\r\0\n\0\xac\x20"), "\xc3\xa4\n\xe2\x82\xac"},
    {"UTF-16 BE", BYTES("\xfe\xff\0\xe4\0\r\0\n\x20\xac"), "\xc3\xa4\n\xe2\x82\xac"},
    {"UTF-16 LE without a mark", BYTES("a\0\n\0"), "a\n"},
    {"UTF-16 BE without a mark", BYTES("\0a\0\n"), "a\n"},
    {"a pair of UTF-16", BYTES("\xff\xfe\x3d\xd8\0\xde!\0"), "\xf0\x9f\x98\x80!"},
    {"half a pair", BYTES("\xff\xfe\x3d\xd8!\0\0\xde\x3d\xd8"),
     "\xef\xbf\xbd!\xef\xbf\xbd\xef\xbf\xbd"},
};
#define FILES (sizeof(files) / sizeof(files[0]))

TEST(files_of_all_editors_are_read)
{
    char name[] = "./test_text_file.XXXXXX";
    int fd = mkstemp(name);

    assert_true(fd >= 0);
    for (size_t i = 0; i < FILES; i++) {
        char *text = NULL;
        FILE *f = fopen(name, "w");

        assert_non_null(f);
        assert_int_equal(fwrite(files[i].bytes.p, 1, files[i].bytes.n, f), files[i].bytes.n);
        fclose(f);
        assert_int_equal(text_file_read(name, 100, &text), DI_OK);
        if (strcmp(text, files[i].text) != 0)
            fail_msg("%s: read as '%s'", files[i].what, text);
        free(text);
    }
    close(fd);
    unlink(name);
}

TEST(a_text_may_come_in_pieces)
{
    for (size_t i = 0; i < FILES; i++) {
        struct text_decoder d = {0};
        struct slice all = files[i].bytes;
        struct buf out;
        size_t taken = 0;

        buf_init(&out, 100);
        for (size_t end = 1; end <= all.n; end++)
            taken +=
                text_decode(&d, (struct slice){all.p + taken, end - taken}, end == all.n, &out);
        assert_int_equal(taken, all.n);
        if (!slice_equal((struct slice){buf_bytes(&out), out.len}, slice_of(files[i].text)))
            fail_msg("%s: read as '%.*s'", files[i].what, (int)out.len, buf_bytes(&out));
        buf_fini(&out);
    }
}

TEST(what_is_no_text_is_refused)
{
    char *text = NULL;

    assert_int_equal(text_file_read("no-such-file", 100, &text), DI_NOT_FOUND);
    assert_int_equal(text_file_read(".", 100, &text), DI_DIRECTORY);
    assert_int_equal(text_file_read("/proc/self/exe", 100, &text), DI_LIMIT);
    assert_int_equal(text_file_read("/proc/self/environ", 1 << 20, &text), DI_INVALID);
    assert_null(text);
}
