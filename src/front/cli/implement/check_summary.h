/* Sums up a long list of findings of `p2pdi check` by RFC. Main thread. */
#ifndef P2PDI_CLI_CHECK_SUMMARY_H
#define P2PDI_CLI_CHECK_SUMMARY_H

#include "p2pdi/front/setup/lookup_session.h"

#define CHECK_SUMMARY_ROWS 5

/* A zeroed struct is empty. */
struct check_summary {
    struct summary_row {
        uint32_t rfc;
        size_t finding_count;
        struct rfc_relatives successors;
        char title[RFC_TITLE_SIZE]; /* of the first successor, or else of the RFC itself */
    } rows[CHECK_SUMMARY_ROWS];     /* the RFCs with the most findings, in descending order */
    size_t row_count, finding_count;
};

/* Counts the findings about one RFC. Call it once for each RFC. */
void check_summary_add(struct check_summary *s, uint32_t rfc, size_t finding_count);
/* Looks up the successors and titles, if there are enough findings for a summary. */
void check_summary_describe(struct check_summary *s, struct lookup *lookup);
/* Prints the summary on standard error, if there are enough findings. */
void check_summary_print(const struct check_summary *s, struct events *e);

#endif
