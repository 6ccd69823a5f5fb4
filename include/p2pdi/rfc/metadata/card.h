/* An RFC's card: its metadata from the RFC Editor's index. Pure. */
#ifndef P2PDI_RFC_CARD_H
#define P2PDI_RFC_CARD_H

#include "p2pdi/common/base/rfc_attrs.h"
#include "p2pdi/common/base/text.h"

/*
 * X(name, display text, abbreviation of up to five letters). The numeric values are stored, so add
 * new statuses at the end.
 */
#define RFC_STATUS_MAP(X)                                                                          \
    X(UNKNOWN, "Unknown", "")                                                                      \
    X(INTERNET_STANDARD, "Internet Standard", "STD")                                               \
    X(DRAFT_STANDARD, "Draft Standard", "DS")                                                      \
    X(PROPOSED_STANDARD, "Proposed Standard", "PS")                                                \
    X(BEST_CURRENT_PRACTICE, "Best Current Practice", "BCP")                                       \
    X(INFORMATIONAL, "Informational", "Info")                                                      \
    X(EXPERIMENTAL, "Experimental", "Exp")                                                         \
    X(HISTORIC, "Historic", "Hist")                                                                \
    X(STANDARDS_TRACK, "Standards Track", "Track") /* from an RFC header, which has no level */

enum rfc_status {
#define X(name, text, brief) RFC_STATUS_##name,
    RFC_STATUS_MAP(X)
#undef X
        RFC_STATUS_COUNT
};

const char *rfc_status_text(enum rfc_status status);
const char *rfc_status_abbreviation(enum rfc_status status);
/* Parses a status, ignoring case. Returns RFC_STATUS_UNKNOWN for anything else. */
enum rfc_status rfc_status_parse(struct slice words);

enum rfc_series { RFC_SERIES_NONE, RFC_SERIES_BCP, RFC_SERIES_STD, RFC_SERIES_FYI };

/* "BCP", "STD", "FYI"; "" for none. */
const char *rfc_series_text(enum rfc_series series);
/* Parses "BCP14", "std 97" or "STD0005". Returns RFC_SERIES_NONE for anything else. */
enum rfc_series rfc_series_parse(struct slice word, uint32_t *number);

/* The reason why rfc-index.txt lists no plain-text file for an RFC number. */
enum rfc_absence { RFC_NOT_ABSENT, RFC_NOT_ISSUED, RFC_WITHOUT_TEXT };

/* Returns the end of a message such as "RFC 14 was never issued"; "" for RFC_NOT_ABSENT. */
const char *rfc_absence_text(enum rfc_absence absence);

/* Returns "January" for 1, and so on; "" for an invalid month. */
const char *rfc_month_text(unsigned month);
/* Returns 1 for "January", and so on, ignoring case; 0 for any other word. */
unsigned rfc_month_parse(struct slice word);

enum rfc_relation {
    RFC_OBSOLETES,
    RFC_OBSOLETED_BY,
    RFC_UPDATES,
    RFC_UPDATED_BY,
    RFC_RELATION_COUNT
};

#define RFC_AUTHORS_SIZE 512
#define RFC_RELATIVES_MAX 128 /* the longest real list has about 30 RFCs */

struct rfc_card {
    uint32_t rfc;
    char title[RFC_TITLE_SIZE];     /* sanitised with text_sanitise */
    char authors[RFC_AUTHORS_SIZE]; /* sanitised: "R. Fielding, Ed., J. Reschke" */
    unsigned year, month, day;      /* 0 if unknown */
    enum rfc_status status;
    enum rfc_series series;
    uint32_t series_number;
    struct rfc_relatives {
        uint32_t rfcs[RFC_RELATIVES_MAX];
        size_t count;
    } relatives[RFC_RELATION_COUNT];
};

bool rfc_relatives_has(const struct rfc_relatives *list, uint32_t rfc);

#endif
