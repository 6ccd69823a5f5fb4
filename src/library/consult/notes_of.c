/* See notes_of.h. */
#include "p2pdi/library/consult/notes_of.h"

#include "others_impl.h"

#include <stdio.h>

bool notes_of_cards(struct cards *cards, uint32_t rfc, struct rfc_notes *out)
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
    return cards_errata(cards, rfc, rfc_notes_add_erratum, out) && out->year != 0;
}

void notes_of_others(struct others *o, uint32_t rfc, int64_t wait_us, struct rfc_notes *notes)
{
    char path[32];
    (void)snprintf(path, sizeof path, "/notes/%u.json", rfc);
    others_ask_all(o, true, slice_of(path), wait_us);
    for (struct other *p = o->at; p < o->at + o->count; p++)
        if (p->state == OTHER_ANSWERED && !search_json_read_notes(other_answer(p), rfc, notes))
            p->state = OTHER_SILENT;
}
