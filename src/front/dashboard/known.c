/* See known.h. */
#include "p2pdi/front/dashboard/known.h"

void known_from_cards(struct cards *cards, uint32_t rfc, struct rfc_notes *out)
{
    struct number_set current = {0};
    struct rfc_card card;

    if (cards_get(cards, rfc, &card)) {
        out->year = card.year;
        out->status = card.status;
        out->updated_by = card.relatives[RFC_UPDATED_BY];
    }
    lineage_current(cards_lineage(cards), rfc, &current);
    for (size_t i = 0; i < current.count && i < RFC_RELATIVES_MAX; i++)
        out->current.rfcs[out->current.count++] = current.at[i];
    number_set_fini(&current);
    (void)cards_errata(cards, rfc, rfc_notes_add_erratum, out);
}

void known_notes(void *place, uint32_t rfc, struct rfc_notes *out)
{
    const struct search_place *p = place;
    struct cards *cards;

    if (p->state == NULL || p->library == NULL || cards_open(p, CARDS_ALL, &cards) != DI_OK)
        return;
    known_from_cards(cards, rfc, out);
    cards_close(cards);
}
