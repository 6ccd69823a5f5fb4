/*
 * Finds where an RFC defines a name or a number (docs/SEARCH.md, "Names and numbers"). The method
 * is heuristic, so a match may be only a mention. Pure.
 */
#ifndef P2PDI_RFC_DEFINITIONS_H
#define P2PDI_RFC_DEFINITIONS_H

#include "p2pdi/rfc/text/text.h"

#define RFC_NAME_SIZE 80 /* including the NUL; longer names are ignored */

/* Base scores for the evidence of a definition. Bonuses and penalties adjust them. */
enum { RFC_SCORE_HINT = 15, RFC_SCORE_LISTED = 25, RFC_SCORE_CLEAR = 30, RFC_SCORE_HEADING = 40 };

/*
 * Indexes of the rfc_kinds rows that need special handling. MAIL names look like "X.7.1", and
 * AUTHOR names like "Postel" or "J Postel".
 */
enum {
    RFC_KIND_RULE,
    RFC_KIND_STATUS,
    RFC_KIND_MAIL,
    RFC_KIND_FIELD,
    RFC_KIND_MEDIA,
    RFC_KIND_AUTHOR
};
#define RFC_KINDS 19

/*
 * A kind of name, such as header fields. Each string lists lower-case phrases ("rr|record"), or is
 * NULL.
 */
struct rfc_kind {
    const char *query_words;    /* query words that select this kind */
    const char *optional_words; /* also allowed in a query, but do not select this kind */
    const char
        *protocol_names; /* if set, an RFC's title or first pages must mention one of these */
    /* title words that exclude this kind, unless `protocol_names` match */
    const char *excluded_titles;
    const char
        *preferred_titles; /* title words that rank an RFC's definitions above other protocols' */
    const char *heading_nouns; /* words that follow a defined name, in or just below a heading */
    const char *form_labels;   /* labels that precede a defined name in an IANA registration form */
    const char *number_cues; /* words near a defined number in a sentence, or above it in a table */
    const char *enum_name;   /* the name of an enum that lists the names and numbers */
    uint32_t max_number;     /* the highest valid number of this kind */
    bool needs_query_word;   /* a query must contain one of `query_words` */
};

extern const struct rfc_kind rfc_kinds[RFC_KINDS];

/*
 * Finds the first phrase in `list` ("a b|c") that starts `text`, ignoring case. Returns its word
 * count, or 0.
 */
size_t rfc_kind_match_phrase(const char *list, const char *text);

struct rfc_definition {
    unsigned kind;
    struct slice name; /* valid only during the callback */
    size_t line;       /* the line at which to start reading the definition */
    unsigned strength; /* how strong the evidence is; above 0 */
};

/*
 * Calls `visit` for each apparent definition, so a name may be reported several times. Runs in
 * linear time.
 */
void rfc_definitions_find(const struct rfc_text *t, const char *title,
                          void (*visit)(void *arg, const struct rfc_definition *d), void *arg);

/* Returns the length of the rule's name if the line starts a grammar rule; otherwise 0. */
size_t rfc_rule_name_length(const struct rfc_line *line);

#endif
