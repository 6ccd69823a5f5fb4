/* Runs the tests that registered themselves. */
#include "test.h"

#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/system/system.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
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

static void list_functions(const char *pattern)
{
    printf("FAILED: no function matches CASE=%s. There are:\n", pattern);
    for (const struct test *t = tests; t != NULL; t = t->next)
        printf("  %s\n", t->unit.name);
}

int test_run(void)
{
    if (!timeout_read_factor())
        return 1;
    (void)setvbuf(stdout, NULL, _IOLBF, 0); /* a failure aborts, which would lose buffered lines */
    test_trace_aborts();
    struct CMUnitTest *units = calloc(count + 1, sizeof(*units));
    size_t n = 0;
    if (units == NULL || setenv("P2PDI_DISCOVER", "no", 1) != 0) /* for programs that tests start */
        return 1;
    const char *pattern = getenv("CASE");
    if (pattern == NULL || pattern[0] == '\0')
        pattern = "*";
    for (const struct test *t = tests; t != NULL; t = t->next)
        if (fnmatch(pattern, t->unit.name, 0) == 0)
            units[n++] = t->unit;
    int failed = 1;
    if (n > 0)
        failed = _cmocka_run_group_tests(program_invocation_short_name, units, n, group_setup,
                                         group_teardown);
    else
        list_functions(pattern);
    free(units);
    return failed;
}
