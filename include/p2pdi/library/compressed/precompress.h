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

/* All that it points to outlives p. */
struct precompress_config {
    const char *root;            /* what --state names */
    const char *library;         /* directory */
    const struct state_dir *own; /* of the peer */
    bool only_uses;              /* it compresses nothing, but uses what the file has */
};

/* Copies cfg. The cache gets the dictionary, and outlives p. DI_NOMEM. */
enum di_err precompress_new(const struct precompress_config *cfg, struct compressed_cache *cache,
                            struct precompress **out) DI_MUST_CHECK;
/* The library was read for the first time. It stays open until precompress_stop. */
void precompress_start(struct precompress *p, struct library *lib);
/* A text has come, changed or gone. Quick. */
void precompress_on_change(struct precompress *p);
/* Ends the thread. None is started afterwards. */
void precompress_stop(struct precompress *p);
/* See bg_task_stop_by. */
bool precompress_stop_by(struct precompress *p, int64_t until_us);
void precompress_free(struct precompress *p);

/* The document, compressed against that dictionary, for compressed_unref. NULL: it is not prepared. */
struct compressed *precompress_get(struct precompress *p, const struct library_doc *doc,
                                   const struct sha256 *dictionary);

#endif
