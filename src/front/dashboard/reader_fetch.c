/*
 * Downloads the RFCs that the user opens in the reader, each in its own "reader-fetch" thread, and
 * explains failures.
 */
#include "reader_fetch.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/oneshot.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/download/queue.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define READER_FETCH_MAX 32 /* maximum number of concurrent downloads */
/* At most this many peers are asked whether they have the RFC in another format. */
#define FORMAT_QUERY_PEERS_MAX 16

struct fetch_slot {
    struct reader_fetch *owner;
    struct thread thread;
    /*
     * The status reported to the dashboard; status.rfc is 0 in a free slot. owner->lock guards this
     * and the fields below.
     */
    struct tui_fetch_status status;
    bool is_scheduled;
    char save_error[128]; /* why the RFC could not be saved locally, or "" */
};

struct reader_fetch {
    struct peer *peer;
    struct oneshot *client;
    struct lock lock;
    struct cond scheduled_cond;
    struct fetch_slot slots[READER_FETCH_MAX];
};

static struct fetch_slot *find_slot(struct reader_fetch *f, uint32_t rfc)
{
    for (size_t i = 0; i < READER_FETCH_MAX; i++)
        if (f->slots[i].status.rfc == rfc)
            return &f->slots[i];
    return NULL;
}

/* ---- download results ------------------------------------------------------------------------ */

void reader_fetch_on_event(struct reader_fetch *f, const struct peer_event *ev)
{
    if (ev->kind != PEER_EV_FAILED)
        return;
    lock_acquire(&f->lock);
    struct fetch_slot *t = find_slot(f, ev->rfc);
    if (t != NULL) {
        snprintf(t->save_error, sizeof(t->save_error), "%s", ev->why != NULL ? ev->why : "");
        t->status.tried_count = DI_MIN(ev->count, (size_t)TUI_TRIED_MAX);
        for (size_t i = 0; i < t->status.tried_count; i++) {
            struct tui_tried_peer *to = &t->status.tried_peers[i];

            to->addr = ev->attempts[i].holder;
            snprintf(to->why, sizeof(to->why), "%s", sched_why_text(ev->attempts[i].why));
        }
    }
    lock_release(&f->lock);
}

/* Copies of an RFC in formats other than text. */
struct other_formats {
    uint32_t rfc;
    char list[1024]; /* one line per copy */
};

static void add_other_format(struct other_formats *c, const char *format, const struct addr *holder)
{
    char name[ADDR_TEXT_SIZE];

    if (holder == NULL) {
        text_append(c->list, sizeof(c->list), "\n  %s, in your own library", format);
    } else {
        addr_format(holder, name);
        text_append(c->list, sizeof(c->list), "\n  http://%s/rfc/%u.%s", name, c->rfc, format);
    }
}

static bool visit_local_entry(void *arg, const struct rfc_entry *e)
{
    struct other_formats *c = arg;

    if (e->rfc == c->rfc && e->format != LIBRARY_TXT)
        add_other_format(c, library_format_suffix((enum library_format)e->format), NULL);
    return e->rfc < c->rfc;
}

static bool visit_remote_row(void *arg, const struct wire_index_row *row)
{
    struct other_formats *c = arg;
    const enum library_format f = library_format_of_title(row->title);

    if (row->rfc == c->rfc && f != LIBRARY_TXT)
        add_other_format(c, library_format_suffix(f), &row->holder);
    return row->rfc < c->rfc;
}

/*
 * Looks for the RFC in other formats, in the library and on the peers that were asked for the text.
 */
static void find_other_formats(struct fetch_slot *t, struct other_formats *c)
{
    int64_t deadline_us = clock_mono_us() + timeout_scaled(WAIT_ROUND);
    enum di_err err = DI_OK; /* unresponsive peers are simply skipped */
    struct tui_fetch_status status;

    catalog_walk(peer_modules(t->owner->peer).catalog, RFC_SCOPE_DASHBOARD, NULL, visit_local_entry,
                 c);
    lock_acquire(&t->owner->lock);
    status = t->status;
    lock_release(&t->owner->lock);
    for (size_t i = 0; i < status.tried_count && i < FORMAT_QUERY_PEERS_MAX && err != DI_CANCELLED;
         i++)
        err = oneshot_get_index(t->owner->client, &status.tried_peers[i].addr, deadline_us,
                                visit_remote_row, c);
}

static void explain_result_locked(struct fetch_slot *t, const struct peer_result *r,
                                  const struct other_formats *c)
{
    char *why = t->status.why;
    size_t size = sizeof(t->status.why);

    lock_assert_held(&t->owner->lock);
    if (r->failed_count == 0) {
        snprintf(why, size, "%s", r->has_cancelled_docs ? "The download was cancelled." : "");
    } else if (r->local_error_count > 0) {
        snprintf(why, size, "This RFC could not be saved%s%s.",
                 t->save_error[0] != '\0' ? ": " : "", t->save_error);
        t->status.tried_count = 0; /* the peers are not at fault, so they are not listed */
    } else if (r->no_holder_count == 0) {
        snprintf(why, size, "This RFC could not be downloaded.");
    } else {
        const char *no_peers = t->status.tried_count == 0 ? " No other peers are active." : "";
        const char *heading = c->list[0] != '\0'
                                  ? "\n\n"
                                    "You can open these formats in a browser or viewer:"
                                  : "";

        snprintf(why, size, "No peer has this RFC as plain text.%s%s%s", no_peers, heading,
                 c->list);
    }
}

/* Explains that no peer was asked, because the RS could not be reached. */
static void explain_no_server_locked(struct fetch_slot *t, const struct addr *rs, enum di_err err)
{
    char name[ADDR_TEXT_SIZE];

    lock_assert_held(&t->owner->lock);
    addr_format(rs, name);
    snprintf(t->status.why, sizeof(t->status.why),
             "No other peers are known, and the registration server %s cannot be queried: %s.",
             name, di_err_text(err));
}

static void on_planned(void *arg)
{
    struct fetch_slot *t = arg;

    lock_acquire(&t->owner->lock);
    t->is_scheduled = true;
    cond_signal(&t->owner->scheduled_cond);
    lock_release(&t->owner->lock);
}

static void fetch_main(void *arg)
{
    struct fetch_slot *t = arg;
    struct peer *peer = t->owner->peer;
    struct rfc_range range = {t->status.rfc, t->status.rfc};
    struct get_request get = {.ranges = &range,
                              .range_count = 1,
                              .origin = GET_DASHBOARD,
                              .on_planned = on_planned,
                              .arg = t};
    struct peer_result result = {0};
    struct peer_status status;
    struct other_formats copies = {.rfc = t->status.rfc};

    peer_status(peer, &status);
    /*
     * Move the RFC to the front of the queue if it is queued; otherwise use a separate connection.
     */
    get.is_serial = !peer_promote_download(peer, range.first) && status.pending_count > 0;
    enum di_err err = peer_get(peer, &get, &result);
    if (result.no_holder_count > 0)
        find_other_formats(t, &copies);
    lock_acquire(&t->owner->lock);
    if (err == DI_OK)
        explain_result_locked(t, &result, &copies);
    else
        explain_no_server_locked(t, &status.rs, err);
    t->status.is_done = true;
    lock_release(&t->owner->lock);
}

/* ---- called by the dashboard ----------------------------------------------------------------- */

/* Returns a free slot, or else one whose download has finished, or NULL if all are in use. */
static struct fetch_slot *find_free_slot_locked(struct reader_fetch *f)
{
    struct fetch_slot *t = find_slot(f, 0);

    lock_assert_held(&f->lock);
    for (size_t i = 0; t == NULL && i < READER_FETCH_MAX; i++)
        if (f->slots[i].status.is_done)
            t = &f->slots[i];
    return t;
}

void reader_fetch_begin(struct reader_fetch *f, uint32_t rfc)
{
    const bool is_cancelled = downloads_is_cancelled(peer_modules(f->peer).downloads, rfc);
    lock_acquire(&f->lock);
    struct fetch_slot *t = find_slot(f, rfc);
    /* The thread of a cancelled download is still running, so use another slot. */
    if (t != NULL && !t->status.is_done && is_cancelled) {
        t->status.rfc = UINT32_MAX;
        t = NULL;
    }
    bool is_running = t != NULL && !t->status.is_done;
    if (t == NULL)
        t = find_free_slot_locked(f);
    lock_release(&f->lock);
    if (is_running || t == NULL)
        return;
    thread_join(&t->thread); /* the slot's previous thread has finished its work */
    lock_acquire(&f->lock);
    *t = (struct fetch_slot){.owner = f, .status = {.rfc = rfc}};
    lock_release(&f->lock);
    enum di_err err = thread_start(&t->thread, "reader-fetch", fetch_main, t);
    lock_acquire(&f->lock);
    /* Wait until the download is scheduled, since the next key press may cancel it. */
    while (err == DI_OK && !t->is_scheduled)
        cond_wait(&f->scheduled_cond, &f->lock);
    if (err != DI_OK) {
        snprintf(t->status.why, sizeof(t->status.why), "Cannot download this RFC: %s.",
                 di_err_text(err));
        t->status.is_done = true;
    }
    lock_release(&f->lock);
}

static bool visit_transfer(void *arg, const struct peer_transfer *t)
{
    struct tui_fetch_status *out = arg;

    if (t->rfc != out->rfc || t->is_done)
        return true;
    out->is_receiving = true;
    out->from = t->holder;
    out->size_bytes = t->size_bytes;
    out->received_bytes = t->stored_bytes;
    return false;
}

/*
 * Describes what is blocking the download. Returns "" if nothing is, or during the search for
 * holders.
 */
static const char *describe_wait(struct peer *peer, uint32_t rfc, bool is_receiving)
{
    static const char *const sentences[] = {
        [SCHED_WAIT_TURN] = "Waiting for the peer to finish sending another RFC.",
        [SCHED_WAIT_CONNECTION] = "Waiting for a connection to the peer that has this RFC.",
        [SCHED_WAIT_BUSY] = "The peer that has this RFC is busy serving other peers.",
        [SCHED_WAIT_SILENT] = "The peer that has this RFC is not responding. Retrying.",
        [SCHED_WAIT_HOLDER] = "",
        [SCHED_WAIT_RETURN] = "The peer that had this RFC has gone offline. Waiting for it to "
                              "reconnect or for another holder to appear.",
        [SCHED_WAIT_LOCK] = "Another process is downloading this RFC into the same library.",
        [SCHED_WAIT_LIBRARY] = "The library directory is unavailable. The download will resume "
                               "once the directory is accessible again."};
    const char *found = "";
    size_t count = 0;

    if (peer_is_paused(peer))
        return "Downloads are paused. Press P to resume them.";
    struct sched_queue_entry *queue = downloads_list_queue(peer_modules(peer).downloads, &count);
    for (size_t i = 0; i < count; i++)
        if (queue[i].rfc == rfc && (!is_receiving || queue[i].wait_reason == SCHED_WAIT_SILENT))
            found = sentences[queue[i].wait_reason];
    free(queue);
    return found;
}

void reader_fetch_status(struct reader_fetch *f, uint32_t rfc, struct tui_fetch_status *out)
{
    *out = (struct tui_fetch_status){.rfc = rfc, .is_done = true};
    lock_acquire(&f->lock);
    const struct fetch_slot *t = find_slot(f, rfc);
    if (t != NULL)
        *out = t->status;
    else
        snprintf(out->why, sizeof(out->why),
                 "You are already waiting for %d other documents to download. Cancel some of them "
                 "first.",
                 READER_FETCH_MAX);
    lock_release(&f->lock);
    if (out->is_done)
        return;
    peer_walk_transfers(f->peer, visit_transfer, out);
    snprintf(out->why, sizeof(out->why), "%s", describe_wait(f->peer, rfc, out->is_receiving));
}

/* ---- setup and teardown ---------------------------------------------------------------------- */

enum di_err reader_fetch_new(struct peer *peer, struct reader_fetch **out)
{
    struct reader_fetch *f = calloc(1, sizeof(*f));

    *out = NULL;
    if (f == NULL)
        return DI_NOMEM;
    enum di_err err = oneshot_new(NULL, NULL, &f->client);
    if (err != DI_OK) {
        free(f);
        return err;
    }
    f->peer = peer;
    lock_init(&f->lock);
    cond_init(&f->scheduled_cond);
    *out = f;
    return DI_OK;
}

void reader_fetch_stop(struct reader_fetch *f)
{
    oneshot_cancel(f->client);
    for (size_t i = 0; i < READER_FETCH_MAX; i++)
        thread_join(&f->slots[i].thread);
}

void reader_fetch_free(struct reader_fetch *f)
{
    if (f == NULL)
        return;
    oneshot_free(f->client);
    cond_fini(&f->scheduled_cond);
    lock_fini(&f->lock);
    free(f);
}
