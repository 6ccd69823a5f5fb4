/* Finds the usable and unusable texts in the source directory of an update. The caller's thread. */
#ifndef P2PDI_STORE_SCAN_SOURCE_H
#define P2PDI_STORE_SCAN_SOURCE_H

#include "p2pdi/common/base/err.h"

#include <stdint.h>

struct source_entry {
    uint32_t rfc;       /* 0 if path is a directory that was not scanned */
    const char *path;   /* relative to the directory; valid during the call */
    const char *why;    /* why the file is unusable, such as "it is empty"; NULL if usable */
    bool is_unreadable; /* the file is not offered because it cannot be read */
    /*
     * The file may be the RFC, but is compressed, has an unconfirmed name, or is in a linked
     * directory.
     */
    bool is_skipped;
    bool is_unconfirmed; /* only its name suggests that the file is the RFC: rfc9110-notes.txt */
};

/*
 * First visits the files that are named like an RFC text but are not offered, then the texts of
 * library_walk_texts. So if an RFC has both a good copy and flawed ones, the good copy comes last.
 * Unrelated files, links and directories are not visited.
 */
enum di_err library_scan_source(const char *dir,
                                void (*visit)(void *arg, const struct source_entry *s), void *arg);

#endif
