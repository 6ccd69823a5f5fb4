/* Classifies the words of a section title such as "Major Differences from RFC 5246". Pure. */
#include "p2pdi/rfc/compare/change_list.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <string.h>

#define RFC_DIGITS_MIN 3 /* a shorter number in a title is a version, not an RFC */

static const char change_words[] = "|changed|changelog|changes|differences|";
static const char *const change_phrases[] = {"change log", "change history", "revision history",
                                             "what's new", "what is new"};
/* These words mean a list of changes only if the title also has an RFC number. */
static const char relation_words[] =
    "|change|comparison|difference|modifications|relation|relationship|revisions|updates|";
static const char source_words[] = "|against|between|compared|from|over|relative|since|versus|vs|";
/*
 * Words that do not indicate a topic, as in "Summary of Changes". By contrast, "Unicast Routing
 * Changes" has a topic.
 */
static const char filler_words[] =
    "|a|and|appendix|by|change|detailed|document|documents|earlier|has|history|important|in|"
    "informative"
    "|is|list|log|made|main|major|memo|new|notable|of|overview|previous|prior|revision|rfc|rfcs|s"
    "|significant|specification|specifications|standards|substantive|summary|technical|the|this|to"
    "|update|version|versions|what|";

struct title_features {
    bool has_change_word, has_relation_word, has_source_word;
    /* Does the title name a topic anywhere, and does it name one before a word such as "from"? */
    bool has_subject, has_leading_subject;
    bool has_digit, has_rfc_number;
    bool has_old_rfc, has_old_rfc_as_source;
    /* Does it compare two RFCs, as "from RFC 1 to RFC 2" does and "from RFCs 1 and 2" does not? */
    bool has_pair;
    bool has_own_rfc; /* by its number, or as "this document" */
};

/* Consumes a run of letters or of digits, and writes it as "|word|". Returns false at the end. */
static bool next_word(const char **p, char out[RFC_TITLE_SIZE + 2])
{
    size_t n = 0;

    while (**p != '\0' && !is_alnum(**p))
        ++*p;
    out[n++] = '|';
    for (const char *first = *p;
         is_alnum(**p) && text_is_digit(**p) == text_is_digit(*first) && n < RFC_TITLE_SIZE; ++*p)
        out[n++] = text_lower(**p);
    memcpy(out + n, "|", 2);
    return n > 1;
}

static struct title_features classify_title(const char *title, uint32_t old, uint32_t own)
{
    struct title_features t = {0};
    char word[RFC_TITLE_SIZE + 2];
    bool has_rfc_word = false, expects_pair = false, follows_and = false;

    for (size_t i = 0; i < ARRAY_COUNT(change_phrases); i++)
        t.has_change_word |= strcasestr(title, change_phrases[i]) != NULL;
    while (next_word(&title, word)) {
        uint32_t rfc = 0;

        if (text_is_digit(word[1])) {
            const bool is_rfc = scan_rfc_number(word + 1, &rfc) >= RFC_DIGITS_MIN && has_rfc_word;
            const bool is_old = is_rfc && (rfc == old || old == 0);

            t.has_digit = true;
            t.has_pair |= is_rfc && t.has_rfc_number && expects_pair;
            t.has_own_rfc |= is_rfc && rfc == own;
            t.has_rfc_number |= is_rfc;
            t.has_old_rfc |= is_old;
            t.has_old_rfc_as_source |= is_old && t.has_source_word;
        } else if (strstr(change_words, word) != NULL) {
            t.has_change_word = true;
        } else if (strstr(source_words, word) != NULL) {
            t.has_source_word = true;
        } else if (strstr(filler_words, word) == NULL) {
            t.has_subject = true;
            t.has_leading_subject |= !t.has_source_word && strstr(relation_words, word) == NULL;
        }
        t.has_relation_word |= strstr(relation_words, word) != NULL;
        t.has_own_rfc |= strcmp(word, "|this|") == 0;
        if (t.has_rfc_number && !follows_and)
            expects_pair |= strcmp(word, "|to|") == 0 || strstr(source_words, word) != NULL;
        expects_pair |= strcmp(word, "|between|") == 0;
        follows_and = strcmp(word, "|and|") == 0;
        has_rfc_word |= strncmp(word, "|rfc", 4) == 0;
    }
    return t;
}

enum rfc_change_list_match rfc_change_list_grade(const char *title, uint32_t old, uint32_t own)
{
    const struct title_features t = classify_title(title, old, own);
    const bool is_plain = t.has_change_word && !t.has_subject;

    if (old != 0 && t.has_pair && !t.has_own_rfc)
        return RFC_CHANGES_NONE;
    if (t.has_old_rfc && is_plain)
        return t.has_old_rfc_as_source ? RFC_CHANGES_FROM_RFC : RFC_CHANGES_WITH_RFC;
    if (t.has_old_rfc && (t.has_change_word || (t.has_relation_word && !t.has_leading_subject)))
        return RFC_CHANGES_POSSIBLE;
    if (t.has_rfc_number)
        return RFC_CHANGES_NONE;
    if (is_plain)
        return RFC_CHANGES_FROM_ANY;
    /* Require a number or "changes", since "Differences from OSPF" is about another protocol. */
    if (t.has_change_word && t.has_source_word && !t.has_leading_subject &&
        (t.has_digit || strcasestr(title, "changes") != NULL))
        return RFC_CHANGES_FROM_VERSION;
    return RFC_CHANGES_NONE;
}

void rfc_change_list_keep_best(struct rfc_change_search *best, size_t section, const char *title)
{
    const enum rfc_change_list_match grade =
        rfc_change_list_grade(title, best->old_rfc, best->own_rfc);

    if (grade > best->grade)
        *best = (struct rfc_change_search){best->old_rfc, best->own_rfc, grade, section};
}
