/*
 * A part is an unfinished download. part.c fills it, then publish.c takes it over. It is owned by
 * one thread at a time.
 */
#ifndef P2PDI_STORE_PART_H
#define P2PDI_STORE_PART_H

#include "hash_file.h"
#include "names.h"

#include "p2pdi/library/fs/hidden_dir.h"
#include "p2pdi/rfc/metadata/content_check.h"

struct library_part {
    struct library *lib;
    uint32_t rfc;
    /*
     * text.sha256 is the expected digest. text.title comes from the holder, else from the first
     * bytes; it is "" until determined. text.id is the state of the complete file.
     */
    struct hash_result text;
    uint64_t size_bytes; /* size of the whole document */
    uint64_t stored_bytes;
    int fd; /* locked with flock, so the part has one owner across all processes */
    struct sha256_stream hash;
    struct content_check content_check;
    int64_t mtime_s; /* mtime to give the complete file; 0: leave it */
    bool is_verified;
    bool may_replace_private; /* see file_is_private */
    bool is_open;             /* counted in the library's open_part_count */
    char name[NAME_PART_SIZE];

    /* set once the part is handed to library_publish */
    struct library_part *prev, *next;
    bool is_replacement;                /* the library listed a text of this RFC before */
    char backup_path[HIDDEN_PATH_SIZE]; /* backup of the replaced file; "" if there was none */
    library_done_fn *done;
    void *arg;
    enum di_err err;
    bool has_sync_failed; /* if set, the file's content on disk is unknown */
};

/*
 * Extends the part up to the offset `end`, with the bytes at the same offsets in fd. If fd is
 * p->fd, an earlier download has written the bytes, and they are only hashed.
 */
enum di_err part_extend(struct library_part *p, int fd, uint64_t end);
/* Closes and frees the part, leaving its file untouched. */
void part_close(struct library_part *p);

#endif
