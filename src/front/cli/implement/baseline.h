/*
 * A baseline lists the findings that a project has accepted. Pure. After BASELINE_HEAD, each
 * finding has a line:
 *
 *     src/http.c obsolete 7231#6.5.1 4f1c09ab
 *
 * The path is encoded as in a URI. The last word is a hash of the source line with the citation.
 * The entry stays valid if that line moves, or if the index names another successor or erratum.
 */
#ifndef P2PDI_CLI_BASELINE_H
#define P2PDI_CLI_BASELINE_H

#include "finding.h"
#include "sorted_lines.h"

#define BASELINE_HEAD "# p2pdi check: baseline 1\n"

/* The accepted findings of `check`. A zeroed baseline accepts nothing. */
struct baseline {
    struct sorted_lines lines;
    struct baseline_use *entry_uses; /* match state of each line */
};

/* Does the text start with the baseline header? */
bool baseline_has_header(const char *text);
/*
 * Parses the text and takes ownership of it. On DI_INVALID, *line is the number of the malformed
 * line, counted from 1. Call baseline_fini even on failure.
 */
enum di_err baseline_init(struct baseline *b, char *text, size_t *line);
void baseline_fini(struct baseline *b);
/* Returns the hash of the line that contains `offset`, ignoring white space. */
uint32_t baseline_hash_line(const char *text, size_t offset);
void baseline_append_entry(struct buf *out, const struct finding *f);
/*
 * Does an unused entry match `line`, which baseline_append_entry wrote? If so, marks the entry as
 * used. Call this for all findings with `needs_hash` set, and then for the unmatched ones without
 * it. That way a finding stays accepted when its source line is edited, and if a section is cited
 * twice, the new citation is the one reported.
 */
bool baseline_accepts(struct baseline *b, struct slice line, bool needs_hash);
/*
 * Counts the unused entries for the given file or directory, and marks them as used. "" means the
 * working directory.
 */
size_t baseline_count_unused(struct baseline *b, const char *name);

#endif
