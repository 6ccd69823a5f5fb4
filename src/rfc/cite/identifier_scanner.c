/*
 * Determines from its context whether a word such as "RFC850" is an identifier, in any programming
 * language. Doubtful cases count as citations: users can dismiss a false positive, but would not
 * notice a missed citation. Pure.
 */
#include "identifier_scanner.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <string.h>

#define CONTEXT_BYTES 160 /* bytes examined on each side of a word */

static const struct {
    const char *begin, *end;
} comments[] = {{"/*", "*/"}, {"<!--", "-->"}, {"\"\"\"", "\"\"\""}, {"'''", "'''"},
                {"//", "\n"}, {"#", "\n"},     {"-- ", "\n"},        {";", "\n"},
                {"%", "\n"},  {"! ", "\n"},    {"(* ", "*)"}};

static bool is_one_of(char c, const char *chars)
{
    return c != '\0' && strchr(chars, c) != NULL;
}

/*
 * Returns the length of the comment delimiter at s, or 0. Most delimiters must follow white space.
 */
static size_t begin_comment(struct identifier_scanner *n, const char *s)
{
    const bool is_apart = s == n->text || is_one_of(s[-1], *s == '/' ? " \t\n;,(){}" : " \t\n");

    for (size_t i = 0; i < ARRAY_COUNT(comments); i++) {
        const char *begin = comments[i].begin;

        if (*s == *begin && (is_apart || is_one_of(*s, "\"'<")) && scan_word(s, begin) > 0) {
            n->comment_end = comments[i].end;
            return strlen(begin);
        }
    }
    return 0;
}

static void scan_up_to(struct identifier_scanner *n, const char *word)
{
    for (const char *s; (s = n->text + n->scanned_bytes) < word;) {
        size_t delimiter = 0;

        if (n->comment_end == NULL)
            delimiter = begin_comment(n, s);
        else if ((delimiter = scan_word(s, n->comment_end)) > 0)
            n->comment_end = NULL;
        if (*s == '\n' || delimiter > 0)
            n->is_in_string = false;
        else if (*s == '"')
            n->is_in_string = !n->is_in_string;
        n->scanned_bytes += delimiter > 0 ? delimiter : 1;
    }
}

/* A word and the nearby part of its line, with white space trimmed. */
struct word_context {
    const char *line, *word, *end, *line_end;
};

static bool is_preceded_by(const struct word_context *p, const char *delimiter)
{
    const size_t n = strlen(delimiter);

    return (size_t)(p->word - p->line) >= n && memcmp(p->word - n, delimiter, n) == 0;
}

/* Is the word that ends at s a command-line option, such as "-o" or "--date"? */
static bool is_option(const struct word_context *p, const char *s)
{
    while (s > p->line && !is_one_of(s[-1], " \t\"'`"))
        s--;
    return *s == '-' && is_lower(s[s[1] == '-' ? 2 : 1]);
}

/* Counts the consecutive lower-case words after (step 1) or before (step -1) the word. */
static size_t count_adjacent_words(const struct word_context *p, ptrdiff_t step)
{
    const char *s = step > 0 ? p->end : p->word - 1;
    size_t count = 0;

    for (; s >= p->line && s < p->line_end; s += step) {
        if (!is_lower(text_lower(*s)) && !is_one_of(*s, step > 0 ? " -:" : " "))
            break;
        if (is_lower(text_lower(*s)) && is_lower(s[1]) && (s == p->line || !is_alnum(s[-1])))
            count++;
    }
    return count;
}

static bool is_assigned(const struct word_context *p)
{
    return scan_word(p->end, "=| =| :=") > 0;
}

/* Does the line contain an assignment or a call, or end like a statement? */
static bool is_statement(const struct word_context *p)
{
    for (const char *s = p->line + 1; s < p->line_end; s++)
        if (*s == '=' || (*s == '(' && (is_one_of(s[1], "\"'") || is_alnum(s[-1]))))
            return true;
    return is_one_of(p->line_end[-1], ";{") ||
           (p->line_end - p->end == 1 && *p->end == ',' && p->word == p->line) ||
           scan_word(p->line, "if |case |return |import ") > 0;
}

/*
 * Is the word an identifier even within a comment? Examples: DateTime::RFC850, $rfc822, x->rfc822,
 * --rfc-2822, --date=rfc2822, `Rfc2822`.
 */
static bool is_identifier_anywhere(const struct word_context *p, bool is_mixed_case)
{
    return is_preceded_by(p, "::") || is_preceded_by(p, "$") ||
           (is_preceded_by(p, "->") && !is_preceded_by(p, " ->") && !is_preceded_by(p, "-->")) ||
           (is_lower(*p->word) && (is_preceded_by(p, "--") || is_preceded_by(p, "=")) &&
            is_option(p, p->word)) ||
           (is_mixed_case && is_preceded_by(p, "`"));
}

static bool is_identifier_in_code(const struct word_context *p, bool is_in_string)
{
    const size_t brackets = is_preceded_by(p, "(") && *p->end == ')' ? 1 : 0;
    const char *before = p->word - brackets;
    const size_t words = count_adjacent_words(p, -1) + count_adjacent_words(p, 1);

    if (is_preceded_by(p, "[") && *p->end == ']') /* "[RFC822]" is a citation */
        return false;
    if (before > p->line && is_one_of(before[-1], "\"'") && p->end[brackets] == before[-1])
        return true; /* the word is a whole string: "rfc822", '(RFC822)' */
    if (is_assigned(p) || scan_word(p->end, " {") > 0 ||
        (is_preceded_by(p, " ") && is_option(p, p->word - 1)))
        return true; /* a variable or an option's value: String RFC1123 = ..., -nameopt RFC2253 */
    return words < (is_in_string ? 1U : 2U) && is_statement(p);
}

bool identifier_scanner_matches(struct identifier_scanner *n, struct slice word)
{
    struct word_context p = {word.p, word.p, word.p + word.n, word.p + word.n};
    const bool is_mixed_case = strncmp(word.p, "Rfc", 3) == 0 && word.p[3] != '-';

    while (p.line > n->text && p.word - p.line < CONTEXT_BYTES && p.line[-1] != '\n')
        p.line--;
    while (*p.line_end != '\0' && p.line_end - p.end < CONTEXT_BYTES && *p.line_end != '\n')
        p.line_end++;
    p.line += strspn(p.line, " \t");
    while (is_one_of(p.line_end[-1], " \t\r"))
        p.line_end--;
    scan_up_to(n, word.p);
    if (is_identifier_anywhere(&p, is_mixed_case))
        return true;
    if (n->comment_end != NULL)
        return false;
    if (!n->is_in_string && slice_equal(word, n->last_assigned_name))
        return true;
    if (is_lower(*word.p) && is_assigned(&p))
        n->last_assigned_name = word;
    return is_mixed_case || is_identifier_in_code(&p, n->is_in_string);
}
