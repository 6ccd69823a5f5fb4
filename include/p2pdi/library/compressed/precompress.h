/*
 * A library that is compressed beforehand, for slow links. A library hardly changes, and its holder is
 * idle most of the time. So the thread "precompress" makes a dictionary, compresses each text once against
 * it, as well as it can, and keeps the results in one file (docs/FILES.md). It is a bg_task. It
 * leaves a small library alone, and the file takes at most a quarter of the texts' size. It pauses while
 * the machine runs on its battery. All peers of a library share the file; one at a time works on it.
 *
 * Any thread. p may be NULL: then nothing is prepared.
 */
#ifndef P2PDI_COMPRESSED_PRECOMPRESS_H
#define P2PDI_COMPRESSED_PRECOMPRESS_H

#include "p2pdi/common/state/state.h"
#include "p2pdi/library/compressed/compressed.h"

#define PRECOMPRESS_FILE "precompressed" /* it is locked while the thread works on it */

struct precompress;

/* All that the members point to must outlive the struct precompress. */
struct precompress_config {
    const char *root;            /* the directory of --state */
    const char *library;         /* the library's directory */
    const struct state_dir *own; /* the peer's own state directory */
    bool only_uses;              /* compress nothing, but serve what is precompressed */
};

/* Copies cfg. The cache gets the dictionary, and outlives p. DI_NOMEM. */
enum di_err precompress_new(const struct precompress_config *cfg, struct compressed_cache *cache,
                            struct precompress **out) DI_MUST_CHECK;
/* Starts the thread. Call it after the library's first scan. lib stays open until precompress_stop. */
void precompress_start(struct precompress *p, struct library *lib);
/* Tells the thread that a text has come, changed or gone. Does not block. */
void precompress_on_change(struct precompress *p);
/* Ends the thread. None is started afterwards. */
void precompress_stop(struct precompress *p);
/* As precompress_stop, but waits only until until_us. Returns whether the work has ended. */
bool precompress_stop_by(struct precompress *p, int64_t until_us);
void precompress_free(struct precompress *p);

/*
 * Returns the document, compressed against this dictionary; release it with compressed_unref. NULL:
 * it has not been precompressed.
 */
struct compressed *precompress_get(struct precompress *p, const struct library_doc *doc,
                                   const struct sha256 *dictionary);

#endif
