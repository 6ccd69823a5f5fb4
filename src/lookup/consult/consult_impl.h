/*
 * The inside of struct consult. consult.c opens the sources, and gaps.c says what they lacked. The
 * questions are in consult_search.c, consult_facts.c, consult_text.c and consult_library.c.
 */
#ifndef P2PDI_CONSULT_CONSULT_IMPL_H
#define P2PDI_CONSULT_CONSULT_IMPL_H

#include "others_impl.h"

#include "p2pdi/lookup/consult/consult.h"

#define INFO_TEXT_MAX ((size_t)16 << 20) /* sections and references are read from so many bytes */

enum consult_which { CONSULT_FIRST, CONSULT_SECOND };

struct consult_library {
    const char *path; /* NULL: there is none */
    bool is_listed;   /* texts is filled */
    struct number_set texts;
};

struct consult {
    struct consult_config cfg; /* its library is the one that is open */
    struct consult_library libraries[2];
    struct search_place place; /* its callback also names long waits */
    struct search from;        /* the sources that are open */
    unsigned parts;            /* of the cards, which are up to date */
    bool is_cancelled;
    const char *step; /* what is under way, until it has been named; or NULL */
    int64_t step_us;  /* when that began */

    bool has_walked;
    struct wire_peer_row *peers; /* all of them; from.others has the first OTHERS_MAX */
    size_t peer_count, peer_cap;
    bool has_borrowed;

    bool has_tried_index;
    struct number_set pending; /* texts that the index lacks */

    /* What the answers lack. */
    enum di_err cards_err, index_err; /* why these files cannot be kept */
    bool lacks_index;                 /* some texts were searched neither here nor by a peer */
    bool has_searched;                /* an answer depends on the words in the index */
    bool has_asked_few;               /* an answer depends on peers, and they were too many */
    bool is_unchecked;
    uint32_t unlisted; /* the RFC of the last notes, if the signed list does not name it; or 0 */
    struct number_set differing, unread, cut; /* texts here: not as signed, unreadable, too long */
    struct number_set uncompared;             /* RFCs in force that the last findings lack */
    size_t starting; /* peers that did not say in time whether they hold a text */
};

/* Names the step that begins. The sentence is a constant, or NULL if nothing is to be said. */
void consult_step(struct consult *c, const char *sentence);
/*
 * Opens these parts of the cards, if there is a library, and calls ask. If a file turns out to be
 * damaged, it does both again. So ask has to forget what it has found before.
 */
enum di_err consult_ask(struct consult *c, unsigned parts,
                        enum di_err (*ask)(struct consult *c, void *arg), void *arg) DI_MUST_CHECK;
/* Makes that library the one which consult_ask opens. */
void consult_turn_to(struct consult *c, enum consult_which which);
/* Turns to the library that knows more of this RFC, or with 0 of any (consult_library.c). */
void consult_turn_to_facts(struct consult *c, uint32_t rfc);
/* Returns the peers, or NULL if there are none. The next step is to wait for them. */
struct others *consult_others(struct consult *c, enum consult_need need);

/* Reads a text from the open cards, and notes for the gaps why it cannot (consult_text.c). */
enum di_err consult_read_own(struct consult *c, uint32_t rfc, struct buf *out);
/* Does what consult_borrow does. is_hurried: it does not wait for slow or starting peers. */
enum di_err consult_fetch(struct consult *c, uint32_t rfc, bool is_hurried, struct buf *out)
    DI_MUST_CHECK;
/* Reads a text from the first library that has it. */
enum di_err consult_own_text(struct consult *c, uint32_t rfc, struct buf *out) DI_MUST_CHECK;

/* These are in consult_index.c. */

/* Opens the index if there may be one, and adds a few new texts to it. */
enum di_err consult_open_index(struct consult *c) DI_MUST_CHECK;
/* Returns how much a question to the index depends on other peers. */
enum consult_need consult_index_need(const struct consult *c);
/* Notes whether the answer lacks texts. Returns whether the index is to be built for them. */
bool consult_must_build(struct consult *c, const struct others *asked, bool has_answer);
enum di_err consult_build_index(struct consult *c) DI_MUST_CHECK;

#endif
