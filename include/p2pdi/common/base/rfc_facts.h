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
 * Size and SHA-256 tell the editions of a document apart. format is 0 for text; else it is an enum
 * library_format, and the holder has no text. Rows have no column for format, since only texts are
 * listed with a TTL.
 */
#define RFC_ATTRS_MEMBERS                                                                          \
    uint64_t size_bytes;                                                                           \
    struct sha256 sha256;                                                                          \
    uint8_t format;

struct rfc_attrs {
    RFC_ATTRS_MEMBERS
};

/* Embeds the facts in a struct, both as a whole (row.facts) and singly (row.size_bytes). */
#define RFC_ATTRS                                                                                  \
    union {                                                                                        \
        struct {                                                                                   \
            RFC_ATTRS_MEMBERS                                                                      \
        };                                                                                         \
        struct rfc_attrs facts;                                                                    \
    }

/* The names of the facts' columns, which end an index row. */
#define RFC_ATTRS_HEADER "Size\tSHA-256"
/* Optional columns, each after a tab: a row, and the header row, may end before them. */
#define RFC_ATTRS_HEADER_MORE ""

void rfc_attrs_format(struct buf *out, const struct rfc_attrs *f);
/* Parses the facts' columns, and ignores further ones. Returns an error message, or NULL. */
const char *rfc_attrs_parse(struct slice columns, struct rfc_attrs *out) DI_MUST_CHECK;
/* Appends the facts to a JSON object. */
void rfc_attrs_json(struct buf *out, const struct rfc_attrs *f);

#endif
