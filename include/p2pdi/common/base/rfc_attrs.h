/*
 * The attributes of a document in an index row that do not depend on its holder (PROTOCOL.md,
 * "Index rows"). The library, the index and rows embed them and copy them as a unit. A new
 * attribute therefore needs a member here, a column and a JSON field in rfc_attrs_format.c, and a
 * value set by doc_new in src/library/store/doc.c. Pure.
 *
 * The number, title, holder and TTL are not included, because rows and the index store them
 * differently.
 */
#ifndef P2PDI_BASE_RFC_ATTRS_H
#define P2PDI_BASE_RFC_ATTRS_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/sha256.h"

#define RFC_NUMBER_MAX 99999999
#define RFC_TITLE_SIZE 256

/*
 * Size and SHA-256 identify an edition of a document. format is 0 for text; otherwise it is an enum
 * library_format, and the holder does not have the text. Rows have no column for format, since only
 * texts are listed with a TTL.
 */
#define RFC_ATTRS_MEMBERS                                                                          \
    uint64_t size_bytes;                                                                           \
    struct sha256 sha256;                                                                          \
    uint8_t format;

struct rfc_attrs {
    RFC_ATTRS_MEMBERS
};

/* Embeds the attributes in a struct, both as a unit (row.attrs) and singly (row.size_bytes). */
#define RFC_ATTRS                                                                                  \
    union {                                                                                        \
        struct {                                                                                   \
            RFC_ATTRS_MEMBERS                                                                      \
        };                                                                                         \
        struct rfc_attrs attrs;                                                                    \
    }

/* The headings of the attribute columns, which come last in an index row. */
#define RFC_ATTRS_HEADER "Size\tSHA-256"
/* Headings of the optional columns, each preceded by a tab. Any row may omit these columns. */
#define RFC_ATTRS_HEADER_MORE ""

void rfc_attrs_format(struct buf *out, const struct rfc_attrs *f);
/* Parses the attribute columns, and ignores any extra ones. Returns an error message, or NULL. */
[[nodiscard]] const char *rfc_attrs_parse(struct slice columns, struct rfc_attrs *out);
/* Appends the attributes to a JSON object. */
void rfc_attrs_write_json(struct buf *out, const struct rfc_attrs *f);

#endif
