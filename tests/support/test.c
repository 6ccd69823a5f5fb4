/* Runs the tests that registered themselves. */
#include "test.h"

#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/system/system.h"

#include <errno.h>
#include <stdlib.h>

static struct test *tests;
static size_t count;
static CMFixtureFunction group_setup, group_teardown;

/* The compiler chooses the order of the calls, so the line decides. */
void test_add(struct test *t)
{
    struct test **at = &tests;
    while (*at != NULL && (*at)->line < t->line)
        at = &(*at)->next;
    t->next = *at;
    *at = t;
    count++;
}

void test_group(CMFixtureFunction setup, CMFixtureFunction teardown)
{
    group_setup = setup;
    group_teardown = teardown;
}

void test_needs_linux(const char *what)
{
    if (system_watches_files)
        return;
    print_message("only the back end for Linux has %s\n", what);
    skip();
}

int test_run(void)
{
    if (!timeout_read_factor())
        return 1;
    struct CMUnitTest *units = calloc(count + 1, sizeof(*units));
    size_t n = 0;
    if (units == NULL || setenv("P2PDI_DISCOVER", "no", 1) != 0) /* for programs that tests start */
        return 1;
    for (const struct test *t = tests; t != NULL; t = t->next)
        units[n++] = t->unit;
    int failed = _cmocka_run_group_tests(program_invocation_short_name, units, n, group_setup,
                                         group_teardown);
    free(units);
    return failed;
}
