/* Formats a finding (a citation that needs attention) as text, a JSON event or SARIF. Pure. */
#ifndef P2PDI_CLI_FINDING_H
#define P2PDI_CLI_FINDING_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/number_set.h"
#include "p2pdi/rfc/cite/citations.h"
#include "p2pdi/rfc/compare/later_rfcs.h"

#define FINDING_HELP                                                                               \
    ("To accept a citation, write \"" RFC_CITATION_MARK                                            \
     "\" on the same line or the line above, or use --accept or --baseline.")

/* X(KIND, name, level in SARIF, meaning) */
#define FINDING_MAP(X)                                                                             \
    X(OBSOLETE, "obsolete", "warning", "The cited RFC is obsolete.")                               \
    X(NO_SECTION, "no_section", "error", "The cited section does not exist.")                      \
    X(ERRATUM, "erratum", "warning", "The cited section has a verified technical erratum.")        \
    X(NOT_ISSUED, "not_issued", "error", "The cited RFC was never issued.")                        \
    X(UNKNOWN, "unknown", "error", "The index does not list the cited RFC.")

enum finding_kind {
#define X(KIND, ...) FINDING_##KIND,
    FINDING_MAP(X)
#undef X
        FINDING_NONE
};

struct finding {
    const char *path; /* as given by the user */
    const char
        *relative_path; /* the path relative to the working directory, if the file is below it */
    size_t line;
    uint32_t line_hash; /* hash of the source line, for the baseline */
    uint32_t rfc;
    char section[RFC_SECTION_SIZE];
    enum finding_kind kind;
    const struct rfc_notes *notes;
    const struct rfc_finding *successor; /* the section that replaces the cited one; or NULL */
    struct number_set errata;
    bool is_unchecked;
};

const char *finding_kind_name(enum finding_kind kind);
/* Appends a path as a percent-encoded URI. */
void finding_append_uri(struct buf *out, const char *path);
void finding_append_line(struct buf *out, const struct finding *f);
void finding_append_event(struct buf *out, const struct finding *f, int64_t since_start_us);

/*
 * These write a SARIF 2.1.0 log: its beginning, each result, and its end. The caller puts commas
 * between the results.
 */
void finding_begin_sarif(struct buf *out);
void finding_append_sarif(struct buf *out, const struct finding *f);
/* Ends the SARIF log. `is_complete` means that every citation could be checked. */
void finding_end_sarif(struct buf *out, bool is_complete);

#endif
