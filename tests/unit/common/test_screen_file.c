/* The file in which the dashboards keep how the user left them. */
#include "../../support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "p2pdi/common/state/dashboard_file.h"

static char root[] = ".";
#define FILE_NAME "screen"

/* Goes to the test's own directory, without a file from the test before. */
static void begin(void)
{
    const char *tmp = getenv("TMPDIR");

    assert_int_equal(chdir(tmp != NULL ? tmp : "/tmp"), 0);
    (void)unlink(FILE_NAME);
}

static void write_file(const char *bytes, size_t len)
{
    FILE *f = fopen(FILE_NAME, "w");

    assert_non_null(f);
    assert_int_equal(fwrite(bytes, 1, len, f), len);
    assert_int_equal(fclose(f), 0);
}

/* The value of a setting; "" if there is none. */
static const char *value_of(const char *name)
{
    static char value[200];
    char *text = NULL;

    assert_int_equal(dashboard_file_read(root, &text), DI_OK);
    struct slice rest = slice_of(text), key, set;

    value[0] = '\0';
    while (dashboard_file_next_setting(&rest, &key, &set))
        if (slice_equal(key, slice_of(name)))
            snprintf(value, sizeof(value), "%.*s", (int)set.n, set.p);
    free(text);
    return value;
}

TEST(a_change_leaves_the_other_lines_as_they_are)
{
    begin();
    assert_int_equal(dashboard_file_set(root, "index.filter", " a = b "), DI_OK);
    assert_int_equal(dashboard_file_set(root, "theme", "light"), DI_OK);
    assert_int_equal(dashboard_file_set(root, "theme", "plain"), DI_OK);
    assert_string_equal(value_of("index.filter"), " a = b ");
    assert_string_equal(value_of("theme"), "plain");
    assert_int_equal(dashboard_file_set(root, "theme", ""), DI_OK);
    assert_string_equal(value_of("theme"), "");
    assert_string_equal(value_of("index.filter"), " a = b ");
}

TEST(a_damaged_file_is_recognised_and_replaced)
{
    static const struct {
        const char *bytes;
        size_t len;
    } damaged[] = {{"", 0}, {"theme = li", 10}, {"garbage\n", 8}, {"theme = a\0b\n", 12}};
    char *text = NULL;

    begin();
    assert_int_equal(dashboard_file_read(root, &text), DI_NOT_FOUND);
    for (size_t i = 0; i < sizeof(damaged) / sizeof(damaged[0]); i++) {
        write_file(damaged[i].bytes, damaged[i].len);
        assert_int_equal(dashboard_file_read(root, &text), DI_CORRUPT);
        assert_null(text);
        assert_int_equal(dashboard_file_set(root, "theme", "light"), DI_OK);
        assert_string_equal(value_of("theme"), "light");
    }
}

TEST(a_stored_file_is_read)
{
    static const char stored[] = "peers.order = Peer reversed\ntheme = light\n";

    begin();
    write_file(stored, sizeof(stored) - 1);
    assert_string_equal(value_of("peers.order"), "Peer reversed");
    assert_string_equal(value_of("theme"), "light");
}
