/* Titles from rfc-index.txt, in its forms of 2020 and 2026. */
#include "../../support/test.h"
#include "p2pdi/rfc/metadata/rfc_index_txt.h"
#include <stdlib.h>
#include <string.h>

static struct rfc_titles *parse(const char *text)
{
    struct rfc_titles *t = NULL;
    assert_int_equal(rfc_titles_parse(slice_of(text), &t), DI_OK);
    return t;
}

TEST(both_forms_are_read)
{
    struct rfc_titles *t =
        parse("                              RFC INDEX\n"
              "RFC citations appear in this format:\n\n"
              "  ####  Title of RFC.  Author 1, Author 2.  Issue date.\n\n"
              "  9915 An Example in the Preface. T. Nobody. January 2026. (Format: TXT)\n\n"
              "0001 Host Software. S. Crocker. April 1969. (Format: TXT=21088 bytes)\n"
              "     (Status: UNKNOWN) (DOI: 10.17487/RFC0001) \n\n"
              "0014 Not Issued.\n\n"
              "1034 Domain names - concepts and facilities. P. Mockapetris. November\n"
              "     1987. (Format: TXT, HTML) (Obsoletes RFC882, RFC883, RFC973)\n\n"
              "10001 Operational Guidelines for DNS Transport in Mixed IPv4/IPv6\n"
              "     Environments. Momoka, T. Fiebig. August 2026. (Format: HTML, TXT,\n"
              "     PDF, XML)");
    assert_string_equal(rfc_titles_find(t, 1), "Host Software");
    assert_null(rfc_titles_find(t, 14));
    assert_string_equal(rfc_titles_find(t, 1034), "Domain names - concepts and facilities");
    assert_string_equal(rfc_titles_find(t, 10001),
                        "Operational Guidelines for DNS Transport in Mixed IPv4/IPv6 Environments");
    assert_null(rfc_titles_find(t, 9915));
    assert_null(rfc_titles_find(t, 0));
    rfc_titles_free(t);
    assert_null(rfc_titles_find(NULL, 1));
}

TEST(a_converted_index_is_refused_by_name)
{
    assert_int_equal(
        rfc_index_txt_read(SLICE("RFC INDEX\r\r1 Host Software.\r"), 0, NULL, NULL).verdict,
        RFC_LIST_CR);
    assert_int_equal(rfc_index_txt_read(SLICE("\xff\xfeR\0F\0C\0"), 0, NULL, NULL).verdict,
                     RFC_LIST_UTF16);
    assert_int_equal(rfc_index_txt_read(SLICE("R\0F\0C\0\r\0\n\0"), 0, NULL, NULL).verdict,
                     RFC_LIST_UTF16);
}

TEST(titles_end_where_the_authors_begin)
{
    /*
     * An author has initials: not "Inc.", "H.263", or a lower-case word. Wrapped lines are joined.
     */
    static const struct {
        const char *entry, *title;
    } entries[] = {
        {"7 Correction to Report No. 1822 (NIC NO 7958). A.M. McKenzie. May 1972. (Format: TXT)",
         "Correction to Report No. 1822 (NIC NO 7958)"},
        {"7 Conversations with S. Crocker (UCLA). E. Meyer. April 1970. (Format: TXT)",
         "Conversations with S. Crocker (UCLA)"},
        {"7 U.S. Government Internet Domain Names. Federal Networking Council. June 1995. "
         "(Format: TXT)",
         "U.S. Government Internet Domain Names"},
        {"7 RFC List by Number. Network Information Center. Stanford. June 1971. (Format: TXT)",
         "RFC List by Number"},
        {"7 RTP Payload Format for ITU-T Rec. H.263 Video (H.263+). C. Bormann, L. Cline. "
         "October 1998. (Format: TXT)",
         "RTP Payload Format for ITU-T Rec. H.263 Video (H.263+)"},
        {"7 Application Aspects. M-K. Shin, Ed., Y-G. Hong. May 2005. (Format: TXT)",
         "Application Aspects"},
        {"7 RTP: A Transport Protocol. Audio-Video Transport Working Group, H. Schulzrinne. "
         "January 1996. (Format: TXT)",
         "RTP: A Transport Protocol"},
        {"7 What Is It?. A. Author. May 2005. (Format: TXT)", "What Is It?"},
        {"7 Protocol for Providing the Connectionless-\n     mode Network Service. A. B. May 1.",
         "Protocol for Providing the Connectionless-mode Network Service"},
        {"7 RFC index -\n     December 5, 1973. N. Center. December 1973.",
         "RFC index - December 5, 1973"},
        {"7 With Carriage\r\n     Returns. A. Author. May 2005.\r\n\r\n", "With Carriage Returns"},
        {"7 On a Thing. M-K. Shin. May 2001. (Format: TXT)", "On a Thing"},
        {"7 On a Thing. HF. Zhu. May 2001. (Format: TXT)", "On a Thing"},
        {"7 By Thing, Inc. Inc. Of it. A. Nobody. May 2001. (Format: TXT)",
         "By Thing, Inc. Inc. Of it"},
        {"7 Of H. 263 and more. B. Nobody. May 2001. (Format: TXT)", "Of H. 263 and more"},
        {"7 Rev. two of it. Some Body. May 2001. (Format: TXT)", "Rev. two of it"},
        {"7 The U.S. Part. Some Body. May 2001. (Format: TXT)", "The U.S. Part"},
        {"7 The x.S. Some Body. May 2001. (Format: TXT)", "The x.S"},
        {"7 The U-S. Some Body. May 2001. (Format: TXT)", "The U-S"},
        {"7 The U.s. Some Body. May 2001. (Format: TXT)", "The U.s"},
        {"7 Nobody wrote it. (Format: TXT)", "Nobody wrote it"},
        {"7 Without an end", "Without an end"},
        {"7 At the end an A.", "At the end an A."},
        {"7 A-. Thing -. Some Body. May 2001. (Format: TXT)", "A-"},
    };
    for (size_t i = 0; i < sizeof entries / sizeof entries[0]; i++) {
        struct rfc_titles *t = parse(entries[i].entry);
        assert_non_null(rfc_titles_find(t, 7));
        assert_string_equal(rfc_titles_find(t, 7), entries[i].title);
        rfc_titles_free(t);
    }
}

TEST(other_lines_end_an_entry)
{
    struct rfc_titles *t =
        parse("0007 Of tabs,\r\n\tand of\r\n   \r\n     what is blank. A. Body. (Format: TXT)\r\n"
              "     and more\n"
              "xyz no number\n"
              "     of nothing\n"
              "0 Of zero. A. Body.\n"
              "99999999999 Of too much. A. Body.\n"
              "8\n"
              "9 \n"
              "10 Ends in a hyphen-\n"
              "     joined. A. Body. (Format: TXT)\n"
              "11 Ends in -\n"
              "     not joined. A. Body. (Format: TXT)");
    assert_string_equal(rfc_titles_find(t, 7), "Of tabs, and of");
    assert_string_equal(rfc_titles_find(t, 10), "Ends in a hyphen-joined");
    assert_string_equal(rfc_titles_find(t, 11), "Ends in - not joined");
    assert_null(rfc_titles_find(t, 8));
    assert_null(rfc_titles_find(t, 9));
    rfc_titles_free(t);
}

TEST(any_text_gives_a_table)
{
    static const char *const odd[] = {"",
                                      "\n",
                                      "7",
                                      "7 ",
                                      "7 \n",
                                      "99999999999999999999 x. A. B.",
                                      "0 Zero. A. B.",
                                      "100000000 Too large. A. B.",
                                      "x\n y\n z",
                                      "   indented",
                                      "7  .",
                                      "7 . A. B."};
    for (size_t i = 0; i < sizeof odd / sizeof odd[0]; i++)
        rfc_titles_free(parse(odd[i]));
    struct rfc_titles *t = parse("100000000 Too large. A. B.\n\n0 Zero. A. B.\n");
    assert_null(rfc_titles_find(t, 100000000));
    rfc_titles_free(t);

    size_t len = 100000; /* an entry without end is cut */
    char *text = malloc(len);
    assert_non_null(text);
    memset(text, 'x', len);
    memcpy(text, "7 ", 2);
    assert_int_equal(rfc_titles_parse((struct slice){text, len}, &t), DI_OK);
    assert_non_null(rfc_titles_find(t, 7));
    assert_true(strlen(rfc_titles_find(t, 7)) < 256);
    rfc_titles_free(t);
    free(text);
}

#define NOW_S 1790000000 /* September 2026 */
#define PREAMBLE                                                                                   \
    "   RFC INDEX\n\n(CREATED ON: 08/21/2026.)\n\n  9 An example. (Status: X) (DOI: x)\n\n"
#define PADDED                                                                                     \
    "0012 Pigeons (and Doves) v1.2. A. Bird, Ed., B. Wing, Ed.. 1 April 1990.\n"                   \
    "     (Format: TXT=12 bytes) (Obsoletes IEN123, RFC0010) (Obsoleted by\n"                      \
    "     RFC0020, RFC0021) (Updates RFC0003) (Updated by RFC0030) (Also RFC0129,\n"               \
    "     STD0005) (Status: INTERNET\n     STANDARD) (DOI: 10.17487/RFC0012) \n\n"
#define PLAIN                                                                                      \
    "13 Not Issued.\n\n"                                                                           \
    "14 Lofts. The Loft Society. May 2008. (Status: HISTORIC) (DOI:\n     10.17487/RFC14)\n\n"

struct entries {
    struct rfc_card at[4];
    size_t count;
};

static bool keep(void *ctx, const struct rfc_card *entry)
{
    struct entries *all = ctx;
    all->at[all->count++] = *entry;
    return true;
}

TEST(whole_entries_are_read_in_both_forms)
{
    struct entries all = {0};
    struct rfc_list_edition e = rfc_index_txt_read(SLICE(PREAMBLE PADDED PLAIN), NOW_S, keep, &all);
    assert_int_equal(e.verdict, RFC_LIST_COMPLETE);
    assert_int_equal(e.date_s, 1787270400);
    assert_int_equal(e.entry_count, 2);
    assert_int_equal(all.count, 2);
    const struct rfc_card *a = &all.at[0], *b = &all.at[1];
    assert_int_equal(a->rfc, 12);
    assert_string_equal(a->title, "Pigeons (and Doves) v1.2");
    assert_string_equal(a->authors, "A. Bird, Ed., B. Wing, Ed.");
    assert_true(a->year == 1990 && a->month == 4 && a->day == 1);
    assert_int_equal(a->status, RFC_STATUS_INTERNET_STANDARD);
    assert_true(a->series == RFC_SERIES_STD && a->series_number == 5);
    static const uint32_t counts[] = {1, 2, 1, 1}, firsts[] = {10, 20, 3, 30};
    for (enum rfc_relation r = 0; r < RFC_RELATION_COUNT; r++) {
        assert_int_equal(a->relatives[r].count, counts[r]);
        assert_int_equal(a->relatives[r].rfcs[0], firsts[r]);
    }
    assert_string_equal(b->authors, "The Loft Society");
    assert_true(b->year == 2008 && b->month == 5 && b->day == 0);
    assert_true(b->status == RFC_STATUS_HISTORIC && b->series == RFC_SERIES_NONE);
}

TEST(an_index_that_breaks_off_within_an_entry_is_cut_off)
{
    struct slice text = SLICE(PREAMBLE PADDED PADDED);
    for (size_t n = strlen(PREAMBLE PADDED) + 1; n < text.n - strlen(" \n\n"); n++) {
        struct entries all = {0};
        assert_int_equal(rfc_index_txt_read((struct slice){text.p, n}, NOW_S, keep, &all).verdict,
                         RFC_LIST_TRUNCATED);
        assert_int_equal(all.count, 1);
    }
    assert_int_equal(rfc_index_txt_read(SLICE(PREAMBLE), NOW_S, NULL, NULL).verdict,
                     RFC_LIST_TRUNCATED);
}

TEST(an_index_needs_a_date_that_is_not_in_the_future)
{
    assert_int_equal(rfc_index_txt_read(SLICE(PADDED), NOW_S, NULL, NULL).verdict,
                     RFC_LIST_UNRECOGNISED);
    assert_int_equal(rfc_index_txt_read(SLICE(""), NOW_S, NULL, NULL).verdict,
                     RFC_LIST_UNRECOGNISED);
    assert_int_equal(rfc_index_txt_read(SLICE(PREAMBLE PADDED), 1787000000, NULL, NULL).verdict,
                     RFC_LIST_FUTURE);
}
