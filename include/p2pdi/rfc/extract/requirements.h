/* Finds the sentences of an RFC that contain an upper-case BCP 14 key word. Pure. */
#ifndef P2PDI_RFC_REQUIREMENTS_H
#define P2PDI_RFC_REQUIREMENTS_H

#include "p2pdi/rfc/notes/annotations.h"

#define RFC_REQUIREMENT_ERRATA_MAX 8

#define RFC_REQUIREMENT_ITEMS_MAX 64

/* An item of the list that a requirement introduces. */
struct rfc_requirement_item {
    uint16_t offset; /* where its marker begins in the requirement's text */
    bool is_nested;
};

struct rfc_requirement {
    uint32_t rfc;
    const struct rfc_section *section; /* the innermost section; NULL before the first section */
    const char *level;                 /* its strongest key word: "MUST NOT", "SHALL", "MAY" */
    /* The sentence and any list it introduces, as one line; "[...]" marks a gap. */
    const char *text;
    struct rfc_requirement_item items[RFC_REQUIREMENT_ITEMS_MAX];
    size_t item_count;
    /* Ids of verified errata that quote the sentence. */
    uint32_t errata[RFC_REQUIREMENT_ERRATA_MAX];
    size_t erratum_count;
};

/* The requirement is valid only during the call. */
typedef void rfc_requirement_fn(void *arg, const struct rfc_requirement *r);

/*
 * Calls `each` for the requirements of a section and its subsections, or of the whole text if
 * `within` is NULL. Must be called before rfc_notes_insert. Errors: DI_NOMEM, DI_CANCELLED.
 */
enum di_err rfc_requirements_find(const struct rfc_text *t, const struct rfc_section *within,
                                  const struct rfc_notes *notes, rfc_requirement_fn *each,
                                  void *arg);
/*
 * Appends a line of a checklist: "- [ ] 9000#10.1: An endpoint MUST ... (verified erratum 6811)".
 * The items of its list follow on indented lines.
 */
void rfc_requirement_markdown(struct buf *out, const struct rfc_requirement *r);
/* Appends a Markdown heading for r->section, which must not be NULL: "## 9000#10.1 Idle Timeout". */
void rfc_requirement_markdown_heading(struct buf *out, const struct rfc_requirement *r);

/*
 * Finds the next key word in a text, at or after `from`. Returns an empty slice if there is none. A
 * key word in quotes is only a mention, and is skipped.
 */
struct slice rfc_key_word_next(const char *text, const char *from);

#endif
