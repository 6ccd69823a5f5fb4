/* Whether an RFC still holds. Every command, screen, page and tool prints this verdict. Pure. */
#ifndef P2PDI_RFC_STANDING_H
#define P2PDI_RFC_STANDING_H

#include <stdbool.h>

/* An answer says one of these once if no index backs its verdicts. */
#define RFC_UNKNOWN_BRIEF "standing unknown"
#define RFC_UNKNOWN_SENTENCE                                                                       \
    RFC_UNKNOWN_BRIEF ": no rfc-index.txt tells what later RFCs replace or update"

/* If two libraries disagree, the later value comes from the one that knows more. */
enum rfc_standing {
    RFC_STANDING_UNKNOWN,
    RFC_STANDING_CURRENT,
    RFC_STANDING_UPDATED,
    RFC_STANDING_OBSOLETE
};

/* A later text can tell the first two facts. Only a whole rfc-index.txt can rule them out. */
enum rfc_standing rfc_standing_of(bool is_obsolete, bool is_updated, bool has_index);
/* Returns "unknown", "current", "updated" or "obsolete". */
const char *rfc_standing_word(enum rfc_standing standing);

#endif
