/* Finds what a text cites. Pure. */
#include "parse.h"

#include "p2pdi/common/base/array.h"

#include <string.h>

struct finder {
    struct rfc_text *t;
    size_t cap, line;
    bool failed;
};

static void add(struct finder *f, const char *from, const char *to, struct rfc_link link)
{
    const char *text = f->t->lines[f->line].text;

    if (link.rfc == f->t->rfc && link.rfc != 0)
        return;
    if (!ARRAY_ROOM(f->t->links, f->t->link_count, f->cap)) {
        f->failed = true;
        return;
    }
    link.line = f->line;
    link.from = (uint16_t)(from - text);
    link.to = (uint16_t)(to - text);
    f->t->links[f->t->link_count++] = link;
}

/* Adds the number at s, or the numbers of a list. The first link begins at from. */
static const char *add_numbers(struct finder *f, const char *from, const char *s, bool is_list)
{
    uint32_t rfc;

    for (size_t n; (n = scan_number(s, &rfc)) > 0; from = s) {
        add(f, from, s + n, (struct rfc_link){.rfc = rfc});
        s += n;
        n = is_list ? scan_word(s, ", and |, or |, | and | or ") : 0;
        if (n == 0)
            break;
        s += n;
    }
    return s;
}

static const char *add_label(struct finder *f, const char *s)
{
    size_t n = strcspn(s + 1, "[]");

    for (size_t i = 0; i < f->t->reference_count && s[n + 1] == ']' && n > 0; i++) {
        const struct rfc_reference *r = &f->t->references[i];

        if (strncmp(r->label, s + 1, n) != 0 || r->label[n] != '\0' ||
            (r->rfc == 0 && r->line == f->line))
            continue;
        add(f, s, s + n + 2,
            (struct rfc_link){.rfc = r->rfc, .target_line = r->line, .reference = r});
        return s + n + 2;
    }
    return s + 1;
}

enum di_err links_find(struct rfc_text *t)
{
    struct finder f = {.t = t};

    for (; f.line < t->count && !f.failed; f.line++) {
        const struct rfc_line *l = &t->lines[f.line];
        const char *s = line_words(l);
        size_t n = l->part == RFC_PART_HEAD ? scan_word(s, "Obsoletes: |Updates: ") : 0;

        if (n > 0 ||
            (f.line > 0 && l[-1].len >= 3 && strcmp(l[-1].text + l[-1].len - 3, "RFC") == 0)) {
            s += n + strspn(s + n, " ");
            s = add_numbers(&f, s, s, n > 0);
        }
        while ((s = strpbrk(s, "R[")) != NULL) {
            if (*s == '[')
                s = add_label(&f, s);
            else if (strncmp(s, "RFC", 3) == 0)
                s = add_numbers(&f, s, s + 3 + scan_word(s + 3, "s | |-"), s[3] == 's');
            else
                s++;
        }
    }
    return f.failed ? DI_NOMEM : DI_OK;
}

const struct rfc_link *rfc_text_links(const struct rfc_text *t, size_t line, size_t *count)
{
    size_t low = 0, high = t->link_count;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (t->links[middle].line < line)
            low = middle + 1;
        else
            high = middle;
    }
    for (*count = 0; low + *count < t->link_count && t->links[low + *count].line == line;)
        ++*count;
    return *count > 0 ? &t->links[low] : NULL;
}
