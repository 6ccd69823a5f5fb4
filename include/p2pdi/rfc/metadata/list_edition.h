/* What tells the editions of rfc-index.txt, or of errata.json, apart. Pure. */
#ifndef P2PDI_RFC_LIST_EDITION_H
#define P2PDI_RFC_LIST_EDITION_H

#include <stddef.h>
#include <stdint.h>

/* The RFC Editor's day may have begun before ours, so a date this far ahead is not the future. */
#define RFC_LIST_AHEAD_S (INT64_C(24) * 3600)

struct rfc_list_edition {
    enum rfc_list_verdict {
        RFC_LIST_WHOLE,
        RFC_LIST_OTHER,   /* the file is no such list */
        RFC_LIST_CUT_OFF, /* it begins as one, but breaks off or is damaged */
        RFC_LIST_FUTURE,  /* an index that is dated in the future */
        RFC_LIST_UTF16    /* Windows has saved it in that encoding */
    } verdict;
    int64_t date_s; /* since 1970, UTC; 0: it has no date */
    size_t count;   /* of its entries, as far as they are whole */
};

#endif
