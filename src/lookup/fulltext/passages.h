/*
 * The passages of a text: its sections, of which long ones are cut into several. The index has how
 * many words and bytes each has. So the place of a word tells its passage, and a search need not
 * read whole texts. Bytes are those of titles_plain. Pure.
 */
#ifndef P2PDI_FULLTEXT_PASSAGES_H
#define P2PDI_FULLTEXT_PASSAGES_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text.h"

#define PASSAGES_MAX 20000 /* of one text; the last one then takes the rest */

/* The columns of the table `texts`. */
enum text_column {
    TEXT_TITLE,
    TEXT_ABSTRACT,
    TEXT_HEADINGS,
    TEXT_BODY,
    TEXT_REST,  /* first page, boilerplate, contents and references */
    TEXT_LINKS, /* once more, the words around the text's links to its own sections */
    TEXT_COLUMNS
};

struct passage {
    uint32_t words[TEXT_COLUMNS]; /* of TEXT_TITLE: those in the title of its section */
    uint32_t size_bytes;
    uint32_t level; /* 1 and the depth of its section; 0: it goes on with the one before */
    uint32_t key;   /* see passage_key */
    bool is_aside;  /* in an appendix, or in the considerations of security or privacy */

    /* passages_read works these out. */
    uint32_t from;    /* its first byte */
    uint32_t section; /* 0: before the first heading; else 1 and its place in struct rfc_text */
};

/* All zero is an empty list. */
struct passages {
    struct passage *at;
    size_t count, cap;
    size_t text_bytes;
};

/* Returns what stands for the number of a section in the index. 0: it has none. */
uint32_t passage_key(const char *number);
/* Appends the size of the text, which comes first. */
void passages_begin(struct buf *out, size_t text_bytes);
void passages_append(struct buf *out, const struct passage *p);
/* Replaces the list by what these two wrote. DI_CORRUPT, DI_NOMEM. */
enum di_err passages_read(struct slice packed, struct passages *out) DI_MUST_CHECK;
void passages_fini(struct passages *list);

#endif
