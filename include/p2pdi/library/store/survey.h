/* Reads all texts and companions of a library anew, without a cache. The caller's thread. */
#ifndef P2PDI_STORE_SURVEY_H
#define P2PDI_STORE_SURVEY_H

#include "p2pdi/library/companion/sums.h"

struct surveyed {
    /* See SUMS_COMPANION. 0: a text or directory that a peer cannot read either; doubt says why. */
    uint32_t file;
    const char *path; /* below the library; valid during the call */
    enum di_err err;  /* it cannot be read, and what follows is empty */
    struct sha256 sha256;
    const char *doubt;                /* why people would not expect it in a library; NULL: none */
    bool seems_cut;                   /* see library_seems_cut */
    struct companion_edition edition; /* of a companion */
};

/* Does a text of that size, with that last byte, seem to break off? Of the real RFCs 27 do. */
static inline bool library_seems_cut(uint64_t size_bytes, char last)
{
    /* Programs and pipes write multiples of 4,096 bytes until they come to the end. */
    return size_bytes % 4096 == 0 || (last != '\n' && last != '\f');
}

/* Returns false to end the survey. */
typedef bool survey_fn(void *arg, const struct surveyed *s);
/*
 * Visits the texts in ascending order, then the companions: of each the edition that counts, else the
 * user's own file. dir_fd: of dir. DI_CANCELLED: visit has ended it. Errors of library_texts.
 */
enum di_err library_survey(const char *dir, int dir_fd, survey_fn *visit, void *arg) DI_MUST_CHECK;

#endif
