/* Uses section titles to find where an RFC lists its changes from an earlier RFC. Pure. */
#ifndef P2PDI_RFC_CHANGE_LIST_H
#define P2PDI_RFC_CHANGE_LIST_H

#include "p2pdi/rfc/text/text.h"

enum rfc_change_list_match {
    RFC_CHANGES_NONE,         /* no list of changes, or one about a different RFC */
    RFC_CHANGES_FROM_VERSION, /* "Major Differences from TLS 1.2" */
    RFC_CHANGES_FROM_ANY,     /* "Summary of Changes" */
    RFC_CHANGES_POSSIBLE,     /* "Relationship to RFC 8446", "Syntax Changes from RFC 8446" */
    RFC_CHANGES_WITH_RFC,     /* "Changes to RFC 8446" */
    RFC_CHANGES_FROM_RFC,     /* "Changes since RFC 8446" */
};

/*
 * Grades how likely a section title in RFC `own` is to announce its changes from RFC `old`. If
 * `old` is 0, a list of the changes between any RFCs counts.
 */
enum rfc_change_list_match rfc_change_list_grade(const char *title, uint32_t old, uint32_t own);

/*
 * The best change list that rfc_change_list_keep_best has seen; the first wins a tie. Initialise
 * only `old_rfc` and `own_rfc`.
 */
struct rfc_change_search {
    uint32_t old_rfc, own_rfc;
    enum rfc_change_list_match grade;
    size_t section_index;
};
void rfc_change_list_keep_best(struct rfc_change_search *best, size_t section, const char *title);

#endif
