/*
 * A part: an unfinished download. part.c fills it, then publish.c takes it over. One thread at a
 * time has it.
 */
#ifndef P2PDI_STORE_PART_H
#define P2PDI_STORE_PART_H

#include "hash_file.h"
#include "names.h"

#include "p2pdi/library/folder/hidden.h"
#include "p2pdi/rfc/metadata/no_text.h"

struct library_part {
    struct library *lib;
    uint32_t rfc;
    /*
     * sha256: of the edition that is wanted. title: from the first bytes, else from the index; "": not
     * looked for yet. id: of the complete file.
     */
    struct hashed text;
    uint64_t size_bytes; /* of the whole document */
    uint64_t have_bytes;
    int fd; /* locked (flock): one owner in all processes */
    struct sha256_stream hash;
    struct no_text seen;
    int64_t date_s; /* for the complete file; 0: none */
    bool verified;
    bool is_open; /* counted in the library's open_parts */
    char name[NAME_PART_SIZE];

    /* once handed to library_publish */
    struct library_part *prev, *next;
    char title[RFC_TITLE_SIZE];  /* from the index */
    bool replaces;               /* something of that number was listed before */
    char kept[HIDDEN_PATH_SIZE]; /* where the file is that had its name; "": there was none */
    library_done_fn *done;
    void *arg;
    enum di_err err;
    bool doubtful; /* a sync failed: nobody knows what is on the disk */
};

/*
 * Takes in the document's bytes up to end from the same places of another file, or hashes those that
 * are in the part's own, p->fd, from an earlier owner.
 */
enum di_err part_take(struct library_part *p, int fd, uint64_t end) DI_MUST_CHECK;
/* Closes and frees; the file stays as it is. */
void part_close(struct library_part *p);

#endif
