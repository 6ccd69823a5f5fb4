/*
 * What odd texts, errata and lists cost. Any peer can plant them, so the work must grow with their
 * size and no faster. Valgrind counts the instructions, also those within the C library: this
 * program runs itself there, with the argument "count". V=1 shows the figures.
 */
/* ld: -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=free */
#include "../../support/test.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../../../src/web/article.h"
#include "p2pdi/common/base/text_file.h"
#include "p2pdi/library/companion/sums.h"
#include "p2pdi/rfc/metadata/content_check.h"
#include "p2pdi/rfc/metadata/first_page.h"
#include "p2pdi/rfc/metadata/rfc_index_txt.h"
#include "p2pdi/rfc/text/anchor.h"
#include "p2pdi/ui/reader/document.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define SMALL_BYTES ((size_t)2500)
#define LARGE_BYTES (10 * SMALL_BYTES)
#define GROWTH_MAX 13 /* for ten times the size; sorting and binary search add a little */
#define MIB ((size_t)1 << 20)
#define NOW_S 1790000000

/* ---- shapes ---------------------------------------------------------------------------------- */

/*
 * What stands between ` and ' is repeated, and all such parts together fill the size. Within them
 * $ counts from 1, % counts down, and @ is the number of a section: 1.1, 1.2 and so on.
 */
struct shape {
    const char *name;
    const char *text;
    const char *list; /* errata.json if there is a text; else it goes to each reader of lists */
};

#define TOP "Top\n\n1.  One\n\n   Words.\n\n"
#define REFERENCES TOP "2.  References\n\n"
#define HEADINGS "Top\n\n`@.  Title $\n\n Words.\n\n'"
#define SENTENCE "   The sender waits for answer $ and sends the next message to them.\n"
#define ERRATUM(section, old)                                                                      \
    "{\"errata_id\":\"$\",\"doc-id\":\"RFC1\",\"section\":\"" section "\",\"orig_text\":\"" old    \
    "\"}"
#define ERRATA(section, old) "[`" ERRATUM(section, old) ",'" ERRATUM("", "") "]"
#define ONE_ERRATUM(section, old)                                                                  \
    "[{\"errata_id\":1,\"doc-id\":\"RFC1\",\"section\":\"" section "\",\"orig_text\":\"" old "\"}" \
    "]"
#define INDEX "(CREATED ON: 08/21/2026.)\n\n"
#define SUMS "# p2pdi library list 1\n# serial 1\n"
#define HEX "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static const struct shape shapes[] = {
    {"prose", TOP "`" SENTENCE SENTENCE "\n'", NULL},
    {"one paragraph", TOP "`" SENTENCE "'", NULL},
    {"empty lines", TOP "`\n'The end.\n", NULL},
    {"lines of one letter", "`a\n'", NULL},
    {"paragraphs of one letter", "`a\n\n\n'", NULL},
    {"labels and drawings", TOP "`   Type\n\n      +--+\n\n'", NULL},
    {"web addresses that go on", TOP "`   <http://a/\n   bbb/\n   http://a/b-\n'", NULL},
    {"one line", "`word '", NULL},
    {"lines that end with CR", "`a\r'", NULL},
    {"tabs", "\n`\t\t\t\t\t\t\t\ta'", NULL},
    {"backspaces", "\n`_\ba'", NULL},
    {"Windows-1252", "\n`\x80'", NULL},
    {"UTF-16", "\xff\xfe`\x41\x4e'", NULL},
    {"form feeds", "`\f\n'", NULL},
    {"short pages", "`Head $\n\nWords\n\nFoot $\n\f\n'", NULL},
    {"short pages beside a long one", "`a 1\n\f\n'`\nb\n'`\f\nc 1\n'", NULL},
    {"footers", "`Name   [Page $]\nRFC 1   May 1999\n'", NULL},
    {"a long head", "Obsoletes: 1,\n`   $,\n'", NULL},
    {"headings", HEADINGS, NULL},
    {"numbers alone", "Top\n\n`@\n\n'", NULL},
    {"falling numbers", "Top\n\n`1.%.  A\n\n b\n\n2.%.  A\n\n b\n\n'", NULL},
    {"the same headings twice", HEADINGS "`@.  Again\n\n Words.\n\n'", NULL},
    {"headings that run into their text",
     "Top\n\n`$. TERM   It is so called while it has a wick, and while it has\n   oil.\n\n'", NULL},
    {"titles without numbers", "Top\n\n`Name $\n\n a\n\n'", NULL},
    {"the same title", "Top\n\n`Index\n\n'", NULL},
    {"roman numbers", "Top\n\n`I.  A\n\n'", NULL},
    {"rows of the contents", "Top\n\nContents\n\n`   @. A .... 3\n'\n" HEADINGS, NULL},
    {"links to missing sections", HEADINGS "   Sections\n`   999,999,999,999,999,999,\n'", NULL},
    {"links to sections", HEADINGS "`   See Section @.\n'", NULL},
    {"a list of sections", TOP "   Sections `1,1,1,1,1,1,1,1,1,1,1,1,1,1,\n'", NULL},
    {"sections of sections", TOP "`Section 1 of \"Section 1 and\n'", NULL},
    {"blanks between a citation and sections",
     TOP "RFC 2\n`\xc2\xa0\xc2\xa0\xc2\xa0\xc2\xa0\n'`Section 1;\n'", NULL},
    {"a list of RFCs", TOP "RFCs `2,3,4,5,6,7,8,9,\n'", NULL},
    {"open brackets", TOP "`[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[\n'", NULL},
    {"titles among references", REFERENCES "`   Normative\n'", NULL},
    {"lists of references", "Top\n\n`@.  References\n\n [$] a\n\n'", NULL},
    {"references", REFERENCES "`[$]\n'", NULL},
    {"references and citations", TOP "`[$] '\n\n2.  References\n\n`[$] RFC $\n'", NULL},
    {"one reference", REFERENCES "[A] a\n`\n    \"b\" RFC $\n'", NULL},
    {"references of many parts", REFERENCES "`[A] RFC 2\"\"RFC3\"\"RFC2\"\"RFC3\"\"RFC2\"\"RFC3\n'",
     NULL},
    {"links to figures", TOP "`   See Figure @.\n\n   +--+\n\n   Figure @\n\n'", NULL},
    {"a long table", TOP "+==+==+\n|a |b |\n+==+==+\n`|c |d |\n+--+--+\n'", NULL},
    {"a long row", TOP "+==+==+\n|a |b |\n+==+==+\n`|  |d |\n'+--+--+\n", NULL},
    {"items", TOP "`* a.\n'", NULL},
    {"terms", TOP "`Term\n" SENTENCE SENTENCE "'", NULL},
    {"all of these", "Top\n\n`@\n\n'`Index\n\n'References\n\n`[1] RFC 2,[1,1,1]\n'`a\n'", NULL},

    {"errata that are found", TOP "`" SENTENCE "\n'", ERRATA("1", "waits for answer $ and")},
    {"errata that are not found", TOP "`" SENTENCE "\n'", ERRATA("1", "the sender sleeps $ times")},
    {"short errata", TOP "`" SENTENCE "\n'", ERRATA("", "no $")},
    {"errata in one paragraph", TOP "`" SENTENCE "'", ERRATA("1", "The sender")},
    {"errata over a long drawing", TOP "begin\n`---\n'end\n", ERRATA("1", "begin end")},
    {"errata with a title", HEADINGS, ERRATA("Title", "")},
    {"errata in a text of one letter", TOP "`aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\n'",
     ERRATA("", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaab")},
    {"an erratum of many lines", TOP "`" SENTENCE "'",
     ONE_ERRATUM("1", "`The sender waits for no answer $\\n'")},
    {"a long erratum in a text of one letter", TOP "`aaaaaaaaaaaaaaa\n'`aaaaaaaaaaaaaaa\n'",
     ONE_ERRATUM("", "`a'b` '")},
    {"an erratum of many sections", HEADINGS, ONE_ERRATUM("`999 '", "")},

    {"errata alone", NULL, ERRATA("1", "a")},
    {"empty objects", NULL, "[`{},'{}]"},
    {"an object of many keys", NULL, "[{`\"$\":1,'\"a\":1}]"},
    {"white space", NULL, "[` \n']"},
    {"entries", NULL, INDEX "`% A. B. Name. May 1999. (Format: TXT) (Status: UNKNOWN)\n\n'"},
    {"one entry", NULL, INDEX "1 A.\n`     (Updates RFC$) a. b. (\n'"},
    {"numbers", NULL, INDEX "`% a\n'"},
    {"sums", NULL, SUMS "`" HEX "  rfc%.txt\n'"},
    {"comments among sums", NULL, SUMS "`# editions 1\n'"},
};

static void append_repeated(struct buf *out, struct slice part, size_t size)
{
    size_t end = out->len + size;

    for (unsigned n = 0; out->len < end; n++)
        for (const char *c = part.p; c < part.p + part.n; c++) {
            if (*c == '$')
                buf_printf(out, "%u", n + 1);
            else if (*c == '%')
                buf_printf(out, "%u", 9999 - n % 9999);
            else if (*c == '@')
                buf_printf(out, "%u.%u", 1 + n / 9 % 900, 1 + n % 9);
            else
                buf_append_char(out, *c);
        }
}

/* Makes the bytes of a pattern, which may be NULL. They are valid until buf_fini(out). */
static struct slice make(const char *pattern, size_t size, struct buf *out)
{
    size_t parts = 0;

    buf_init(out, SIZE_MAX / 2);
    for (const char *c = pattern; c != NULL && *c != '\0'; c++)
        parts += *c == '`';
    for (struct slice rest = slice_of(parts > 0 ? pattern : ""); rest.n > 0;) {
        struct slice once = slice_split(rest, '`', &rest);

        buf_append(out, once.p, once.n);
        if (rest.n > 0 && parts > 0)
            append_repeated(out, slice_split(rest, '\'', &rest), size / parts);
    }
    assert_int_equal(buf_status(out), DI_OK);
    return (struct slice){buf_bytes(out), out->len};
}

/* ---- instructions ---------------------------------------------------------------------------- */

static bool take_card(void *ctx, const struct rfc_card *card)
{
    (void)ctx;
    (void)card;
    return true;
}

static void read_list(struct slice list)
{
    struct rfc_titles *titles = NULL;
    struct sums sums = {0};

    (void)rfc_errata_read(list, NOW_S, NULL, NULL);
    (void)rfc_index_txt_read(list, NOW_S, take_card, NULL);
    assert_int_equal(rfc_titles_parse(list, &titles), DI_OK);
    (void)sums_parse(list, &sums);
    rfc_titles_free(titles);
    free(sums.entries);
}

/* Does all that the library, a page and the reader do with a text. */
static void read_text(struct slice text, struct slice errata)
{
    char title[RFC_TITLE_SIZE];
    struct rfc_notes notes = {0};
    struct content_check seen = {0};
    struct document *d = NULL;
    struct buf page;

    content_check_feed(&seen, text);
    (void)content_check_reject_reason(&seen);
    (void)first_page_title(text, title);
    (void)rfc_errata_read(errata, NOW_S, rfc_notes_add_erratum, &notes);
    assert_int_equal(notes.errata_count > 0, errata.n > 0);
    assert_int_equal(document_new(1, text.p, text.n, &d), DI_OK);
    (void)rfc_anchor_find(d->text, "name-none");
    (void)rfc_text_reference_title(d->text, 2, title);
    buf_init(&page, SIZE_MAX / 2);
    assert_int_equal(article_write(&page, d->text, &notes, &(struct article_extras){0}), DI_OK);
    assert_int_equal(document_annotate(d, &notes, true), DI_OK);
    buf_fini(&page);
    document_free(d);
}

static void counted(struct slice text, struct slice list)
{
    if (text.n > 0)
        read_text(text, list);
    else
        read_list(list);
}

/* Valgrind writes a file after each call of counted: two for each shape. */
static void count_shapes(void)
{
    void (*volatile call)(struct slice, struct slice) = counted; /* so that it keeps its name */

    for (size_t i = 0; i < 2 * COUNT(shapes); i++) {
        size_t size = i % 2 == 0 ? SMALL_BYTES : LARGE_BYTES;
        struct buf text, list;

        call(make(shapes[i / 2].text, size, &text), make(shapes[i / 2].list, size, &list));
        buf_fini(&text);
        buf_fini(&list);
    }
}

static unsigned long long take_count(const char *directory, size_t call)
{
    char path[512], *text = NULL;

    (void)snprintf(path, sizeof(path), "%s/counts.%zu", directory, call + 1);
    assert_int_equal(text_file_read(path, 16 * MIB, &text), DI_OK);
    assert_int_equal(unlink(path), 0);

    const char *summary = strstr(text, "\nsummary: ");
    unsigned long long count = summary == NULL ? 0 : strtoull(strchr(summary, ' '), NULL, 10);

    free(text);
    assert_true(count > 0);
    return count;
}

static char *program;

TEST(ten_times_the_size_takes_ten_times_the_instructions)
{
    const char *variant = getenv("VARIANT"), *directory = getenv("TMPDIR");
    char command[1024];
    size_t failed = 0;

    if (variant != NULL && strcmp(variant, "release") != 0) {
        print_message("valgrind runs only the release build\n");
        skip();
    }
    directory = directory != NULL ? directory : "/tmp";
    (void)snprintf(command, sizeof(command),
                   "valgrind -q --tool=callgrind --zero-before=counted --dump-after=counted "
                   "--callgrind-out-file='%s/counts' '%s' count",
                   directory, program);
    assert_int_equal(system(command), 0); /* NOLINT(cert-env33-c): the command is our own */
    for (size_t i = 0; i < COUNT(shapes); i++) {
        unsigned long long small = take_count(directory, 2 * i);
        unsigned long long large = take_count(directory, 2 * i + 1);
        bool is_too_much = large > GROWTH_MAX * small;

        print_message("%-42s %5.1f times, %5llu a byte%s\n", shapes[i].name,
                      (double)large / (double)small, large / LARGE_BYTES,
                      is_too_much ? ": too much" : "");
        failed += is_too_much;
    }
    assert_int_equal(failed, 0);
}

/* ---- memory ---------------------------------------------------------------------------------- */

static long long held_bytes, peak_bytes;

void *__real_malloc(size_t size);
void *__real_calloc(size_t count, size_t size);
void *__real_realloc(void *old, size_t size);
void __real_free(void *p);
void *__wrap_malloc(size_t size);
void *__wrap_calloc(size_t count, size_t size);
void *__wrap_realloc(void *old, size_t size);
void __wrap_free(void *p);

static void *hold(void *p)
{
    held_bytes += (long long)malloc_usable_size(p);
    peak_bytes = held_bytes > peak_bytes ? held_bytes : peak_bytes;
    return p;
}

void *__wrap_malloc(size_t size)
{
    return hold(__real_malloc(size));
}

void *__wrap_calloc(size_t count, size_t size)
{
    return hold(__real_calloc(count, size));
}

void *__wrap_realloc(void *old, size_t size)
{
    held_bytes -= (long long)malloc_usable_size(old);
    return hold(__real_realloc(old, size));
}

void __wrap_free(void *p)
{
    held_bytes -= (long long)malloc_usable_size(p);
    __real_free(p);
}

/* The headings take a fixed share, so the bound is tightest at 1 MiB. */
TEST(parsing_takes_at_most_ten_times_the_size_in_memory)
{
    for (size_t i = 0; i < COUNT(shapes) && shapes[i].list == NULL; i++) {
        struct buf bytes;
        struct slice text = make(shapes[i].text, MIB, &bytes);
        struct rfc_text *t = NULL;

        held_bytes = peak_bytes = 0;
        assert_int_equal(rfc_text_new(1, text, &t), DI_OK);
        print_message("%-42s %5.1f times\n", shapes[i].name, (double)peak_bytes / (double)text.n);
        assert_in_range(peak_bytes, text.n, 10 * text.n);
        rfc_text_free(t);
        buf_fini(&bytes);
    }
}

TEST(a_text_says_at_its_end_what_did_not_fit)
{
    static const char *const cases[][2] = {
        {TOP "`\n'The end.\n", "The end."},
        {TOP "`" SENTENCE "'The end.\n", "The end."},
        {TOP "`a\n'", "!! The rest of this file is not shown"},
        {TOP "`\t\t\t\t\t\t\t\ta'", "!! The rest of this file is not shown"},
        {"`\f\n'", "!! The rest of this file is not shown"},
        {"Top\n\n`@.  A title of some words\n\n   Some more words.\n\n'",
         "!! This file has too many"},
        {TOP "`RFC 2, RFC 3, RFC 4, RFC 5\n'", "!! This file has too many"},
        {REFERENCES "`[A] Some words, and no number.\n'", "!! This file has too many"},
    };

    for (size_t i = 0; i < COUNT(cases); i++) {
        struct rfc_text *t = NULL;
        struct buf bytes;

        assert_int_equal(rfc_text_new(1, make(cases[i][0], 2 * MIB, &bytes), &t), DI_OK);

        const struct rfc_line *last = &t->lines[t->count - 1];

        if (strncmp(last->text, cases[i][1], strlen(cases[i][1])) != 0)
            fail_msg("case %zu ends with \"%s\"", i, last->text);
        assert_int_equal(last->note == RFC_NOTE_LIMIT, cases[i][1][0] == '!');
        assert_true(t->section_count == 0 || t->sections[t->section_count - 1].end == t->count);
        rfc_text_free(t);
        buf_fini(&bytes);
    }
}

/* ---- cancelling ------------------------------------------------------------------------------ */

/* Says yes only once, so that a step that overlooks it goes on to the end. */
static bool count_down(void *left)
{
    return --*(int *)left == 0;
}

TEST(parsing_and_writing_end_wherever_they_are_cancelled)
{
    struct rfc_erratum erratum = {1, 1, RFC_ERRATUM_VERIFIED, true, "1", "a", "b", "", "", ""};
    const struct rfc_notes notes = {.errata = &erratum, .errata_count = 1};
    struct buf bytes, page;
    struct slice text = make(TOP "`See RFC 2.\n\n'2.  References\n\n`[$] RFC 3\n'", 50000, &bytes);
    int asked = 0;

    buf_init(&page, SIZE_MAX / 2);
    for (enum di_err err = DI_CANCELLED; err != DI_OK;) {
        int left = ++asked;
        struct rfc_text *t = NULL;

        buf_clear(&page);
        held_bytes = 0;
        err = rfc_text_new_cancellable(1, text, (struct rfc_cancel){count_down, &left}, &t);
        if (err == DI_OK)
            err = article_write(&page, t, &notes, &(struct article_extras){0});
        if (err == DI_OK)
            err = rfc_notes_insert(t, &notes, RFC_NOTES_VERIFIED);
        rfc_text_free(t);
        buf_fini(&page);
        assert_int_equal(err, left > 0 ? DI_OK : DI_CANCELLED);
        assert_true(left >= 0); /* nothing has asked again */
        assert_int_equal(held_bytes, 0);
    }
    assert_true(asked > 20);
    buf_fini(&bytes);
}

int main(int argc, char **argv)
{
    program = argv[0];
    if (argc < 2)
        return test_run();
    count_shapes();
    return 0;
}
