/* Finds a typed phrase, or the sentence of a search hit, across line breaks. Pure. */
#include "p2pdi/rfc/text/phrase.h"

#include "p2pdi/rfc/text/scan_helpers.h"

#include <string.h>

#define ELLIPSIS "..." /* marks where a search snippet is truncated */
#define MATCH_BYTES_MIN                                                                            \
    16 /* bytes of a snippet that must match; the rest may differ, since snippets omit comments */
#define SENTENCE_LINES_MAX 12 /* a longer "sentence" is a list or code */

/* Advances the end of p past spaces, line ends, and the margin of a note or an aside. */
static void skip_space_and_margin(const struct rfc_text *t, struct rfc_phrase *p, char wanted)
{
    p->to += strspn(t->lines[p->last_line].text + p->to, " ");
    while (p->to == t->lines[p->last_line].len && p->last_line + 1 < t->count)
        p->to = strspn(t->lines[++p->last_line].text, wanted == '|' || wanted == '!' ? " " : " |!");
}

/* Matches `words` at the end of p, and advances that end. Returns the number of bytes matched. */
static size_t extend_match(const struct rfc_text *t, struct rfc_phrase *p, struct slice words)
{
    size_t n = 0;

    for (; n < words.n && words.p[n] != '\0'; n++, p->to++) {
        const char current = t->lines[p->last_line].text[p->to];

        if (n > 0 && words.p[n] == ' ' && (current == ' ' || current == '\0')) {
            while (n < words.n && words.p[n] == ' ')
                n++;
            if (n == words.n || words.p[n] == '\0')
                break;
            skip_space_and_margin(t, p, words.p[n]);
        } else if (n > 0 && current == '\0' && (words.p[n - 1] == '-' || words.p[n - 1] == '/')) {
            skip_space_and_margin(t, p, words.p[n]);
        }
        if (text_lower(t->lines[p->last_line].text[p->to]) != text_lower(words.p[n]))
            break;
    }
    return n;
}

bool rfc_phrase_find(const struct rfc_text *t, size_t line, size_t from, struct slice words,
                     struct rfc_phrase *out)
{
    for (; words.n > 0 && from < t->lines[line].len; from++) {
        *out = (struct rfc_phrase){line, from, line, from};
        if (extend_match(t, out, words) == words.n)
            return true;
    }
    return false;
}

/*
 * Extends p to the end of its sentence or paragraph. The dots in "e.g. this" and "1. This" do not
 * end a sentence.
 */
static void extend_to_sentence_end(const struct rfc_text *t, size_t end, struct rfc_phrase *p)
{
    for (;;) {
        const struct rfc_line *l = &t->lines[p->last_line];

        p->to += strcspn(l->text + p->to, " ");

        struct rfc_phrase next = *p;

        skip_space_and_margin(t, &next, ' ');

        const char letter = t->lines[next.last_line].text[next.to];
        const bool has_stop = p->to > 2 && (p->last_line > p->line || p->to > p->from + 3) &&
                              l->text[p->to - 1] == '.' && l->text[p->to - 3] != '.';

        if (letter == '\0' || next.last_line > p->last_line + 1 || next.last_line >= end ||
            next.last_line >= p->line + SENTENCE_LINES_MAX || (has_stop && !is_lower(letter)))
            return;
        *p = next;
    }
}

bool rfc_phrase_find_hit(const struct rfc_text *t, size_t first, size_t end, struct slice context,
                         struct rfc_phrase *out)
{
    const size_t dots = strlen(ELLIPSIS);
    const char *gap = memmem(context.p, context.n, RFC_PHRASE_GAP, strlen(RFC_PHRASE_GAP));
    size_t longest = 0;

    if (gap != NULL)
        context.n = (size_t)(gap - context.p);
    if (context.n > dots && memcmp(context.p, ELLIPSIS, dots) == 0)
        context = (struct slice){context.p + dots, context.n - dots};
    while (context.n > 0 && context.p[context.n - 1] == '.')
        context.n--;
    for (size_t i = first; i < end && longest < context.n && !rfc_text_is_cancelled(t, i); i++) {
        for (size_t from = 0; t->lines[i].note == RFC_NOTE_NONE && from < t->lines[i].len; from++) {
            const size_t n = extend_match(t, &(struct rfc_phrase){i, from, i, from}, context);

            if (n > longest) {
                longest = n;
                *out = (struct rfc_phrase){i, from, i, from};
            }
        }
    }
    if (longest == 0 || (longest < context.n && longest < MATCH_BYTES_MIN))
        return false;
    extend_to_sentence_end(t, end, out);
    return true;
}
