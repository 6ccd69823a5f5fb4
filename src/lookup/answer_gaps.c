/* Says in sentences what an answer lacks. Run by the thread that asks. */
#include "lookup_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

#include "p2pdi/common/state/host_slots.h"

#include <stdio.h>

#define MISSING "results may be incomplete: "
#define SILENT_NAMED_MAX 3

void lookup_begin(struct lookup *c, struct lookup_gaps *gaps)
{
    c->lacks = &gaps->lacks;
}

void lookup_name(struct lookup_named *to, uint32_t rfc)
{
    for (size_t i = 0; i < to->count && i < LOOKUP_NAMED_MAX; i++)
        if (to->first[i] == rfc)
            return;
    if (to->count < LOOKUP_NAMED_MAX)
        to->first[to->count] = rfc;
    to->count++;
}

void lookup_note_standing(struct lookup *c, enum rfc_standing standing, bool has_index)
{
    c->lacks->tells_standing = true;
    c->lacks->lacks_standing |= !has_index && standing != RFC_STANDING_OBSOLETE;
}

/* Drops the sentence if the list is full. Callers add the most important sentences first. */
void lookup_say(struct lookup_gaps *g, const char *fmt, ...)
{
    va_list values;
    va_start(values, fmt);
    if (g->count < LOOKUP_GAPS_MAX)
        (void)vsnprintf(g->sentences[g->count++], LOOKUP_SENTENCE_SIZE, fmt, values);
    va_end(values);
}

static void say_count(struct lookup_gaps *g, size_t count, const char *one, const char *several)
{
    if (count > 0)
        lookup_say(g, MISSING "%zu %s", count, count == 1 ? one : several);
}

/* Says "RFC 7 ONE" or "RFCs 7, 8, 9 and 2 more SEVERAL". */
static void say_rfcs(struct lookup_gaps *g, const char *before, const struct lookup_named *rfcs,
                     const char *one, const char *several)
{
    struct buf names;
    if (rfcs->count == 0)
        return;
    buf_init(&names, LOOKUP_SENTENCE_SIZE);
    for (size_t i = 0; i < rfcs->count && i < LOOKUP_NAMED_MAX; i++)
        buf_printf(&names, "%s%u", i > 0 ? ", " : "", rfcs->first[i]);
    if (rfcs->count > LOOKUP_NAMED_MAX)
        buf_printf(&names, " and %zu more", rfcs->count - LOOKUP_NAMED_MAX);
    const char *noun = rfcs->count == 1 ? "RFC" : "RFCs";
    const char *predicate = rfcs->count == 1 ? one : several;
    lookup_say(g, "%s%s %.*s %s", before, noun, (int)names.len, buf_bytes(&names), predicate);
    buf_fini(&names);
}

static struct lookup_named name_all(const struct number_set *rfcs)
{
    struct lookup_named named = {0};
    for (size_t i = 0; i < rfcs->count; i++)
        lookup_name(&named, rfcs->numbers[i]);
    return named;
}

static void say_silent_peers(const struct remote_peers *o, struct lookup_gaps *g)
{
    size_t silent = 0;
    bool needs_tunnel = false;
    struct buf names;
    buf_init(&names, LOOKUP_SENTENCE_SIZE);
    for (const struct remote_peer *p = o->at; p < o->at + o->count; p++) {
        char name[ADDR_TEXT_SIZE];
        addr_format(&p->addr, name);
        if (p->state == OTHER_SILENT && ++silent <= SILENT_NAMED_MAX)
            buf_printf(&names, "%s%s", silent > 1 ? ", " : "", name);
        if (p->needs_tunnel)
            needs_tunnel = true;
    }
    if (silent > 0) {
        const char *plural = silent == 1 ? "" : "s";
        const char *more = silent > SILENT_NAMED_MAX ? " and others" : "";
        const char *hint = needs_tunnel ? "; " DI_TUNNEL_HINT : "";
        lookup_say(g, MISSING "%zu peer%s did not respond in time: %.*s%s%s", silent, plural,
                   (int)names.len, buf_bytes(&names), more, hint);
    }
    buf_fini(&names);
}

static void say_peers(const struct lookup *c, struct lookup_gaps *g)
{
    const struct remote_peers *o = c->others;
    size_t busy = 0, unasked = 0, indexing = 0;
    for (const struct remote_peer *p = o->at; p < o->at + o->count; p++) {
        if (p->state == OTHER_BUSY || p->was_busy)
            busy++;
        if (p->state == OTHER_NO_TUNNEL)
            unasked++;
        if (p->holdings.is_indexing || p->was_indexing)
            indexing++;
        if (p->state == OTHER_UNABLE)
            g->has_unable = true;
    }
    if (indexing > 0 || g->lacks.starting > 0)
        g->is_early = true;
    say_silent_peers(o, g);
    say_count(g, unasked, "peer was not queried because the server has no free tunnels",
              "peers were not queried because the server has no free tunnels");
    say_count(g, busy, "peer is too busy", "peers are too busy");
    say_count(g, indexing, "peer is still indexing", "peers are still indexing");
    say_count(g, g->lacks.starting, "peer is still scanning its library",
              "peers are still scanning their libraries");
    if (g->lacks.has_asked_few)
        lookup_say(g, MISSING "only %d of %zu peers were queried", PEER_SAMPLE_MAX, c->peer_count);
}

static void say_unread(void *gaps, const struct number_set *rfcs, const char *why)
{
    const struct lookup_named named = name_all(rfcs);
    char predicate[LOOKUP_SENTENCE_SIZE];
    (void)snprintf(predicate, sizeof predicate, "could not be read: %s", why);
    say_rfcs(gaps, MISSING, &named, predicate, predicate);
}

static void say_index(const struct lookup_library *l, struct lookup_gaps *g)
{
    struct fulltext *f = l->from.fulltext;
    const size_t cut = g->lacks.has_searched ? fulltext_cut(f) : 0;
    if (!fulltext_each_unread(f, say_unread, g))
        say_count(g, fulltext_unread(f), "RFC could not be read", "RFCs could not be read");
    if (cut > 0)
        lookup_say(g, MISSING "%zu very long RFC%s truncated to %zu MiB for searching", cut,
                   cut == 1 ? " was" : "s were", FULLTEXT_TEXT_MAX >> 20);
}

static void say_list(struct cards *cards, enum cards_part part, struct lookup_gaps *g)
{
    const char *trouble = cards_trouble(cards, part);
    const char *before = part == CARDS_INDEX ? "in rfc-index.txt, " : "in errata.json, ";
    struct number_set damaged = {0};
    if (trouble != NULL)
        lookup_say(g, "%s", trouble);
    cards_damaged(cards, part, &damaged);
    const struct lookup_named named = name_all(&damaged);
    say_rfcs(g, before, &named, "has a damaged entry, which was skipped",
             "have damaged entries, which were skipped");
    number_set_fini(&damaged);
}

static void say_cards(const struct lookup_library *l, struct lookup_gaps *g)
{
    if (cards_are_stale(l->from.cards))
        lookup_say(g, MISSING "new titles or errata are still being loaded");
    for (enum cards_part part = CARDS_INDEX; part <= CARDS_ERRATA; part++)
        if (l->parts & part)
            say_list(l->from.cards, part, g);
}

static const char *why_not_kept(const struct lookup_library *l, enum di_err err)
{
    return l->place.state == NULL ? "the directory is not available" : state_db_error_text(err);
}

static void say_library(const struct lookup_library *l, struct lookup_gaps *g)
{
    g->has_index |= l->from.fulltext != NULL;
    g->is_indexing |= l->from.is_partial;
    if (l->from.fulltext != NULL)
        say_index(l, g);
    if (l->from.cards != NULL)
        say_cards(l, g);
    if (l->index_err != DI_OK)
        lookup_say(g, MISSING "cannot store the search index in the state directory: %s",
                   why_not_kept(l, l->index_err));
    else if (l->cards_err != DI_OK)
        lookup_say(g, "cannot store titles and errata in the state directory: %s",
                   why_not_kept(l, l->cards_err));
}

/* Does a full-text index lack texts while it is read-only, and no other process writes it? */
static bool is_stuck(const struct lookup *c)
{
    for (const struct lookup_library *l = c->libraries; l < c->libraries + LOOKUP_LIBRARIES; l++)
        if (l->from.is_partial && fulltext_is_read_only(l->from.fulltext) &&
            !fulltext_is_written(l->from.fulltext))
            return true;
    return false;
}

/* Returns the date of the newest local rfc-index.txt, or else of the peers' newest; 0: not known. */
static int64_t index_date_s(const struct lookup *c, const struct lookup_gap_flags *lacks)
{
    int64_t own_s = 0, told_s = lacks->told_date_s;
    for (const struct lookup_library *l = c->libraries; l < c->libraries + LOOKUP_LIBRARIES; l++) {
        if (l->from.cards != NULL)
            own_s = DI_MAX(own_s, cards_index_date_s(l->from.cards));
    }
    for (size_t i = 0; c->others != NULL && i < c->others->count; i++)
        if (c->others->at[i].holdings.index_date_s > told_s)
            told_s = c->others->at[i].holdings.index_date_s;
    return own_s != 0 ? own_s : told_s;
}

enum di_err lookup_end(struct lookup *c, struct lookup_gaps *g, enum di_err err)
{
    const struct lookup_gap_flags lacks = g->lacks;
    char limit[48];
    c->lacks = &c->unsaid;
    *g = (struct lookup_gaps){.is_unchecked = lacks.has_loose_facts || lacks.unlisted != 0,
                              .lacks_later = lacks.uncompared.count > 0,
                              .lacks_standing = lacks.lacks_standing,
                              .has_texts = c->has_texts,
                              .has_asked_peers = c->others != NULL,
                              .is_early = lacks.lacks_index && !is_stuck(c),
                              .lacks = lacks};
    if (lacks.unlisted != 0)
        lookup_say(g,
                   "the text of RFC %u could not be verified because it is not in the signed list",
                   lacks.unlisted);
    if (lacks.has_loose_facts)
        lookup_say(g, "some metadata (titles, statuses, successors or errata) could not be "
                      "verified because it is not covered by the signed list");
    say_rfcs(g, "", &lacks.differing,
             "in this library is not shown because its hash does not match the signed list",
             "in this library are not shown because their hashes do not match the signed list");
    say_rfcs(g, "", &lacks.unread, "in this library cannot be read",
             "in this library cannot be read");
    say_rfcs(g, MISSING, &lacks.uncompared,
             "is not available, so its sections could not be compared",
             "are not available, so their sections could not be compared");
    if (lacks.lacks_authors)
        lookup_say(
            g,
            "without rfc-index.txt, author information is available only for RFCs in this library");
    if (lacks.undated > 0)
        lookup_say(g, "RFCs omitted because their publication year is unknown: %zu", lacks.undated);
    if (lacks.lacks_index && is_stuck(c))
        lookup_say(g, MISSING "some RFCs are missing from the search index, which is read-only");
    else if (lacks.lacks_index)
        lookup_say(g, MISSING "the RFCs are still being indexed");
    if (lacks.has_kept_words)
        lookup_say(g, MISSING "some peers were not queried because the registration server is not "
                              "responding or this machine has changed networks");
    if (c->others != NULL)
        say_peers(c, g);
    (void)snprintf(limit, sizeof limit, "had to be truncated to the first %zu MiB",
                   INFO_TEXT_MAX >> 20);
    say_rfcs(g, MISSING, &lacks.cut, limit, limit);
    for (size_t i = 0; i < LOOKUP_LIBRARIES; i++)
        say_library(&c->libraries[i], g);
    if (lacks.tells_standing &&
        rfc_index_is_old(index_date_s(c, &lacks), clock_wall_s(), g->old_index)) {
        g->old_index_at = g->count;
        lookup_say(g, RFC_INDEX_OLD_FORMAT, g->old_index);
    }
    return c->is_cancelled ? DI_CANCELLED : err;
}
