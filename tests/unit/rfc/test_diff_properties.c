/*
 * A text never differs from its copy, and a changed word always shows. The texts are drawn from
 * SEED. If LIBRARY names a directory, they are up to 500 of its RFCs.
 */
#include "../../support/test.h"

#include "p2pdi/common/base/random.h"
#include "p2pdi/common/base/text_file.h"
#include "p2pdi/rfc/compare/diff.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_MAX (1 << 22)
#define CHANGES 4 /* of each text, one at a time */
#define PICK(array) (array)[prng_below(&prng, sizeof(array) / sizeof((array)[0]))]

static struct prng prng;
static unsigned long seed;

/* Few pieces make many sections alike, which are the hard ones to pair. */
static char *make_text(void)
{
    static const char *const titles[] = {"Rings", "Notes", "Changes from RFC 7000", "References"};
    static const char *const bodies[] = {
        "", "   None.\n\n", "   Keepers MUST wash every perch.  Birds MUST NOT\n   stray.\n\n",
        "   +------+-----+\n   | ring | leg |\n   +------+-----+\n\n",
        "   o  millet at dawn\n\n   o  barley at dusk\n\n"};
    const unsigned count = (unsigned)prng_below(&prng, 10);
    struct buf b;

    buf_init(&b, TEXT_MAX);
    buf_printf(&b, "Loft Group\n\n      Pigeon Post\n\n%s",
               count > 0 ? "Abstract\n\n   Birds fly.\n\n" : "");
    for (unsigned i = 0; i < count; i++) {
        buf_printf(&b, "%u.%.0u  %s\n\n", i / 3 + 1, i % 3, PICK(titles));
        buf_append_str(&b, PICK(bodies));
    }
    buf_append_char(&b, '\0');
    char *text = strdup(buf_bytes(&b));
    buf_fini(&b);
    return text;
}

static enum di_err read_later(void *text, uint32_t rfc, struct buf *out)
{
    (void)rfc;
    buf_append_str(out, text);
    return DI_OK;
}

static bool differs(const struct rfc_text *old, char *later)
{
    const struct rfc_notes notes = {0};
    const struct rfc_diff_request q = {"", old->rfc + 1, ""};
    struct rfc_diff d = {0};
    bool found = false;

    assert_int_equal(
        rfc_diff_make(&q, old, &notes, &notes.current_replacements, read_later, later, &d), DI_OK);
    for (size_t i = 0; i < d.count; i++)
        if (d.items[i].kind == RFC_DIFF_ROW)
            found |= strcmp(d.items[i].change_type, "same") != 0 || d.items[i].summary[0] != '\0';
    rfc_diff_fini(&d);
    return found;
}

static void for_each_text(void (*check)(const struct rfc_text *t, char *bytes))
{
    const char *library = getenv("LIBRARY"), *given = getenv("SEED");
    size_t left = library != NULL ? 500 : 30;

    seed = given != NULL ? strtoul(given, NULL, 10) : 1;
    prng_seed(&prng, seed);
    for (size_t i = 0; i < 10000 && left > 0; i++) {
        const uint32_t rfc = 1 + (uint32_t)((seed + i * 3571) % 10000);
        char path[4096], *bytes = NULL;
        struct rfc_text *t = NULL;

        if (library == NULL)
            bytes = make_text();
        else if (snprintf(path, sizeof(path), "%s/rfc%u.txt", library, rfc) < 0 ||
                 text_file_read(path, TEXT_MAX, &bytes) != DI_OK)
            continue;
        assert_int_equal(rfc_text_new(rfc, slice_of(bytes), &t), DI_OK);
        check(t, bytes);
        rfc_text_free(t);
        free(bytes);
        left--;
    }
}

static void check_copy(const struct rfc_text *t, char *bytes)
{
    if (differs(t, bytes))
        fail_msg("SEED=%lu: text %u differs from its copy", seed, t->rfc);
}

/* Returns a small letter outside page headers and contents; NULL: the draw has missed. */
static char *draw_letter(const struct rfc_text *t, char *bytes)
{
    const struct rfc_line *l = &t->lines[prng_below(&prng, t->count)];

    for (uint32_t line = 1; line < l->source_line && *bytes != '\0'; bytes++)
        line += *bytes == '\n' ? 1 : 0;
    bytes += prng_below(&prng, strcspn(bytes, "\n") + 1);
    return l->len > 0 && l->part != RFC_PART_CONTENTS && is_lower(*bytes) ? bytes : NULL;
}

static void check_changes(const struct rfc_text *t, char *bytes)
{
    for (size_t tries = 0, done = 0; tries < 1000 && done < CHANGES; tries++) {
        char *at = draw_letter(t, bytes);

        if (at == NULL)
            continue;
        const char letter = *at;
        *at = letter == 'q' ? 'z' : 'q';
        if (!differs(t, bytes))
            fail_msg("SEED=%lu: text %u: `%.40s` does not show", seed, t->rfc, at);
        *at = letter;
        done++;
    }
}

TEST(a_text_never_differs_from_its_copy)
{
    for_each_text(check_copy);
}

TEST(a_changed_word_always_shows)
{
    for_each_text(check_changes);
}
