/* Resolves an anchor such as "section-4.2" or "figure-3" to its lines in a text. Pure. */
#include "p2pdi/rfc/text/anchor.h"

#include "p2pdi/rfc/text/blocks.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The RFC Editor truncates long titles in anchors, so a prefix of this length counts as a match. */
#define NAME_PREFIX_MIN 24

/* Is the anchor spelt as in a link, where a hyphen introduces a paragraph or an item? */
static bool is_link_form(const char *anchor)
{
    return scan_word(anchor, "section-|appendix-") > 0;
}

static const char *skip_section_word(const char *anchor)
{
    size_t n;

    while ((n = scan_word(anchor, "rfc.|section|appendix|sec|\xc2\xa7|-|.| ")) > 0)
        anchor += n;
    if (anchor[0] == 's' && text_is_digit(anchor[1])) /* as in "s8.3" */
        anchor++;
    return anchor;
}

bool rfc_anchor_parse_number(const char *anchor, char out[RFC_SECTION_SIZE])
{
    char upper[RFC_SECTION_SIZE];
    const bool may_name_item = is_link_form(anchor);
    size_t n;

    anchor = skip_section_word(anchor);
    snprintf(upper, sizeof(upper), "%s", anchor);
    for (char *s = upper; *s != '\0'; s++)
        *s = (char)(is_lower(*s) ? *s - 'a' + 'A' : *s);
    n = scan_section(upper, out);

    /* "section-8.3-8.4" is an item of a paragraph, but "8.3-8.4" and "8.3..8.5" are ranges. */
    const char *rest = anchor + n, *dot = strchr(rest, '.');
    const bool is_range = !may_name_item && dot != NULL && strpbrk(dot, "0123456789") != NULL;

    return n > 0 && !is_range && rest[strspn(rest, ".-0123456789")] == '\0';
}

/* Does the anchor name match the title? Compares only letters and digits, ignoring case. */
static bool name_matches_title(const char *name, const char *title)
{
    size_t same = 0;

    for (;; name++, title++, same++) {
        while (*name != '\0' && !is_alnum(*name))
            name++;
        while (*title != '\0' && !is_alnum(*title))
            title++;
        if (*name == '\0' || text_lower(*name) != text_lower(*title))
            return *name == '\0' && same > 0 && (*title == '\0' || same >= NAME_PREFIX_MIN);
    }
}

bool rfc_anchor_resembles_range(const char *anchor)
{
    const char *dash = strchr(anchor, '-');

    return text_is_digit(anchor[0]) && dash != NULL && text_is_digit(dash[1]);
}

bool rfc_anchor_is_range(const struct rfc_text *t, const char *anchor)
{
    struct slice second;
    uint32_t first = 0, last = 0;

    return !is_link_form(anchor) &&
           text_parse_u32(slice_split(slice_of(skip_section_word(anchor)), '-', &second),
                          UINT32_MAX, &first) &&
           text_parse_u32(second, UINT32_MAX, &last) && last > first &&
           rfc_text_find_section(t, second.p) != NULL;
}

static const struct rfc_section *find_by_number(const struct rfc_text *t, char *number)
{
    const struct rfc_section *s = rfc_text_find_section(t, number);

    /* "A-1" is a section in some old RFCs; otherwise it is the first paragraph of appendix A. */
    number[strcspn(number, "-")] = '\0';
    return s != NULL ? s : rfc_text_find_section(t, number);
}

/* Compares an id with a typed anchor, which may have the spaces of a label such as [RFC 1274]. */
static bool id_matches(const char *id, const char *typed)
{
    for (; *id != '\0'; id++, typed++)
        if (text_lower(*id) != text_lower(*typed) && (*id != '-' || *typed != ' '))
            return false;
    return *typed == '\0';
}

/*
 * Finds an id among the text's anchors, which are listed on first use. Returns NULL if not found or
 * out of memory.
 */
static const struct rfc_anchor *find_by_id(const struct rfc_text *t, const char *id,
                                           struct rfc_anchors *all)
{
    struct rfc_block *blocks = NULL;
    size_t count = 0;

    if (all->items == NULL && (rfc_blocks_find(t, &blocks, &count) != DI_OK ||
                               rfc_anchors_list(t, blocks, count, all) != DI_OK))
        all->count = 0;
    free(blocks);
    for (size_t i = 0; i < all->count; i++)
        if (id_matches(all->items[i].id, id))
            return &all->items[i];
    return NULL;
}

/* Finds a section by a title that a user typed, such as "freshness" or "Content Type". */
static const struct rfc_section *find_by_title(const struct rfc_text *t, const char *name)
{
    name += scan_word(name, "name-|section-");
    for (size_t i = 0; i < t->section_count; i++)
        if (name_matches_title(name, t->sections[i].title))
            return &t->sections[i];
    return NULL;
}

bool rfc_anchor_find_lines_cached(const struct rfc_text *t, const char *anchor,
                                  struct rfc_anchors *all, struct rfc_section *out)
{
    char number[RFC_SECTION_SIZE], appendix[RFC_ID_SIZE];
    const struct rfc_anchor *listed;
    const bool has_number = rfc_anchor_parse_number(anchor, number);
    const struct rfc_section *s = has_number ? find_by_number(t, number) : NULL;

    /*
     * For a bare word, try section titles before reference labels. For "name-...", try exact ids
     * first.
     */
    if (s == NULL && scan_word(anchor, "name-") == 0 && !has_number)
        s = find_by_title(t, anchor);
    /* "A" may name the section "6. Appendix A", but "X.509" may be a reference's label. */
    if (s == NULL && has_number && is_upper(number[0]) && find_by_id(t, anchor, all) == NULL) {
        snprintf(appendix, sizeof(appendix), "appendix-%s", number);
        anchor = appendix;
    }
    if (s == NULL && anchor[0] != '\0' && (listed = find_by_id(t, anchor, all)) != NULL) {
        s = rfc_text_section_at(t, listed->line);
        *out = s != NULL ? *s : (struct rfc_section){0};
        out->line = listed->line;
        out->end = listed->end;
        return true;
    }
    if (s == NULL && scan_word(anchor, "name-") > 0)
        s = find_by_title(t, anchor);
    if (s != NULL)
        *out = *s;
    return s != NULL;
}

bool rfc_anchor_find_lines(const struct rfc_text *t, const char *anchor, struct rfc_section *out)
{
    struct rfc_anchors all = {0};
    const bool is_found = rfc_anchor_find_lines_cached(t, anchor, &all, out);

    free(all.items);
    return is_found;
}

const struct rfc_section *rfc_anchor_find(const struct rfc_text *t, const char *anchor)
{
    struct rfc_section found;

    return rfc_anchor_find_lines(t, anchor, &found) ? rfc_text_section_at(t, found.line) : NULL;
}
