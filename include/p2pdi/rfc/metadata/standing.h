/*
 * Determines an RFC's standing: current, updated or obsolete. Used by all commands and pages. Pure.
 */
#ifndef P2PDI_RFC_STANDING_H
#define P2PDI_RFC_STANDING_H

/*
 * Output includes one of these warnings, once, if an RFC's standing is unknown because
 * rfc-index.txt is missing.
 */
#define RFC_UNKNOWN_BRIEF "may be obsolete"
#define RFC_UNKNOWN_SENTENCE                                                                       \
    "RFCs shown " RFC_UNKNOWN_BRIEF ": rfc-index.txt is needed to check their status"

/* If two libraries disagree about an RFC, the higher value is the more up to date. */
enum rfc_standing {
    RFC_STANDING_UNKNOWN,
    RFC_STANDING_CURRENT,
    RFC_STANDING_UPDATED,
    RFC_STANDING_OBSOLETE
};

/*
 * Returns an RFC's standing. It is "current" only if a complete rfc-index.txt rules out later RFCs.
 */
enum rfc_standing rfc_standing_of(bool is_obsolete, bool is_updated, bool has_index);
/* Returns "unknown", "current", "updated" or "obsolete". */
const char *rfc_standing_word(enum rfc_standing standing);

#endif
