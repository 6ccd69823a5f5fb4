/* Titles from the heads of documents, old and new. */
#include "../../support/test.h"

#include "../store_help.h"

#include "p2pdi/rfc/metadata/first_page.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HEADER                                                                                     \
    "Network Working Group                                          A. Author\n"                   \
    "Request for Comments: 9                                      Institution\n"                   \
    "                                                                May 2026\n"

static void assert_title(const char *head, const char *expect)
{
    char title[RFC_TITLE_SIZE];
    bool found = first_page_title(slice_of(head), title);
    assert_string_equal(title, expect);
    assert_int_equal(found, expect[0] != '\0');
}

TEST(old_and_new_heads_give_titles)
{
    assert_title("\n\n\n" HEADER "\n\n                A Plain Title\n\nAbstract\n\n   Text.\n",
                 "A Plain Title");
    assert_title("\xEF\xBB\xBF\n\n\n" HEADER "\n\n       Na\xC3\xAFve Title\n\nAbstract\n",
                 "Na\xC3\xAFve Title");
    assert_title(HEADER "\r\n\r\n         With Carriage Returns\r\n\r\nAbstract\r\n",
                 "With Carriage Returns");
    assert_title(HEADER "\n\n                       A Title of Two\n                        Whole "
                        "Lines\n\nStatus of This Memo\n",
                 "A Title of Two Whole Lines");
    assert_title(
        HEADER "\n\n          Part One of the Series\n\n            The Second Block\n\nAbstract\n",
        "Part One of the Series The Second Block");
    assert_title(HEADER "\n\n          First Block\n\n            Another\n\n   Text follows.\n",
                 "First Block");
    assert_title(HEADER "\n\n                               Underlined\n                           "
                        "    ----------\n\nAbstract\n",
                 "Underlined");
    assert_title(HEADER "\n\n                 Ends in a Stop.\n\nAbstract\n", "Ends in a Stop");
}

TEST(a_header_may_have_several_blocks)
{
    assert_title(HEADER "\n"
                        "                                                               B. Second\n"
                        "                                                              University\n"
                        "                                                               July 2023\n"
                        "\n\n            The Title\n\nAbstract\n",
                 "The Title");
    assert_title("RFC: 791\n   \n   \n                      INTERNET PROTOCOL\n   \n",
                 "INTERNET PROTOCOL");
    assert_title("Network\tWorking\tGroup\t\t\t\t\t\t R. Lang\nRequest\tfor Comments: 1292\n\n"
                 "\t     A Catalog of Things\n\nStatus of this Memo\n",
                 "A Catalog of Things");
    assert_title(HEADER "                      No Empty Line\n\nStatus of this Memo\n\n   This\n",
                 "No Empty Line");
}

TEST(a_title_may_begin_like_a_heading)
{
    assert_title(HEADER "\n\n   Abstract Syntax Notation X\n\nAbstract\n",
                 "Abstract Syntax Notation X");
    assert_title(HEADER "\n\n     Introduction to Everything\n\nAbstract\n",
                 "Introduction to Everything");
    assert_title(HEADER "\n\n   Updates to RFC 7 Regarding Lists\n\nAbstract\n",
                 "Updates to RFC 7 Regarding Lists");
    assert_title(HEADER "\n\n             vCard Something\n\nAbstract\n", "vCard Something");
}

TEST(some_texts_have_no_title)
{
    assert_title("", "");
    assert_title("\n\n\n", "");
    assert_title("one line", "");
    assert_title(HEADER, "");
    assert_title(HEADER "\n\nAbstract\n\n   Text.\n", "");
    assert_title(HEADER
                 "\n\n   We have noticed a possible deadlock situation which may arise using\n"
                 "   the protocol.\n\n",
                 "");
    assert_title("\xEF\xBB\xBF", "");
    assert_title("\f\f\f\n\f", "");
}

TEST(titles_are_clean_and_bounded)
{
    assert_title(HEADER "\n\n           Red \x1b[31m and \xFF\n\nAbstract\n",
                 "Red [31m and \xC3\xBF"); /* Latin-1 */
    char head[4096];
    char title[RFC_TITLE_SIZE];
    int n = snprintf(head, sizeof head, "%s\n\n", HEADER);
    for (int line = 0; line < 7; line++)
        n += snprintf(head + n, sizeof head - (size_t)n, "   %069d\n", line);
    assert_true(first_page_title((struct slice){head, (size_t)n}, title));
    assert_int_equal(strlen(title), RFC_TITLE_SIZE - 1);
    /* Wherever the text ends, no byte behind it is read. */
    for (size_t cut = 0; cut < (size_t)n; cut++) {
        char *exact = malloc(cut + 1);
        memcpy(exact, head, cut);
        (void)first_page_title((struct slice){exact, cut}, title);
        free(exact);
    }
}

/* ---- the real ones -------------------------------------------------------------------------- */

static size_t read_head(const char *dir, const char *name, char *out, size_t size)
{
    char path[600];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    FILE *f = fopen(path, "rb");
    assert_non_null(f);
    size_t n = fread(out, 1, size, f);
    (void)fclose(f);
    return n;
}

TEST(the_documents_of_the_experiment_have_titles)
{
    const char *dir = getenv("LIBRARY");
    char name[32], title[RFC_TITLE_SIZE];
    static char head[TITLE_HEAD_BYTES];
    if (dir == NULL) {
        print_message("LIBRARY names no directory with the real RFCs\n");
        skip();
    }
    size_t count = 0;
    for (unsigned rfc = 8586; rfc <= 8650; rfc++) {
        (void)snprintf(name, sizeof name, "rfc%u.txt", rfc);
        if (!help_exists(dir, name))
            continue;
        size_t n = read_head(dir, name, head, sizeof head);
        if (!first_page_title((struct slice){head, n}, title))
            fail_msg("%s has no title", name);
        count++;
        if (rfc == 8609)
            assert_string_equal(title, "Content-Centric Networking (CCNx) Messages in TLV Format");
        if (rfc == 8650)
            assert_string_equal(title,
                                "Dynamic Subscription to YANG Events and Datastores over RESTCONF");
    }
    assert_int_equal(count, 60);
}

TEST(the_head_of_an_rfc_names_a_publisher_and_a_number)
{
#define GROUP "A Working Group          A. Author\n"
    static const struct {
        const char *head;
        uint32_t number;
    } heads[] = {
        {HEADER, 9},
        {"\xEF\xBB\xBF\n\n" HEADER, 9},
        {"\f\n\n" GROUP "Request for Comments: 0009\r\nObsoletes: 8\r\n", 9},
        {"Network\tWorking\tGroup\t\tJ. Moy\nRequest\tfor Comments: 9\t\tInstitution\n", 9},
        {GROUP "request for comment # 9\n", 9},
        {"NWG/RFC# 9                    MRC 1-APR-78 44125\n", 9},
        {"Independent Submission\nRequests for Comments 19\n", 19},
        {"Network Working Goup\nRequest for Comments: RFC 9\n", 9},
        {GROUP "Obsoletes: 9\n", 0},
        {GROUP "Request for Comments: 4294967305\n", 0},
        {GROUP "Request for Comments:\n9\n", 0},
        {GROUP "Request for Comments: 9 more days\n", 0},
        {GROUP "Request for Comments: 9th draft\n", 0},
        {GROUP "> Request for Comments: 9\n", 0},
        {GROUP "\nRequest for Comments: 9\n", 0}, /* not in the header */
    };
    static const char *const others[] = {
        "",
        "Request for Comments: 9\n",
        "Jane Doe          1 May 2027\nRequest for Comments: 9\n",
        "RFC 9          Notes\n\nThe Title of RFC 9\n",
        "What I think of it\n\n" HEADER,
        "What I think of it\n" GROUP "Request for Comments: 9\n",
    };
    uint32_t number = 0;
    for (size_t i = 0; i < sizeof heads / sizeof heads[0]; i++)
        if (!first_page_is_rfc(slice_of(heads[i].head), &number) || number != heads[i].number)
            fail_msg("%u: %s", number, heads[i].head);
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        if (first_page_is_rfc(slice_of(others[i]), &number) || number != 0)
            fail_msg("taken for an RFC: %s", others[i]);
}
