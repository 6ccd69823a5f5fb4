/* Gathers what a page needs, from this library and from other peers, and has it written. */
#ifndef P2PDI_WEB_WRITER_H
#define P2PDI_WEB_WRITER_H

#include "routes.h"

#include "p2pdi/peer/web/web.h"

#include <stdatomic.h>

/* One thread uses it. All but the first two members begin as zero. */
struct writer {
    const struct web_parts *with;
    bool asks_others;
    int64_t deadline_us;   /* of the page under way */
    int64_t next_look_us;  /* until then the catalog is taken as it is */
    bool others_have_more; /* for the page under way */
    _Atomic(bool) stop;    /* any thread: ends this page and all later ones with DI_CANCELLED */
};

struct written {
    struct buf page;
    bool is_of_own_text; /* then this is the text's digest */
    struct sha256 text;
};

/* Appends to out->page. DI_BUSY: the library is not ready for it. DI_CANCELLED: it took too long. */
enum di_err writer_write(struct writer *w, const struct visit *v, int64_t deadline_us,
                         struct written *out) DI_MUST_CHECK;

#endif
