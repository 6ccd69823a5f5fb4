/* Tables of peers and documents. One thread. */
#include "p2pdi/front/console/table.h"

#include "p2pdi/front/console/event_format.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/rfc/pattern.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define HOLDERS_SHOWN 6 /* in a line of the index */
#define HOLDERS_WIDTH 14

/* ---- peers ----------------------------------------------------------------------------------- */

bool peer_table_add(void *arg, const struct wire_peer_row *row)
{
    struct peer_table *t = arg;

    t->failed = t->failed || !ARRAY_ROOM(t->rows, t->count, t->cap);
    if (!t->failed)
        t->rows[t->count++] = *row;
    return !t->failed;
}

void peer_table_fini(struct peer_table *t)
{
    free(t->rows);
    *t = (struct peer_table){0};
}

static int by_peer(const void *a, const void *b)
{
    const struct wire_peer_row *x = a, *y = b;
    return (x->peer > y->peer) - (x->peer < y->peer);
}

/* Formats a time like the original program: "Tue Oct  1 20:33:53 2019". */
static void format_local_time(int64_t wall_s, char out[32])
{
    time_t t = (time_t)wall_s;
    struct tm tm;

    if (localtime_r(&t, &tm) == NULL || strftime(out, 32, "%a %b %e %H:%M:%S %Y", &tm) == 0)
        snprintf(out, 32, "%" PRId64, wall_s);
}

void peer_table_format(struct peer_table *t, const struct events *e, struct buf *out)
{
    size_t widest = strlen("Hostname");
    bool has_versions = false; /* an RS of version 0.1 does not tell them */

    if (t->count > 1)
        qsort(t->rows, t->count, sizeof(t->rows[0]), by_peer);
    if (e->json) {
        struct peer_event ev = {
            .kind = PEER_EV_PEERS, .at_us = clock_mono_us(), .rows = t->rows, .count = t->count};
        event_format_json(out, &ev, e->start_us);
        return;
    }
    for (size_t i = 0; i < t->count; i++) {
        char host[ADDR_HOST_SIZE];
        addr_format_host(&t->rows[i].addr, host);
        if (strlen(host) > widest)
            widest = strlen(host);
        has_versions = has_versions || t->rows[i].version[0] != '\0';
    }
    buf_printf(out, "%-*s  %6s  Active Flag  %5s  Listening Port  Registrations  %s%s\n",
               (int)widest, "Hostname", "Peer", "TTL", "Most Recent Registration",
               has_versions ? "  Version" : "");
    for (size_t i = 0; i < t->count; i++) {
        const struct wire_peer_row *r = &t->rows[i];
        char host[ADDR_HOST_SIZE], when[32];
        addr_format_host(&r->addr, host);
        format_local_time(r->last_registered_s, when);
        buf_printf(out, "%-*s  %6" PRIu32 "  %-11s  %5" PRIu32 "  %14u  %13" PRIu32 "  %s",
                   (int)widest, host, r->peer, r->active ? "Active" : "Inactive", r->ttl_s,
                   (unsigned)r->addr.port, r->registrations, when);
        if (has_versions)
            buf_printf(out, "  %s", r->version[0] != '\0' ? r->version : "unknown");
        buf_append_char(out, '\n');
    }
}

/* ---- index ----------------------------------------------------------------------------------- */

void index_table_fini(struct index_table *t)
{
    for (size_t i = 0; i < t->count; i++)
        free(t->rows[i].title);
    free(t->rows);
    *t = (struct index_table){0};
}

bool index_table_add(void *arg, const struct rfc_entry *e)
{
    struct index_table *t = arg;

    if (e->withdrawn || (t->pattern.n > 0 && !pattern_fits(t->pattern, e->rfc, e->title)))
        return true;
    struct index_row row = {.entry = *e, .title = strdup(e->title)};
    row.entry.title = row.title;
    t->failed = t->failed || row.title == NULL || !ARRAY_ROOM(t->rows, t->count, t->cap);
    if (!t->failed)
        t->rows[t->count++] = row;
    else
        free(row.title);
    return !t->failed;
}

bool index_table_add_row(void *arg, const struct wire_index_row *row)
{
    struct rfc_entry e = {.rfc = row->rfc,
                          .ttl_s = row->ttl_s,
                          .holder = row->holder,
                          .facts = row->facts,
                          .title = row->title};
    return index_table_add(arg, &e);
}

static int by_document(const void *a, const void *b)
{
    const struct rfc_entry *x = &((const struct index_row *)a)->entry;
    const struct rfc_entry *y = &((const struct index_row *)b)->entry;

    if (x->rfc != y->rfc)
        return x->rfc < y->rfc ? -1 : 1;
    int order = memcmp(&x->sha256, &y->sha256, sizeof(x->sha256));
    if (order != 0)
        return order;
    if (x->own != y->own)
        return x->own ? -1 : 1;
    return addr_compare(&x->holder, &y->holder);
}

/* Appends the id of a holder, or its address if it is not in the list of peers. */
static void append_holder(struct buf *out, const struct rfc_entry *e,
                          const struct peer_table *peers)
{
    char name[ADDR_TEXT_SIZE];

    if (e->own) {
        buf_append_str(out, "here");
        return;
    }
    for (size_t i = 0; i < peers->count; i++) {
        if (addr_equal(&peers->rows[i].addr, &e->holder)) {
            buf_append_u64(out, peers->rows[i].peer);
            return;
        }
    }
    addr_format(&e->holder, name);
    buf_append_str(out, name);
}

static bool is_same_version(const struct rfc_entry *a, const struct rfc_entry *b)
{
    return a->rfc == b->rfc && sha256_equal(&a->sha256, &b->sha256);
}

/* Appends year and status, and before the title what is in force in its place. */
static void append_brief(struct buf *out, const struct briefs *briefs, uint32_t rfc)
{
    struct brief b = briefs_get(briefs, rfc);
    struct number_set current = {0};

    buf_printf(out, "%4.0u  %-6s  ", b.year, rfc_status_brief(b.status));
    if (!lineage_is_obsolete(&briefs->lineage, rfc))
        return;
    lineage_current(&briefs->lineage, rfc, &current);
    buf_append_str(out, current.count > 0 ? "[obsolete, see " : "[obsolete");
    number_set_format(&current, out);
    buf_append_str(out, "] ");
    number_set_fini(&current);
}

/* One line for each version of a document. */
static void format_lines(const struct index_table *t, const struct peer_table *peers,
                         struct buf *out)
{
    buf_printf(out, "%8s  %5s  %-*s  %sTitle\n", "RFC", "Size", HOLDERS_WIDTH, "Held by peers",
               t->briefs != NULL ? "Year  Status  " : "");
    for (size_t i = 0, n = 0; i < t->count; i += n) {
        const struct rfc_entry *first = &t->rows[i].entry;
        char size[TEXT_HUMAN_SIZE];

        text_short_bytes(first->size_bytes, size);
        buf_printf(out, "%8" PRIu32 "  %5s  ", first->rfc, size);
        size_t start = out->len;
        for (n = 0; i + n < t->count && is_same_version(first, &t->rows[i + n].entry); n++) {
            if (n >= HOLDERS_SHOWN)
                continue;
            buf_append_str(out, n == 0 ? "" : ",");
            append_holder(out, &t->rows[i + n].entry, peers);
        }
        if (n > HOLDERS_SHOWN)
            buf_printf(out, ",+%zu", n - HOLDERS_SHOWN);
        int used = (int)(out->len - start);
        buf_printf(out, "%*s  ", used < HOLDERS_WIDTH ? HOLDERS_WIDTH - used : 0, "");
        if (t->briefs != NULL)
            append_brief(out, t->briefs, first->rfc);
        buf_printf(out, "%s\n", first->title);
    }
}

size_t index_table_format(struct index_table *t, const struct peer_table *peers,
                          const struct events *e, struct buf *out)
{
    struct peer_event ev = {.kind = PEER_EV_INDEX, .at_us = clock_mono_us(), .entries = t->count};

    if (t->count > 1)
        qsort(t->rows, t->count, sizeof(t->rows[0]), by_document);
    for (size_t i = 0; i < t->count; i++) {
        ev.documents += i == 0 || t->rows[i].entry.rfc != t->rows[i - 1].entry.rfc;
        if (e->json)
            event_format_entry(out, &(struct listed){&t->rows[i].entry, t->briefs},
                               events_since_start_us(e));
    }
    if (e->json)
        event_format_json(out, &ev, e->start_us);
    else if (t->count > 0)
        format_lines(t, peers, out);
    return ev.documents;
}
