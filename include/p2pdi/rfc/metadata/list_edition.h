/* Describes a version of rfc-index.txt or errata.json: its date, size and completeness. Pure. */
#ifndef P2PDI_RFC_LIST_EDITION_H
#define P2PDI_RFC_LIST_EDITION_H

#include <stddef.h>
#include <stdint.h>

/* A date up to this far ahead is accepted, since the RFC Editor may be in another time zone. */
#define RFC_LIST_MAX_AHEAD_S (INT64_C(24) * 3600)
#define RFC_LIST_DAMAGED_MAX 100

struct rfc_list_edition {
    enum rfc_list_verdict {
        RFC_LIST_COMPLETE,
        RFC_LIST_UNRECOGNISED, /* the file is not the expected kind of list */
        RFC_LIST_TRUNCATED,    /* the list is truncated or damaged */
        RFC_LIST_FUTURE,       /* an index that is dated in the future */
        RFC_LIST_UTF16,        /* the file was saved as UTF-16, as Windows tools do */
        RFC_LIST_CR            /* an index whose lines end with a bare CR */
    } verdict;
    int64_t date_s;     /* Unix time; 0 if the list has no date */
    size_t entry_count; /* the number of complete entries, without repetitions */
    /*
     * The RFC of each damaged entry that was skipped, or 0 if unknown. The list may still count as
     * complete.
     */
    uint32_t damaged_rfcs[RFC_LIST_DAMAGED_MAX];
    size_t damaged_count;
};

#endif
