/*
 * Compares the copies in this peer's library with what the catalog says that others hold, and replaces
 * those that lose (rfc/metadata/verdict.h). Where all agree, that costs one walk through the catalog. Any
 * thread; one check runs at a time.
 */
#ifndef P2PDI_COPIES_COPIES_H
#define P2PDI_COPIES_COPIES_H

#include "p2pdi/peer/catalog/select.h"
#include "p2pdi/peer/env/env.h"

struct copies;

/* The modules that the checks work with; they outlive them. */
struct copies_parts {
    struct catalog *catalog;
    struct downloads *downloads;
    struct neighbours *neighbours;
};

/* Which copies are replaced. The others that differ are reported (PEER_EV_DIFFERS). */
enum copies_replace {
    COPIES_REPLACE_NONE,
    COPIES_REPLACE_FLAWED, /* those that lose by evidence */
    COPIES_REPLACE_ALL,    /* also those that lose the vote */
};

struct copies_result {
    size_t compared;  /* own copies of which another peer has an edition */
    size_t differing; /* of these: they lose, and are still here */
    size_t replaced;
    size_t undecided; /* an edition that may win could not be had */
    /* The last RFC that is undecided, and the last that differs and has a flaw; 0: none. */
    uint32_t last_undecided, last_flawed;
};

enum di_err copies_new(struct peer_env *env, const struct copies_parts *parts, struct copies **out)
    DI_MUST_CHECK;
/* Call it after a stop was requested, and before the library closes. NULL is fine. */
void copies_stop(struct copies *c);
void copies_free(struct copies *c);

/*
 * Checks the own copies among the documents that `what` means, and waits until the replacements are
 * safe on the disk. It reports a difference once, and counts it each time. DI_NOMEM, DI_CANCELLED.
 */
enum di_err copies_check(struct copies *c, const struct peer_get *what, enum copies_replace replace,
                         struct copies_result *out) DI_MUST_CHECK;
/* Does the own copy end with a line end that is not CRLF? Then evidence will hardly replace it. */
bool copies_look_whole(struct peer_env *env, uint32_t rfc);
/*
 * The catalog has changed, or sync was turned on. While sync is on, the thread "copies" checks all
 * copies soon after that, and replaces the flawed ones. The first such call starts it.
 */
void copies_on_change(struct copies *c);

#endif
