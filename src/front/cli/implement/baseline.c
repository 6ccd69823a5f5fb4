/* Reads and writes baselines, and matches findings against their entries. Pure. */
#include "baseline.h"

#include "p2pdi/common/base/sha256.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define HASH_DIGITS 8
#define HASH_CONTEXT_BYTES 80 /* maximum bytes hashed on each side of a citation's start */

struct baseline_use {
    bool is_used;
    /*
     * How many consecutive entries from this one are known to be used, so that a search can skip
     * them. There is one count for each value of `needs_hash`.
     */
    size_t skip_without_hash, skip_with_hash;
};

bool baseline_has_header(const char *text)
{
    text += strspn(text, " \t\r\n");
    for (const char *head = BASELINE_HEAD; *head != '\n'; head++) {
        if (*head == ' ')
            continue;
        if (*text != *head)
            return false;
        text++;
        text += strspn(text, " \t");
    }
    return strchr("\r\n", *text) != NULL;
}

/* Collapses each run of spaces and tabs into one space, and trims both ends of every line. */
static void collapse_spaces(char *text)
{
    char *to = text;

    for (const char *s = text; *s != '\0'; s++) {
        if (*s != ' ' && *s != '\t')
            *to++ = *s;
        else if (to > text && to[-1] != '\n' && strchr(" \t\n", s[1]) == NULL)
            *to++ = ' ';
    }
    *to = '\0';
}

static bool is_valid_baseline_line(struct slice line)
{
    struct slice word = {0};
    size_t words = 0;

    if (line.n == 0 || line.p[0] == '#')
        return true;
    for (; line.p != NULL; words++)
        word = slice_split(line, ' ', &line);
    return words == 4 && word.n == HASH_DIGITS && strspn(word.p, "0123456789abcdef") == word.n;
}

enum di_err baseline_init(struct baseline *b, char *text, size_t *line)
{
    collapse_spaces(text);

    struct slice rest = slice_of(text);
    bool is_baseline = baseline_has_header(text);

    *line = 1;
    while (is_baseline && rest.p != NULL) {
        is_baseline = is_valid_baseline_line(slice_split(rest, '\n', &rest));
        if (is_baseline)
            (*line)++;
    }

    const enum di_err err = sorted_lines_init(&b->lines, text, strlen(text), '\n');

    b->entry_uses = calloc(b->lines.count + 1, sizeof(*b->entry_uses));
    if (err != DI_OK || b->entry_uses == NULL)
        return DI_NOMEM;
    return is_baseline ? DI_OK : DI_INVALID;
}

void baseline_fini(struct baseline *b)
{
    sorted_lines_fini(&b->lines);
    free(b->entry_uses);
    b->entry_uses = NULL;
}

uint32_t baseline_hash_line(const char *text, size_t offset)
{
    const char *at = text + offset, *s = at;
    char bytes[2 * HASH_CONTEXT_BYTES];
    size_t len = 0;
    struct sha256 hash;

    while (s > text && at - s < HASH_CONTEXT_BYTES && s[-1] != '\n')
        s--;
    for (; *s != '\0' && *s != '\n' && s - at < HASH_CONTEXT_BYTES; s++)
        if ((uint8_t)*s > ' ')
            bytes[len++] = *s;
    sha256_of(bytes, len, &hash);
    return (uint32_t)hash.byte[0] << 24 | (uint32_t)hash.byte[1] << 16 |
           (uint32_t)hash.byte[2] << 8 | hash.byte[3];
}

void baseline_append_entry(struct buf *out, const struct finding *f)
{
    finding_append_uri(out, f->relative_path);
    buf_printf(out, " %s %u%s%s %08x\n", finding_kind_name(f->kind), f->rfc,
               f->section[0] != '\0' ? "#" : "", f->section, f->line_hash);
}

bool baseline_accepts(struct baseline *b, struct slice line, bool needs_hash)
{
    const struct slice start = {line.p, line.n - 1 - (needs_hash ? 0 : HASH_DIGITS)};
    const size_t first = sorted_lines_find(&b->lines, start);

    if (b->entry_uses == NULL)
        return false;
    size_t *skip =
        needs_hash ? &b->entry_uses[first].skip_with_hash : &b->entry_uses[first].skip_without_hash;
    while (sorted_lines_starts_with(&b->lines, first + *skip, start)) {
        struct baseline_use *use = &b->entry_uses[first + *skip];

        (*skip)++;
        if (!use->is_used) {
            use->is_used = true;
            return true;
        }
    }
    return false;
}

static bool is_under_path(const char *line, struct slice uri)
{
    if (uri.n > 0)
        return strchr("/ ", line[uri.n]) != NULL || uri.p[uri.n - 1] == '/';
    return line[0] != '\0' && line[0] != '#' && strncmp(line, "../", 3) != 0 &&
           strncmp(line, "file:", 5) != 0;
}

size_t baseline_count_unused(struct baseline *b, const char *name)
{
    struct buf text;
    size_t count = 0;

    buf_init(&text, (size_t)4 * PATH_MAX);
    finding_append_uri(&text, name);

    const struct slice uri = buf_slice(&text);

    for (size_t i = sorted_lines_find(&b->lines, uri); sorted_lines_starts_with(&b->lines, i, uri);
         i++) {
        if (!b->entry_uses[i].is_used && is_under_path(b->lines.items[i], uri)) {
            b->entry_uses[i].is_used = true;
            count++;
        }
    }
    buf_fini(&text);
    return count;
}
