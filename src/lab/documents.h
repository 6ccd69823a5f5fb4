/* The documents of an experiment: chosen or generated, hashed, laid out in libraries, checked. */
#ifndef P2PDI_LAB_DOCUMENTS_H
#define P2PDI_LAB_DOCUMENTS_H

#include "p2pdi/common/base/sha256.h"
#include "p2pdi/lab/lab.h"

#define DOCUMENT_BYTES_MAX (64u << 20)

struct lab_document {
    uint32_t number;
    uint64_t bytes;
    struct sha256 sha256;
};

/* In groups of group_size, one for each peer, ascending within a group. Files are dir/rfcN.txt. */
struct documents {
    char dir[4096]; /* temporary */
    struct lab_document *list;
    size_t count, group_size;
    uint64_t bytes; /* of all */
    char text[256]; /* what they are, for the report */
};

/*
 * Copies as many as cfg asks for from cfg->rfcs, chosen by its seed, or generates them. They are
 * below tempdir. DI_NOT_FOUND: too few.
 */
enum di_err documents_open(struct documents *d, const struct lab_config *cfg, const char *tempdir,
                           char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;
/* Only sets the counts, and makes the empty directory. The caller makes the list. */
enum di_err documents_init(struct documents *d, size_t peers, size_t files, const char *tempdir)
    DI_MUST_CHECK;
void documents_close(struct documents *d);
/* Removes the files, and keeps the list. */
void documents_remove(const struct documents *d);
/* Generates the documents anew. Their numbers stay, so other threads may call documents_read meanwhile. */
enum di_err documents_regenerate(struct documents *d, const struct lab_config *cfg,
                                 char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;

/* For bringing the document at that index to another computer. Any thread. out is initialised. */
enum di_err documents_read(const struct documents *d, size_t index, struct buf *out) DI_MUST_CHECK;
bool documents_has(const struct documents *d, size_t index);
/* DI_MISMATCH unless the text is what the list says. */
enum di_err documents_write(const struct documents *d, size_t index, const struct buf *text,
                            char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;

/* Puts count documents from first on into dir as rfcN.txt: links where possible, else copies. */
enum di_err documents_lay_out(const struct documents *d, size_t first, size_t count,
                              const char *dir, char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;
/* DI_MISMATCH unless dir holds doc under its name with exactly the source's bytes. */
enum di_err documents_check(const struct lab_document *doc, const char *dir,
                            char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;
/* The document of that number; NULL if it is none of them. */
const struct lab_document *documents_find(const struct documents *d, uint32_t number);

#endif
