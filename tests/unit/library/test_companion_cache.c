/* A scan parses only the companions that the cache does not know by their hash. */
#include "../../support/test.h"

#include "../store_help.h"

#include "p2pdi/library/companion/companions.h"

#include <fcntl.h>
#include <unistd.h>

#define ERRATUM "{\"errata_id\":\"7\",\"doc-id\":\"RFC1\",\"errata_status_code\":\"Verified\"}"
#define ENTRY(rfc) rfc " A Title. A. Author. May 2019. (Format: TXT) (Status: UNKNOWN)\n\n"
#define INDEX(month) "(CREATED ON: " month "/02/2020.)\n\n" ENTRY("8602") ENTRY("8601")

static unsigned parse_count;

/* ld: -Wl,--wrap=companion_parse_edition */
/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
typeof(companion_parse_edition) __real_companion_parse_edition, __wrap_companion_parse_edition;
const char *__wrap_companion_parse_edition(enum companion c, struct slice bytes, int64_t now_s,
                                           struct companion_edition *out)
{
    parse_count++;
    return __real_companion_parse_edition(c, bytes, now_s, out);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static int open_with_file(const char *name, const char *text)
{
    char dir[256];
    help_make_dir(dir, "library");
    help_write_text(dir, name, text);
    return open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

TEST(only_an_equal_file_of_the_same_name_is_not_parsed)
{
    static const struct {
        const char *name, *text;
        unsigned parse_count;
        uint64_t entry_count;
    } rows[] = {
        {"errata.json", "[" ERRATUM "]", 0, 1},
        {"errata.json", "[" ERRATUM "," ERRATUM "]", 1, 1},
        {"rfc-index.txt", "[" ERRATUM "]", 1, 0},
        {"errata.json", "[" ERRATUM "]", 0, 1}, /* the scans have not changed the cache */
    };
    char state_dir[256];
    help_make_dir(state_dir, "state");
    int fd = open_with_file(rows[0].name, rows[0].text);
    companions_update_cache(fd, state_dir);
    (void)close(fd);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct companion_file files[COMPANION_COUNT];
        fd = open_with_file(rows[i].name, rows[i].text);
        parse_count = 0;
        assert_int_equal(companions_scan_once(fd, state_dir, files), DI_OK);
        assert_int_equal(parse_count, rows[i].parse_count);
        assert_int_equal(files[COMPANION_INDEX].edition.entry_count +
                             files[COMPANION_ERRATA].edition.entry_count,
                         rows[i].entry_count);
        (void)close(fd);
    }
}

TEST(an_index_that_was_saved_twice_counts_each_rfc_once)
{
    struct companion_edition old, later;
    assert_null(
        companion_parse_edition(COMPANION_INDEX, SLICE(INDEX("01") INDEX("01")), INT32_MAX, &old));
    assert_null(companion_parse_edition(COMPANION_INDEX, SLICE(INDEX("02")), INT32_MAX, &later));
    assert_int_equal(old.entry_count, 2);
    assert_true(companion_is_newer(later, old));
}
