/* Keys as text. The example was computed by a script of its own, from PROTOCOL.md. */
#include "../../support/test.h"

#include "p2pdi/common/base/key.h"

#include <string.h>

#define EXAMPLE "000G-40R4-0M30-E209-185G-R38E-1WNR" /* the bytes 0 to 15 */
#define EXAMPLE_NAME "ee4fde83"

static char why[KEY_WHY_SIZE];

static enum di_err parse(const char *text, struct key_list *out)
{
    return key_list_parse(slice_of(text), out, why);
}

TEST(a_key_is_read_however_it_was_typed)
{
    static const char *const typed[] = {
        EXAMPLE,
        "000g40r40m30e209185gr38e1wnr",
        "# our team\n\n " EXAMPLE "  # a comment\r\n" EXAMPLE "\n",
        "oooG 4oR4 oM3o E2o9 l85G R38E lWNR",
        "000G\u201340R4\u20130M30\u2013E209\u2013185G\u2013R38E\u20131WNR",
    };
    struct key_list list;
    char text[KEY_TEXT_SIZE];

    for (size_t i = 0; i < sizeof(typed) / sizeof(typed[0]); i++) {
        assert_int_equal(parse(typed[i], &list), DI_OK);
        assert_int_equal(list.count, 1);
        assert_string_equal(list.key[0].name, EXAMPLE_NAME);
        for (size_t at = 0; at < 16; at++)
            assert_int_equal(list.key[0].byte[at], at);
        key_format(&list.key[0], text);
        assert_string_equal(text, EXAMPLE);
    }
}

TEST(any_wrong_character_and_any_two_swapped_ones_are_found)
{
    struct key_list list;

    for (size_t at = 0; at < strlen(EXAMPLE); at++) {
        if (EXAMPLE[at] == '-')
            continue;
        for (const char *c = "0123456789ABCDEFGHJKMNPQRSTVWXYZU?"; *c != '\0'; c++) {
            char text[] = EXAMPLE;

            text[at] = *c;
            assert_int_equal(parse(text, &list), *c == EXAMPLE[at] ? DI_OK : DI_INVALID);
        }
        for (size_t other = 0; other < at; other++) {
            char text[] = EXAMPLE;

            text[at] = EXAMPLE[other];
            text[other] = EXAMPLE[at];
            if (text[at] != '-' && text[at] != text[other])
                assert_int_equal(parse(text, &list), DI_INVALID);
        }
    }
}

TEST(what_is_wrong_is_said)
{
    static const char *const cases[][2] = {
        {"", "no key"},
        {"# only this\n", "no key"},
        {"ABCD-EFGH", "too short"},
        {EXAMPLE "0", "too long (a key has 28"},
        {EXAMPLE "\nkey = 1\n", "line 2: it contains a character"},
    };
    struct key_list list;

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(parse(cases[i][0], &list), DI_INVALID);
        assert_non_null(strstr(why, cases[i][1]));
    }
}

TEST(four_keys_keep_their_order_and_a_fifth_is_refused)
{
    struct key_list made = {.count = KEYS_MAX}, list;
    struct buf text;

    for (size_t i = 0; i < KEYS_MAX; i++)
        assert_int_equal(key_generate(&made.key[i]), DI_OK);
    buf_init(&text, KEY_FILE_MAX);
    key_list_format(&made, &text);
    assert_int_equal(key_list_parse((struct slice){buf_bytes(&text), text.len}, &list, why), DI_OK);
    assert_memory_equal(list.key, made.key, sizeof(made.key));
    buf_append_str(&text, EXAMPLE);
    assert_int_equal(key_list_parse((struct slice){buf_bytes(&text), text.len}, &list, why),
                     DI_INVALID);
    buf_fini(&text);
}
