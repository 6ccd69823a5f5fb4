/* Reads arbitrary bytes as a baseline. Each line of a good one accepts one finding, and no more. */
#include "../../src/front/cli/implement/baseline.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define CHECK(good) ((good) ? (void)0 : abort())

static void ask_for_each_line(struct baseline *b, const char *text, bool needs_hash, bool expected)
{
    for (struct slice rest = slice_of(text); rest.p != NULL;) {
        const struct slice line = slice_split(rest, '\n', &rest);

        if (line.n > 0 && line.p[0] != '#')
            CHECK(baseline_accepts(b, (struct slice){line.p, line.n + 1}, needs_hash) == expected);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = calloc(size + 1, 1);

    if (text != NULL && size > 0)
        memcpy(text, data, size);

    char *copy = text != NULL ? strdup(text) : NULL;
    struct baseline b = {0};
    size_t line = 0;

    if (copy != NULL && baseline_init(&b, copy, &line) == DI_OK) {
        ask_for_each_line(&b, text, true, true);
        ask_for_each_line(&b, text, false, false);
        (void)baseline_hash_line(text, strlen(text) / 2);
    }
    baseline_fini(&b);
    free(text);
    return 0;
}
