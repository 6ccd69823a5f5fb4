/* Reads the RFC Editor's errata.json, one erratum at a time. Pure. */
#ifndef P2PDI_RFC_ERRATA_JSON_H
#define P2PDI_RFC_ERRATA_JSON_H

#include "p2pdi/common/base/text.h"
#include "p2pdi/rfc/metadata/list_edition.h"

/* X(name, as the RFC Editor writes it, in one word). Stored by number. */
#define RFC_ERRATUM_STATE_MAP(X)                                                                   \
    X(VERIFIED, "Verified", "verified")                                                            \
    X(HELD, "Held for Document Update", "held")                                                    \
    X(REPORTED, "Reported", "reported")                                                            \
    X(REJECTED, "Rejected", "rejected")

enum rfc_erratum_state {
#define X(name, text, word) RFC_ERRATUM_##name,
    RFC_ERRATUM_STATE_MAP(X)
#undef X
        RFC_ERRATUM_STATE_COUNT
};

const char *rfc_erratum_state_text(enum rfc_erratum_state state);
const char *rfc_erratum_state_word(enum rfc_erratum_state state);

/*
 * The strings are UTF-8 and never NULL. They are not clean: they have line ends, and may have any
 * other control character.
 */
struct rfc_erratum {
    uint32_t id;
    uint32_t rfc;
    enum rfc_erratum_state state; /* an unknown state counts as reported */
    bool technical;               /* false: the erratum is editorial */
    const char *section;          /* free text: "4.1", "Appendix A", "GLOBAL" */
    const char *original, *corrected, *notes;
    /* The date of the report, unparsed, and the reporter's name. */
    const char *submitted, *submitter;
};

/* The erratum is valid during the call. Returns whether to go on. */
typedef bool rfc_erratum_fn(void *ctx, const struct rfc_erratum *erratum);

/*
 * Calls each (may be NULL) for every erratum. Objects without an id or an RFC are skipped. So are
 * damaged ones, which the edition lists. It counts as cut off if there are more than
 * RFC_LIST_DAMAGED_MAX of them, or if the damage hides which RFC is meant.
 * The edition's date is the latest update_date that is not in the future. Lack of memory looks like
 * damage.
 */
struct rfc_list_edition rfc_errata_read(struct slice json, int64_t now_s, rfc_erratum_fn *each,
                                        void *ctx);

#endif
