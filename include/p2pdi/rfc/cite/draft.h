/*
 * Registers drafts: text files given on the command line instead of an RFC. Also formats the names
 * of drafts and RFCs.
 *
 * A draft gets a number above RFC_NUMBER_MAX. No parser of requests, links or file names accepts
 * such a number, so no peer, page or assistant can request a draft. The main thread adds the drafts
 * before other threads start.
 */
#ifndef P2PDI_RFC_DRAFT_H
#define P2PDI_RFC_DRAFT_H

#include "p2pdi/common/base/rfc_attrs.h"

#define DRAFTS_MAX 2 /* `diff` compares two files at most */
#define DRAFT_NAME_SIZE 96

/*
 * Registers a draft, taking ownership of both strings until the process exits. Returns its number,
 * or 0 if there are too many drafts.
 */
uint32_t draft_add(char *path, char *text);
/* Returns the text of a draft, or NULL if the number is an RFC's. */
const char *draft_text(uint32_t number);

struct rfc_name {
    char text[DRAFT_NAME_SIZE];
};

/* Returns a name such as "RFC 9110", or a draft's sanitised file name. */
struct rfc_name rfc_name(uint32_t number);
/* Returns the short name used in locations such as "9110#8.3": "9110", or a draft's file name. */
struct rfc_name rfc_short_name(uint32_t number);
/* Appends the member "rfc" to a JSON object. For a draft, it is 0 and a "file" member is added. */
void rfc_name_json(struct buf *out, uint32_t number);

#endif
