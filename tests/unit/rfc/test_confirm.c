/* Which first pages confirm an RFC's number. With LIBRARY, it checks the table of fingerprints. */
#include "../../support/test.h"

#include "p2pdi/rfc/metadata/first_page.h"

#include <stdio.h>
#include <stdlib.h>

#define HEADER(number) "A Working Group          A. Author\nRequest for Comments: " #number "\n"
#define LAST_RFC 20000

TEST(a_header_confirms_its_number_but_proves_no_early_rfc)
{
    static const struct {
        const char *head;
        uint32_t rfc;
        bool is_confirmed, is_published;
    } rows[] = {
        {HEADER(8609), 8609, true, true},
        {HEADER(1000), 1000, true, true},
        {HEADER(999), 999, true, false},
        {HEADER(8609), 8610, false, false},
        {"Notes on RFC 8609\n", 8609, false, false},
        {"", 1, false, false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct slice head = slice_of(rows[i].head);
        assert_int_equal(first_page_confirms(head, rows[i].rfc), rows[i].is_confirmed);
        assert_int_equal(first_page_is_published(head, rows[i].rfc), rows[i].is_published);
    }
}

/* Reads the first bytes of a text, optionally with CRLF line endings. Returns 0 if it is absent. */
static size_t read_head(const char *dir, uint32_t rfc, bool has_crlf, char out[TITLE_HEAD_BYTES])
{
    char path[600];
    size_t len = 0;
    (void)snprintf(path, sizeof path, "%s/rfc%u.txt", dir, rfc);
    FILE *f = fopen(path, "rb");
    if (f == NULL)
        return 0;
    for (int c; len + 1 < TITLE_HEAD_BYTES && (c = getc(f)) != EOF;) {
        if (c == '\n' && has_crlf)
            out[len++] = '\r';
        out[len++] = (char)c;
    }
    (void)fclose(f);
    return len;
}

static void assert_published_only_as(struct slice head, uint32_t rfc)
{
    if (!first_page_is_published(head, rfc) || !first_page_confirms(head, rfc))
        fail_msg("RFC %u is not recognised; see tests/fingerprints.py", rfc);
    if (first_page_is_published(head, rfc + 1))
        fail_msg("RFC %u passes for RFC %u", rfc, rfc + 1);
}

TEST(every_published_text_is_recognised_under_its_own_number)
{
    const char *dir = getenv("LIBRARY");
    char head[TITLE_HEAD_BYTES];
    size_t count = 0;
    if (dir == NULL) {
        print_message("LIBRARY names no directory with the real RFCs\n");
        skip();
    }
    for (uint32_t rfc = 1; rfc <= LAST_RFC; rfc++) {
        const size_t len = read_head(dir, rfc, false, head);
        if (len == 0)
            continue;
        assert_published_only_as((struct slice){head, len}, rfc);
        assert_published_only_as((struct slice){head, read_head(dir, rfc, true, head)}, rfc);
        count++;
    }
    print_message("%zu texts are recognised\n", count);
    assert_true(count > 0);
}
