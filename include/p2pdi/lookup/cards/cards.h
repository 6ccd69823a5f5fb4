/*
 * What is known about the RFCs of a library: their cards, and their errata. It comes from
 * rfc-index.txt and errata.json, else from the first pages of the texts. It is kept in cards.db in
 * the state directory, which is made anew if it is missing or damaged, and which several processes
 * may use at a time. None of this needs the full-text index.
 *
 * One thread at a time uses a struct cards. After a failure its functions find nothing, and
 * cards_status tells why.
 */
#ifndef P2PDI_CARDS_CARDS_H
#define P2PDI_CARDS_CARDS_H

#include "p2pdi/library/companion/trust.h"
#include "p2pdi/lookup/cards/lineage.h"
#include "p2pdi/rfc/metadata/card.h"
#include "p2pdi/rfc/metadata/errata_json.h"
#include "p2pdi/rfc/metadata/standing.h"

struct search_place {
    const char *state;   /* what --state names */
    const char *library; /* its directory */
    /* Should the work, or the wait for another process, end with DI_CANCELLED? May be NULL. */
    bool (*is_cancelled)(void *arg);
    void *arg;
};

/* What cards_open brings up to date. Each takes a few system calls if nothing has changed. */
enum cards_part {
    CARDS_INDEX = 1,  /* reading a new index takes about 0.1 s */
    CARDS_ERRATA = 2, /* reading new errata takes about 0.4 s */
    /*
     * Which texts are here, and cards for those that the index lacks. Listing all RFCs takes about
     * 0.1 s. So a large library is listed only if one of its folders has changed, or after a minute.
     */
    CARDS_TEXTS = 4,
    CARDS_ALL = 7,
    CARDS_LIST_ANEW = 8, /* with CARDS_TEXTS: the library is listed in any case */
    /* These say what happens if another thread or process writes the file. The default is to wait. */
    CARDS_NO_WAIT = 16,         /* after a moment, cards_open fails with DI_IN_USE */
    CARDS_EARLIER_WILL_DO = 32, /* with CARDS_NO_WAIT: it takes the cards as they were, if it may */
    CARDS_IN_MEMORY = 64        /* the file is not used, and all parts are read anew */
};

struct cards;

/* Does the library have an rfc-index.txt, its own or one from a peer? Opens nothing. */
bool cards_have_index(const char *library);
/* parts: a sum of enum cards_part. DI_NOT_FOUND: there is no such library. Makes nothing in it. */
enum di_err cards_open(const struct search_place *place, unsigned parts, struct cards **out)
    DI_MUST_CHECK;
void cards_close(struct cards *c);
/* DI_CORRUPT: the file was damaged, and is deleted. Open it again. */
enum di_err cards_status(const struct cards *c) DI_MUST_CHECK;
/* Has it taken the earlier cards? */
bool cards_are_stale(const struct cards *c);
/* A sentence for people if the library's index, or its errata, cannot be used in full; else NULL. */
const char *cards_trouble(struct cards *c, enum cards_part part);
/* Returns the date of the rfc-index.txt that they were read from; 0: there is no whole one. */
int64_t cards_index_date_s(struct cards *c);

/* Returns false if nothing is known about that RFC. */
bool cards_get(struct cards *c, uint32_t rfc, struct rfc_card *out);

/* What a list shows. */
struct card_brief {
    uint32_t rfc;
    const char *title; /* valid during the call */
    unsigned year;     /* 0: not known */
    enum rfc_status status;
    bool is_obsolete;
};
/* Visits the cards from first to last in ascending order, until visit returns false. */
void cards_each(struct cards *c, uint32_t first, uint32_t last,
                bool (*visit)(void *arg, const struct card_brief *brief), void *arg);
/* Between on and off the file is locked once, not for each card that is read. c may be NULL. */
void cards_hold(struct cards *c, bool on);
/* Visits all cards of these RFCs, whatever visit returns. */
void cards_each_of(struct cards *c, const struct number_set *rfcs,
                   bool (*visit)(void *arg, const struct card_brief *brief), void *arg);
/* Adds the RFCs that make up "BCP 14" or "STD 97". */
void cards_series(struct cards *c, enum rfc_series series, uint32_t number, struct number_set *out);
/* Adds the RFCs from first to last that a later one updates. */
void cards_updated(struct cards *c, uint32_t first, uint32_t last, struct number_set *out);
/* Valid until cards_close. */
const struct lineage *cards_lineage(struct cards *c);
/* Visits the errata of an RFC in the order of their ids. Returns false if there is no errata.json. */
bool cards_errata(struct cards *c, uint32_t rfc, rfc_erratum_fn *visit, void *arg);
/* Tells why rfc-index.txt lists no text for this number, unless a text is here all the same. */
enum rfc_absence cards_absence(struct cards *c, uint32_t rfc);

/* These are for --trust. Without it they return false or TRUST_RIGHT. */

/* Is --trust on? */
bool cards_are_judged(void);
/* Was that part read from the file that the signed list names? */
bool cards_are_signed(struct cards *c, enum cards_part part);
/* Has the RFC a card that comes neither from the signed index nor from a signed text? */
bool cards_is_unchecked(struct cards *c, uint32_t rfc);
/* Hashes a text that was read. */
enum trust_verdict cards_judge_bytes(uint32_t rfc, const struct buf *text);
/* Reads and hashes the text. One that cannot be read counts as TRUST_UNLISTED. */
enum trust_verdict cards_judge_text(struct cards *c, uint32_t rfc);
/* Does the list name that text? Without --trust it returns true. */
bool cards_is_listed(uint32_t rfc);

bool cards_has_texts(struct cards *c);
bool cards_has_text(struct cards *c, uint32_t rfc);
/* Adds the RFCs whose texts are here, or counts them. c may be NULL. */
void cards_texts(struct cards *c, struct number_set *out);
size_t cards_text_count(struct cards *c);
/* Appends the text's file to out, as far as out may hold it. DI_NOT_FOUND: it is not here. */
enum di_err cards_read_text(struct cards *c, uint32_t rfc, struct buf *out) DI_MUST_CHECK;
/*
 * Opens a text, which the caller closes. *start gets the size of its byte order mark. It fails for a
 * link, and unless text_bytes follow that mark.
 */
enum di_err cards_open_text(struct cards *c, uint32_t rfc, size_t text_bytes, int *out_fd,
                            size_t *start) DI_MUST_CHECK;

/* For the full-text index. A stamp is a number that changes with what it stands for. */

const struct search_place *cards_place(const struct cards *c);
/* Returns a stamp of the signed list. */
int64_t cards_list_stamp(void);
/* Returns a stamp of all texts and their titles. */
int64_t cards_stamp(struct cards *c);
/* Returns the stamp of a text's file, and writes its title. Returns 0 if the text is not here. */
int64_t cards_text_stamp(struct cards *c, uint32_t rfc, char title[RFC_TITLE_SIZE]);

#endif
