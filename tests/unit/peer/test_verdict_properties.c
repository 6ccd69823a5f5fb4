/*
 * Combines ordinary changes to a text, and checks the verdict on the resulting editions. SEED picks
 * other changes. With LIBRARY it also tries each real RFC, and prints the counts.
 */
/* ld: -Wl,--wrap=texts_fetch -Wl,--wrap=texts_read_own */
#include "../../support/test.h"

#include "../../../src/peer/copies/edition_choice.h"

#include "p2pdi/common/base/random.h"
#include "p2pdi/rfc/metadata/content_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EDITIONS_MAX 5

/* In the order in which they are applied. */
enum edit { JOIN, LOSE_FORM_FEEDS, MOVE_EMPTY_LINES, NOTE, CRLF, CUT, FINAL_NEWLINE, CHANGES };

struct edition {
    struct buf text, content;
    unsigned changes; /* a bit for each enum edit */
    struct edition_candidate offered;
};

static struct prng prng;
static unsigned long seed;
static struct edition editions[EDITIONS_MAX]; /* [0] is the unchanged text */
static size_t edition_count;
static char subject[32];
static struct {
    size_t rounds, trials, replaced, exceptions;
} counts;

static void require(bool holds, const char *failure)
{
    if (!holds)
        fail_msg("SEED=%lu, %s, round %zu: %s", seed, subject, counts.rounds, failure);
}

/* ---- the editions ---------------------------------------------------------------------------- */

static bool one_in(uint64_t n)
{
    return prng_below(&prng, n) == 0;
}

static void change_byte(enum edit change, const char *at, bool begins_line, struct buf *out)
{
    const bool is_line_end = *at == '\n';

    if (change == JOIN && is_line_end && one_in(20)) {
        buf_append_char(out, ' ');
    } else if (change == CRLF && is_line_end) {
        buf_append_str(out, "\r\n");
    } else if (change == MOVE_EMPTY_LINES && is_line_end && one_in(4)) {
        if (!begins_line)
            buf_append_str(out, "\n\n");
    } else if (change != LOSE_FORM_FEEDS || *at != '\f') {
        buf_append_char(out, *at);
    }
}

static void apply(enum edit change, struct buf *text)
{
    struct slice old = buf_slice(text);
    struct buf out;

    buf_init(&out, VERDICT_TEXT_MAX);
    if (change == CUT && one_in(3) && old.n > 8)
        old.n -= 1 + (size_t)prng_below(&prng, 8);
    else if (change == CUT)
        old.n = 1 + (size_t)prng_below(&prng, old.n);
    for (size_t i = 0; i < old.n; i++)
        change_byte(change, old.p + i, i > 0 && old.p[i - 1] == '\n', &out);
    if (change == NOTE)
        buf_append_str(&out, one_in(2) ? "Call the printer shop.\n" : "\nRead this again");
    if (change == FINAL_NEWLINE && old.p[old.n - 1] != '\n')
        buf_append_char(&out, '\n');
    buf_fini(text);
    *text = out;
}

/* The definition of docs/MIRROR.md, written independently of the program. */
static void extract_content(struct slice text, struct buf *out)
{
    buf_init(out, VERDICT_TEXT_MAX);
    if (content_check_bytes(text) != NULL)
        return;
    while (text.p != NULL) {
        const struct slice line = slice_split(text, '\n', &text);
        bool needs_line_end = out->len > 0;
        for (size_t i = 0; i < line.n; i++) {
            if (line.p[i] == '\r' || line.p[i] == '\f')
                continue;
            if (needs_line_end)
                buf_append_char(out, '\n');
            needs_line_end = false;
            buf_append_char(out, line.p[i]);
        }
    }
}

static struct edition *find(const struct edition_candidate *c)
{
    for (size_t i = 0; i < edition_count; i++)
        if (sha256_equal(&editions[i].offered.sha256, &c->sha256))
            return &editions[i];
    return NULL;
}

static void add_edition(struct slice original, bool is_changed)
{
    struct edition e = {.offered.holder_count = 1 + (unsigned)prng_below(&prng, 3)};

    buf_init(&e.text, VERDICT_TEXT_MAX);
    buf_append(&e.text, original.p, original.n);
    for (enum edit change = 0; change < CHANGES && is_changed; change++) {
        if (one_in(change == JOIN ? 8 : 3)) {
            apply(change, &e.text);
            e.changes |= 1U << change;
        }
    }
    e.offered.size_bytes = e.text.len;
    sha256_of(buf_bytes(&e.text), e.text.len, &e.offered.sha256);
    if (find(&e.offered) != NULL) {
        buf_fini(&e.text);
        return;
    }
    extract_content(buf_slice(&e.text), &e.content);
    editions[edition_count++] = e;
}

/* ---- the properties -------------------------------------------------------------------------- */

static bool ends_within_line(const struct edition *e)
{
    struct slice text = buf_slice(&e->text);

    while (text.n > 1 && text.p[text.n - 1] == '\r')
        text.n--;
    return text.p[text.n - 1] != '\n' && text.p[text.n - 1] != '\f';
}

static bool contains(const struct edition *whole, const struct edition *part)
{
    return part->content.len == 0 ||
           slice_starts_with(buf_slice(&whole->content), buf_slice(&part->content));
}

/* Does the unchanged text prove a flaw in that edition? */
static bool is_damaged(const struct edition *e)
{
    const struct edition *original = &editions[0];

    if (!contains(original, e))
        return false;
    if (contains(e, original))
        return memmem(buf_bytes(&e->text), e->text.len, "\r\n", 2) != NULL;
    return ends_within_line(e) && !ends_within_line(original);
}

/*
 * Returns false for the one exception: a text that ends within a line looks cut from its copy with a
 * note.
 */
static bool check_original_is_sound(const struct edition_candidate *all, size_t count)
{
    bool has_note = false;

    for (size_t i = 0; i < edition_count; i++)
        has_note |= (editions[i].changes & 1U << NOTE) != 0;
    for (size_t i = 0; i < count; i++) {
        if (find(&all[i]) != &editions[0] || all[i].evidence.flaw == FLAW_NONE)
            continue;
        require(ends_within_line(&editions[0]) && has_note, "the unchanged text has a flaw");
        counts.exceptions++;
        return false;
    }
    return true;
}

#define WRAPS(name) typeof(name) __wrap_##name
WRAPS(texts_read_own);
WRAPS(texts_fetch);

enum di_err __wrap_texts_read_own(struct peer_env *env, uint32_t rfc,
                                  const struct edition_candidate *c, struct buf *out)
{
    (void)env, (void)rfc;
    buf_init(out, VERDICT_TEXT_MAX);
    buf_append(out, buf_bytes(&find(c)->text), (size_t)c->size_bytes);
    return buf_status(out);
}

enum di_err __wrap_texts_fetch(struct peer_env *env, const struct copies_deps *with, uint32_t rfc,
                               const struct edition_candidate *c, struct fetched_text *out)
{
    (void)with;
    out->has_arrived = true;
    return __wrap_texts_read_own(env, rfc, c, &out->body);
}

static void shuffle(struct edition_candidate *all, size_t count)
{
    for (size_t i = count; i > 1; i--) {
        const size_t k = (size_t)prng_below(&prng, i);
        const struct edition_candidate last = all[i - 1];
        all[i - 1] = all[k];
        all[k] = last;
    }
}

/* A mirror has all[0], and checks it again whenever the holders of another edition arrive. */
static void play_mirror(const struct edition_candidate *all)
{
    struct edition_candidate local = all[0];

    for (size_t arrived = 2; arrived <= edition_count; arrived++) {
        struct edition_choice t = {.candidates = {local}, .candidate_count = 1};
        t.candidates[0].holder_count = 0;
        for (size_t i = 1; i < arrived; i++) {
            if (find(&all[i]) == find(&local))
                t.candidates[0].holder_count = all[i].holder_count;
            else
                t.candidates[t.candidate_count++] = all[i];
        }
        edition_choice_run(&t, NULL, NULL, false);
        counts.trials++;
        (void)check_original_is_sound(t.candidates, t.candidate_count);
        if (t.winner_index != 0 && t.candidates[0].evidence.flaw != FLAW_NONE) {
            require(contains(find(&t.candidates[t.winner_index]), find(&local)),
                    "a replacement loses content");
            local = find(&t.candidates[t.winner_index])->offered;
            counts.replaced++;
        }
        edition_choice_fini(&t);
    }
}

/* A get downloads all[0] first. It keeps the evidence of each download, but not the text. */
static void play_get(uint32_t rfc, struct edition_candidate *all)
{
    for (size_t downloads = 1;; downloads++) {
        require(downloads <= edition_count * edition_count + 1, "the downloads do not end");
        verdict_examine_rfc(rfc, all, edition_count, 0, buf_slice(&find(&all[0])->text));
        const size_t chosen = verdict_choose(all, edition_count);
        if (chosen == 0)
            break;
        struct edition_candidate rejected = all[0];
        rejected.text = (struct slice){0};
        all[0] = all[chosen];
        all[chosen] = rejected;
    }
    if (check_original_is_sound(all, edition_count))
        require(!is_damaged(find(&all[0])), "a get takes a damaged copy");
}

static void play_round(uint32_t rfc, struct slice original)
{
    struct edition_candidate all[EDITIONS_MAX] = {0};

    counts.rounds++;
    add_edition(original, false);
    for (uint64_t n = 1 + prng_below(&prng, EDITIONS_MAX - 1); n > 0; n--)
        add_edition(original, true);
    for (size_t i = 0; i < edition_count; i++)
        all[i] = editions[i].offered;
    shuffle(all, edition_count);
    play_mirror(all);
    play_get(rfc, all);
    for (; edition_count > 0; edition_count--) {
        buf_fini(&editions[edition_count - 1].text);
        buf_fini(&editions[edition_count - 1].content);
    }
}

static int begin(void **state)
{
    const char *given = getenv("SEED");

    (void)state;
    seed = given != NULL ? strtoul(given, NULL, 10) : 1;
    prng_seed(&prng, seed);
    memset(&counts, 0, sizeof(counts));
    return 0;
}

TEST_WITH(no_change_to_a_generated_text_misleads_the_verdict, begin, NULL)
{
    static const char *const ends[] = {"\n", "\n\f", "\n\f\n", "\f", "\n\n", ""};
    struct buf text;

    (void)snprintf(subject, sizeof(subject), "a generated text");
    buf_init(&text, VERDICT_TEXT_MAX);
    for (size_t round = 0; round < 6000; round++) {
        buf_clear(&text);
        for (uint64_t line = 1 + prng_below(&prng, 30); line > 0; line--)
            buf_printf(&text, "%s   Line %u.", one_in(4) ? "\n\n\f\n" : "\n", (unsigned)line);
        buf_append_str(&text, ends[round % (sizeof(ends) / sizeof(ends[0]))]);
        play_round(1, buf_slice(&text));
    }
    buf_fini(&text);
    assert_true(counts.replaced > counts.rounds / 10);
}

/* Unlike text_file_read, this accepts the NUL bytes of old RFCs. */
static bool read_file(const char *path, struct buf *out)
{
    FILE *file = fopen(path, "rb");
    char block[4096];

    if (file == NULL)
        return false;
    while (!feof(file) && !ferror(file))
        buf_append(out, block, fread(block, 1, sizeof(block), file));
    return fclose(file) == 0 && out->len > 0;
}

TEST_WITH(no_change_to_a_real_rfc_misleads_the_verdict, begin, NULL)
{
    const char *library = getenv("LIBRARY");
    size_t texts = 0, unended = 0;
    char path[4096];

    if (library == NULL) {
        print_message("LIBRARY names no directory with the real RFCs\n");
        skip();
    }
    for (unsigned rfc = 1; rfc < 20000; rfc++) {
        struct edition e = {0};
        (void)snprintf(subject, sizeof(subject), "RFC %u", rfc);
        (void)snprintf(path, sizeof(path), "%s/rfc%u.txt", library, rfc);
        buf_init(&e.text, VERDICT_TEXT_MAX);
        if (read_file(path, &e.text)) {
            size_t rounds = 1;
            texts++;
            if (ends_within_line(&e)) {
                unended++;
                rounds = 50;
            }
            for (; rounds > 0; rounds--)
                play_round(rfc, buf_slice(&e.text));
        }
        buf_fini(&e.text);
    }
    print_message("%zu texts, %zu end within a line; %zu rounds, %zu trials, %zu replacements, %zu "
                  "exceptions\n",
                  texts, unended, counts.rounds, counts.trials, counts.replaced, counts.exceptions);
}
