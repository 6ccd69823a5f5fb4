/* What a browser shows when the pointer rests on a link to another RFC: its title and status. */
#ifndef P2PDI_WEB_CITED_H
#define P2PDI_WEB_CITED_H

#include "visit.h"

/* All zero: nothing is known. */
struct cited {
    struct number_set rfcs;
    char **tips; /* of each of them; NULL: nothing is known about it */
};

/* Looks up the RFCs that the facts and the text name; t may be NULL. Without memory some lack. */
void cited_init(struct cited *c, const struct page_source *from, const struct rfc_info *info,
                const struct rfc_text *t);
void cited_fini(struct cited *c);
/* Returns "RFC 793: Title · Status"; NULL: nothing is known. Pure. */
const char *cited_tip(const struct cited *c, uint32_t rfc);

#endif
