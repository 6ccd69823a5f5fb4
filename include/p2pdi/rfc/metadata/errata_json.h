/* Reads the RFC Editor's errata.json, one erratum at a time. Pure. */
#ifndef P2PDI_RFC_ERRATA_JSON_H
#define P2PDI_RFC_ERRATA_JSON_H

#include "p2pdi/common/base/text.h"
#include "p2pdi/rfc/metadata/list_edition.h"

/*
 * X(name, the RFC Editor's wording, one-word form). The numeric values are stored, so keep the
 * order.
 */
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
 * The strings are UTF-8 and never NULL. They are not sanitised: they contain newlines, and may
 * contain any other control character.
 */
struct rfc_erratum {
    uint32_t id;
    uint32_t rfc;
    enum rfc_erratum_state state; /* an unknown state counts as reported */
    bool is_technical;            /* false for an editorial erratum */
    const char *section;          /* free text: "4.1", "Appendix A", "GLOBAL" */
    const char *original_text, *corrected_text, *notes;
    /* The date of the report, unparsed, and the reporter's name. */
    const char *submit_date, *submitter;
};

/* The erratum is valid only during the call. Return false to stop. */
typedef bool rfc_erratum_fn(void *ctx, const struct rfc_erratum *erratum);

/*
 * Calls `each`, which may be NULL, for every erratum. Objects without an id or an RFC are skipped.
 * So are damaged ones, which are listed in the returned edition. The edition counts as truncated if
 * more than RFC_LIST_DAMAGED_MAX are damaged, or if the damage hides which RFC is affected. Its
 * date is the latest update_date that is not in the future. Running out of memory is reported as
 * damage.
 */
struct rfc_list_edition rfc_errata_read(struct slice json, int64_t now_s, rfc_erratum_fn *each,
                                        void *ctx);

#endif
