/*
 * A peer is firewalled if its server cannot reach it. It tells the server what it holds, so that others know
 * whether they miss anything (PROTOCOL.md, "Firewalled peers"). Any thread.
 */
#include "parts.h"

#include "p2pdi/library/store/library.h"

#include <inttypes.h>
#include <stdlib.h>

#define LACKING_MAX 20000 /* more than there are RFCs; a range may have any length */

/* ---- this peer ------------------------------------------------------------------------------- */

bool firewalled_may_tell(struct peer *p)
{
    return catalog_is_scanned(p->catalog) && !addr_is_loopback(&p->env.addr) &&
           !p->env.cfg.is_manual;
}

/* Numbers that lie at most `step` apart make one range. */
static void write_ranges(const struct numbers *s, uint32_t step, struct buf *out)
{
    for (size_t first = 0, last = 0; first < s->count; first = ++last) {
        while (last + 1 < s->count && s->n[last + 1] - s->n[last] <= step)
            last++;
        buf_printf(out, "%s%" PRIu32, first > 0 ? "," : "", s->n[first]);
        if (last > first)
            buf_printf(out, "-%" PRIu32, s->n[last]);
    }
}

void firewalled_write_holds(void *arg, struct buf *out)
{
    struct peer *p = arg;
    struct numbers held = {0};
    char editions[COMPANION_FIELD_SIZE];

    if (!firewalled_may_tell(p))
        return;
    companions_format_field(library_companions(p->env.library), editions);
    select_held(p->catalog, &(struct peer_get){.all = true}, &held);
    bool is_due = numbers_sort(&held) == DI_OK;
    for (uint32_t step = 1; is_due; step *= 2) { /* to overstate is safe */
        buf_clear(out);
        write_ranges(&held, step, out);
        buf_printf(out, "%s%s%s", held.count == 0 ? "none" : "", editions[0] != '\0' ? "; " : "",
                   editions);
        is_due = buf_status(out) == DI_LIMIT && step <= WIRE_RFC_MAX;
    }
    numbers_fini(&held);
}

/* ---- other peers ----------------------------------------------------------------------------- */

struct comparison {
    const struct peer_get *what;
    const struct numbers *cut;
    struct numbers lacking; /* neither here nor offered */
    unsigned companions;    /* the same, as bits */
    uint32_t cut_rfc;       /* one of cut that the peer holds; 0: none */
};

static void compare_range(struct peer *p, struct rfc_range held, struct comparison *c)
{
    for (size_t i = 0; i < (c->what->all ? 1 : c->what->count); i++) {
        const struct rfc_range meant = c->what->all ? held : c->what->ranges[i];
        for (uint32_t n = held.first > meant.first ? held.first : meant.first;
             n <= held.last && n <= meant.last && c->lacking.count < LACKING_MAX &&
             c->lacking.err == DI_OK;
             n++)
            if (!select_can_have(p->catalog, n))
                numbers_add(&c->lacking, n);
    }
    for (size_t i = 0; c->cut != NULL && i < c->cut->count; i++)
        if (c->cut->n[i] >= held.first && c->cut->n[i] <= held.last)
            c->cut_rfc = c->cut->n[i];
}

/* Returns false if that peer has told nothing that can be used. */
static bool compare(struct peer *p, const struct addr *peer, struct comparison *c)
{
    const struct dealings d = neighbours_dealings(p->neighbours, peer);
    char holds[WIRE_HOLDS_MAX + 1];
    enum rfc_set_part part = RFC_SET_END;
    struct slice editions, word;
    struct rfc_range range;

    if (!d.is_firewalled || !registrar_holds(p->registrar, peer, d.tunnel_tag, holds))
        return false;
    struct slice rest = slice_split(slice_of(holds), ';', &editions);
    while (!slice_equal(rest, SLICE("none")) &&
           (part = rfc_set_next(&rest, WIRE_RFC_MAX, &range, &word)) == RFC_SET_RANGE)
        compare_range(p, range, c);
    c->companions = c->what->all ? companion_sync_unoffered(p->companion_sync, editions) : 0;
    return part == RFC_SET_END && c->lacking.err == DI_OK;
}

/* Returns a heap array. NULL: there is no memory for *count of them. */
static struct sched_tried *list_silent(struct peer *p, const struct peer_get *what, size_t *count)
{
    const struct addr *only = what->has_from ? &what->from : NULL;
    const size_t room = neighbours_silent(p->neighbours, only, NULL, 0);
    struct sched_tried *all = calloc(room + 1, sizeof(*all));

    *count = neighbours_silent(p->neighbours, only, all, all != NULL ? room : 0);
    *count = *count < room ? *count : room;
    return all;
}

bool firewalled_has_more(struct peer *p, const struct peer_get *what, bool any)
{
    size_t count = 0;
    struct sched_tried *silent = list_silent(p, what, &count);
    bool has = false;

    for (size_t i = 0; silent != NULL && i < count && !has; i++) {
        struct comparison c = {.what = what};
        has =
            neighbours_dealings(p->neighbours, &silent[i].holder).is_firewalled &&
            (any || !compare(p, &silent[i].holder, &c) || c.lacking.count > 0 || c.companions != 0);
        numbers_fini(&c.lacking);
    }
    free(silent);
    return has;
}

bool firewalled_was_hurried(struct peer *p, const struct peer_get *what)
{
    size_t count = 0;
    struct sched_tried *silent = list_silent(p, what, &count);
    bool was = false;

    for (size_t i = 0; silent != NULL && i < count && !was; i++)
        was = neighbours_dealings(p->neighbours, &silent[i].holder).tunnel_tag != 0;
    free(silent);
    return was;
}

void firewalled_sort_silent(struct peer *p, const struct peer_get *what, const struct numbers *cut,
                            struct peer_result *r)
{
    struct sched_tried *silent = list_silent(p, what, &r->silent_count);

    for (size_t i = 0, untold = 0; silent != NULL && i < r->silent_count; i++) {
        struct comparison c = {.what = what, .cut = cut};
        const bool is_told =
            compare(p, &silent[i].holder, &c) &&
            (silent[i].why != SCHED_NO_TUNNEL || (c.lacking.count == 0 && c.companions == 0));
        if (!is_told) {
            c.cut_rfc = cut->count > 0 ? cut->n[0] : 0;
            if (untold < PEER_SILENT_MAX)
                r->silent[untold++] = silent[i];
        } else if (r->firewalled.count++ == 0 || c.lacking.count > 0 ||
                   (c.companions != 0 && r->firewalled.range_count == 0)) {
            r->firewalled.one = silent[i].holder;
            r->firewalled.companions = c.companions;
            r->firewalled.range_count =
                numbers_ranges(&c.lacking, r->firewalled.ranges, PEER_MISSING_MAX);
        }
        r->firewalled.giving +=
            is_told && neighbours_dealings(p->neighbours, &silent[i].holder).tunnel_tag != 0;
        if (c.cut_rfc != 0 && r->cut_count < PEER_SILENT_MAX)
            r->cut[r->cut_count++] = (struct holding){.rfc = c.cut_rfc, .holder = silent[i].holder};
        numbers_fini(&c.lacking);
    }
    free(silent);
}
