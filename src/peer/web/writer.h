/* Gathers what a page needs, from this library and from other peers, and has it written. */
#ifndef P2PDI_WEB_WRITER_H
#define P2PDI_WEB_WRITER_H

#include "routes.h"

#include "p2pdi/peer/web/web.h"

#include <stdatomic.h>

/* The state of one thread that writes pages. All but the first two members begin as zero. */
struct writer {
    const struct web_parts *with;
    bool asks_others;
    int64_t deadline_us;    /* deadline of the current page */
    int64_t refresh_due_us; /* when to ask the other peers again what they hold */
    bool others_have_more;  /* other peers hold RFCs that this one lacks; set for each page */
    _Atomic(bool) stop;     /* any thread: ends this page and all later ones with DI_CANCELLED */
};

struct written {
    struct buf page;
    bool is_of_own_text; /* the page shows a text of our library, whose digest is `text` */
    struct sha256 text;
};

/* Appends the page to out->page. DI_BUSY: the library is not ready. DI_CANCELLED: it took too long. */
enum di_err writer_write(struct writer *w, const struct page_request *v, int64_t deadline_us,
                         struct written *out) DI_MUST_CHECK;

#endif
