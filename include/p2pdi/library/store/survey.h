/* Reads all texts and companions of a library, bypassing the cache. The caller's thread. */
#ifndef P2PDI_STORE_SURVEY_H
#define P2PDI_STORE_SURVEY_H

#include "p2pdi/library/companion/sums.h"

struct survey_entry {
    /* The RFC number, or SUMS_COMPANION. 0: an unreadable text or directory; see `problem`. */
    uint32_t file_number;
    const char *path; /* relative to the library; valid during the call */
    enum di_err err;  /* why the file cannot be read; the fields below are then empty */
    struct sha256 sha256;
    const char *problem;              /* what seems wrong with the file; NULL: nothing */
    bool seems_truncated;             /* the file looks truncated (library_seems_truncated) */
    struct companion_edition edition; /* set only for rfc-index.txt and errata.json */
};

/* Does a text with this size and last byte look truncated? 27 intact RFCs also match. */
static inline bool library_seems_truncated(uint64_t size_bytes, char last)
{
    /* Programs and pipes write multiples of 4,096 bytes, except for the last block. */
    return size_bytes % 4096 == 0 || (last != '\n' && last != '\f');
}

/* Returns false to end the survey. */
typedef bool survey_fn(void *arg, const struct survey_entry *s);
/*
 * Visits the texts in ascending order, then rfc-index.txt and errata.json. For these two it visits
 * the edition in use, else the user's own file. dir_fd is dir, opened. DI_CANCELLED: visit has
 * ended the survey. Other errors: as library_walk_texts.
 */
enum di_err library_survey(const char *dir, int dir_fd, survey_fn *visit, void *arg);

/* Saves work in a survey. Each field may be NULL. */
struct survey_scope {
    bool (*wants_text)(void *arg, uint32_t rfc); /* other texts are neither read nor visited */
    const char *state_dir;                       /* for companions_scan_once */
};
enum di_err library_survey_scope(const char *dir, int dir_fd, const struct survey_scope *scope,
                                 survey_fn *visit, void *arg);

#endif
