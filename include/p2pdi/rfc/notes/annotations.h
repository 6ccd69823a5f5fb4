/* What is known about an RFC beside its text, and how it is put between the lines. Pure. */
#ifndef P2PDI_RFC_NOTES_H
#define P2PDI_RFC_NOTES_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/rfc/metadata/card.h"
#include "p2pdi/rfc/metadata/errata_json.h"
#include "p2pdi/rfc/metadata/standing.h"
#include "p2pdi/rfc/text/text.h"

/* Stands beside each successor that is shown. */
#define RFC_COMPARED "by p2pdi's comparison of the texts"
#define RFC_SUCCESSORS_MAX 3 /* of a section that was split */

enum rfc_finding_kind {
    RFC_FINDING_SUCCESSOR = 1, /* the section in force; it always has a number */
    RFC_FINDING_UPDATE = 2,    /* an RFC that updates this one names the section there */
};

/* What p2pdi has found out about a section (later_rfcs.h). It leads to a place in a later RFC. */
struct rfc_finding {
    size_t from; /* the section's index in its text */
    enum rfc_finding_kind kind;
    unsigned rank; /* among the successors of a section; 0 is the best */
    uint32_t rfc;
    char section[RFC_SECTION_SIZE], title[RFC_TITLE_SIZE];
};

/* All zero: nothing is known. */
struct rfc_notes {
    unsigned year;
    enum rfc_status status;
    bool has_index, has_errata;   /* were rfc-index.txt and errata.json there to tell the rest? */
    int64_t index_date_s;         /* of that index; 0: not known */
    struct rfc_relatives current; /* in force in its place; none if it is not obsolete */
    struct rfc_relatives updated_by;
    struct rfc_erratum *errata; /* without rejected ones */
    char **strings;             /* of each erratum, in one block */
    size_t errata_count, errata_cap, strings_cap;
    struct rfc_finding *findings; /* by section, then by kind, rank and RFC */
    size_t finding_count, finding_cap;
};

void rfc_notes_fini(struct rfc_notes *n);
/* Copies an erratum into the struct rfc_notes. An rfc_erratum_fn; false: there is no memory. */
bool rfc_notes_add_erratum(void *notes, const struct rfc_erratum *e);
/* Counts the errata that are held or reported. */
size_t rfc_notes_unverified(const struct rfc_notes *n);
/* Appends "RFC 9110, RFC 9111". */
void rfc_notes_list(struct buf *out, const struct rfc_relatives *list);

enum rfc_standing rfc_notes_standing(const struct rfc_notes *n);
/* Appends a line that names the later RFCs, if this one is obsolete or updated. */
void rfc_notes_standing_text(struct buf *out, uint32_t rfc, const struct rfc_notes *n);
/* Appends the members "standing", "current" and "updated_by" of a JSON object. */
void rfc_notes_standing_json(struct buf *out, const struct rfc_notes *n);

/* Makes a finding that leads to a section of a later text, or with NULL to its top. */
struct rfc_finding rfc_finding_of(const struct rfc_text *later, const struct rfc_section *s,
                                  enum rfc_finding_kind kind, size_t from);
/* Copies a finding behind the others. false: there is no memory. */
bool rfc_notes_add_finding(struct rfc_notes *n, const struct rfc_finding *f);
/* Returns the findings of a section: *count of them. */
const struct rfc_finding *rfc_notes_findings(const struct rfc_notes *n, size_t from, size_t *count);
/* Returns the best section in force for a section. NULL: none was found. */
const struct rfc_finding *rfc_notes_successor(const struct rfc_notes *n, size_t from);
/* Appends them all: "9110#5.6.4 Quoted Strings, 9110#5.6.2 Tokens". Returns how many there are. */
size_t rfc_notes_list_successors(struct buf *out, const struct rfc_notes *n, size_t from,
                                 bool has_titles);
/* Appends the members "successor" and "successors" of a JSON object, if there is one. */
void rfc_notes_successors_json(struct buf *out, const struct rfc_notes *n, size_t from);
/* Appends the place as a JSON object; key is NULL within an array. */
void rfc_finding_json(struct buf *out, const char *key, const struct rfc_finding *f);
/* Appends the findings of a section of t as sentences, each with a line break behind it. */
void rfc_notes_describe(struct buf *out, const struct rfc_notes *n, const struct rfc_text *t,
                        const struct rfc_section *s);

enum rfc_notes_shown {
    RFC_NOTES_VERIFIED = 1,
    RFC_NOTES_UNVERIFIED = 2,
    RFC_NOTES_SUCCESSORS = 4, /* what replaces or updates it, and the findings at the headings */
};

/*
 * Puts notes between the lines of a text that has none yet, each erratum at its place. Sections,
 * references and links move with their lines. shown: a sum of enum rfc_notes_shown. DI_NOMEM,
 * DI_CANCELLED: the text is as it was.
 */
enum di_err rfc_notes_insert(struct rfc_text *t, const struct rfc_notes *n, unsigned shown)
    DI_MUST_CHECK;
/* Returns a mark for each byte of an erratum's line (changes.h). NULL: it is another line. */
const char *rfc_notes_marks(const struct rfc_text *t, size_t line);
/* Appends a line that points to the marked words of that one, if it has any. */
void rfc_notes_underline(struct buf *out, const struct rfc_text *t, size_t line);

#endif
