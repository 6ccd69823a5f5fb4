/* Chooses or generates the documents of an experiment, puts them into libraries, and checks copies. */
#ifndef P2PDI_EXPERIMENT_DOCUMENTS_H
#define P2PDI_EXPERIMENT_DOCUMENTS_H

#include "p2pdi/common/base/sha256.h"
#include "p2pdi/experiment/experiment.h"

#define DOCUMENT_BYTES_MAX (64u << 20)

struct experiment_document {
    uint32_t number;
    uint64_t bytes;
    struct sha256 sha256;
};

/*
 * The documents of an experiment. The list has a group of group_size documents for each peer,
 * sorted by number within the group. The files are named dir/rfcN.txt.
 */
struct documents {
    char dir[4096]; /* temporary directory with the original files */
    struct experiment_document *list;
    size_t count, group_size;
    uint64_t total_bytes;  /* total size of the documents */
    char description[256]; /* shown in the report */
};

/*
 * Copies documents from cfg->rfc_dir, selected by cfg->seed, or generates them. Stores them below
 * tempdir. Returns DI_NOT_FOUND if cfg->rfc_dir has too few documents.
 */
enum di_err documents_open(struct documents *d, const struct experiment_config *cfg,
                           const char *tempdir, char why[DI_LONG_WHY_SIZE]);
/* Returns the number of shareable documents in `dir`, or 0 if it cannot be read. */
size_t documents_count_in_dir(const char *dir);
/* Sets the counts and creates the empty directory. The caller must build the list. */
enum di_err documents_init(struct documents *d, size_t peers, size_t files, const char *tempdir);
void documents_close(struct documents *d);
/* Removes the files, but keeps the list. */
void documents_remove_files(const struct documents *d);
/*
 * Generates the documents again. Their numbers do not change, so other threads may call
 * documents_read concurrently.
 */
enum di_err documents_regenerate(struct documents *d, const struct experiment_config *cfg,
                                 char why[DI_LONG_WHY_SIZE]);

/* Initialises `out`, and reads document `index` into it, to be sent to a guest. Any thread. */
enum di_err documents_read(const struct documents *d, size_t index, struct buf *out);
bool documents_file_exists(const struct documents *d, size_t index);
/* Stores document `index`. Returns DI_MISMATCH if `text` does not have the expected hash. */
enum di_err documents_write(const struct documents *d, size_t index, const struct buf *text,
                            char why[DI_LONG_WHY_SIZE]);

/* Puts `count` documents from index `first` into dir as rfcN.txt: hard links if possible, else copies. */
enum di_err documents_install(const struct documents *d, size_t first, size_t count,
                              const char *dir, char why[DI_LONG_WHY_SIZE]);
/* Returns DI_MISMATCH unless `dir` contains an exact copy of the document under its name. */
enum di_err documents_verify_copy(const struct experiment_document *doc, const char *dir,
                                  char why[DI_LONG_WHY_SIZE]);
/* Returns the document with that RFC number, or NULL if the list has none. */
const struct experiment_document *documents_find(const struct documents *d, uint32_t number);

#endif
