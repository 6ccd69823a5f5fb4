/* Reads a file once, for its SHA-256 and its title. Any thread. */
#ifndef P2PDI_STORE_HASH_FILE_H
#define P2PDI_STORE_HASH_FILE_H

#include "p2pdi/library/folder/beneath.h"

#include "p2pdi/library/store/library.h"

struct hashed {
    struct file_id id;
    struct sha256 sha256;
    char title[RFC_TITLE_SIZE]; /* the document's own; "" if none, or not text */
    const char *no_text;        /* why the file is plainly no RFC text; NULL: it may be one */
    bool is_unchecked; /* from the hash cache: an older release wrote it, and did not ask that */
};

/* What the library knows of a file's writer. That counts if the system does not show writers. */
enum arrival {
    ARRIVED_WHOLE, /* inotify told that its writer closed it, or gave it its name when it was done */
    ARRIVED_BEFORE, /* it was there when the library was opened */
    ARRIVED_UNSEEN, /* it came or changed since, and nobody told how */
};

/*
 * is_link: the file may be a link, since listing.c has admitted where it leads.
 *
 * DI_IN_USE: somebody has the file open for writing, or may have, or it changed while it was read.
 * DI_MISMATCH: see out->no_text. DI_LIMIT: too
 * large. DI_INVALID: not a regular file. DI_NOT_FOUND: gone or empty. DI_NOMEM, DI_IO.
 */
enum di_err hash_file(int dir_fd, const char *name, bool is_link, enum library_format format,
                      enum arrival arrival, struct hashed *out) DI_MUST_CHECK;
/* The same with an open file, whose state is out->id. Others may read from fd meanwhile. name: for a warning if the text is not what the name says; may be NULL. */
enum di_err hash_open_file(const char *name, int fd, enum library_format format, struct hashed *out)
    DI_MUST_CHECK;

/* Reads a text only to tell why it is plainly no RFC. NULL: it may be one, or cannot be read. */
const char *hash_why_no_text(int dir_fd, const char *name);
/* Does a file pass for a text, by its first and last bytes alone? */
bool hash_passes_for_text(int dir_fd, const char *name);

#endif
