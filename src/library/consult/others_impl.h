/* How search.c and info.c ask the other peers. */
#ifndef P2PDI_CONSULT_OTHERS_IMPL_H
#define P2PDI_CONSULT_OTHERS_IMPL_H

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/client/ask.h"
#include "p2pdi/common/client/at_once.h"
#include "p2pdi/library/consult/others.h"
#include "p2pdi/library/consult/search_json.h"

#define OTHERS_MAX 64

struct other {
    struct addr addr;
    enum other_state {
        OTHER_WAITED_FOR,
        OTHER_NEEDLESS, /* it has nothing that is lacking */
        OTHER_ASKED,
        OTHER_ANSWERED,
        OTHER_SILENT,
        OTHER_BUSY,
        OTHER_UNABLE
    } state;
    struct holdings holdings;
    struct buf question; /* a path with its query */
    struct buf answer;
};

struct others {
    struct other at[OTHERS_MAX];
    size_t count;
    peer_trace_fn *trace;
    void *trace_arg;
    struct at_once asking;
    const struct number_set *held; /* by this library; NULL: the holdings are known already */
    bool is_any_reply_enough;      /* also a 404 */
    bool has_answer;               /* this library has one, so nobody is waited for long */

    struct lock lock;    /* guards the states, and what follows */
    struct asker *asker; /* of the round under way */
    bool is_cancelled;
};

/*
 * Asks for the path those peers that have RFCs that are not held. Afterwards those with the state
 * OTHER_ANSWERED have holdings and an answer. has_answer: this library can answer without them.
 */
void others_ask(struct others *o, const struct number_set *held, bool has_answer,
                struct slice path);
/* Asks each of those again whose question the caller has written anew; the others' is empty. */
void others_ask_again(struct others *o);
/*
 * Asks all for the path, whatever they hold. They have late_us: from now on if has_answer, else from
 * the first reply on.
 */
void others_ask_all(struct others *o, bool has_answer, struct slice path, int64_t late_us);
/* Have the peers that answered the last question indexed all these RFCs, and finished indexing? */
bool others_cover(const struct others *o, const struct number_set *rfcs);

static inline struct slice other_answer(const struct other *peer)
{
    return (struct slice){buf_bytes(&peer->answer), peer->answer.len};
}

#endif
