/*
 * The inside of struct fulltext. Its tables:
 *
 *   texts    FTS5 without content: a row for each text, with the columns below
 *   doc      for each RFC: its row, and what the row was made from; `passages` has its passages
 *   called   FTS5 without content: for each text and RFC that it cites, the words around the citations
 *   cite     the same pairs; `cited` counts them
 *   dead     rows of texts that have changed or gone: FTS5 cannot delete what it has no content of
 *
 * A passage is what stands between two headings. Each is a line of text: how many words it has in
 * the four columns behind the title, how many bytes, its number, and its title. So the places of
 * words in the index tell the section, and a search need not read whole texts. A line before them
 * has the size of the text. Bytes are those of titles_plain.
 */
#ifndef P2PDI_FULLTEXT_FULLTEXT_IMPL_H
#define P2PDI_FULLTEXT_FULLTEXT_IMPL_H

#include "p2pdi/library/cards/db.h"
#include "p2pdi/library/fulltext/fulltext.h"

enum text_column {
    TEXT_TITLE,
    TEXT_ABSTRACT,
    TEXT_HEADINGS,
    TEXT_BODY,
    TEXT_REST, /* first page, boilerplate, contents and references */
    TEXT_COLUMNS
};

/* A row's id is the RFC's number, and above that the version of its text. */
#define ROW_RFC_BITS 27
/* A row of `called` has the citing row's id, and below that the cited RFC. */
#define CITED_BITS 17
#define CITED_END (1U << CITED_BITS)

#define MATCH_MAX 8192                 /* of an expression for FTS5 */
#define PASSAGES_MAX ((size_t)1 << 20) /* bytes for one text */

struct fulltext {
    struct db db;
    struct cards *cards;
};

static inline uint32_t row_rfc(int64_t row)
{
    return (uint32_t)(row & ((1 << ROW_RFC_BITS) - 1));
}

/* Indexes a text as that row, and writes its passages (fulltext_add.c). */
void fulltext_add(struct fulltext *f, int64_t row, const char *title, struct slice bytes,
                  struct buf *passages);

/* These are in fulltext_scores.c. */

/* Appends the term as FTS5 reads it, whatever was typed, with `between` before it unless out is empty. */
void match_append(struct buf *out, const char *between, const struct query_term *t);
/* Ends the expression, and returns it. */
const char *match_end(struct fulltext *f, struct buf *match);
/* Gives a function of ours to FTS5's queries. */
void fulltext_define(struct fulltext *f, const char *name, fts5_extension_function function,
                     void *arg);

#endif
