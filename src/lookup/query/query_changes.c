/* Recognises a question such as "what changed between RFC 7231 and RFC 9110". Pure. */
#include "p2pdi/lookup/query/query.h"

#include "p2pdi/lookup/cards/words.h"
#include "p2pdi/rfc/cite/location.h"

#include <stdio.h>
#include <string.h>

static const char change_words[] =
    "|change|changed|changelog|changes|compare|comparison|delta|diff"
    "|differ|difference|differences|different|differs|new|versus|vs|";
/* Other words allowed in a question about changes. Any further word makes it an ordinary search. */
static const char allowed_words[] =
    "|a|after|against|all|and|are|been|between|by|compared|did|do|does|from|has|have|how|in|is|its"
    "|list|made|main|major|of|over|relative|replacement|rfc|rfcs|s|show|since|successor|summary|the"
    "|there|to|was|were|what|whats|which|with|";

bool query_asks_for_changes(const struct search_query *q, uint32_t *old, uint32_t *later)
{
    char words[QUERY_BYTES_MAX + 1], word[QUERY_BYTES_MAX + 3];
    uint32_t rfcs[3] = {0}, length = 0;
    size_t count = 0;
    bool has_change = false;
    struct slice rest = {words, words_fold(slice_of(q->typed_text), words, &length)};
    while (rest.n > 0 && count < 3) {
        struct slice text = slice_split(rest, ' ', &rest), digits = text;
        uint32_t rfc = 0;
        if (slice_starts_with(text, SLICE("rfc")))
            digits = (struct slice){text.p + 3, text.n - 3};
        (void)snprintf(word, sizeof word, "|%.*s|", (int)text.n, text.p);
        if (text_parse_u32(digits, RFC_NUMBER_MAX, &rfc) &&
            (rfc >= RFC_BARE_MIN || query_names_rfc(q, rfc)))
            rfcs[count++] = rfc;
        else if (strstr(change_words, word) != NULL)
            has_change = true;
        else if (strstr(allowed_words, word) == NULL)
            return false;
    }
    const bool is_swapped = count == 2 && rfcs[1] < rfcs[0];
    *old = rfcs[is_swapped ? 1 : 0];
    *later = rfcs[is_swapped ? 0 : 1];
    return has_change && q->quoted_terms == 0 && q->restricted_rfc == 0 &&
           (count == 1 || count == 2);
}
