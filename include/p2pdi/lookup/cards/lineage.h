/* Records which RFC obsoletes which. The graph may have chains, forks and even cycles. Pure. */
#ifndef P2PDI_CARDS_LINEAGE_H
#define P2PDI_CARDS_LINEAGE_H

#include "p2pdi/common/base/number_set.h"
#include "p2pdi/rfc/metadata/card.h"

/* A zeroed struct is an empty lineage. */
struct lineage {
    struct lineage_step {
        uint32_t from, to;
    } *steps[2]; /* indexed by direction; each sorted */
    size_t count, cap[2];
    bool has_failed; /* steps were dropped: out of memory, or too many */
};

enum lineage_direction { LINEAGE_LATER, LINEAGE_EARLIER };

void lineage_fini(struct lineage *l);
void lineage_add(struct lineage *l, uint32_t obsolete, uint32_t successor);
void lineage_add_all(struct lineage *l, const struct lineage *others);
/* Returns the steps of one direction as bytes, in this machine's byte order. */
struct slice lineage_packed(const struct lineage *l, enum lineage_direction direction);
/* Fills an empty lineage with copies of the bytes from lineage_packed. DI_CORRUPT, DI_NOMEM. */
enum di_err lineage_unpack(struct lineage *l, struct slice later, struct slice earlier);
bool lineage_is_obsolete(const struct lineage *l, uint32_t rfc);
/* Adds the RFC's direct successors (LINEAGE_LATER), or the RFCs that it obsoletes (LINEAGE_EARLIER). */
void lineage_list_direct(const struct lineage *l, uint32_t rfc, enum lineage_direction direction,
                         struct number_set *out);
/* Fills an empty set with the RFC and all its direct and indirect successors, or predecessors. */
void lineage_list_transitive(const struct lineage *l, uint32_t rfc,
                             enum lineage_direction direction, struct number_set *out);
/* Adds the current RFCs that replace this RFC; none if it is not obsolete. */
void lineage_find_current(const struct lineage *l, uint32_t rfc, struct number_set *out);
/* Like lineage_find_current, but writes a list, truncated to its capacity. */
void lineage_list_current(const struct lineage *l, uint32_t rfc, struct rfc_relatives *out);

#endif
