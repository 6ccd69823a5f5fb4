/* What an answer of lookup.h lacks. It is a plain value, and travels with that answer. */
#ifndef P2PDI_LOOKUP_ANSWER_GAPS_H
#define P2PDI_LOOKUP_ANSWER_GAPS_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/rfc/metadata/rfc_index_txt.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LOOKUP_GAPS_MAX 24
#define LOOKUP_SENTENCE_SIZE 320
#define LOOKUP_NAMED_MAX 5 /* RFCs in a sentence */

struct lookup_named {
    uint32_t first[LOOKUP_NAMED_MAX];
    size_t count; /* all RFCs, including those that `first` has no room for */
};

/* Private to consult: the gaps noticed while answering. consult_end turns them into sentences. */
struct lookup_gap_flags {
    bool lacks_index;     /* some texts were searched neither here nor by a peer */
    bool has_searched;    /* the answer depends on the words in the index */
    bool has_asked_few;   /* the answer depends on peers, and there were too many to ask them all */
    bool has_kept_words;  /* the query was withheld from peers that no server vouches for */
    bool has_loose_facts; /* the answer has facts that the signed list does not vouch for */
    bool tells_standing;  /* the answer says what is obsolete or updated, or implies it */
    bool lacks_standing;  /* no rfc-index.txt confirms what is obsolete or updated */
    int64_t told_date_s;  /* the date of the rfc-index.txt behind a peer's answer */
    uint32_t unlisted;    /* the RFC whose text the signed list does not name; or 0 */
    /* Local texts that differ from the signed list, cannot be read, or are too long. */
    struct lookup_named differing, unread, cut;
    struct lookup_named uncompared; /* later RFCs whose texts were not available for comparison */
    bool lacks_authors;             /* an author was looked for without an rfc-index.txt */
    size_t undated;  /* RFCs that --since has left out, because their year is not known */
    size_t starting; /* peers that did not say in time whether they hold a text */
};

struct lookup_gaps {
    /* The caller shows these with the answer. The most important comes first. */
    char sentences[LOOKUP_GAPS_MAX][LOOKUP_SENTENCE_SIZE];
    size_t count;

    bool is_unchecked; /* with --trust: the list does not vouch for the briefs, notes or text */
    bool lacks_later;  /* some later RFC was not available for comparison */
    char old_index[RFC_INDEX_DATE_SIZE]; /* the date of the answer's index, if that is old; or "" */
    size_t old_index_at; /* with old_index: the position of its sentence, unless that did not fit */
    /*
     * No rfc-index.txt tells what is obsolete. The caller prints RFC_UNKNOWN_SENTENCE, which is not
     * in `sentences`.
     */
    bool lacks_standing;

    /* These help to explain an empty answer. */
    bool has_texts;   /* a local library has at least one text */
    bool has_index;   /* a full-text index was used */
    bool is_indexing; /* the full-text index is not complete */
    bool is_early;    /* asking again in a moment may bring more */
    bool has_asked_peers;
    bool has_unable; /* some peers cannot search */

    struct lookup_gap_flags lacks;
};

struct lookup;
/* Do the libraries that have been opened hold nearly all RFCs? */
bool lookup_is_whole(struct lookup *c);
/*
 * Finds the next peer, from index *at on, that has not answered. Sets *at and name. false: there is
 * none.
 */
bool lookup_next_unheard(const struct lookup *c, size_t *at, char name[ADDR_TEXT_SIZE]);

#endif
