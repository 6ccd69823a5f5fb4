/* The lines of an RFC text: encodings and pages; and the panes at all sizes. */
/* ld: -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strndup */
#include "../../support/failing_alloc.h"
#include "../../support/test.h"

#include <stdio.h>
#include <string.h>

#include "../../../src/ui/tui/layout.h"
#include "p2pdi/common/base/random.h"
#include "p2pdi/rfc/text/text.h"

static struct rfc_text *read_text(uint32_t rfc, const char *text)
{
    struct rfc_text *d = NULL;

    assert_int_equal(rfc_text_new(rfc, (struct slice){text, strlen(text)}, &d), DI_OK);
    return d;
}

TEST(every_encoding_and_line_end_gives_the_same_lines)
{
    const struct slice files[] = {
        SLICE("T\n\n1. \xc3\x84\n"),
        SLICE("\xef\xbb\xbfT\r\n\r\n1. \xc3\x84\r\n"),
        SLICE("T\n\n1. \xc4\n"),
    };

    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        struct rfc_text *t = NULL;

        assert_int_equal(rfc_text_new(1, files[i], &t), DI_OK);
        assert_int_equal(t->count, 3);
        assert_string_equal(t->lines[0].text, "T");
        assert_string_equal(t->lines[2].text, "1. \xc3\x84");
        rfc_text_free(t);
    }
}

TEST(page_breaks_are_folded)
{
    struct rfc_text *d = read_text(1, "   A sentence that goes\n\n\n"
                                      "Author            Informational            [Page 1]\n\f\n"
                                      "RFC 1             Title                   May 1999\n\n\n"
                                      "   on here. It ends.\n\n\n"
                                      "Author            Informational            [Page 2]\n\f\n"
                                      "RFC 1             Title                   May 1999\n\n"
                                      "   Another one.\n");

    assert_int_equal(d->count, 4);
    assert_string_equal(d->lines[0].text, "   A sentence that goes");
    assert_string_equal(d->lines[1].text, "   on here. It ends.");
    assert_string_equal(d->lines[2].text, "");
    assert_string_equal(d->lines[3].text, "   Another one.");
    rfc_text_free(d);
}

TEST(the_title_of_a_short_chapter_goes_with_the_header)
{
    struct rfc_text *d = read_text(1, "Title\n\n   One.\n\f\nMay 1999\nPost\n\n   Two.\n"
                                      "\f\nMay 1999\nPost\nLofts\n\n   Three.\n"
                                      "\f\nMay 1999\nPost\nLofts\n\n   Four.\n"
                                      "\f\nMay 1999\nPost\n   Five.\n");

    assert_int_equal(d->count, 11);
    assert_string_equal(d->lines[6].text, "   Three.");
    assert_string_equal(d->lines[10].text, "   Five.");
    rfc_text_free(d);
}

TEST(the_second_line_of_a_header_needs_only_two_pages)
{
    struct rfc_text *d = read_text(1, "Title\n\f\nMay 1999\nLofts\n\n   One.\n"
                                      "\f\nMay 1999\nLofts\n\n   Two.\n"
                                      "\f\nMay 1999\n\n   Three.\n");

    assert_string_equal(d->lines[2].text, "   One.");
    rfc_text_free(d);
}

TEST(a_sentence_that_starts_with_an_rfc_number_is_not_a_header)
{
    struct rfc_text *d = read_text(1, "Title\n\f\nRFC 1   May 1999   Lofts\n\nOne.\n"
                                      "\f\nRFC 2 has more.\n");

    assert_int_equal(d->count, 5);
    assert_string_equal(d->lines[2].text, "One.");
    assert_string_equal(d->lines[4].text, "RFC 2 has more.");
    rfc_text_free(d);
}

TEST(a_telephone_number_is_no_page_number)
{
    struct rfc_text *d =
        read_text(1, "Title\n\n   555-0100\n\f\n   One.\n\n   2\n\f\n   Two.\n\n   3\n\f\n"
                     "   Three.\n\n   4\n\f\n");

    assert_string_equal(d->lines[2].text, "   555-0100");
    assert_string_equal(d->lines[d->count - 1].text, "   Three.");
    rfc_text_free(d);
}

TEST(what_is_not_text_goes)
{
    struct rfc_text *d = read_text(1, "\xef\xbb\xbf"
                                      "Title\r\n\n\n\n\n\tTab \033[2Jend\nbold b\bbold\n");

    assert_string_equal(d->lines[0].text, "Title");
    assert_int_equal(d->count, 5);
    assert_string_equal(d->lines[3].text, "        Tab  [2Jend");
    assert_string_equal(d->lines[4].text, "bold bold");
    rfc_text_free(d);
}

TEST(paragraphs_are_joined_over_pages_only_where_they_go_on)
{
    static const struct {
        const char *before, *after;
        size_t count;
    } cases[] = {
        {"   goes on", "   here", 2},    {"   ends.", "   here", 3},  {"   goes on", "   Here", 3},
        {"   goes on", "      here", 3}, {"at the margin", "too", 3}, {"   goes on", "   {here", 3},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[200];

        snprintf(text, sizeof(text), "%s\n\fRFC x\nRFC 1  Title  May 1999\n\n%s\n", cases[i].before,
                 cases[i].after);

        struct rfc_text *d = read_text(1, text);

        /* "RFC x" has no number: it is no header, and stands between them. */
        assert_string_equal(d->lines[0].text, cases[i].before);
        assert_string_equal(d->lines[d->count - 1].text, cases[i].after);
        rfc_text_free(d);
        snprintf(text, sizeof(text), "%s\n\f\nRFC 1  Title  May 1999\n\n%s\n", cases[i].before,
                 cases[i].after);
        d = read_text(1, text);
        if (d->count != cases[i].count)
            fail_msg("%zu lines: %s|%s", d->count, cases[i].before, cases[i].after);
        rfc_text_free(d);
    }
}

TEST(headers_and_footers_of_any_form_go_if_they_repeat)
{
    char text[1000] = "Top\n";

    for (int page = 1; page <= 4; page++)
        snprintf(text + strlen(text), sizeof(text) - strlen(text),
                 "\n%d.1  Procedure\n\nWords.\n\n     - %d -\n\f\n%s\nDraft\n", page, page,
                 page % 2 == 0 ? "May 1981     Mail" : "Mail     May 1981");

    struct rfc_text *d = read_text(1, text);

    assert_int_equal(d->count, 1 + 4 * 4);
    assert_string_equal(d->lines[d->count - 3].text, "4.1  Procedure");
    assert_int_equal(d->lines[d->count - 3].source_line, 30);
    rfc_text_free(d);
}

TEST(underlining_leaves_the_letters)
{
    struct rfc_text *d = read_text(1, "word\b\b\b\b____ _\ba b_c\n");

    assert_string_equal(d->lines[0].text, "word a b_c");
    rfc_text_free(d);
}

TEST(a_long_line_goes_on_in_the_next)
{
    char text[3000];

    memset(text, 'x', sizeof(text));
    text[sizeof(text) - 1] = '\0';

    struct rfc_text *d = read_text(1, text);

    assert_int_equal(d->count, 3);
    assert_int_equal(d->lines[0].len + d->lines[1].len + d->lines[2].len, sizeof(text) - 1);
    rfc_text_free(d);
}

TEST(each_allocation_may_fail)
{
    char text[4000] = "1. References\n\n   [A] RFC 2\n\n";

    for (int i = 0; i < 500; i++)
        strcat(text, i % 4 == 0 ? "Index\n" : "\n");
    for (int n = 1;; n++) {
        struct rfc_text *d = NULL;

        failing_alloc_at(n);

        enum di_err err = rfc_text_new(1, (struct slice){text, strlen(text)}, &d);

        if (!failing_alloc_off()) {
            assert_int_equal(err, DI_OK);
            assert_true(d->count > 256 && d->section_count > 32);
            rfc_text_free(d);
            break;
        }
        assert_int_equal(err, DI_NOMEM);
        assert_null(d);
    }
}

/* Any bytes: lines are clean, nothing is out of bounds (for the sanitizers). */
TEST(any_bytes_can_be_read)
{
    static const char pieces[][16] = {"\f",       "\n",    "RFC ", "123",   "[Page 1]", "   ",
                                      "\x80\xff", "\t",    "\b",   "1.  A", "\r\n",     "....",
                                      "Abstract", "\033[", "A",    ""};
    struct prng prng;
    char text[2048];

    prng_seed(&prng, 5);
    for (int round = 0; round < 300; round++) {
        size_t n = 0;

        while (n < sizeof(text) - 16) {
            const char *piece = pieces[prng_below(&prng, 16)];

            memcpy(text + n, piece, strlen(piece));
            n += strlen(piece);
            if (*piece == '\0')
                text[n++] = (char)prng_below(&prng, 256);
        }

        struct rfc_text *d = NULL;

        assert_int_equal(rfc_text_new(1, (struct slice){text, n}, &d), DI_OK);
        for (size_t i = 0; i < d->count; i++) {
            for (const char *c = d->lines[i].text; *c != '\0'; c++)
                assert_true((unsigned char)*c >= 0x20 && *c != 0x7f);
        }
        rfc_text_free(d);
    }
}

static void check_panes(const struct layout *l, int rows, int cols, enum pane focus)
{
    assert_true(l->pane[focus].h > 0 && l->pane[focus].w > 0);
    for (int a = 0; a < PANE_COUNT; a++) {
        const struct rect *p = &l->pane[a];

        if (p->h == 0)
            continue;
        assert_true(p->y >= 0 && p->x >= 0 && p->y + p->h <= rows && p->x + p->w <= cols);
        assert_true(p->w > 0 && (l->header.h == 0 || p->y > 0));
        assert_true(l->footer.h == 0 || p->y + p->h < rows);
        for (int b = a + 1; b < PANE_COUNT; b++) {
            const struct rect *q = &l->pane[b];
            const int shared = l->has_shared_borders && b == a + 1 &&
                               b <= PANE_TRANSFERS; /* a line of their frames */

            assert_true(q->h == 0 || p->y + p->h - shared <= q->y || q->y + q->h <= p->y ||
                        p->x + p->w <= q->x || q->x + q->w <= p->x);
        }
    }
}

TEST(panes_never_overlap_and_the_focus_is_there)
{
    struct layout l;

    for (int rows = 1; rows <= 100; rows++)
        for (int cols = 1; cols <= 300; cols += cols < 120 ? 1 : 13)
            for (int focus = 0; focus < PANE_FOCUS_MAX; focus++) {
                struct layout_params n = {.focus = (enum pane)focus,
                                          .peer_count = (size_t)rows * 3};

                layout_rs(&l, rows, cols, &n);
                check_panes(&l, rows, cols, n.focus);
                for (int i = 0; i < 4; i++) {
                    n.is_downloading = (i & 1) != 0;
                    n.is_zoomed = (i & 2) != 0;
                    layout_peer(&l, rows, cols, &n);
                    check_panes(&l, rows, cols, n.focus);
                }
            }
}
