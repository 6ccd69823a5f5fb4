/*
 * What each cmocka test begins with. A test registers itself, so a file is a list of these:
 *
 *     TEST(a_buffer_grows)
 *     {
 *         ...
 *     }
 *
 * The program runs them in the order of the file. One that needs a main of its own ends it with
 * test_run().
 */
#ifndef P2PDI_TESTS_SUPPORT_TEST_H
#define P2PDI_TESTS_SUPPORT_TEST_H

#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* Only this file includes cmocka.h. Version 2 has a stop() of its own, and deprecates assert_in_range. */
#undef stop
#ifdef assert_uint_in_range
#undef assert_in_range
#define assert_in_range(value, low, high)                                                          \
    _assert_uint_in_range((uintmax_t)(value), (uintmax_t)(low), (uintmax_t)(high), __FILE__,       \
                          __LINE__)
#endif

struct test {
    struct CMUnitTest unit;
    int line;
    struct test *next;
};

void test_add(struct test *t);
/* The number of tests that failed. */
int test_run(void);
/* Runs before the first test and after the last one; either may be NULL. */
void test_group(CMFixtureFunction setup, CMFixtureFunction teardown);

/* Skips the test with SYSTEM=posix, and says what it would need. */
void test_needs_linux(const char *what);

/* A test whose fixtures (either may be NULL) run before and after it. */
#define TEST_WITH(name, setup, teardown)                                                           \
    static void name(void **state);                                                                \
    __attribute__((constructor)) static void add_##name(void)                                      \
    {                                                                                              \
        static struct test self_ = {{#name, name, setup, teardown, NULL}, __LINE__, NULL};         \
        test_add(&self_);                                                                          \
    }                                                                                              \
    static void name(void **state __attribute__((unused)))
#define TEST(name) TEST_WITH(name, NULL, NULL)

#define TEST_GROUP(setup, teardown)                                                                \
    __attribute__((constructor)) static void add_group(void)                                       \
    {                                                                                              \
        test_group(setup, teardown);                                                               \
    }

#endif
