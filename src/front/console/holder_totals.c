/* Adds up and formats the downloads from each holder. Any thread. */
#include "p2pdi/front/console/holder_totals.h"

#include "p2pdi/front/console/event_format.h"

#include "p2pdi/common/base/hash.h"
#include "p2pdi/ui/widget/column.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct holder_entry {
    UT_hash_handle hh;
    struct holder_total total;
    bool is_reported;
};

/* Returns the entry for an address, and adds it if necessary. Returns NULL if memory is short. */
static struct holder_entry *get_entry(struct holder_entry **table, const struct addr *addr)
{
    struct holder_entry *h = NULL;

    HASH_FIND(hh, *table, addr, sizeof(*addr), h);
    if (h != NULL)
        return h;
    h = calloc(1, sizeof(*h));
    if (h == NULL)
        return NULL;
    h->total.addr = *addr;
    HASH_ADD(hh, *table, total.addr, sizeof(*addr), h);
    if (hash_was_added(h))
        return h;
    free(h);
    return NULL;
}

/* Does the name tell a holder from others? Not if it is this machine's name, or an address. */
static bool is_distinctive(const char *name, const char *own_name)
{
    return strcmp(name, own_name) != 0 && !addr_parse_host(slice_of(name), &(struct addr){0});
}

/* Keeps only the listed peers and those that have sent files, so that the table stays small. */
static void note_peer_ids(struct holder_entry **table, const struct peer_event *peers)
{
    struct holder_entry *h = NULL, *next = NULL;
    char own_name[WIRE_NAME_SIZE] = "";

    (void)gethostname(own_name, sizeof(own_name) - 1);
    HASH_ITER (hh, *table, h, next) {
        if (h->total.files == 0) {
            // NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it does not see that uthash unlinks h
            HASH_DEL(*table, h);
            free(h);
        }
    }
    for (size_t i = 0; i < peers->count; i++) {
        const char *name = peers->rows[i].name;

        h = get_entry(table, &peers->rows[i].addr);
        if (h == NULL)
            continue;
        h->total.peer_id = peers->rows[i].peer_id;
        snprintf(h->total.name, sizeof(h->total.name), "%s",
                 is_distinctive(name, own_name) ? name : "");
    }
}

void holder_totals_on_event(struct holder_entry **table, const struct peer_event *ev)
{
    if (ev->kind == PEER_EV_PEERS)
        note_peer_ids(table, ev);

    struct holder_entry *h = ev->kind == PEER_EV_DONE ? get_entry(table, &ev->addr) : NULL;

    if (h == NULL)
        return;
    h->is_reported = false;
    h->total.files++;
    h->total.bytes += ev->bytes;
    h->total.transfer_us += ev->transfer_us;
}

static void append_text(struct buf *out, const struct holder_total *t)
{
    char addr[ADDR_TEXT_SIZE], size[TEXT_HUMAN_SIZE], time[TEXT_HUMAN_SIZE];

    addr_format(&t->addr, addr);
    text_format_bytes(t->bytes, size);
    format_finished_time(time, t->transfer_us);
    /* The holder is last, so that a narrow log pane does not cut off the time. */
    buf_printf(out, "total: %" PRIu64 " RFCs, %s in %s from ", t->files, size, time);
    if (t->peer_id != 0) /* in parentheses, the dashboard does not replace the address by the ID */
        buf_printf(out, "peer %" PRIu32 " (%s)%s%s\n", t->peer_id, addr,
                   *t->name != '\0' ? " " : "", t->name);
    else
        buf_printf(out, "%s\n", addr);
}

static int compare_by_id(const struct holder_entry *a, const struct holder_entry *b)
{
    if (a->total.peer_id == b->total.peer_id)
        return 0;
    return a->total.peer_id < b->total.peer_id ? -1 : 1;
}

void holder_totals_report(struct holder_entry **table, bool json, int64_t since_start_us,
                          struct buf *out)
{
    HASH_SORT(*table, compare_by_id);
    for (struct holder_entry *h = *table; h != NULL; h = h->hh.next) {
        if (h->is_reported)
            continue;
        h->is_reported = true;
        if (json && h->total.files > 0)
            event_format_holder(out, &h->total, since_start_us);
        else if (h->total.files > 1)
            append_text(out, &h->total);
    }
}

void holder_totals_rewind(struct holder_entry *table)
{
    for (struct holder_entry *h = table; h != NULL; h = h->hh.next)
        h->is_reported = false;
}

void holder_totals_free(struct holder_entry **table)
{
    HASH_FREE_ALL(holder_entry, *table);
}
