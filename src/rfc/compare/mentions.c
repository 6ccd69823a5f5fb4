/* Ranks a later RFC's mentions of a section, using their headings and nearby words. Pure. */
#include "p2pdi/rfc/compare/mentions.h"

#include "p2pdi/rfc/text/scan_helpers.h"

#include <string.h>
#include <strings.h>

#define NEAR_LINES 2 /* words such as "replaces" count within this many lines of a mention */
#define CHANGE_WORDS                                                                               \
    "replac|updat|amend|chang|modif|revis|remov|delet|deprecat|supersed|obsolet|overrid|relax"     \
    "|append|insert|added|adds |OLD:|NEW:|old text|new text|no longer|instead"
#define ASIDE_TITLES                                                                               \
    "Abstract|Introduction|Background|Overview|Motivation|Terminology|Conventions"                 \
    "|Security Considerations|Privacy Considerations|IANA Considerations"

static bool has_change_word(const char *text)
{
    uint32_t second_letters[32] = {
        0}; /* quick filter: for each first letter, a bit per second letter */

    for (const char *w = "|" CHANGE_WORDS; w != NULL; w = strchr(w + 1, '|'))
        second_letters[w[1] & 31] |= 1U << (w[2] & 31);
    for (const char *s = text; *s != '\0'; s++)
        if ((second_letters[*s & 31] >> (s[1] & 31) & 1) != 0 && (s == text || !is_alnum(s[-1])) &&
            scan_word(s, CHANGE_WORDS) > 0 && scan_word(s, "appendi") == 0)
            return true;
    return false;
}

static bool is_near_change_word(const struct rfc_text *t, size_t line)
{
    size_t first = line;

    while (first > 0 && line - first < NEAR_LINES && t->lines[first - 1].len > 0)
        first--;
    for (size_t i = first; i < t->count && i <= line + NEAR_LINES && t->lines[i].len > 0; i++)
        if (has_change_word(t->lines[i].text))
            return true;
    return false;
}

static struct rfc_mention classify_mention(const struct rfc_text *t, size_t line)
{
    const struct rfc_section *s = rfc_text_section_at(t, line);
    const bool is_change = is_near_change_word(t, line) || (s != NULL && has_change_word(s->title));

    if (s == NULL || scan_word(s->title, ASIDE_TITLES) > 0)
        return (struct rfc_mention){is_change ? RFC_MENTION_SUMMARY : RFC_MENTION_ASIDE, is_change,
                                    s};
    if (line < s->line + s->heading_lines && s->body_offset == 0)
        return (struct rfc_mention){RFC_MENTION_HEADING, true, s};
    return (struct rfc_mention){is_change ? RFC_MENTION_CHANGE : RFC_MENTION_PLAIN, is_change, s};
}

/* Returns the RFC that a heading cites, or 0. */
static uint32_t rfc_cited_in_heading(const struct rfc_text *t, const struct rfc_section *s)
{
    for (size_t line = s->line, count = 0; line < s->line + s->heading_lines; line++) {
        const struct rfc_link *links = rfc_text_line_links(t, line, &count);

        for (size_t i = 0; i < count; i++)
            if (links[i].rfc != 0)
                return links[i].rfc;
    }
    return 0;
}

/*
 * Reports headings such as "Update to Section 4.2". Such a heading refers to the RFC cited in it or
 * in a parent heading. Failing that, if `t` updates only one RFC, it refers to that RFC.
 */
static void report_heading_mentions(const struct rfc_text *t, uint32_t rfc, rfc_mention_fn *each,
                                    void *arg)
{
    const struct rfc_section *above = NULL;
    struct rfc_header_fields head;
    uint32_t above_rfc = 0;

    rfc_text_parse_header(t, &head);
    for (size_t i = 0; i < t->section_count; i++) {
        const struct rfc_section *s = &t->sections[i];
        const char *word = strcasestr(s->title, "Section ");
        uint32_t target_rfc = rfc_cited_in_heading(t, s);
        char number[RFC_SECTION_SIZE];

        if (above == NULL || s->line >= above->end) {
            above = target_rfc != 0 ? s : NULL;
            above_rfc = target_rfc;
        }
        if (word == NULL)
            continue;
        if (target_rfc == 0)
            target_rfc = above_rfc;
        if (target_rfc == 0 && head.updates_count == 1 && has_change_word(s->title))
            target_rfc = head.updates[0];
        if (target_rfc == rfc && scan_section(word + strlen("Section "), number) > 0)
            each(arg, number, (struct rfc_mention){RFC_MENTION_HEADING, true, s});
    }
}

/*
 * Reports mentions of the RFC. For speed, unless `wanted` is "", skips links to sections other than
 * `wanted` and its parents.
 */
static void find_mentions(const struct rfc_text *later, uint32_t rfc, const char *wanted,
                          rfc_mention_fn *each, void *arg)
{
    for (size_t i = 0; i < later->link_count; i++) {
        const struct rfc_link *link = &later->links[i];

        if (link->rfc == rfc && link->section[0] != '\0' &&
            later->lines[link->line].part <= RFC_PART_ABSTRACT &&
            (*wanted == '\0' || strncasecmp(link->section, wanted, strlen(link->section)) == 0))
            each(arg, link->section, classify_mention(later, link->line));
    }
    report_heading_mentions(later, rfc, each, arg);
}

void rfc_mentions_find(const struct rfc_text *later, uint32_t rfc, rfc_mention_fn *each, void *arg)
{
    find_mentions(later, rfc, "", each, arg);
}

/*
 * In a tie the later mention wins, since an early one is often a summary. Among headings the first
 * wins, since subsections repeat their parent's heading.
 */
void rfc_mention_keep_better(struct rfc_mention *best, struct rfc_mention mention)
{
    const bool is_change = best->is_change || mention.is_change;

    if (mention.weight > best->weight ||
        (mention.weight == best->weight && mention.weight != RFC_MENTION_HEADING))
        *best = mention;
    best->is_change = is_change;
}

struct wanted_section {
    const char *number;
    struct rfc_mention direct_mention, parent_mention;
};

static void record_wanted_mention(void *arg, const char *number, struct rfc_mention mention)
{
    struct wanted_section *w = arg;
    const size_t n = strlen(number);

    if (strncasecmp(number, w->number, n) != 0)
        return;
    if (w->number[n] == '\0')
        rfc_mention_keep_better(&w->direct_mention, mention);
    else if (w->number[n] == '.' && mention.is_change)
        rfc_mention_keep_better(&w->parent_mention, mention);
}

struct rfc_mention rfc_mention_find_best(const struct rfc_text *later, uint32_t rfc,
                                         const char *number)
{
    struct wanted_section w = {.number = number};

    find_mentions(later, rfc, number, record_wanted_mention, &w);
    return w.direct_mention.is_change || !w.parent_mention.is_change ? w.direct_mention
                                                                     : w.parent_mention;
}
