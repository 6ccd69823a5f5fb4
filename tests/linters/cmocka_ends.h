/* Tells clang-tidy that a test ends where it fails or is skipped. cmocka 1.1.5 does not say so. */
#include "../support/test.h"

[[noreturn]] void test_ends(void);

#undef fail
#undef skip
#undef assert_true
#undef assert_false
#undef assert_non_null
#define fail() test_ends()
#define skip() test_ends()
#define assert_true(c) ((c) ? (void)0 : test_ends())
#define assert_false(c) ((c) ? test_ends() : (void)0)
#define assert_non_null(c) ((c) != NULL ? (void)0 : test_ends())
