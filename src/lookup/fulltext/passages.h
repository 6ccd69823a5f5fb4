/*
 * The passages of a text: its sections, with long ones split into several. The index stores the
 * number of words and bytes in each, so a word's position identifies its passage, and a search need
 * not read whole texts. Byte offsets do not count a byte order mark. Pure.
 */
#ifndef P2PDI_FULLTEXT_PASSAGES_H
#define P2PDI_FULLTEXT_PASSAGES_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text.h"

#define PASSAGES_MAX 20000 /* per text; any excess goes into the last passage */

/* The columns of the table `texts`. */
enum text_column {
    TEXT_TITLE,
    TEXT_ABSTRACT,
    TEXT_HEADINGS,
    TEXT_BODY,
    TEXT_REST,  /* first page, boilerplate, contents and references */
    TEXT_LINKS, /* a copy of the words around the text's links to its own sections */
    TEXT_COLUMNS
};

struct passage {
    uint32_t
        word_counts[TEXT_COLUMNS]; /* words in each column; TEXT_TITLE counts the section's title */
    uint32_t size_bytes;
    uint32_t level; /* the section's depth plus 1; 0: the passage continues the previous section */
    uint32_t section_key; /* see passage_section_key */
    bool is_side_section; /* in an appendix, or in the security or privacy considerations */

    /* passages_read computes the fields below. */
    uint32_t offset; /* the passage's byte offset in the text */
    /* The section's index in struct rfc_text plus 1; 0: before the first heading. */
    uint32_t section;
};

/* A zeroed struct is an empty list. */
struct passages {
    struct passage *items;
    size_t count, cap;
    size_t text_bytes;
};

/*
 * Returns a hash of a section number, which identifies the section in the index; 0 if it is empty.
 */
uint32_t passage_section_key(const char *number);
/* Begins a packed list of passages with the size of the text. */
void passages_begin(struct buf *out, size_t text_bytes);
void passages_append(struct buf *out, const struct passage *p);
/* Unpacks what passages_begin and passages_append wrote, and replaces *out. DI_CORRUPT, DI_NOMEM. */
enum di_err passages_read(struct slice packed, struct passages *out);
void passages_fini(struct passages *list);

#endif
