/* See anchor.h. */
#include "p2pdi/common/rfc/anchor.h"

#include "parse.h"

#include <stdio.h>
#include <string.h>

#define NAME_CUT 24 /* the RFC Editor cuts a long title off; this much of it is enough */

bool rfc_anchor_number(const char *anchor, char out[RFC_SECTION_SIZE])
{
    char upper[RFC_SECTION_SIZE];
    size_t n;

    while ((n = scan_word(anchor, "rfc.|section|appendix|sec|\xc2\xa7|-|.| ")) > 0)
        anchor += n;
    snprintf(upper, sizeof(upper), "%s", anchor);
    for (char *s = upper; *s != '\0'; s++)
        *s = (char)(is_lower(*s) ? *s - 'a' + 'A' : *s);
    n = scan_section(upper, out);
    return n > 0 && anchor[n + strspn(anchor + n, ".-0123456789")] == '\0';
}

/* Compares only letters and digits, in any case. */
static bool is_name_of(const char *name, const char *title)
{
    size_t same = 0;

    for (;; name++, title++, same++) {
        while (*name != '\0' && !is_alnum(*name))
            name++;
        while (*title != '\0' && !is_alnum(*title))
            title++;
        if (*name == '\0' || text_lower(*name) != text_lower(*title))
            return *name == '\0' && same > 0 && (*title == '\0' || same >= NAME_CUT);
    }
}

const struct rfc_section *rfc_anchor_find(const struct rfc_text *t, const char *anchor)
{
    char number[RFC_SECTION_SIZE];

    if (rfc_anchor_number(anchor, number)) {
        const struct rfc_section *s = rfc_text_section(t, number);

        /* "A-1" is a section of some old RFCs, else the first paragraph of appendix A. */
        number[strcspn(number, "-")] = '\0';
        return s != NULL ? s : rfc_text_section(t, number);
    }
    anchor += scan_word(anchor, "name-|section-");
    for (size_t i = 0; i < t->section_count; i++)
        if (is_name_of(anchor, t->sections[i].title))
            return &t->sections[i];
    return NULL;
}
