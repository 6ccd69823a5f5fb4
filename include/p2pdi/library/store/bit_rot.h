/*
 * Detects bit rot for `verify` and `sign`: texts whose SHA-256 differs from the one that a peer has
 * cached, although their size and times are unchanged. Covers every local peer that offers the
 * library, running or not. One thread at a time.
 */
#ifndef P2PDI_STORE_BIT_ROT_H
#define P2PDI_STORE_BIT_ROT_H

#include "p2pdi/library/store/survey.h"

#define BIT_ROT_PROBLEM "its SHA-256 has changed, but its size and times have not"

struct library_doc;
struct rot_check;

struct bit_rot {
    struct sha256 cached_sha256;
    /* Number of running peers that offer this file under the cached hash, and under the new one. */
    unsigned cached_offer_count, new_offer_count;
};

/*
 * Reads the peers' hash caches. Call it before this process opens the library. state_root may be
 * NULL. servers is the value of --rs, or NULL. DI_NOMEM.
 */
enum di_err bit_rot_check_open(const char *state_root, const char *servers, const char *library,
                               struct rot_check **out);
/* Checks a file reported by library_survey for bit rot. Fills *out if it returns true. */
bool bit_rot_check_text(struct rot_check *r, const struct survey_entry *text, struct bit_rot *out);
/* Like bit_rot_check_text, for a text of a library that was opened with should_rehash. */
bool bit_rot_check_doc(struct rot_check *r, const struct library_doc *doc, struct bit_rot *out);
/* Accepts the file's current content as correct, and marks its cached hashes for correction. */
void bit_rot_check_accept(struct rot_check *r, const struct survey_entry *text);
/* Corrects the wrong hashes, and frees r. Call it after this process has closed the library. */
void bit_rot_check_close(struct rot_check *r);

#endif
