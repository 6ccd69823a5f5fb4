/* Text files of other systems: which encodings and line ends are read. */
#include "../../support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "p2pdi/common/base/text_file.h"

#define BYTES(literal) {(literal), sizeof(literal) - 1}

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
    {"a mark alone", BYTES("\xef\xbb\xbf"), ""},
    {"a joiner, a selector and an accent", BYTES("\xe2\x80\x8d\xef\xb8\x8fo\xcc\x88"),
     "\xe2\x80\x8d\xef\xb8\x8fo\xcc\x88"},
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

TEST(other_encodings_are_refused)
{
    const struct slice others[] = {BYTES("\xe4\n"),      BYTES("\xff\xfeo\0"),
                                   BYTES("\xfe\xff\0o"), BYTES("a\0\n\0"),
                                   BYTES("\0a\0\n"),     BYTES("\0\0\xfe\xff\0\0\0o")};

    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        char *text = NULL;

        assert_int_equal(text_decode(others[i], &text), DI_INVALID);
        assert_null(text);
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
