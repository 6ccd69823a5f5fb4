/*
 * The loop of a run: reads the children's events, notices when a child ends or fails, repeats
 * orders that failed, and reports progress. Runs in the lab's thread.
 */
#include "run_loop.h"

#include "p2pdi/common/base/timeout.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#define PROGRESS_US (33 * CLOCK_US_PER_MS)
#define REPEAT_PAUSE_US CLOCK_US_PER_S

enum di_err experiment_listen(struct experiment_runner *lab, experiment_report_fn *take, void *arg)
{
    struct pollfd others[2] = {
        {.fd = lab->cfg.interrupt_fd, .events = POLLIN},
        {.fd = lab->leader_server == NULL ? -1 : leader_server_fd(lab->leader_server),
         .events = POLLIN},
    };

    if (lab->leader_server != NULL)
        leader_server_flush(lab->leader_server);

    enum di_err err = local_peers_listen(&lab->station, others);

    if (others[0].revents != 0)
        return DI_CANCELLED;
    if (err != DI_OK || lab->leader_server == NULL)
        return err;
    return leader_server_read(lab->leader_server, take, arg);
}

enum di_err experiment_fail(char why[DI_LONG_WHY_SIZE], enum di_err err, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(why, DI_LONG_WHY_SIZE, fmt, ap);
    va_end(ap);
    return err;
}

enum di_err experiment_blame(struct experiment_runner *lab, size_t computer, const char *what,
                             char why[DI_LONG_WHY_SIZE])
{
    lab->culprit = computer;
    return experiment_fail(why, DI_REMOTE, "%s %.380s", lab->out->computer[computer].name, what);
}

size_t run_peers(const struct run *r)
{
    return r->lab->cfg.peers;
}

enum di_err run_order(struct run *r, size_t computer, const struct experiment_message *m)
{
    if (computer == 0)
        return local_peers_obey(&r->lab->station, m, r->why);
    leader_server_order(r->lab->leader_server, computer, m);
    return DI_OK;
}

/* ---- progress -------------------------------------------------------------------------------- */

static void show(struct run *r, bool now)
{
    const struct experiment_config *cfg = &r->lab->cfg;
    int64_t at = clock_mono_us();

    if (cfg->on_progress == NULL || (!now && at - r->shown_us < PROGRESS_US))
        return;
    r->shown_us = at;
    r->progress.elapsed_us = r->start_us == 0 ? 0 : at - r->start_us;
    cfg->on_progress(cfg->arg, &r->progress);
}

void run_enter_phase(struct run *r, enum experiment_phase phase)
{
    r->progress.phase = phase;
    show(r, true);
}

/* ---- which computer has caused a failure ----------------------------------------------------- */

static uint64_t bit_of(size_t peer)
{
    return UINT64_C(1) << peer;
}

static bool misses(const struct run *r, size_t asker, size_t holder)
{
    return asker != holder && (r->told[asker].missed & bit_of(holder)) != 0;
}

/* Counts the failures of this step in which that peer was the asker or the holder. */
static size_t count_failures(const struct run *r, size_t peer)
{
    size_t count = 0;

    for (size_t other = 0; other < run_peers(r); other++) {
        if (misses(r, peer, other))
            count++;
        if (misses(r, other, peer))
            count++;
    }
    return count;
}

/*
 * Returns the peer with the most failures, among the asker and the holders that have not answered it.
 * A holder wins a tie. Holders on the leader's computer are left out, since the experiment cannot be
 * repeated without the leader.
 */
static size_t find_suspect(const struct run *r, size_t asker)
{
    size_t suspect = asker;

    for (size_t holder = 0; holder < run_peers(r); holder++) {
        if (!misses(r, asker, holder) || r->told[holder].computer == 0)
            continue;
        if (count_failures(r, holder) >= count_failures(r, suspect))
            suspect = holder;
    }
    return suspect;
}

/*
 * Has contact failed, in either direction, between the leader's peer P0 and each peer of a guest?
 * Peers that have finished their downloads do not count. The remaining peers must be on at least two
 * guests.
 */
static bool is_leader_cut_off(const struct run *r)
{
    size_t first_guest = 0;
    bool are_several = false;

    for (size_t i = 1; i < run_peers(r); i++) {
        const struct child_state *t = &r->told[i];
        const bool has_finished =
            r->awaited == EXPERIMENT_EV_COMPLETE && r->out->peer[i].count >= t->files_due;

        if (t->computer == 0 || has_finished)
            continue;
        if (!misses(r, i, 0) && !misses(r, 0, i))
            return false;
        if (first_guest == 0)
            first_guest = t->computer;
        else if (t->computer != first_guest)
            are_several = true;
    }
    return are_several;
}

/* Are the peers registering, or asking for peers or indexes? */
static bool is_meeting(const struct run *r)
{
    return r->awaited == EXPERIMENT_EV_REGISTERED || r->awaited == EXPERIMENT_EV_PEERS ||
           r->awaited == EXPERIMENT_EV_INDEX;
}

/* Fails the run, since that child has not finished its step in time. */
static enum di_err fail_step(struct run *r, size_t late, const char *what)
{
    if ((is_meeting(r) || r->awaited == EXPERIMENT_EV_COMPLETE) && is_leader_cut_off(r))
        return experiment_fail(
            r->why, DI_REMOTE,
            "%s took too long: the leader, %s, cannot establish new connections with any guest",
            what, r->lab->out->computer[0].name);

    const struct child_state *t = &r->told[is_meeting(r) ? find_suspect(r, late) : late];

    r->lab->culprit = t->computer;
    if (t != &r->told[late])
        return experiment_fail(r->why, DI_TIMEOUT, "%s took too long: %s is not responding", what,
                               t->name);
    return experiment_fail(r->why, DI_TIMEOUT, "%s took too long on %s", what, t->name);
}

/* ---- what children say ----------------------------------------------------------------------- */

const struct addr *run_address(const struct run *r, size_t asker, size_t holder)
{
    const struct addr *seen = &r->told[asker].sees[holder];

    return seen->port != 0 ? seen : &r->told[holder].addr;
}

static void on_neighbour(struct run *r, size_t i, const struct experiment_neighbour *n)
{
    struct experiment_computer *computers = r->lab->out->computer;

    for (size_t k = 0; k < run_peers(r) && n->id != 0; k++) {
        const size_t asker = r->told[i].computer, holder = r->told[k].computer;

        if (r->told[k].id != n->id)
            continue;
        r->told[i].sees[k] = n->addr;
        if (r->awaited == EXPERIMENT_EV_PEERS)
            r->told[i].missed &= ~bit_of(k);
        if (n->is_tunnelled && holder != 0) {
            computers[holder].is_relayed = true;
            r->progress.peer[k].is_relayed = true;
            r->out->tunnelled[asker] |= UINT64_C(1) << holder;
        }
    }
}

/*
 * Returns the number of the peer that the asker knows at that address, or run_peers(r) if there is
 * none.
 */
static size_t peer_at(const struct run *r, size_t asker, const struct addr *addr)
{
    for (size_t i = 0; i < run_peers(r); i++) {
        if (i != asker && addr_equal(run_address(r, asker, i), addr))
            return i;
    }
    return run_peers(r);
}

static void on_index(struct run *r, size_t i, const struct experiment_event *ev)
{
    r->told[i].missed = 0;
    for (size_t k = 0; k < EXPERIMENT_PEERS_MAX && ev->unanswered[k].port != 0; k++) {
        const size_t holder = peer_at(r, i, &ev->unanswered[k]);

        if (holder < run_peers(r))
            r->told[i].missed |= bit_of(holder);
    }
}

/* Does that peer keep running after a command has failed? */
static bool outlasts_failure(const struct run *r, size_t i)
{
    const size_t computer = r->told[i].computer;

    if (computer == 0)
        return r->lab->station.is_spread;
    return leader_server_repeats(r->lab->leader_server, computer);
}

static void plan_repeat(struct child_state *t)
{
    t->repeat_us = clock_mono_us() + REPEAT_PAUSE_US;
}

/* A failed download ends the run only if its repeats fail, too. */
static enum di_err on_failed(struct run *r, size_t i, const struct experiment_event *ev)
{
    struct child_state *t = &r->told[i];
    size_t holder = peer_at(r, i, &ev->addr);
    char what[512];

    if (holder < run_peers(r))
        t->missed |= bit_of(holder);
    if (t->failed_us == 0)
        t->failed_us = clock_mono_us();
    if (outlasts_failure(r, i) && clock_mono_us() - t->failed_us < timeout_scaled(WAIT_LAB_RETRY))
        return DI_OK;
    if (is_leader_cut_off(r))
        return experiment_blame(r->lab, 0, "(the leader) cannot exchange files with the guests",
                                r->why);
    holder = find_suspect(r, i);
    if (holder == i)
        return experiment_fail(r->why, DI_PROTOCOL, "%s could not download %s", t->name, ev->text);
    snprintf(what, sizeof(what), "failed to supply %s with %s", r->told[i].name, ev->text);
    return experiment_blame(r->lab, r->told[holder].computer, what, r->why);
}

/* Records when a download began. If its holder fails, another `start` follows, which is ignored. */
static void on_start(struct run *r, size_t i, const struct experiment_event *ev)
{
    const struct experiment_document *doc = documents_find(&r->lab->docs, ev->rfc);

    if (doc == NULL)
        return;

    int64_t *start_t_us = &r->told[i].start_t_us[doc - r->lab->docs.list];

    if (*start_t_us == 0)
        *start_t_us = ev->t_us;
}

static enum di_err on_done(struct run *r, size_t i, const struct experiment_event *ev)
{
    struct experiment_peer *peer = &r->out->peer[i];
    const struct experiment_document *doc = documents_find(&r->lab->docs, ev->rfc);
    size_t holder = peer_at(r, i, &ev->addr);

    if (doc == NULL || holder == run_peers(r) || peer->count == r->lab->cfg.files)
        return experiment_fail(r->why, DI_PROTOCOL,
                               "%s reported an unexpected download of RFC %u%s", r->told[i].name,
                               ev->rfc, holder == run_peers(r) ? " from an unknown peer" : "");
    if (!sha256_equal(&ev->sha256, &doc->sha256))
        return experiment_fail(r->why, DI_MISMATCH,
                               "%s downloaded RFC %u from P%zu, but its SHA-256 does not match",
                               r->told[i].name, ev->rfc, holder);
    int64_t start_t_us = r->told[i].start_t_us[doc - r->lab->docs.list];
    const bool is_carried = ev->tunnel && r->told[i].computer != 0 && r->told[holder].computer != 0;

    /* These times are on the peer's own clock; settle_times in run.c converts them. */
    peer->files[peer->count++] =
        (struct experiment_file){.rfc = ev->rfc,
                                 .holder = (uint32_t)holder,
                                 .is_relayed = is_carried,
                                 .bytes = ev->bytes,
                                 .wire_bytes = ev->wire_bytes,
                                 .duration_us = ev->us,
                                 .individual_us = ev->own_us,
                                 .verified_us = start_t_us == 0 ? ev->t_us : start_t_us + ev->us,
                                 .published_us = ev->t_us};
    if (is_carried)
        r->lab->out->computer[r->told[holder].computer].is_relayed = true;
    r->told[i].failed_us = 0;
    r->told[i].missed &= ~bit_of(holder);
    r->progress.peer[i].done_count = peer->count;
    r->progress.peer[i].bytes += ev->bytes;
    r->progress.peer[holder].sent_bytes += ev->bytes;
    return DI_OK;
}

static enum di_err on_event(struct run *r, size_t i, const struct experiment_event *ev,
                            int64_t clock_us)
{
    struct child_state *t = &r->told[i];
    int64_t offset = clock_us - ev->t_us;

    if (offset < t->clock_offset_us)
        t->clock_offset_us = offset;
    switch (ev->kind) {
    case EXPERIMENT_EV_LISTENING:
        t->addr = ev->addr;
        break;
    case EXPERIMENT_EV_REGISTERED:
        if (t->said[EXPERIMENT_EV_REGISTERED] == 0)
            r->progress.registered++;
        t->id = ev->id;
        t->has_tunnels = ev->tunnel;
        if (r->awaited == EXPERIMENT_EV_REGISTERED)
            t->missed = 0;
        break;
    case EXPERIMENT_EV_PEERS:
        for (size_t k = 0; k < EXPERIMENT_PEERS_MAX; k++)
            on_neighbour(r, i, &ev->peers[k]);
        break;
    case EXPERIMENT_EV_INDEX:
        on_index(r, i, ev);
        break;
    case EXPERIMENT_EV_START:
        if (i != RS)
            on_start(r, i, ev);
        break;
    case EXPERIMENT_EV_DONE:
        return i == RS ? DI_OK : on_done(r, i, ev);
    case EXPERIMENT_EV_COMPLETE:
        if (i != RS && r->out->peer[i].count < t->files_due && outlasts_failure(r, i)) {
            plan_repeat(t);
            return DI_OK;
        }
        t->last_complete_t_us = ev->t_us;
        break;
    case EXPERIMENT_EV_FAILED:
        return on_failed(r, i, ev);
    case EXPERIMENT_EV_ERROR:
        snprintf(t->complaint, sizeof(t->complaint), "%s", ev->text);
        if (strstr(ev->text, EXPERIMENT_UNSTORED) == NULL)
            break;
        /*
         * The peer's own disk has failed. End here, since the next event `failed` would blame a
         * holder.
         */
        return experiment_fail(r->why, DI_PROTOCOL, "%s failed: %s", t->name, ev->text);
    default:
        break;
    }
    if (is_meeting(r) && (ev->kind == r->awaited || ev->kind == EXPERIMENT_EV_ERROR))
        plan_repeat(t); /* repeat_orders skips a peer that has finished the step */
    t->said[ev->kind] = ev->count;
    return DI_OK;
}

static enum di_err on_line(struct run *r, size_t i, const char *line, int64_t clock_us)
{
    struct experiment_event ev;
    char clean[200];

    if (experiment_event_parse(line, &ev) == DI_OK)
        return on_event(r, i, &ev, clock_us);
    text_clean(clean, sizeof(clean), slice_of(line));
    return experiment_fail(r->why, DI_PROTOCOL, "%s printed an invalid event line: %s",
                           r->told[i].name, clean);
}

/* Fails unless the child was told to end and ended well; r->why says how it ended. */
static enum di_err on_end(struct run *r, size_t i, int status, const char *last_words)
{
    struct child_state *t = &r->told[i];
    char words[200], how[48];
    int code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;

    /* The lab ends the RS by SIGTERM. After a clean shutdown the RS exits with 128 + SIGTERM. */
    if (t->may_end && (code == 0 || (i == RS && code == 128 + SIGTERM))) {
        t->said[EXPERIMENT_EV_END] = 1;
        return DI_OK;
    }
    text_clean(words, sizeof(words), slice_of(last_words));
    if (code >= 0)
        snprintf(how, sizeof(how), "exit status %d", code);
    else
        snprintf(how, sizeof(how), "signal %d", WTERMSIG(status));

    const char *when = t->may_end ? "" : "prematurely ";
    const char *cause = t->complaint[0] != '\0' ? t->complaint : words;

    if (cause[0] == '\0')
        return experiment_fail(r->why, DI_PROTOCOL, "%s terminated %s(%s)", t->name, when, how);
    return experiment_fail(r->why, DI_PROTOCOL, "%s terminated %s(%s): %.250s", t->name, when, how,
                           cause);
}

static enum di_err on_child_report(struct run *r, size_t i, const struct experiment_message *m)
{
    switch (m->kind) {
    case EXPERIMENT_MSG_EVENT:
        return on_line(r, i, m->text, (int64_t)m->n[REPORT_VALUE]);
    case EXPERIMENT_MSG_ENDED:
        return on_end(r, i, (int)(m->n[REPORT_VALUE] & 0xffff), m->text);
    case EXPERIMENT_MSG_CHECKED:
        r->told[i].said[EXPERIMENT_EV_CHECKED] = 1;
        return DI_OK;
    default:
        return DI_OK;
    }
}

/* Fails the run because `computer` could not connect to `peer`, and decides which side is to blame. */
static enum di_err on_unreached(struct run *r, size_t computer, size_t peer, const char *text)
{
    size_t target = r->told[peer].computer;
    const bool blames_asker = target == 0 || r->told[peer].has_tunnels;
    const size_t culprit = blames_asker ? computer : target;
    const size_t other = blames_asker ? target : computer;
    char clean[100], what[380];

    text_clean(clean, sizeof(clean), slice_of(text));
    snprintf(what, sizeof(what),
             "%s %s: %s; a firewall or access point may be blocking the connection (tunnelling "
             "requires p2pdi 1.5 or later)",
             blames_asker ? "cannot reach" : "cannot be reached from",
             r->lab->out->computer[other].name, clean);
    return experiment_blame(r->lab, culprit, what, r->why);
}

enum di_err run_on_report(void *arg, size_t computer, const struct experiment_message *m)
{
    struct run *r = arg;
    size_t i = (size_t)m->n[REPORT_PEER];
    bool is_peer = m->n[REPORT_PEER] < run_peers(r);

    if (m->kind == EXPERIMENT_MSG_LEAVE)
        return experiment_blame(r->lab, computer, m->text, r->why);
    if (m->kind == EXPERIMENT_MSG_STARTED) {
        r->started_us[computer] = (int64_t)m->n[REPORT_VALUE];
        /* The start signal reached the guest between start_us and now, which bounds the skew. */
        if (computer != 0)
            r->out->skew_us = clock_mono_us() - r->start_us;
        return DI_OK;
    }
    if (m->kind == EXPERIMENT_MSG_UNREACHED && is_peer)
        return on_unreached(r, computer, i, m->text);
    if (computer != 0 && (!is_peer || r->told[i].computer != computer))
        return experiment_blame(r->lab, computer,
                                "sent a report about a peer that it is not running", r->why);

    enum di_err err = on_child_report(r, i, m);

    /* After DI_REMOTE, experiment_blame has chosen the culprit, which may be the leader. */
    if (err != DI_OK && err != DI_REMOTE && r->lab->culprit == 0)
        r->lab->culprit = computer;
    return err;
}

/* ---- the loop -------------------------------------------------------------------------------- */

/* Repeats each order whose pause is over, if the peer's count for the awaited event is below `least`. */
static enum di_err repeat_orders(struct run *r, uint64_t least)
{
    enum di_err err = DI_OK;

    for (struct child_state *t = r->told; t < r->told + run_peers(r) && err == DI_OK; t++) {
        if (t->repeat_us == 0 || clock_mono_us() < t->repeat_us)
            continue;
        t->repeat_us = 0;
        if (t->said[r->awaited] < least)
            err = run_order(r, t->computer, &t->order);
    }
    return err;
}

/* Waits until `count` children, from index `first` on, have reported at least `least` for that event. */
static enum di_err wait_for(struct run *r, size_t first, size_t count,
                            enum experiment_event_kind kind, uint64_t least, const char *what)
{
    int64_t deadline = clock_mono_us() + timeout_scaled(WAIT_LAB_STEP);
    enum di_err err = DI_OK;

    /*
     * Downloads may use the run's whole time. So may the start with guests, which first fetch
     * documents.
     */
    const bool moves_documents = kind == EXPERIMENT_EV_COMPLETE ||
                                 (kind == EXPERIMENT_EV_LISTENING && r->lab->station.is_spread);

    if (moves_documents || deadline > r->deadline_us)
        deadline = r->deadline_us;
    r->awaited = kind;
    for (size_t i = first; i < first + count; i++) {
        while (err == DI_OK && r->told[i].said[kind] < least) {
            if (clock_mono_us() >= deadline)
                return fail_step(r, i, what);
            err = experiment_listen(r->lab, run_on_report, r);
            if (err == DI_OK)
                err = repeat_orders(r, least);
            show(r, false);
        }
    }
    return err;
}

enum di_err run_wait_rs(struct run *r, enum experiment_event_kind kind, const char *what)
{
    return wait_for(r, RS, 1, kind, 1, what);
}

enum di_err run_wait_peers(struct run *r, enum experiment_event_kind kind, uint64_t least,
                           const char *what)
{
    return wait_for(r, 0, run_peers(r), kind, least, what);
}
