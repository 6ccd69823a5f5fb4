/* The line at the bottom of a screen: editing, history, completion, questions. Nothing is drawn. */

#include "../../support/test.h"

#include <ncurses.h>
#include <stdio.h>
#include <string.h>

#include "p2pdi/ui/widget/keys.h"
#include "p2pdi/ui/widget/prompt.h"

static struct prompt p;

static const char *words(void *arg, const char *before, size_t i)
{
    static const char *const verbs[] = {"get", "gather", "peers"};

    (void)arg;
    return strcmp(before, "") == 0 && i < 3 ? verbs[i] : NULL;
}

static int start(void **state)
{
    (void)state;
    prompt_init(&p, words, NULL);
    prompt_open(&p, PROMPT_COMMAND, ":");
    return 0;
}

static int stop(void **state)
{
    (void)state;
    prompt_fini(&p);
    return 0;
}

static enum prompt_outcome press(int key)
{
    return prompt_handle_key(&p, key, 0);
}

/* Types letters, and presses the keys that control characters stand for. */
static void type(const char *text)
{
    for (; *text != '\0'; text++)
        prompt_handle_key(&p, *text, *text >= ' ' && *text != 127 ? (uint32_t)*text : 0);
}

#define PROMPT_TEST(f) TEST_WITH(f, start, stop)

PROMPT_TEST(lines_are_edited_as_in_a_shell)
{
    static const struct {
        const char *typed, *text;
    } cases[] = {
        {"\001\002\004\005\006\013\025\027", ""}, /* nothing to edit */
        {"abcd\001\0061", "a1bcd"},               /* ^A start, ^F right */
        {"abcd\002\002\004", "abd"},              /* ^B left, ^D deletes */
        {"abcd\001\005e", "abcde"},               /* ^E end */
        {"abcd\002\177\010", "ad"},               /* both backspaces */
        {"abcd\002\013", "abc"},                  /* ^K the rest */
        {"abcd\002\025", "d"},                    /* ^U up to here */
        {"get one  two\027", "get one  "},        /* ^W a word */
        {"get one  \027", "get "},
    };
    static const int same[][2] = {{KEY_LEFT, KEY_CTRL('b')}, {KEY_RIGHT, KEY_CTRL('f')},
                                  {KEY_HOME, KEY_CTRL('a')}, {KEY_END, KEY_CTRL('e')},
                                  {KEY_DC, KEY_CTRL('d')},   {KEY_BACKSPACE, 127}};

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        prompt_open(&p, PROMPT_COMMAND, ":");
        type(cases[i].typed);
        assert_string_equal(p.text, cases[i].text);
    }
    for (size_t i = 0; i < sizeof(same) / sizeof(same[0]); i++) {
        char first[PROMPT_SIZE] = "";

        for (size_t k = 0; k < 2; k++) {
            prompt_open(&p, PROMPT_COMMAND, ":");
            type("abcd\002\002");
            press(same[i][k]);
            type("x");
            if (k == 0)
                snprintf(first, sizeof(first), "%s", p.text);
        }
        assert_string_equal(p.text, first);
    }
}

PROMPT_TEST(a_character_of_several_bytes_is_edited_as_one)
{
    prompt_handle_key(&p, 0x200000, 0x65e5);
    type("x\002\002a"); /* ^B left */
    assert_string_equal(p.text, "a\u65e5x");
    type("\006b"); /* ^F right */
    assert_string_equal(p.text, "a\u65e5bx");
    type("\002\177"); /* ^B and backspace */
    assert_string_equal(p.text, "abx");
}

PROMPT_TEST(a_line_has_a_limit)
{
    for (int i = 0; i < PROMPT_SIZE - 1; i++)
        type("x");
    type("y");
    assert_int_equal(strlen(p.text), PROMPT_SIZE - 1);
    assert_null(strchr(p.text, 'y'));
    assert_int_equal(prompt_handle_key(&p, 0x200000, 0x85),
                     PROMPT_UNCHANGED); /* a control character */
}

PROMPT_TEST(backspace_in_an_empty_line_closes_it)
{
    type("a\177");
    assert_int_equal(p.kind, PROMPT_COMMAND);
    assert_int_equal(press(KEY_BACKSPACE), PROMPT_CANCELLED);
    assert_int_equal(p.kind, PROMPT_CLOSED);
}

static void enter(const char *line)
{
    prompt_open(&p, PROMPT_COMMAND, ":");
    type(line);
    assert_int_equal(press('\r'), PROMPT_DONE);
}

PROMPT_TEST(history_keeps_the_latest_lines)
{
    char line[16] = "";

    for (int i = 0; i < PROMPT_HISTORY_MAX + 3; i++) {
        snprintf(line, sizeof(line), "%d", i);
        enter(line);
    }
    enter(""); /* neither an empty line nor a repeated one is kept */
    enter(line);
    prompt_open(&p, PROMPT_COMMAND, ":");
    press(KEY_UP);
    assert_string_equal(p.text, line);
    for (int i = 1; i < PROMPT_HISTORY_MAX; i++)
        assert_int_equal(press(KEY_CTRL('p')), PROMPT_CHANGED);
    assert_string_equal(p.text, "3");
    assert_int_equal(press(KEY_UP), PROMPT_UNCHANGED);
    press(KEY_DOWN);
    assert_string_equal(p.text, "4");
    prompt_open(&p, PROMPT_SEARCH, "/"); /* searches have their own history */
    assert_int_equal(press(KEY_UP), PROMPT_UNCHANGED);
}

PROMPT_TEST(a_question_takes_yes_or_no)
{
    static const char yes[] = "yY", no[] = "nNq\033\003\007", neither[] = "xj?";

    for (const char *k = yes; *k != '\0'; k++) {
        prompt_open(&p, PROMPT_QUESTION, "Sure?");
        assert_int_equal(press(*k), PROMPT_DONE);
    }
    for (const char *k = no; *k != '\0'; k++) {
        prompt_open(&p, PROMPT_QUESTION, "Sure?");
        assert_int_equal(press(*k), PROMPT_CANCELLED);
    }
    prompt_open(&p, PROMPT_QUESTION, "Sure?");
    for (const char *k = neither; *k != '\0'; k++)
        assert_int_equal(press(*k), PROMPT_UNCHANGED);
}

PROMPT_TEST(a_command_that_lost_its_end_is_not_run)
{
    for (size_t i = 0; i < PROMPT_SIZE; i++)
        type("1");
    assert_int_equal(press('\r'), PROMPT_UNCHANGED);
    assert_non_null(strstr(p.hint, "too long"));
    type("\025get 1");
    assert_int_equal(press('\r'), PROMPT_DONE);
}
