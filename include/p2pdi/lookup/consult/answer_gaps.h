/* What an answer of consult.h lacks. It is a plain value, and travels with that answer. */
#ifndef P2PDI_CONSULT_ANSWER_GAPS_H
#define P2PDI_CONSULT_ANSWER_GAPS_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/rfc/metadata/rfc_index_txt.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CONSULT_GAPS_MAX 24
#define CONSULT_SENTENCE_SIZE 320
#define CONSULT_NAMED_MAX 5 /* RFCs in a sentence */

struct consult_named {
    uint32_t first[CONSULT_NAMED_MAX];
    size_t count; /* of all */
};

/* Private to consult: what a question has noticed. The sentences are made from it. */
struct consult_lacks {
    bool lacks_index;     /* some texts were searched neither here nor by a peer */
    bool has_searched;    /* the answer depends on the words in the index */
    bool has_asked_few;   /* it depends on peers, and they were too many */
    bool has_kept_words;  /* from peers that no server vouches for */
    bool has_loose_facts; /* the signed list does not vouch for them */
    bool tells_standing;  /* the answer says what is obsolete or updated, or implies it */
    bool lacks_standing;  /* no index backs that */
    int64_t told_date_s;  /* of the index from which a peer has told that */
    uint32_t unlisted;    /* the RFC whose text the signed list does not name; or 0 */
    struct consult_named differing, unread,
        cut;                         /* texts here: not as signed, unreadable, too long */
    struct consult_named uncompared; /* RFCs in force that the findings lack */
    size_t starting;                 /* peers that did not say in time whether they hold a text */
};

struct consult_gaps {
    /* The caller shows these with the answer. The most important comes first. */
    char sentences[CONSULT_GAPS_MAX][CONSULT_SENTENCE_SIZE];
    size_t count;

    bool is_unchecked; /* with --trust: the list does not vouch for the briefs, notes or text */
    bool lacks_later;  /* the findings did not get every later RFC */
    char old_index[RFC_INDEX_DATE_SIZE]; /* the date of the answer's index, if that is old; or "" */
    /* the caller says RFC_UNKNOWN_SENTENCE, which is not among the sentences */
    bool lacks_standing;

    /* These help to explain an empty answer. */
    bool has_texts;   /* a library has some */
    bool has_index;   /* a full-text index was used */
    bool is_indexing; /* that index is not complete */
    bool is_early;    /* asking again in a moment may bring more */
    bool has_asked_peers;
    bool has_unable; /* some peers cannot search */

    struct consult_lacks lacks;
};

struct consult;
/* Do the libraries that a question has opened lack hardly any RFC? */
bool consult_is_whole(struct consult *c);
/* Has a peer from *at on left a question unanswered? Moves *at to it. */
bool consult_next_unheard(const struct consult *c, size_t *at, char name[ADDR_TEXT_SIZE]);

#endif
