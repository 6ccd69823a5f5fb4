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
    struct companion_edition edition; /* of a companion */
};

/* Returns false to end the survey. */
typedef bool survey_fn(void *arg, const struct surveyed *s);
/*
 * Visits the texts in ascending order, then the companions: of each the edition that counts, else the
 * user's own file. dir_fd: of dir. DI_CANCELLED: visit has ended it. Errors of library_texts.
 */
enum di_err library_survey(const char *dir, int dir_fd, survey_fn *visit, void *arg) DI_MUST_CHECK;

#endif
