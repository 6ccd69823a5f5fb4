/*
 * A part: an unfinished download. part.c fills it, then publish.c takes it over. One thread at a
 * time has it.
 */
#ifndef P2PDI_STORE_PART_H
#define P2PDI_STORE_PART_H

#include "hash_file.h"
#include "names.h"

#include "p2pdi/library/fs/hidden.h"
#include "p2pdi/rfc/metadata/content_check.h"

struct library_part {
    struct library *lib;
    uint32_t rfc;
    /*
     * text.sha256 is the expected digest. text.title comes from the holder, else from the first
     * bytes; "": not looked for yet. text.id is the state of the complete file.
     */
    struct hashed text;
    uint64_t size_bytes; /* size of the whole document */
    uint64_t have_bytes;
    int fd; /* locked (flock): one owner in all processes */
    struct sha256_stream hash;
    struct content_check seen;
    int64_t date_s; /* mtime to give the complete file; 0: leave it */
    bool verified;
    bool is_open; /* counted in the library's open_parts */
    char name[NAME_PART_SIZE];

    /* set once the part is handed to library_publish */
    struct library_part *prev, *next;
    bool replaces;               /* the library listed a text of this RFC before */
    char kept[HIDDEN_PATH_SIZE]; /* where the replaced file was saved; "": none was replaced */
    library_done_fn *done;
    void *arg;
    enum di_err err;
    bool doubtful; /* a sync failed: nobody knows what is on the disk */
};

/*
 * Extends the part up to the offset `end`, with the bytes at the same offsets in fd. If fd is
 * p->fd, an earlier download has written the bytes, and they are only hashed.
 */
enum di_err part_take(struct library_part *p, int fd, uint64_t end) DI_MUST_CHECK;
/* Closes and frees; the file stays as it is. */
void part_close(struct library_part *p);

#endif
