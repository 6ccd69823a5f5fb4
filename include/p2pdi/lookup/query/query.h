/*
 * Parses a search query (docs/SEARCH.md, "What to type"). There are no syntax errors. Pure.
 *
 * A *term* is text delimited by spaces or quotes. Its words must be adjacent in the searched text.
 * A *form* is one way to write a term: "http3" also has the form "http 3". A set of terms is a bit
 * mask.
 */
#ifndef P2PDI_QUERY_QUERY_H
#define P2PDI_QUERY_QUERY_H

#include "p2pdi/rfc/cite/location.h"
#include "p2pdi/rfc/metadata/card.h"
#include "p2pdi/rfc/text/anchor.h"

#define QUERY_BYTES_MAX 256
#define QUERY_TERMS_MAX 16 /* further terms are not searched */
/* Each prefix may take a tenth of a second to search. Further prefixes count as whole words. */
#define QUERY_PREFIXES_MAX 3
#define QUERY_FORMS_MAX 80
#define QUERY_RFCS_MAX 16
#define QUERY_REMARK_SIZE 224

/* A byte range in the typed query. */
struct query_span {
    uint16_t offset, len;
};

struct query_term {
    struct query_span typed_span;
    /* Words such as "the" that were skipped between the previous term and this one. */
    uint8_t skipped_word_count;
    bool is_quoted;
};

struct query_form {
    uint16_t pool_offset; /* where the form's words start in word_pool */
    uint16_t terms;       /* mask of matched terms; "keepalive" matches "keep" and "alive" */
    uint8_t word_count;
    bool is_prefix; /* the last word also matches longer words */
};

struct search_query {
    char typed_text[QUERY_BYTES_MAX + 1];
    struct query_term terms[QUERY_TERMS_MAX]; /* without words such as "the" and "how" */
    size_t term_count;
    unsigned quoted_terms; /* the set of quoted terms, which a text must contain */
    bool is_truncated;     /* the query had too many terms or prefixes */
    bool is_question;      /* at least three words, starting with "is", "how" etc. */
    bool asks_amount;      /* the query asks for a quantity, as with "how long" or "maximum" */
    struct query_form forms[QUERY_FORMS_MAX]; /* the first term_count are the terms as typed */
    size_t form_count;
    char word_pool[8 * QUERY_BYTES_MAX];
    size_t pool_bytes;

    uint32_t rfcs[QUERY_RFCS_MAX]; /* the RFCs that the query names */
    size_t rfc_count;
    /*
     * Only the named RFCs are searched. False for a query that is a single number: that RFC then
     * ranks first, followed by other hits.
     */
    bool is_within_rfcs;
    uint32_t restricted_rfc;      /* the RFC given to query_parse_within, or 0 */
    bool names_more_sections;     /* the query has a further location, whose anchor is not used */
    char anchor[RFC_ANCHOR_SIZE]; /* the named section of rfcs[0]; "": none */
    enum rfc_series
        series; /* the series that the query names, such as BCP; see query_expand_series */
    uint32_t series_number;
    struct query_span series_span;
};

/* DI_LIMIT: the text is longer than QUERY_BYTES_MAX. */
enum di_err query_parse(struct slice typed, struct search_query *out);
/*
 * As query_parse, but searches only in that RFC, unless it is 0. The text may then name a section,
 * but the numbers and names of RFCs are ordinary terms.
 */
enum di_err query_parse_within(struct slice typed, uint32_t rfc, struct search_query *out);

/* Returns the words of a form, folded and separated by single spaces. */
static inline const char *query_form_words(const struct search_query *q, size_t form)
{
    return q->word_pool + q->forms[form].pool_offset;
}

/* Does the query have neither a term nor an RFC? */
bool query_is_empty(const struct search_query *q);
bool query_names_rfc(const struct search_query *q, uint32_t rfc);
/* Does the query name RFCs or a section, and no words to look for in them? */
bool query_is_location(const struct search_query *q);
/*
 * Could the query be the subject of a whole RFC? False for questions, quoted phrases, searches
 * within an RFC, numbers, and identifiers such as "use_srtp".
 */
bool query_may_be_subject(const struct search_query *q);
/*
 * Does the query have the form "what is [a] X", where X could be a subject? After "the" or "are", X
 * must be one word. If so, parses X into *subject.
 */
bool query_asks_what_is(const struct search_query *q, struct search_query *subject);
/* Does the query have the form "what is [a] X"? "What is the X" may ask for a value instead. */
bool query_asks_for_definition(const struct search_query *q);
/*
 * Does the query only ask what has changed since an RFC? *later is 0 unless the query names two
 * RFCs.
 */
bool query_asks_for_changes(const struct search_query *q, uint32_t *old, uint32_t *later);

/*
 * The functions below rewrite q. They return false and leave q unchanged if it would become too
 * long.
 */

/* Replaces the name of a series, such as "BCP 14", by these RFCs. */
bool query_expand_series(struct search_query *q, const uint32_t *rfcs, size_t count);
/* Replaces the terms with these texts. A term whose text is NULL is kept. */
bool query_replace_terms(struct search_query *q, const char *const texts[QUERY_TERMS_MAX]);
/*
 * Splits terms that were pasted from logs: "udp/53", "53/udp", "status=503", "550-5.7.1", "#5.1.1".
 * Drops the parameters after "text/html;". Returns false if the query has no such term.
 */
bool query_split_log_terms(struct search_query *q);
/*
 * Drops the words that the user meant to exclude, as in "-tls" and "NOT tls", since searching for
 * them would do the opposite. Keeps "-ERR", which may be a name. Writes a remark about all such
 * unsupported operators, or "". Returns whether words were dropped.
 */
bool query_drop_exclusions(struct search_query *q, char remark[QUERY_REMARK_SIZE]);
/* Drops the "ok" from a question such as "is it ok to". Returns false if there is no such word. */
bool query_drop_word_ok(struct search_query *q);
/*
 * Makes each word a separate term, so that "audio/ogg" also finds "ogg audio". Returns false if no
 * term has several words.
 */
bool query_split_multiword_terms(struct search_query *q);

/*
 * Finds the next occurrence of a term in *rest, and advances *rest past it. Returns the terms that
 * match there, or 0 at the end. Used to highlight the words in a result.
 */
unsigned query_find_next_term(const struct search_query *q, struct slice *rest,
                              struct slice *found);
/* Returns all terms that occur in the text. */
unsigned query_find_terms(const struct search_query *q, struct slice text);

#endif
