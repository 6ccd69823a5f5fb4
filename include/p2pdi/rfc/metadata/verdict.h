/*
 * Decides which edition of a document is wanted if its holders differ (docs/MIRROR.md). Evidence comes
 * before the vote. Downloads and the check of own copies both ask here. Pure.
 *
 * The evidence is in the texts, so it needs no trust and no help from a holder. A caller reads a text
 * that it has, and asks for the verdict. If that names an unread candidate, the caller gets its text,
 * reads it, and asks again.
 */
#ifndef P2PDI_RFC_VERDICT_H
#define P2PDI_RFC_VERDICT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/base/text.h"

#define VERDICT_CANDIDATES_MAX 8
#define VERDICT_TEXT_MAX (UINT64_C(32) << 20) /* larger texts are not read; no RFC has 2 MB */
#define CANDIDATE_NAMED_MAX 4

/* Why an edition loses whatever the vote says. X(name, word for programs, text for people) */
#define FLAW_MAP(X)                                                                                \
    X(NONE, "", "")                                                                                \
    X(CUT, "cut", "is cut off")                                                                    \
    X(CRLF, "crlf", "has CRLF line ends")                                                          \
    X(NO_TEXT, "no_text", "is no RFC text")

enum flaw {
#define X(name, word, text) FLAW_##name,
    FLAW_MAP(X)
#undef X
};
const char *flaw_word(enum flaw flaw);
const char *flaw_text(enum flaw flaw);

/* What texts have shown about an edition. Zeroed: nothing. */
struct evidence {
    enum flaw flaw;
    enum { TEXT_UNREAD, TEXT_ENDS_PROPERLY, TEXT_ENDS_WITHIN_LINE } text;
};

/* One edition of the document. The first of an array is the one that is here. */
struct candidate {
    uint64_t size_bytes;
    struct sha256 sha256;
    unsigned holders;                       /* other peers: its votes */
    struct addr named[CANDIDATE_NAMED_MAX]; /* the first of them */
    struct evidence evidence;
};

/* Notes all that the text of candidate `which` proves, about itself and about the others. */
void verdict_read(struct candidate *all, size_t count, size_t which, struct slice text);
/*
 * Returns the candidate that is wanted: of those without a flaw, the one with the most holders, and in
 * a tie the first. If that ends within a line, a longer one that is unread comes before it.
 */
size_t verdict_choose(const struct candidate *all, size_t count);
/* Does only the vote speak for that candidate, since another one has no flaw either? */
bool verdict_is_by_vote(const struct candidate *all, size_t count, size_t chosen);

void candidate_add_holder(struct candidate *c, const struct addr *holder);
/*
 * Adds a candidate to an array of VERDICT_CANDIDATES_MAX, and returns the new count. If it is full,
 * the one with the fewest holders is left out, but never the first.
 */
size_t candidates_add(struct candidate *all, size_t count, const struct candidate *c);

/* ---- in a scheduler: the caller serialises ---------------------------------------------------- */

struct sched;

/*
 * Lists the edition that a request has brought, then the others that may still win. Returns how many.
 */
size_t sched_candidates(const struct sched *s, uint32_t link, uint32_t id,
                        struct candidate out[VERDICT_CANDIDATES_MAX]);
/* Keeps the evidence. If the request ends as unwanted, the chosen edition is asked for next. */
void sched_on_verdict(struct sched *s, uint32_t link, uint32_t id, const struct candidate *all,
                      size_t count, size_t chosen);

#endif
