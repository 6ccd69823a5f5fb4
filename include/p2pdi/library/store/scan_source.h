/* Tells which texts a directory has for an update, and which are useless. The caller's thread. */
#ifndef P2PDI_STORE_SCAN_SOURCE_H
#define P2PDI_STORE_SCAN_SOURCE_H

#include "p2pdi/common/base/err.h"

#include <stdbool.h>
#include <stdint.h>

struct sifted {
    uint32_t rfc;     /* 0: path is a directory that is not read */
    const char *path; /* below the directory; valid during the call */
    const char *why;  /* why a peer would not offer the file: "it is empty"; NULL: it would */
    bool is_unread;   /* the file is not offered because it cannot be read */
    /* The file may be the RFC, but is packed, has an unconfirmed name, or is in a linked directory. */
    bool is_left_out;
    bool is_unconfirmed; /* only its name suggests that the file is the RFC: rfc9110-notes.txt */
};

/*
 * Visits first the files that are named like the text of an RFC but are not offered, then the texts of
 * library_texts. So if an RFC has a right copy beside flawed ones, that comes last. Files, links and
 * directories that have nothing to do with RFCs are not visited.
 */
enum di_err library_scan_source(const char *dir, void (*visit)(void *arg, const struct sifted *s),
                                void *arg) DI_MUST_CHECK;

#endif
