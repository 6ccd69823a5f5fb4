/* Tooltips for links to other RFCs, showing their title and status. */
#ifndef P2PDI_WEB_TOOLTIPS_H
#define P2PDI_WEB_TOOLTIPS_H

#include "page_request.h"

/* The tooltips for the RFCs that a page links to. A zeroed struct is an empty set. */
struct tooltips {
    struct number_set rfcs;
    char **texts; /* one per member of `rfcs`; NULL for an unknown RFC */
};

/*
 * Builds tooltips for the RFCs that `info` and `t` mention; t may be NULL. Skips some if out of
 * memory.
 */
void tooltips_init(struct tooltips *c, const struct render_context *source,
                   const struct rfc_info *info, const struct rfc_text *t);
void tooltips_fini(struct tooltips *c);
/*
 * Returns the tooltip text, with the RFC's number, title and status, or NULL if the RFC is unknown.
 * Pure.
 */
const char *tooltips_get(const struct tooltips *c, uint32_t rfc);

#endif
