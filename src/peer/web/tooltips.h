/* What a browser shows when the pointer rests on a link to another RFC: its title and status. */
#ifndef P2PDI_WEB_TOOLTIPS_H
#define P2PDI_WEB_TOOLTIPS_H

#include "page_request.h"

/* The tooltips for the RFCs that a page links to. All zero: there are none. */
struct tooltips {
    struct number_set rfcs;
    char **tips; /* one for each of rfcs; NULL for an unknown RFC */
};

/* Makes tooltips for the RFCs that info and t name; t may be NULL. Skips some if memory is short. */
void tooltips_init(struct tooltips *c, const struct page_source *from, const struct rfc_info *info,
                   const struct rfc_text *t);
void tooltips_fini(struct tooltips *c);
/* Returns "RFC 793: Title · Status"; NULL: nothing is known. Pure. */
const char *tooltips_tip(const struct tooltips *c, uint32_t rfc);

#endif
