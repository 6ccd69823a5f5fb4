/* Asks all peers which documents they hold, and keeps their offers. Equal indexes are kept once. */
#ifndef P2PDI_LOOKUP_SURVEY_H
#define P2PDI_LOOKUP_SURVEY_H

#include "lookup_impl.h"

/*
 * Up to this many documents are looked up one by one, because an index may take minutes on a slow
 * line.
 */
#define SURVEY_FEW 32

struct offer {
    uint32_t rfc, ttl_s;
    struct rfc_attrs facts;
    char *title; /* owned */
};

/* Offers that the same peers make. */
struct offers {
    struct offer *at;
    size_t count, cap;
    bool has_digest;      /* these are the matching rows of a whole index */
    struct sha256 digest; /* of that index, as computed here */
    struct addr *holders; /* ascending once the survey is over; none: a library here */
    size_t holder_count, holder_cap;
    struct offers *next;
};

/* The caller sets consult and question, and leaves the rest zero. */
struct survey {
    struct lookup_round round;
    struct lookup *consult;
    const struct lookup_holders *question;
    uint32_t few[SURVEY_FEW];
    size_t few_count; /* 0: the pattern names more than SURVEY_FEW RFCs, or is no list of numbers */

    struct lock lock; /* guards all below while the peers are asked */
    struct cond changed;
    struct survey_peer *peers;  /* one for each of consult->peers */
    struct offers *offers;      /* a list */
    struct number_set offered;  /* all offered RFCs, also those that do not match the pattern */
    struct number_set answered; /* the RFCs of `few` for which a look-up has brought an offer */
    size_t looked;      /* how many peers have answered the look-up of `few`, or have failed */
    size_t ended;       /* how many peers are no longer asked */
    int64_t index_us;   /* when the last index has come; 0: none has */
    bool has_left_slow; /* the slow peers have nothing new, and were given up */
    bool lacks_memory;
};

/* Asks the peers, if there are any. Call survey_fini in any case. */
enum di_err survey_run(struct survey *s) DI_MUST_CHECK;
void survey_fini(struct survey *s);
/* Adds empty offers to the list. NULL: no memory. */
struct offers *survey_new_offers(struct survey *s);
/* Notes that the RFC is offered, and adds the entry if it may match. false: no memory. */
bool survey_add(struct survey *s, struct offers *to, const struct rfc_entry *e);
/* Frees the offers, and leaves their holders. */
void offers_clear(struct offers *o);
/* Counts the peers that have not told what they have, and names them in the gaps. */
void survey_name_silent(const struct survey *s, struct lookup_holders *h);

#endif
