/*
 * Runs a guest: a computer that has joined an experiment. It passes the leader's orders to its
 * station, which runs the peers, and the station's reports to the leader. It leaves when the leader or
 * its peers go beyond what was announced at the start. Main thread.
 */
#include "p2pdi/experiment/experiment.h"

#include "event.h"
#include "leader_conn.h"
#include "local_peers.h"
#include "tasks.h"
#include "workspace.h"

#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/net/monitor.h"
#include "p2pdi/common/system/host.h"

#include <stdio.h>
#include <stdlib.h>

#define BLOCK_BYTES 4096 /* on disk a file takes at most this much more than its length */
#define STATE_BYTES (UINT64_C(1) << 20) /* disk space for a peer's state directory and log */
#define SHOW_US (100 * CLOCK_US_PER_MS)

struct visit {
    const struct experiment_join_config *cfg;
    char *why;
    struct leader_conn leader_conn;
    char dir[512];
    struct documents docs;
    size_t documents; /* how many documents the leader has announced */
    uint64_t bytes;   /* total size of the announced documents */
    struct local_peers station;
    size_t started;  /* how many peers this guest has started in this run */
    bool is_cut_off; /* this guest could not reach a peer, and waits for the end of the run */
    bool is_waiting; /* this guest waits for the start of the experiment, or of a repeat */
    bool is_over;
    bool takes_new_list; /* between two runs: the next EXPERIMENT_MSG_DOCUMENT begins a new list */
    struct experiment_progress progress;
    int64_t start_us, shown_us;
};

/*
 * Returns the most peers that a guest may have to run: half of all, rounded down, if it is the only
 * guest.
 */
static size_t peers_most(const struct visit *v)
{
    return v->station.peers / 2;
}

static void show(struct visit *v)
{
    v->shown_us = clock_mono_us();
    v->progress.elapsed_us = v->shown_us - v->start_us;
    if (v->cfg->on_progress != NULL)
        v->cfg->on_progress(v->cfg->arg, &v->progress);
}

static void enter_phase(struct visit *v, enum experiment_phase phase)
{
    v->progress.phase = phase;
    show(v);
}

/* ---- reports --------------------------------------------------------------------------------- */

/* Counts what a peer has got. Fails as soon as it begins to get more than was announced. */
static enum di_err look_at_event(struct visit *v, size_t peer, const char *line)
{
    struct experiment_event ev;

    if (experiment_event_parse(line, &ev) != DI_OK ||
        (ev.kind != EXPERIMENT_EV_START && ev.kind != EXPERIMENT_EV_DONE))
        return DI_OK;

    const struct experiment_document *doc = documents_find(&v->docs, ev.rfc);

    if (doc == NULL || doc->bytes != ev.bytes) {
        snprintf(v->why, DI_LONG_WHY_SIZE,
                 "the size of RFC %u does not match the size announced by the leader", ev.rfc);
        return DI_MISMATCH;
    }
    if (ev.kind == EXPERIMENT_EV_DONE) {
        v->progress.peer[peer].done_count++;
        v->progress.peer[peer].bytes += ev.bytes;
    }
    return DI_OK;
}

static enum di_err pass_on(void *arg, size_t computer, const struct experiment_message *m)
{
    struct visit *v = arg;
    enum di_err err = DI_OK;

    (void)computer;
    if (m->kind == EXPERIMENT_MSG_EVENT)
        err = look_at_event(v, (size_t)m->n[REPORT_PEER], m->text);
    if (m->kind == EXPERIMENT_MSG_UNREACHED)
        v->is_cut_off = true;
    return err == DI_OK ? leader_conn_send(&v->leader_conn, *m) : err;
}

/* ---- orders ---------------------------------------------------------------------------------- */

static enum di_err list_document(struct visit *v, const struct experiment_message *m)
{
    struct experiment_document doc = {.number = (uint32_t)m->n[0], .bytes = m->n[1]};

    if (v->takes_new_list) {
        v->takes_new_list = false;
        documents_remove(&v->docs);
        v->docs.count = 0;
        v->docs.bytes = 0;
    }
    if (v->docs.count == v->documents || doc.bytes > v->bytes - v->docs.bytes ||
        !sha256_parse(slice_of(m->text), &doc.sha256))
        return DI_PROTOCOL;
    v->docs.list[v->docs.count++] = doc;
    v->docs.bytes += doc.bytes;
    return DI_OK;
}

/* Gets the documents that a peer holds from the start, as far as they are not here yet. */
static enum di_err prepare_peer(struct visit *v, uint64_t peer)
{
    const struct local_peers *s = &v->station;
    enum di_err err = DI_OK;

    if (peer >= s->peers || ++v->started > peers_most(v))
        return DI_PROTOCOL;

    struct task_plan_share share =
        task_plan_share(s->task, (size_t)peer, s->peers, v->docs.group_size);

    v->progress.peer[peer].is_downloader = true;
    for (size_t i = share.first; i < share.first + share.count && err == DI_OK; i++) {
        struct buf text;

        if (documents_has(&v->docs, i))
            continue;
        buf_init(&text, DOCUMENT_BYTES_MAX);
        err = leader_conn_send(&v->leader_conn,
                               (struct experiment_message){EXPERIMENT_MSG_FETCH, .n = {0, i}});
        if (err == DI_OK)
            err = leader_conn_receive(&v->leader_conn, v->docs.list[i].bytes, &text);
        if (err == DI_OK)
            err = documents_write(&v->docs, i, &text, v->why);
        buf_fini(&text);
    }
    return err;
}

static enum di_err probe(struct visit *v, uint64_t push, uint64_t pull)
{
    if (push > EXPERIMENT_MSG_PROBE_MAX || pull > EXPERIMENT_MSG_PROBE_MAX)
        return DI_PROTOCOL;

    enum di_err err = leader_conn_send(
        &v->leader_conn, (struct experiment_message){EXPERIMENT_MSG_PUSH, .n = {0, push}});

    if (err == DI_OK)
        err = leader_conn_send_filler(&v->leader_conn, push);
    if (err == DI_OK)
        err = leader_conn_send(&v->leader_conn,
                               (struct experiment_message){EXPERIMENT_MSG_PULL, .n = {0, pull}});
    if (err == DI_OK)
        err = leader_conn_receive(&v->leader_conn, pull, NULL);
    if (err != DI_OK)
        return err;
    return leader_conn_send(&v->leader_conn,
                            (struct experiment_message){.kind = EXPERIMENT_MSG_PROBED});
}

/*
 * Checks an order for this computer's peers, and does the guest's own part before local_peers_obey runs
 * it.
 */
static enum di_err prepare(struct visit *v, const struct experiment_message *m)
{
    if (v->docs.count < v->documents)
        return DI_PROTOCOL;
    v->takes_new_list = m->kind == EXPERIMENT_MSG_RESET;
    switch (m->kind) {
    case EXPERIMENT_MSG_TASK:
        if (m->n[0] >= EXPERIMENT_TASKS)
            return DI_PROTOCOL;
        v->progress = (struct experiment_progress){.task = (enum experiment_task)m->n[0],
                                                   .run = (size_t)m->n[2],
                                                   .runs = (size_t)m->n[3],
                                                   .peers = v->station.peers,
                                                   .files = v->progress.files};
        enter_phase(v, EXPERIMENT_PREPARING);
        return DI_OK;
    case EXPERIMENT_MSG_START:
        return prepare_peer(v, m->n[0]);
    case EXPERIMENT_MSG_GO:
        v->start_us = clock_mono_us();
        enter_phase(v, EXPERIMENT_RUNNING);
        return DI_OK;
    case EXPERIMENT_MSG_CHECK:
        enter_phase(v, EXPERIMENT_CHECKING);
        return DI_OK;
    case EXPERIMENT_MSG_RESET:
        v->started = 0;
        v->is_cut_off = false;
        v->progress.phase = EXPERIMENT_PREPARING;
        return leader_conn_send(&v->leader_conn,
                                (struct experiment_message){.kind = EXPERIMENT_MSG_CLEAN});
    default:
        return DI_OK;
    }
}

static enum di_err obey(struct visit *v, const struct experiment_message *m)
{
    char clean[512];
    enum di_err err;

    if (m->kind != EXPERIMENT_MSG_DOCUMENT && m->kind != EXPERIMENT_MSG_OVER)
        v->is_waiting = false;
    switch (m->kind) {
    case EXPERIMENT_MSG_DOCUMENT:
        return list_document(v, m);
    case EXPERIMENT_MSG_PROBE:
        return probe(v, m->n[0], m->n[1]);
    case EXPERIMENT_MSG_RESULT:
        v->is_waiting = true;
        text_clean(clean, sizeof(clean), slice_of(m->text));
        v->cfg->on_result(v->cfg->arg, clean);
        return DI_OK;
    case EXPERIMENT_MSG_BYE:
        v->is_over = true;
        return text_clean(v->why, DI_LONG_WHY_SIZE, slice_of(m->text)) == 0 ? DI_OK : DI_REMOTE;
    case EXPERIMENT_MSG_OVER:
        return leader_conn_send(&v->leader_conn,
                                (struct experiment_message){.kind = EXPERIMENT_MSG_ALIVE});
    default:
        if (v->is_cut_off && m->kind != EXPERIMENT_MSG_RESET)
            return DI_OK;
        err = prepare(v, m);
        return err == DI_OK ? local_peers_obey(&v->station, m, v->why) : err;
    }
}

/* ---- joining and leaving --------------------------------------------------------------------- */

/*
 * Sets up the guest by the leader's `welcome` message, and tells the user how much disk space it
 * needs.
 */
static enum di_err settle_in(struct visit *v, const struct experiment_message *welcome)
{
    struct local_peers *s = &v->station;
    uint64_t peers = welcome->n[1], files = welcome->n[2];

    if (peers < 2 || peers > EXPERIMENT_PEERS_MAX || files < peers - 1 ||
        files > EXPERIMENT_FILES_MAX)
        return DI_PROTOCOL;
    s->program = host_program_path();
    s->dir = v->dir;
    s->docs = &v->docs;
    s->peers = (size_t)peers;
    s->leader = v->leader_conn.leader;
    s->is_spread = true;
    s->report = pass_on;
    s->arg = v;
    if (!net_source_address(&s->leader, &s->own))
        return DI_UNREACHABLE;
    s->own.port = 0;
    v->progress.files = (size_t)files;
    v->bytes = welcome->n[3];

    enum di_err err = documents_init(&v->docs, s->peers, (size_t)files, v->dir);

    v->documents = v->docs.count;
    v->docs.count = 0;
    v->docs.list = calloc(v->documents, sizeof(*v->docs.list));
    if (err != DI_OK)
        return err;
    if (v->docs.list == NULL)
        return DI_NOMEM;

    /* Each peer's library may end up with all documents, and so may the directory of originals. */
    uint64_t library = v->bytes + v->documents * BLOCK_BYTES;

    v->is_waiting = true;
    v->cfg->on_joined(v->cfg->arg, v->dir, library + peers_most(v) * (library + STATE_BYTES));
    return DI_OK;
}

static enum di_err take_part(struct visit *v)
{
    enum di_err err = DI_OK;

    while (err == DI_OK && !v->is_over) {
        struct pollfd others[2] = {{.fd = v->leader_conn.pipe[0], .events = POLLIN}, {.fd = -1}};
        const char *line = experiment_take_line(&v->leader_conn.orders);
        struct experiment_message order;

        if (line != NULL) {
            err = experiment_message_parse(line, &order);
            if (err == DI_OK)
                err = obey(v, &order);
            continue;
        }
        err = local_peers_listen(&v->station, others);
        if (err == DI_OK && others[0].revents != 0)
            err = leader_conn_read_orders(&v->leader_conn);
        if (v->progress.phase == EXPERIMENT_RUNNING && clock_mono_us() - v->shown_us >= SHOW_US)
            show(v);
    }
    return err;
}

/*
 * Reads the result and the `bye` that may still be in flight after the leader has closed a connection.
 * A leader that is done does not wait for a slow guest.
 */
static enum di_err hear_last_words(struct visit *v)
{
    const int64_t until_us = clock_mono_us() + timeout_scaled(WAIT_LAB_FAREWELL);
    enum di_err err = DI_CLOSED;
    struct experiment_message m;

    do {
        for (const char *line; (line = experiment_take_line(&v->leader_conn.orders)) != NULL;) {
            if (experiment_message_parse(line, &m) == DI_OK &&
                (m.kind == EXPERIMENT_MSG_RESULT || m.kind == EXPERIMENT_MSG_BYE))
                err = obey(v, &m);
        }
    } while (leader_conn_await_orders(&v->leader_conn, until_us) &&
             leader_conn_read_orders(&v->leader_conn) == DI_OK);
    return v->is_over ? err : DI_CLOSED;
}

static const char *why_of(enum di_err err)
{
    switch (err) {
    case DI_CANCELLED:
        return "interrupted by the user";
    case DI_CLOSED:
        return "lost the connection to the leader";
    case DI_TIMEOUT:
        return "the leader is not responding: it may be asleep, or the network may be down";
    case DI_PROTOCOL:
        return "received an unexpected request from the leader";
    default:
        return di_err_text(err);
    }
}

enum di_err experiment_join(const struct experiment_join_config *cfg, bool *was_dropped,
                            bool *tmpdir_failed, char why[DI_LONG_WHY_SIZE])
{
    struct visit *v = calloc(1, sizeof(*v));
    struct experiment_message welcome;

    why[0] = '\0';
    *was_dropped = *tmpdir_failed = false;
    if (v == NULL)
        return DI_NOMEM;
    v->cfg = cfg;
    v->why = why;
    local_peers_init(&v->station);

    enum di_err err = workspace_make(v->dir, why);

    *tmpdir_failed = err != DI_OK;
    if (err != DI_OK)
        goto out;
    err = leader_conn_open(&v->leader_conn, cfg->invitation, cfg->cancel, &welcome, why);
    if (err == DI_OK)
        err = settle_in(v, &welcome);
    if (err == DI_OK)
        err = take_part(v);
    if (err == DI_CLOSED)
        err = hear_last_words(v);
    if (err != DI_OK && why[0] == '\0')
        snprintf(why, DI_LONG_WHY_SIZE, "%s", why_of(err));
    *was_dropped = v->is_waiting && (err == DI_CLOSED || err == DI_TIMEOUT);
    leader_conn_close(&v->leader_conn, v->is_over || err == DI_TIMEOUT ? NULL : why);
    local_peers_reset(&v->station);
    documents_close(&v->docs);
    workspace_remove(v->dir);
out:
    free(v);
    return err;
}
