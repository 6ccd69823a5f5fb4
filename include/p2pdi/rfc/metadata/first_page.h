/* Reads the title and the RFC number from the first page of a document. Pure. */
#ifndef P2PDI_METADATA_FIRST_PAGE_H
#define P2PDI_METADATA_FIRST_PAGE_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/rfc_facts.h"
#include "p2pdi/common/base/text.h"

#include "p2pdi/rfc/metadata/card.h"

#include <stdbool.h>

#define TITLE_HEAD_BYTES 4096 /* the title is within this many bytes from a document's start */

/* head: the first bytes of a .txt document. False, and "", if no title can be found. */
bool title_from_head(struct slice head, char out[RFC_TITLE_SIZE]);
/* Fills a card from the first page of its RFC. The caller has set only card->rfc. DI_NOMEM. */
enum di_err rfc_card_from_head(struct slice head, struct rfc_card *card) DI_MUST_CHECK;

/*
 * Turns text in UTF-16, and lines that end with CR alone, into plain text, which is valid until
 * buf_fini(plain). Other texts, which are nearly all, are returned as they are.
 */
struct slice titles_plain(struct slice text, struct buf *plain);
/*
 * Does the text begin like an RFC, with a line that names a working group or another publisher? A
 * text about an RFC does not. *number: the RFC number in the lines below, 0 if there is none.
 */
bool first_page_is_of_rfc(struct slice head, uint32_t *number);

#endif
