/* Names and titles in an entry for BibTeX. tests/bench/bench_library.sh runs BibTeX itself. */
#include "../../support/test.h"

#include "p2pdi/rfc/cite/bibtex.h"

#include <stdio.h>
#include <string.h>

static void expect(const char *authors, const char *title, const char *wanted)
{
    struct rfc_card card = {.rfc = 7, .year = 2001, .month = 5};
    struct buf out;

    snprintf(card.authors, sizeof(card.authors), "%s", authors);
    snprintf(card.title, sizeof(card.title), "%s", title);
    buf_init(&out, 4096);
    rfc_bibtex_append(&out, &card);
    buf_append_char(&out, '\0');
    if (strstr(buf_bytes(&out), wanted) == NULL)
        fail_msg("%s is not in %s", wanted, buf_bytes(&out));
    buf_fini(&out);
}

TEST(a_person_has_a_family_name_and_a_group_stays_whole)
{
    static const char *const cases[][2] = {
        {"A. Lamp, Ed., J.-L. van der Wick", "{Lamp, A. and van der Wick, J.-L.}"},
        {"A. Lamp 3rd, B. Wick, II, RJ St. Oil",
         "{Lamp, 3rd, A. and Wick, II, B. and St. Oil, RJ}"},
        {"Lamps and Wicks Board, et al.", "{{Lamps and Wicks Board} and others}"},
        {"\xc3\x89. L\xc3\xa4mp", "{L\xc3\xa4mp, {\\relax \xc3\x89}.}"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        expect(cases[i][0], "", cases[i][1]);
}

TEST(a_title_is_no_command_and_ends_no_field)
{
    expect("", "5% of a_b & \\input{x}} ~",
           "{{5\\% of a\\_b \\& {\\textbackslash}input{\\textbraceleft}x{\\textbraceright}"
           "{\\textbraceright} {\\textasciitilde}}},\n");
}
