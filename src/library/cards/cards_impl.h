/* The inside of struct cards: cards_update.c fills its file, and cards.c reads it. */
#ifndef P2PDI_CARDS_CARDS_IMPL_H
#define P2PDI_CARDS_CARDS_IMPL_H

#include "p2pdi/library/cards/db.h"

/* Notes. A stamp is a number that changes with what it stands for. */
#define NOTE_INDEX "index"                 /* the stamp of the files that may be the index */
#define NOTE_ERRATA "errata"               /* the same for the errata */
#define NOTE_INDEX_VERDICT "index verdict" /* an enum rfc_list_verdict */
#define NOTE_ERRATA_VERDICT "errata verdict"
#define NOTE_LISTED "listed" /* when the library was last listed, in microseconds since 1970 */
#define NOTE_TEXTS "texts"   /* the stamp of the table `text` */

struct cards {
    struct db db;
    int dir_fd; /* of the library */
    struct lineage lineage;
    bool has_lineage;
};

/* Stores a card. is_listed: it comes from the index. */
void cards_put(struct cards *c, const struct rfc_card *card, bool is_listed);

#endif
