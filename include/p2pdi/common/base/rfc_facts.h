/*
 * What an index row says about a document, whoever holds it (PROTOCOL.md, "Index rows"). The
 * library, the index and rows embed these facts and copy them as a whole. So a new fact is a member
 * here, a column and a JSON field in rfc_facts_format.c, and a value that doc_new in
 * src/library/store/doc.c sets. Pure.
 *
 * Number, title, holder and TTL are not among them: rows and the index keep these differently.
 */
#ifndef P2PDI_BASE_RFC_FACTS_H
#define P2PDI_BASE_RFC_FACTS_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/sha256.h"

#define RFC_NUMBER_MAX 99999999
#define RFC_TITLE_SIZE 256

/*
 * The first two tell editions of a document apart. format: 0 for text, else an enum library_format:
 * the holder has no text. It is no column, since only texts travel in rows with a TTL.
 */
#define RFC_FACTS_MEMBERS                                                                          \
    uint64_t size_bytes;                                                                           \
    struct sha256 sha256;                                                                          \
    uint8_t format;

struct rfc_facts {
    RFC_FACTS_MEMBERS
};

/* Embeds them in a struct: row.facts are all, and row.size_bytes is one of them. */
#define RFC_FACTS                                                                                  \
    union {                                                                                        \
        struct {                                                                                   \
            RFC_FACTS_MEMBERS                                                                      \
        };                                                                                         \
        struct rfc_facts facts;                                                                    \
    }

/* Their columns are the last ones of a row. */
#define RFC_FACTS_HEADER "Size\tSHA-256"
/* Columns that came later, each after a tab: a row, and the header row, may end before them. */
#define RFC_FACTS_HEADER_MORE ""

void rfc_facts_format(struct buf *out, const struct rfc_facts *f);
/* Further columns are ignored. Returns what is wrong; NULL: nothing. */
const char *rfc_facts_parse(struct slice columns, struct rfc_facts *out) DI_MUST_CHECK;
/* Appends them to a JSON object. */
void rfc_facts_json(struct buf *out, const struct rfc_facts *f);

#endif
