/* The title on the first page of a document. Pure. */
#ifndef P2PDI_STORE_TITLE_HEAD_H
#define P2PDI_STORE_TITLE_HEAD_H

#include "p2pdi/base/rfc_facts.h"
#include "p2pdi/base/text.h"

#include <stdbool.h>

#define TITLE_HEAD_BYTES 4096 /* of the document are enough */

/* head: the first bytes of a .txt document. False, and "", if no title can be found. */
bool title_from_head(struct slice head, char out[RFC_TITLE_SIZE]);

#endif
