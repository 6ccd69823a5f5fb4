/* The inside of struct cards: cards_update.c fills its file, and cards.c reads it. */
#ifndef P2PDI_CARDS_CARDS_IMPL_H
#define P2PDI_CARDS_CARDS_IMPL_H

#include "p2pdi/lookup/cards/db.h"

/* Notes. A stamp is a number that changes with what it stands for. */
#define NOTE_LISTED "listed" /* when the library was last listed, in microseconds since 1970 */
#define NOTE_TEXTS "texts"   /* the stamp of the table `text` */

#define NOTE_INDEX_DATE "index date"
#define NOTE_INDEX_DATED "index dated" /* the stamp of that edition: version 1.1.0 keeps no date */

/* A row of the table `edition`: the rfc-index.txt or errata.json that the cards were read from. */
struct cards_edition {
    int64_t stamp; /* of the library's own file and the received one; 0: there is neither */
    /* The stamp of the digest in the signed list, if that has ruled out a file; else 0. */
    int64_t chosen_by;
    enum rfc_list_verdict verdict;
    bool is_read; /* then this is its digest: */
    struct sha256 sha256;
};

struct cards {
    struct db db;
    int dir_fd; /* of the library */
    struct lineage lineage;
    bool has_lineage;
    struct number_set not_issued, without_text;
    bool knows_absent; /* these two are filled */
    bool is_stale;
    bool is_changed; /* the table `relation` may have changed, so `lineage` must be made anew */
};

/* Returns zeros if that part was never read. */
struct cards_edition cards_edition(struct cards *c, enum cards_part part);

/* Stores a card. is_listed: it comes from the index. */
void cards_put(struct cards *c, const struct rfc_card *card, bool is_listed);
/* Stores who obsoletes whom as the one row of `lineage`: each search needs all of it. */
void cards_pack_lineage(struct cards *c);
/* Never returns 0. */
int64_t cards_stamp_bytes(const void *bytes, size_t len);
/* Returns a stamp of the digest that the signed list has for that file; 0 if there is none. */
int64_t cards_signed_stamp(enum companion file);
/* Does the signed list name another edition of that file? */
bool cards_is_refused(enum companion file, const struct cards_edition *e);

#endif
