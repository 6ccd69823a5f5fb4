/*
 * Registers drafts, which are text files that the command line names in place of an RFC.
 * Also formats the names of drafts and RFCs.
 *
 * A draft gets a number above RFC_NUMBER_MAX. No parser of requests, links or file names takes such
 * a number, so no peer, page or assistant can ask for a draft. The main thread adds the drafts before
 * other threads run.
 */
#ifndef P2PDI_RFC_DRAFT_H
#define P2PDI_RFC_DRAFT_H

#include "p2pdi/common/base/rfc_facts.h"

#define DRAFTS_MAX 2 /* `diff` compares two files at most */
#define DRAFT_NAME_SIZE 96

/*
 * Registers a draft, and owns both strings until exit. Returns its number; 0 if there are too many.
 */
uint32_t draft_add(char *path, char *text);
/* Returns the text of a draft, or NULL if the number is an RFC's. */
const char *draft_text(uint32_t number);

struct rfc_name {
    char text[DRAFT_NAME_SIZE];
};

/* Returns "RFC 9110", or the clean name of a draft's file. */
struct rfc_name rfc_name(uint32_t number);
/* Returns the short name for a place such as "9110#8.3": "9110", or the name of a draft's file. */
struct rfc_name rfc_label(uint32_t number);
/* Appends the member "rfc" to a JSON object. For a draft it is 0, and "file" follows. */
void rfc_name_json(struct buf *out, uint32_t number);

#endif
