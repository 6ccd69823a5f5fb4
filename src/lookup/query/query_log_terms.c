/* Rewrites numbers and names pasted from logs into the form that a user would type. Pure. */
#include "query_impl.h"

#include "p2pdi/rfc/extract/definitions.h"

#include <string.h>

#define DIGITS "0123456789"

/* Does the text begin with a word that names a kind of number, such as "udp" or "status"? */
static bool begins_with_number_kind(const char *text)
{
    for (unsigned k = 0; k < RFC_KINDS; k++)
        if ((rfc_kinds[k].max_number > 0 || k == RFC_KIND_MAIL) &&
            rfc_kind_match_phrase(rfc_kinds[k].query_words, text) > 0)
            return true;
    return false;
}

static bool begins_with_mail_status(const char *text)
{
    return strspn(text, "245") == 1 && text[1] == '.' && text_is_digit(text[2]) && text[3] == '.';
}

/*
 * Does term[at] join a number to its kind ("udp/53"), or a reply code to a mail status
 * ("550-5.7.1")?
 */
static bool is_joining_char(const char *term, size_t at)
{
    const char *after = term + at + 1;
    if (strspn(term, DIGITS) == at)
        return begins_with_mail_status(after) ||
               (term[at] == '/' && begins_with_number_kind(after));
    /* A number with a leading zero is part of a name, as in "dns-01". */
    return text_is_digit(*after) && *after != '0' && begins_with_number_kind(term);
}

bool query_split_log_terms(struct search_query *q)
{
    char typed[sizeof q->typed_text];
    memcpy(typed, q->typed_text, sizeof typed);
    for (size_t i = 0; i < q->term_count && q->rfc_count == 0 && q->quoted_terms == 0; i++) {
        char *term = typed + q->terms[i].typed_span.offset,
             *end = term + q->terms[i].typed_span.len;
        char *word = term + strspn(term, "(["), *parameters = strchr(word, ';');
        const size_t at = strcspn(word, "/=:-#(");
        if (word + at + 1 >= end)
            continue;
        if (is_joining_char(word, at)) {
            memset(term, ' ', (size_t)(word - term));
            word[at] = ' ';
        } else if (word[at] == '/' && parameters != NULL && parameters < end &&
                   strchr(parameters, '=') != NULL) {
            *parameters = '\0';
            break;
        }
    }
    return strcmp(typed, q->typed_text) != 0 &&
           query_parse(slice_trim(slice_of(typed)), q) == DI_OK;
}
