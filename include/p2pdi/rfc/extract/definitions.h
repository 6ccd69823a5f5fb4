/*
 * Finds the places where a text defines a name or a number (docs/SEARCH.md, "Names and numbers").
 * It goes by their looks, so a place may only mention the name. Pure.
 */
#ifndef P2PDI_RFC_DEFINITIONS_H
#define P2PDI_RFC_DEFINITIONS_H

#include "p2pdi/rfc/text/text.h"

#define RFC_NAME_SIZE 80 /* with the NUL; a longer name is not found */

/* The strength of a mark. Some get a little more or less. */
enum { RFC_MARK_HINT = 15, RFC_MARK_LISTED = 25, RFC_MARK_CLEAR = 30, RFC_MARK_HEADING = 40 };

/* The rows that have marks of their own. Names are "X.7.1", and "Postel" and "J Postel". */
enum {
    RFC_KIND_RULE,
    RFC_KIND_STATUS,
    RFC_KIND_MAIL,
    RFC_KIND_FIELD,
    RFC_KIND_MEDIA,
    RFC_KIND_AUTHOR
};
#define RFC_KINDS 19

/* Each string is a list of phrases in small letters, as "rr|resource record". NULL is empty. */
struct rfc_kind {
    const char *typed;   /* words for the kind in a query */
    const char *beside;  /* further words of such a query, which alone do not tell the kind */
    const char *subject; /* if there are any, the first pages must speak of one of these */
    const char *foreign; /* in a title without a word of the subject: the text has no such kind */
    const char *usual;   /* in a title: its definition goes before those of other protocols */
    const char *nouns;   /* follow the name in a heading, or in the first lines below it */
    const char *labels;  /* stand before the name in a form for IANA */
    const char *cues;    /* stand near the number in a sentence, or above it in a table */
    const char *closes;  /* the name of an enum that lists the names and numbers */
    uint32_t max;        /* of its numbers */
    bool needs_word;     /* a query must have a word for the kind */
};

extern const struct rfc_kind rfc_kinds[RFC_KINDS];

/* Returns the number of words of the first phrase with which the text begins, in any case; or 0. */
size_t rfc_kind_phrase(const char *list, const char *text);

struct rfc_definition {
    unsigned kind;
    struct slice name; /* valid during the call */
    size_t line;       /* from which a reader should read */
    unsigned strength; /* above 0 */
};

/* Visits each mark, so a name may come several times. The work grows with the text and no faster. */
void rfc_definitions_find(const struct rfc_text *t, const char *title,
                          void (*visit)(void *arg, const struct rfc_definition *d), void *arg);

/* Returns the length of its name if the line begins a rule of a grammar; else 0. */
size_t rfc_rule_begun(const struct rfc_line *line);

#endif
