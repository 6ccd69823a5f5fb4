/* A text on a narrow screen: what flows, what keeps its shape, and where places and links go. */

#include "../../support/test.h"

#include <stdio.h>
#include <string.h>

#include "p2pdi/ui/reader/reader.h"

#define DRAWING "+----------------------------+-------------------------------+"

static const char text[] =
    "Network Working Group                                            A. Bird\n"
    "Request for Comments: 10                                       June 2001\n\n"
    "                              Pigeon Post\n\n"
    "1.  Birds\n\n"
    "   A pigeon carries one message at a time, and it flies home by the well-\n"
    "   known route.  It does not stop on its way, as told in Section 2, nor\n"
    "   does it read what it carries.\n\n"
    "   *  An item of a list goes on below its first word, and not below the\n"
    "      star that stands before it.\n\n"
    "      " DRAWING "\n"
    "      | Leg                        | Ring                          |\n"
    "      " DRAWING "\n\n"
    "2.  Lofts\n\n"
    "   They are dry, as is told at some length on the page that is found at\n"
    "   <https://example.org/a/very/long/address/that/has/no/blank/in/it>.\n";

static struct reader r;

static int start(void **state)
{
    struct document *d = NULL;

    (void)state;
    reader_init(&r);
    if (document_new(10, text, strlen(text), &d) != DI_OK)
        return -1;
    reader_show(&r, d);
    r.page_lines = 3;
    return 0;
}

static int stop(void **state)
{
    (void)state;
    reader_close(&r);
    return 0;
}

#define FLOW_TEST(f) TEST_WITH(f, start, stop)

/* Writes all characters of a text but its blanks. */
static void squeeze(const struct rfc_text *t, char *out)
{
    for (size_t i = 0; i < t->count; i++)
        for (const char *s = t->lines[i].text; *s != '\0'; s++)
            if (*s != ' ')
                *out++ = *s;
    *out = '\0';
}

FLOW_TEST(prose_flows_and_a_drawing_keeps_its_shape)
{
    static const char *const rows[] = {
        "Network Working Group                      A. Bird",
        "Request for Comments: 10                 June 2001",
        "",
        "                   Pigeon Post",
        "",
        "1.  Birds",
        "",
        "   A pigeon carries one message at a time, and it",
        "   flies home by the well-known route.  It does",
        "   not stop on its way, as told in Section 2, nor",
        "   does it read what it carries.",
        "",
        "   *  An item of a list goes on below its first",
        "      word, and not below the star that stands",
        "      before it.",
        "",
        DRAWING,
        "| Leg                        | Ring                          |",
    };

    reader_reflow(&r, 50);
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
        assert_string_equal(r.text->lines[i].text, rows[i]);
}

FLOW_TEST(no_width_loses_a_character_or_a_link)
{
    char whole[sizeof(text)], shown[sizeof(text)];

    squeeze(r.document->text, whole);
    for (int cells = 1; cells <= 81; cells++) {
        reader_reflow(&r, cells);
        squeeze(r.text, shown);
        assert_string_equal(shown, whole);
        for (size_t i = 0; i < r.text->count && flow_is_needed(cells); i++)
            if (r.text->lines[i].len > cells && strpbrk(r.text->lines[i].text, "+|") == NULL)
                fail_msg("too wide for %d cells: %s", cells, r.text->lines[i].text);
        assert_int_equal(r.text->link_count, 1);

        const struct rfc_link *link = &r.text->links[0];

        assert_int_equal(link->to - link->from, strlen("Section 2"));
        assert_memory_equal(r.text->lines[link->line].text + link->from, "Section 2", 9);
        assert_string_equal(r.text->lines[link->target_line].text, "2.  Lofts");
        assert_int_equal(r.text->sections[1].line, link->target_line);
    }
}

FLOW_TEST(the_place_stays_when_the_width_changes)
{
    struct reader_location before;

    r.body.w = 30;
    reader_reflow(&r, 30);
    reader_jump_to_line(&r, r.text->sections[1].line);
    reader_push_history(&r);
    reader_reflow(&r, 100);
    assert_string_equal(r.text->lines[r.location.top_line].text, "2.  Lofts");
    reader_jump_to_line(&r, 0);
    r.body.w = 50;
    assert_true(reader_pop_history(&r, &before));
    reader_go_to_location(&r, &before);
    assert_int_equal(r.location.width_cells, 50);
    assert_string_equal(r.text->lines[r.location.top_line].text, "2.  Lofts");
}
