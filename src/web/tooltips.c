/* Builds the tooltips for links to other RFCs. Runs on the threads of web.c. */
#include "tooltips.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/peer/catalog/catalog.h"

#include <stdio.h>
#include <stdlib.h>

#define TOOLTIPS_MAX 256 /* per page; only RFCs that are lists of other RFCs cite more */

static void add_rfc(struct tooltips *c, uint32_t rfc)
{
    if (rfc != 0 && c->rfcs.count < TOOLTIPS_MAX)
        (void)number_set_add(&c->rfcs, rfc);
}

static bool set_tooltip(void *arg, const struct card_brief *card)
{
    struct tooltips *c = arg;
    char **tip = &c->texts[number_set_lower_bound(&c->rfcs, card->rfc)];
    if (*tip != NULL || card->title[0] == '\0')
        return true;
    const bool has_status = card->status != RFC_STATUS_UNKNOWN;
    const char *dot = has_status ? " · " : "";
    const char *status = has_status ? rfc_status_text(card->status) : "";
    const char *obsolete = card->is_obsolete ? " · Obsolete" : "";
    if (asprintf(tip, "RFC %u: %.*s%s%s%s", card->rfc, RFC_TITLE_SIZE, card->title, dot, status,
                 obsolete) < 0)
        *tip = NULL;
    return true;
}

void tooltips_init(struct tooltips *c, const struct render_context *source,
                   const struct rfc_info *info, const struct rfc_text *t)
{
    static const int lists[] = {INFO_OBSOLETED_BY, INFO_UPDATED_BY, INFO_OBSOLETES, INFO_UPDATES};

    *c = (struct tooltips){0};
    for (size_t k = 0; k < ARRAY_COUNT(lists); k++)
        for (size_t i = 0; i < info->related_rfcs[lists[k]].count; i++)
            add_rfc(c, info->related_rfcs[lists[k]].numbers[i]);
    for (size_t i = 0; t != NULL && i < t->link_count; i++)
        add_rfc(c, t->links[i].rfc);
    if (c->rfcs.count == 0 || (c->texts = (char **)calloc(c->rfcs.count, sizeof(char *))) == NULL)
        return;
    (void)lookup_cards(source->lookup, &c->rfcs, set_tooltip, c);
    /* For RFCs without a card, look for the title in the catalog, then in this RFC's references. */
    for (size_t i = 0; i < c->rfcs.count; i++) {
        char title[RFC_TITLE_SIZE] = "";

        if (c->texts[i] != NULL)
            continue;
        catalog_title(source->catalog, c->rfcs.numbers[i], title);
        if (title[0] != '\0' ||
            (t != NULL && rfc_text_reference_title(t, c->rfcs.numbers[i], title)))
            set_tooltip(c, &(struct card_brief){.rfc = c->rfcs.numbers[i], .title = title});
    }
}

void tooltips_fini(struct tooltips *c)
{
    for (size_t i = 0; c->texts != NULL && i < c->rfcs.count; i++)
        free(c->texts[i]);
    free((void *)c->texts);
    number_set_fini(&c->rfcs);
}

const char *tooltips_get(const struct tooltips *c, uint32_t rfc)
{
    if (c->texts == NULL || !number_set_has(&c->rfcs, rfc))
        return NULL;
    return c->texts[number_set_lower_bound(&c->rfcs, rfc)];
}
