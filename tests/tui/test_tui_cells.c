/* Hostile strings and poor terminals do not break the screen. */

#include "../support/test.h"

#include <stdio.h>

#include "vt.h"

/* Each frame is a straight line, whatever the titles are. */
TEST(hostile_titles_move_no_column)
{
    static const int widths[] = {40, 80, 81, 103, 200};
    struct vt v;

    for (size_t i = 0; i < sizeof(widths) / sizeof(widths[0]); i++) {
        int cols = widths[i], left = 0;

        vt_start(&v, SCENE_HOSTILE, 24, cols, "xterm-256color", "C.UTF-8", NULL);
        vt_wait(&v, "wide");
        vt_send(&v, "z");
        vt_wait(&v, "┌ 2");
        vt_wait_gone(&v, "├");
        int top = vt_find(&v, "RFC index");

        vt_settle(&v, 100);
        while (left < cols && vt_cell(&v, top, left).chars[0] != 0x2510)
            left++;
        for (int y = top + 1; y < 22; y++) {
            VTermScreenCell first = vt_cell(&v, y, 0), last = vt_cell(&v, y, left);

            if (first.chars[0] == 0x2514)
                break;
            assert_int_equal(first.chars[0], 0x2502);
            assert_int_equal(last.chars[0], 0x2502);
        }
        vt_stop(&v);
    }
}

TEST(no_control_or_format_character_reaches_a_cell)
{
    struct vt v;

    vt_start(&v, SCENE_HOSTILE, 40, 120, "xterm-256color", "C.UTF-8", NULL);
    vt_wait(&v, "evil");
    vt_settle(&v, 100);
    for (int y = 0; y < v.rows; y++)
        for (int x = 0; x < v.cols; x++) {
            VTermScreenCell cell = vt_cell(&v, y, x);

            for (size_t i = 0; i < VTERM_MAX_CHARS_PER_CELL && cell.chars[i] != 0; i++) {
                uint32_t c = cell.chars[i];

                if (c == (uint32_t)-1)
                    break;
                assert_true(c >= 0x20 && !(c >= 0x7f && c < 0xa0));
                assert_false((c >= 0x200b && c <= 0x200f) || (c >= 0x202a && c <= 0x202e));
                assert_false(c >= 0x2066 && c <= 0x2069);
            }
        }
    vt_stop(&v);
}

static bool only_ascii(struct vt *v)
{
    for (int y = 0; y < v->rows; y++)
        for (int x = 0; x < v->cols; x++)
            if (vt_cell(v, y, x).chars[0] > 0x7e)
                return false;
    return true;
}

TEST(without_utf8_the_screen_is_ascii)
{
    static const char *const terminals[][2] = {
        {"vt100", "C"}, {"xterm-256color", "C"}, {"linux", "C"}, {"screen", "C"}};
    struct vt v;

    for (size_t i = 0; i < sizeof(terminals) / sizeof(terminals[0]); i++) {
        vt_start(&v, SCENE_HOSTILE, 24, 80, terminals[i][0], terminals[i][1], NULL);
        vt_wait(&v, "RFC index");
        vt_wait(&v, "-+");
        vt_settle(&v, 100);
        assert_true(only_ascii(&v));
        vt_wait(&v, "H  8586");
        vt_stop(&v);
    }
}

/* Blocks, circles, triangles, braille, accents put over letters. */
static bool needs_a_large_font(uint32_t c)
{
    return (c >= 0x2580 && c <= 0x25ff) || (c >= 0x2800 && c <= 0x28ff) || c == 0x2026 ||
           (c >= 0x300 && c <= 0x36f);
}

TEST(the_linux_console_gets_no_signs_that_its_font_lacks)
{
    static const enum model_scene all[] = {SCENE_PEER, SCENE_HOSTILE};
    struct vt v;

    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        vt_start(&v, all[i], 40, 120, "linux", "C.UTF-8", NULL);
        vt_wait(&v, "├ 2 RFC index (60 known, 41 here) ─");
        vt_wait(&v, "H  8586");
        vt_wait(&v, all[i] == SCENE_PEER ? "####" : "wide 漢字");
        vt_settle(&v, 100);
        for (int y = 0; y < v.rows; y++)
            for (int x = 0; x < v.cols; x++)
                for (int k = 0; k < VTERM_MAX_CHARS_PER_CELL; k++) {
                    uint32_t c = vt_cell(&v, y, x).chars[k];

                    if (c == 0)
                        break;
                    assert_false(needs_a_large_font(c));
                }
        vt_stop(&v);
    }
}

TEST(usual_terminals_show_the_screen)
{
    static const char *const terminals[] = {
        "vt100",         "linux",           "screen", "tmux",          "xterm",
        "tmux-256color", "screen-256color", "rxvt",   "xterm-256color"};
    struct vt v;

    for (size_t i = 0; i < sizeof(terminals) / sizeof(terminals[0]); i++) {
        vt_start(&v, SCENE_PEER, 24, 80, terminals[i], "C.UTF-8", NULL);
        vt_wait(&v, "8586");
        vt_send(&v, "G");
        vt_wait(&v, "8645");
        vt_stop(&v);
        assert_int_equal(v.status, 0);
    }
}

static bool has_colour(struct vt *v)
{
    VTermScreenCell plain = vt_cell(v, 0, v->cols - 1);

    for (int y = 0; y < v->rows; y++)
        for (int x = 0; x < v->cols; x++) {
            VTermScreenCell cell = vt_cell(v, y, x);

            if (!vterm_color_is_equal(&cell.fg, &plain.fg) ||
                !vterm_color_is_equal(&cell.bg, &plain.bg))
                return true;
        }
    return false;
}

TEST(colours_can_be_turned_off)
{
    static const struct {
        const char *term, *extra;
        bool coloured;
    } cases[] = {{"xterm-256color", NULL, true},
                 {"xterm-256color", "NO_COLOR=1", false},
                 {"xterm-mono", NULL, false}};
    struct vt v;

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        vt_start(&v, SCENE_PEER, 24, 100, cases[i].term, "C.UTF-8", cases[i].extra);
        vt_wait(&v, "8586");
        vt_settle(&v, 100);
        assert_int_equal(has_colour(&v), cases[i].coloured);
        vt_stop(&v);
    }
}

/* Documents differ by their signs, transfers by words. */
TEST(no_state_is_shown_by_colour_alone)
{
    struct vt v;

    vt_start(&v, SCENE_PEER, 30, 100, "xterm-mono", "C.UTF-8", NULL);
    vt_wait(&v, "● ");
    vt_send(&v, "G");
    vt_wait(&v, "○ ");
    vt_send(&v, "kkkkkkkkkkk");
    vt_wait(&v, "◐ ");
    vt_wait(&v, "queued");
    vt_send(&v, "3\006");
    vt_wait(&v, "failed");
    vt_stop(&v);
}
