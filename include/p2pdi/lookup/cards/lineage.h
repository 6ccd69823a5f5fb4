/* Which RFC obsoletes which. There may be chains, forks and even circles. Pure. */
#ifndef P2PDI_CARDS_LINEAGE_H
#define P2PDI_CARDS_LINEAGE_H

#include "p2pdi/common/base/number_set.h"
#include "p2pdi/rfc/metadata/card.h"

/* All zero is an empty one. */
struct lineage {
    struct lineage_step {
        uint32_t from, to;
    } * steps[2]; /* by enum lineage_way; each sorted */
    size_t count, cap[2];
    bool failed; /* some are missing: there was no memory, or they are too many */
};

enum lineage_way { LINEAGE_LATER, LINEAGE_EARLIER };

void lineage_fini(struct lineage *l);
void lineage_add(struct lineage *l, uint32_t obsolete, uint32_t successor);
void lineage_add_all(struct lineage *l, const struct lineage *others);
/* Returns the steps of one way as bytes, in this machine's order. */
struct slice lineage_packed(const struct lineage *l, enum lineage_way way);
/* Fills an empty one with copies of these bytes. DI_CORRUPT, DI_NOMEM. */
enum di_err lineage_unpack(struct lineage *l, struct slice later, struct slice earlier)
    DI_MUST_CHECK;
bool lineage_is_obsolete(const struct lineage *l, uint32_t rfc);
/* Adds its direct successors, or what it obsoletes. */
void lineage_next(const struct lineage *l, uint32_t rfc, enum lineage_way way,
                  struct number_set *out);
/* Fills an empty set with the RFC itself and all that chains lead to. */
void lineage_follow(const struct lineage *l, uint32_t rfc, enum lineage_way way,
                    struct number_set *out);
/* Adds the RFCs that are in force in its place: none if it is not obsolete. */
void lineage_current(const struct lineage *l, uint32_t rfc, struct number_set *out);
/* Writes as many of these as fit. */
void lineage_list_current(const struct lineage *l, uint32_t rfc, struct rfc_relatives *out);

#endif
