/*
 * The full-text index of a library: search.db, beside its cards. Like these it is made anew if it is
 * missing or damaged, and several processes may use it. One thread at a time uses a struct fulltext.
 * After a failure its functions find nothing, and fulltext_status tells why.
 */
#ifndef P2PDI_FULLTEXT_FULLTEXT_H
#define P2PDI_FULLTEXT_FULLTEXT_H

#include "p2pdi/lookup/cards/cards.h"
#include "p2pdi/lookup/query/rank.h"
#include "p2pdi/rfc/notes/annotations.h"

#define FULLTEXT_TEXT_MAX ((size_t)4 << 20) /* of a longer file only the beginning is indexed */
#define SEARCH_LIMIT_MAX 100
#define HIT_TEXT_SIZE 320
#define HIT_CURRENT_MAX 16
#define HIT_UPDATES_MAX 3

/* An RFC that updates that of a hit, and that may change a section of the hit. */
struct hit_update {
    uint32_t rfc;
    char section[RFC_SECTION_SIZE]; /* where it names that section; "": not known */
    bool is_change;                 /* it says there that it changes something */
};

struct hit_section {
    char number[RFC_SECTION_SIZE]; /* "": it has none */
    char title[RFC_TITLE_SIZE];
    char text[HIT_TEXT_SIZE]; /* its context; query_find tells which words to mark */
    struct query_span best;   /* the best sentence in that text; length 0: all of the text */
    double score;             /* of the passage and that sentence; only for a question */
    struct hit_update updates[HIT_UPDATES_MAX]; /* the most likely first */
    size_t update_count;
};

/* A result of a search. Its strings are clean (text_clean). */
struct search_hit {
    uint32_t rfc;
    char title[RFC_TITLE_SIZE];
    enum rfc_status status;
    unsigned year; /* 0: not known */
    bool is_obsolete;
    bool has_index; /* a whole rfc-index.txt has told its updaters */
    enum rfc_standing standing;
    uint32_t current[HIT_CURRENT_MAX]; /* the RFCs that are in force in its place */
    size_t current_count;
    struct rfc_relatives updaters;                 /* all RFCs that update it */
    struct hit_section sections[HIT_SECTIONS_MAX]; /* the best first; the unused ones are all "" */
    size_t section_count;
    double fame;       /* the part of its rank that does not come from its text */
    bool is_unchecked; /* with --trust: the signed list does not vouch for all of this */
};

/* Puts an update at that place of the list. If the list is full, its last one drops out. */
void hit_insert_update(struct hit_section *s, size_t at, struct hit_update update);

struct fulltext;

/* Borrows the cards until fulltext_close, and uses their place. Indexes nothing. */
enum di_err fulltext_open(struct cards *cards, struct fulltext **out) DI_MUST_CHECK;
void fulltext_close(struct fulltext *f);
/* DI_CORRUPT: the file was damaged, and is deleted. Open it again. */
enum di_err fulltext_status(const struct fulltext *f) DI_MUST_CHECK;

struct fulltext_work {
    /*
     * For work in the background, else NULL: should it end now, with DI_IN_USE? Such work also ends
     * if a command wants to index. What was done is kept.
     */
    bool (*gives_way)(void *arg);
    /* Called before each text that it looks at, and at the end. May be NULL. */
    void (*progress)(void *arg, size_t done, size_t total, uint64_t bytes);
    void *arg;
};

/* Has it dealt with all the texts that the cards list? */
bool fulltext_is_complete(struct fulltext *f);
/* Adds the RFCs whose texts are new, changed or gone since they were indexed. */
void fulltext_pending(struct fulltext *f, struct number_set *out);
/* Counts the texts that the last update could not read. The next one tries them again. */
size_t fulltext_unread(struct fulltext *f);
/* Counts the texts that are longer than FULLTEXT_TEXT_MAX. */
size_t fulltext_cut(struct fulltext *f);
/* Does another thread or process update it at the moment? */
bool fulltext_is_written(const struct fulltext *f);
/* Can its file only be read? It then answers as it is. */
bool fulltext_is_read_only(const struct fulltext *f);
/* Asks work in the background to give way, and waits at most that long. False: another still writes. */
bool fulltext_take_over(struct fulltext *f, int64_t wait_us);
/*
 * Waits until nobody else writes, and indexes what is new or changed. A cancel loses only the last
 * seconds of the work.
 */
enum di_err fulltext_update(struct fulltext *f, const struct fulltext_work *work) DI_MUST_CHECK;

/* Makes and keeps the findings of each RFC whose text or whose later RFCs have changed. */
enum di_err fulltext_keep_findings(struct fulltext *f, const struct fulltext_work *work)
    DI_MUST_CHECK;
/*
 * Adds the kept findings of a text. false: they are not up to date, they lack an RFC in force, or
 * this library knows of no later RFC.
 */
bool fulltext_findings(struct fulltext *f, const struct rfc_text *t, struct rfc_notes *notes);

/* Adds to the sections of these hits the updaters here that name them. Reads those RFCs' files. */
void fulltext_find_updates(struct fulltext *f, struct search_hit *const *hits, size_t count);

/* Adds the RFCs that it has. */
void fulltext_held(struct fulltext *f, struct number_set *out);
/* Adds the RFCs whose texts cite that one. */
void fulltext_citers(struct fulltext *f, uint32_t rfc, struct number_set *out);

enum scores_part {
    SCORES_RFCS = 1, /* those that have a chance to be among the best */
    SCORES_SPELLINGS = 2
};

/* Fills empty scores. parts: a sum of enum scores_part; all else is filled in any case. */
void fulltext_scores(struct fulltext *f, const struct search_query *q, unsigned parts,
                     struct scores *out);
/*
 * Fills in the sections of at most SEARCH_LIMIT_MAX hits, of which rfc and title are set. `known` is
 * what fulltext_scores has told for that query. Reads these RFCs' files.
 */
void fulltext_locate(struct fulltext *f, const struct search_query *q, const struct scores *known,
                     struct search_hit *const *hits, size_t count);

#endif
