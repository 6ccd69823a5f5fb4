/* Plays seeded rounds, and reports the first difference. The test's thread. */
#include "seeded.h"

#include "test.h"

#include "p2pdi/common/base/random.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define STEPS_SHOWN 20

/* A round may run in a child process, which shares this memory. */
static struct report {
    unsigned steps;
    char step[STEPS_SHOWN][160]; /* a ring of the last steps */
    char difference[1024];
} *report;
static struct prng prng;

static uint64_t number_in(const char *variable, uint64_t otherwise)
{
    const char *given = getenv(variable);

    return given != NULL && given[0] != '\0' ? strtoull(given, NULL, 10) : otherwise;
}

static void set_seed(uint64_t seed)
{
    char text[24];

    (void)snprintf(text, sizeof(text), "%" PRIu64, seed);
    assert_int_equal(setenv("SEED", text, 1), 0); /* for the world of a scene */
    prng_seed(&prng, seed);
}

static void fail_round(uint64_t seed, const char *file)
{
    const char *name = strrchr(file, '/') + 1;

    for (unsigned n = report->steps > STEPS_SHOWN ? report->steps - STEPS_SHOWN + 1 : 1;
         n <= report->steps; n++)
        printf("  step %u: %s\n", n, report->step[n % STEPS_SHOWN]);
    printf("ERROR: seed %" PRIu64 ", step %u (%s): %s\n", seed, report->steps,
           report->step[report->steps % STEPS_SHOWN], report->difference);
    printf("repeat it: make check T=%.*s SEED=%" PRIu64 " ROUNDS=1\n", (int)strcspn(name, "."),
           name, seed);
    fail();
}

void seeded_rounds(unsigned rounds, bool (*round)(void), const char *file)
{
    const uint64_t first = number_in("SEED", 1);
    const uint64_t count = number_in("ONLY_SEED", 0) != 0 ? 1 : number_in("ROUNDS", rounds);

    report = mmap(NULL, sizeof(*report), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(report != MAP_FAILED);
    for (uint64_t seed = first; seed < first + count; seed++) {
        *report = (struct report){.step = {"setup"}, .difference = "see above"};
        set_seed(seed);
        if (!round())
            fail_round(seed, file);
    }
    set_seed(first);
    (void)munmap(report, sizeof(*report));
}

int seeded_between(int low, int high)
{
    return low + (int)prng_below(&prng, (uint64_t)(high - low) + 1);
}

bool seeded_chance(int percent)
{
    return seeded_between(1, 100) <= percent;
}

void seeded_step(const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(report->step[++report->steps % STEPS_SHOWN], sizeof(report->step[0]), fmt, ap);
    va_end(ap);
}

bool seeded_same_number(const char *what, int64_t shortcut, int64_t plain)
{
    if (shortcut != plain)
        (void)snprintf(report->difference, sizeof(report->difference),
                       "%s is %" PRId64 ", but the plain way gives %" PRId64, what, shortcut,
                       plain);
    return shortcut == plain;
}

static struct slice take_line(struct slice *rest)
{
    return rest->n > 0 ? slice_split(*rest, '\n', rest) : SLICE("(no more lines)");
}

bool seeded_same_lines(const char *what, struct buf *shortcut, struct buf *plain)
{
    struct slice rest = buf_slice(shortcut), plain_rest = buf_slice(plain);
    bool is_same = buf_status(shortcut) == DI_OK && buf_status(plain) == DI_OK;

    for (unsigned n = 1; is_same && (rest.n > 0 || plain_rest.n > 0); n++) {
        const struct slice line = take_line(&rest), plain_line = take_line(&plain_rest);

        is_same = slice_equal(line, plain_line);
        if (!is_same)
            (void)snprintf(report->difference, sizeof(report->difference),
                           "%s, line %u\n  shortcut:  %.*s\n  plain way: %.*s", what, n,
                           (int)line.n, line.p, (int)plain_line.n, plain_line.p);
    }
    buf_fini(shortcut);
    buf_fini(plain);
    return is_same;
}

static int by_text(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

void seeded_sort_lines(struct buf *text)
{
    char *copy = calloc(text->len + 1, 1), *rest = NULL;
    char **lines = calloc(text->len + 1, sizeof(*lines));
    size_t count = 0;

    if (copy == NULL || lines == NULL)
        abort();
    memcpy(copy, buf_bytes(text), text->len);
    for (char *line = strtok_r(copy, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest))
        lines[count++] = line;
    qsort(lines, count, sizeof(*lines), by_text);
    buf_clear(text);
    for (size_t i = 0; i < count; i++)
        buf_printf(text, "%s\n", lines[i]);
    free(lines);
    free(copy);
}
