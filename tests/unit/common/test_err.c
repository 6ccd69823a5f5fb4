/* Texts of errors, and errno as di_err. */
#include "../../support/test.h"

#include <string.h>

#include <errno.h>

#include "p2pdi/common/base/err.h"

TEST(every_error_has_words_of_its_own)
{
    static const enum di_err all[] = {
#define X(name, text) DI_##name,
        DI_ERR_MAP(X)
#undef X
    };
    size_t count = sizeof(all) / sizeof(all[0]);

    assert_int_equal(DI_OK, 0);
    for (size_t i = 0; i < count; i++) {
        assert_true(strlen(di_err_text(all[i])) > 3);
        for (size_t k = 0; k < i; k++)
            assert_string_not_equal(di_err_text(all[i]), di_err_text(all[k]));
    }
    assert_string_equal(di_err_text((enum di_err)999), "unknown error");
}

TEST(errno_keeps_its_meaning)
{
    assert_int_equal(di_err_from_errno(ENOSPC), DI_NO_SPACE);
    assert_int_equal(di_err_from_errno(EISDIR), DI_DIRECTORY);
    assert_int_equal(di_err_from_errno(EACCES), DI_ACCESS);
    assert_int_equal(di_err_from_errno(EROFS), DI_READ_ONLY);
    assert_int_equal(di_err_from_errno(ECONNREFUSED), DI_REFUSED);
    assert_int_equal(di_err_from_errno(EADDRINUSE), DI_IN_USE);
    assert_int_equal(di_err_from_errno(ENOENT), DI_NOT_FOUND);
    assert_int_equal(di_err_from_errno(EMFILE), DI_LIMIT);
    assert_int_equal(di_err_from_errno(EPIPE), DI_CLOSED);
    assert_int_equal(di_err_from_errno(EIO), DI_IO);
    assert_int_equal(di_err_from_errno(123456), DI_IO);
}
