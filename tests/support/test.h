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

#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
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

/*
 * Unlike cmocka's, this prints both expressions, and numbers in decimal. If the expected value is
 * written as DI_..., it prints the name and the text of the error that came.
 */
#undef assert_int_equal
#define assert_int_equal(got, wanted)                                                              \
    test_same_number((intmax_t)(got), (intmax_t)(wanted), #got, #wanted, __FILE__, __LINE__)
void test_same_number(intmax_t got, intmax_t wanted, const char *got_text, const char *wanted_text,
                      const char *file, int line);

/* Tries the condition each millisecond, and fails the test if it stays false. The test's thread. */
#define WAIT_UNTIL(condition)                                                                      \
    for (const int64_t deadline_us_ = test_deadline_us(); !(condition);)                           \
    test_nap_until(deadline_us_, #condition, __FILE__, __LINE__)
/* Returns when a wait that begins now counts as a hang, by the real monotonic clock. */
int64_t test_deadline_us(void);
void test_nap_until(int64_t deadline_us, const char *condition, const char *file, int line);
/* Waits for the semaphore, and fails the test if nobody posts it. */
void test_await_post(sem_t *semaphore);

struct test {
    struct CMUnitTest unit;
    int line;
    struct test *next;
};

void test_add(struct test *t);
/* Runs the tests, or those whose names match the pattern in CASE. Returns how many have failed. */
int test_run(void);
/* Runs before the first test and after the last one; either may be NULL. */
void test_group(CMFixtureFunction setup, CMFixtureFunction teardown);

/* Makes an abort print the callers' addresses, which tests/run turns into lines. */
void test_trace_aborts(void);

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
