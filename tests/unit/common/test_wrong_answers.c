/* Which wrong answers get a warning. */
#include "../../support/test.h"

#include "p2pdi/common/base/log.h"
#include "p2pdi/common/client/bad_response.h"

#include <string.h>

static size_t lines;
static bool has_told_of_limit;

static void count_line(void *arg, enum log_level level, const char *line)
{
    (void)arg;
    (void)level;
    lines++;
    has_told_of_limit = strstr(line, "further errors") != NULL;
}

static bool warns(uint16_t port, const char *reason)
{
    const struct addr from = addr_ipv4(127, 0, 0, 1, port);

    lines = 0;
    log_set_sink(count_line, NULL);
    assert_int_equal(warn_bad_response(&from, "%s", reason), DI_PROTOCOL);
    log_set_sink(NULL, NULL);
    return lines > 0;
}

TEST(each_reason_is_told_once_for_each_address)
{
    assert_true(warns(2001, "RFC 9: the field SHA-256 is missing"));
    assert_true(warns(2001, "RFC 9: the field Content-Length is missing"));
    assert_false(warns(2001, "RFC 9: the field SHA-256 is missing"));
    assert_false(warns(2001, "RFC 8609: the field SHA-256 is missing"));
    assert_true(warns(2002, "RFC 9: the field SHA-256 is missing"));
}

TEST(one_address_cannot_fill_the_log)
{
    char reason[BAD_RESPONSE_WARNINGS_MAX + 1] = "";

    for (size_t i = 0; i < BAD_RESPONSE_WARNINGS_MAX; i++) {
        reason[i] = 'x';
        assert_true(warns(2003, reason));
    }
    assert_true(has_told_of_limit);
    assert_false(warns(2003, "one more"));
    assert_true(warns(2004, "one more"));
    assert_false(has_told_of_limit);
}
