/*
 * A library that is compressed beforehand, for slow links. A library hardly changes, and its holder is
 * idle most of the time. So the thread "precompress" makes a dictionary, compresses each text once against
 * it, as well as it can, and keeps the results in one file (docs/FILES.md). It is a chore (chore.h). It
 * leaves a small library alone, and the file takes at most a quarter of the texts' size. It pauses while
 * the machine runs on its battery. All peers of a library share the file; one at a time works on it.
 *
 * Any thread. p may be NULL: then nothing is prepared.
 */
#ifndef P2PDI_STORE_PREPARED_H
#define P2PDI_STORE_PREPARED_H

#include "p2pdi/common/state/state.h"
#include "p2pdi/library/store/compressed.h"

#define PREPARED_FILE "precompressed" /* it is locked while the thread works on it */

struct prepared;

/* All that it points to outlives p. */
struct prepared_config {
    const char *root;            /* what --state names */
    const char *library;         /* directory */
    const struct state_dir *own; /* of the peer */
    bool only_uses;              /* it compresses nothing, but uses what the file has */
};

/* Copies cfg. The cache gets the dictionary, and outlives p. DI_NOMEM. */
enum di_err prepared_new(const struct prepared_config *cfg, struct compressed_cache *cache,
                         struct prepared **out) DI_MUST_CHECK;
/* The library was read for the first time. It stays open until prepared_stop. */
void prepared_start(struct prepared *p, struct library *lib);
/* A text has come, changed or gone. Quick. */
void prepared_on_change(struct prepared *p);
/* Ends the thread. None is started afterwards. */
void prepared_stop(struct prepared *p);
/* See chore_stop_by. */
bool prepared_stop_by(struct prepared *p, int64_t until_us);
void prepared_free(struct prepared *p);

/* The document, compressed against that dictionary, for compressed_unref. NULL: it is not prepared. */
struct compressed *prepared_get(struct prepared *p, const struct library_doc *doc,
                                const struct sha256 *dictionary);

#endif
