/*
 * Carries out one run: starts the RS and the peers, lets them find each other and download in rounds,
 * checks the files, and ends the processes. Each step gives orders and waits until the children's
 * events say that they are done. Runs in the lab's thread.
 */
#include "run.h"

#include "record.h"
#include "tasks.h"

#include "p2pdi/common/base/minmax.h"

#include <stdio.h>
#include <stdlib.h>

/* Gives a peer its order for the next step, and keeps the order for a repeat. */
static enum di_err order_peer(struct run *r, size_t i, struct experiment_message m)
{
    struct child_state *t = &r->told[i];

    t->order = m;
    t->repeat_us = 0;
    t->failed_us = 0;
    return run_order(r, t->computer, &m);
}

static enum di_err order_all(struct run *r, const struct experiment_message *m)
{
    for (size_t c = 1; c < r->lab->out->computers; c++)
        leader_server_order(r->lab->leader_server, c, m);
    return run_order(r, 0, m);
}

/* Starts the registration server. With guests it runs in this process, to share the leader's port. */
static enum di_err start_rs(struct run *r)
{
    struct local_peers *s = &r->lab->station;

    if (s->is_spread)
        return leader_server_start_rs(r->lab->leader_server, s->run_dir, &r->told[RS].addr.port,
                                      r->why);

    const enum di_err err = local_peers_start_rs(s, r->why);

    return err == DI_OK ? run_wait_rs(r, EXPERIMENT_EV_LISTENING, "starting") : err;
}

/* Starts the RS and the peers, and waits until they listen. */
static enum di_err start(struct run *r)
{
    struct experiment_runner *lab = r->lab;
    enum di_err err =
        order_all(r, &(struct experiment_message){
                         EXPERIMENT_MSG_TASK, .n = {r->task, lab->up_bps, lab->run, lab->runs}});

    if (err == DI_OK)
        err = start_rs(r);
    for (size_t i = 0; i < run_peers(r) && err == DI_OK; i++)
        err = run_order(r, r->told[i].computer,
                        &(struct experiment_message){EXPERIMENT_MSG_START,
                                                     {i, r->told[RS].addr.port},
                                                     EXPERIMENT_MSG_SAME_PORT});
    return err == DI_OK ? run_wait_peers(r, EXPERIMENT_EV_LISTENING, 1, "starting") : err;
}

/*
 * Has each computer connect to the first peer of each other one, unless both have tunnels. Only failures
 * are reported.
 */
static enum di_err check_reachability(struct run *r)
{
    size_t computers = r->lab->out->computers;
    enum di_err err = DI_OK;

    for (size_t from = 0; from < computers; from++) {
        for (size_t to = 0; to < computers && err == DI_OK; to++) {
            char where[ADDR_TEXT_SIZE];

            addr_format(run_address(r, from, to), where);
            if (to != from && !(r->told[from].has_tunnels && r->told[to].has_tunnels))
                err = run_order(r, from,
                                &(struct experiment_message){EXPERIMENT_MSG_REACH, {to}, where});
        }
    }
    return err;
}

static enum di_err step(struct run *r, enum experiment_message_kind kind,
                        enum experiment_event_kind answer, uint64_t least, const char *what)
{
    enum di_err err = DI_OK;

    for (size_t i = 0; i < run_peers(r) && err == DI_OK; i++) {
        r->told[i].missed = MISSED_ALL;
        err = order_peer(r, i, (struct experiment_message){kind, .n = {i}});
    }
    return err == DI_OK ? run_wait_peers(r, answer, least, what) : err;
}

static enum di_err list_peers(struct run *r)
{
    for (size_t i = 0; i < run_peers(r); i++)
        r->told[i].said[EXPERIMENT_EV_PEERS] = 0;
    return step(r, EXPERIMENT_MSG_PQUERY, EXPERIMENT_EV_PEERS, run_peers(r) - 1,
                "requesting the peer list");
}

/* Waits until every peer has registered, and knows all peers and all their documents. */
static enum di_err meet(struct run *r)
{
    enum di_err err = step(r, EXPERIMENT_MSG_REGISTER, EXPERIMENT_EV_REGISTERED, 1, "registering");

    if (err == DI_OK)
        err = list_peers(r);
    if (err == DI_OK)
        err = check_reachability(r);
    if (err == DI_OK)
        err = step(r, EXPERIMENT_MSG_RFCQUERY, EXPERIMENT_EV_INDEX, r->lab->docs.count,
                   "requesting the indexes");
    /* A second peer list shows which peers each peer has reached through a tunnel. */
    return err == DI_OK && r->lab->station.is_spread ? list_peers(r) : err;
}

static enum di_err begin_round(struct run *r, size_t round)
{
    enum di_err err = DI_OK;

    for (size_t i = 0; i < run_peers(r) && err == DI_OK; i++) {
        struct child_state *t = &r->told[i];
        struct task_plan_get get;
        bool asks = task_plan_get(r->task, round, i, run_peers(r), &get);

        /* A peer that asks for nothing is complete at once. */
        t->said[EXPERIMENT_EV_COMPLETE] = asks ? 0 : 1;
        t->missed = 0;
        if (!asks)
            continue;
        if (get.from != TASK_PLAN_ANYONE)
            addr_format(run_address(r, i, get.from), t->holder);
        t->files_due +=
            get.only_group == TASK_PLAN_ALL_BUT_OWN ? r->lab->cfg.files : r->lab->docs.group_size;
        err = order_peer(r, i,
                         (struct experiment_message){EXPERIMENT_MSG_GET, {i, round}, t->holder});
    }
    return err;
}

static enum di_err download(struct run *r)
{
    r->start_us = clock_mono_us();

    enum di_err err = order_all(r, &(struct experiment_message){.kind = EXPERIMENT_MSG_GO});

    for (size_t round = 0; round < task_plan_rounds(r->task, run_peers(r)) && err == DI_OK;
         round++) {
        err = begin_round(r, round);
        if (err == DI_OK)
            err = run_wait_peers(r, EXPERIMENT_EV_COMPLETE, 1, "downloading");
    }
    return err;
}

static int by_arrival(const void *a, const void *b)
{
    const struct experiment_file *x = a, *y = b;

    if (x->verified_us == y->verified_us)
        return 0;
    return x->verified_us < y->verified_us ? -1 : 1;
}

/*
 * Converts times from each child's clock to times since its computer's start signal, and sorts the
 * files.
 */
static void settle_times(struct run *r)
{
    for (size_t i = 0; i < run_peers(r); i++) {
        struct child_state *t = &r->told[i];
        struct experiment_peer *peer = &r->out->peer[i];
        int64_t offset = t->clock_offset_us - r->started_us[t->computer];

        if (peer->count == 0)
            continue;
        for (size_t k = 0; k < peer->count; k++) {
            struct experiment_file *f = &peer->files[k];

            /* Events are written a little late, so the arrival is capped at the time of publication. */
            f->verified_us = DI_MIN(f->verified_us, f->published_us) + offset;
            f->published_us += offset;
        }
        qsort(peer->files, peer->count, sizeof(*peer->files), by_arrival);
        /* An interrupted peer has not said that it is complete. */
        peer->elapsed_us = t->last_complete_t_us + offset;
        for (size_t k = 0; k < peer->count; k++)
            if (peer->files[k].published_us > peer->elapsed_us)
                peer->elapsed_us = peer->files[k].published_us;
    }
}

/* Fails unless the peer has reported each of its documents once. */
static enum di_err check_reports(struct run *r, size_t i)
{
    const struct experiment_peer *peer = &r->out->peer[i];
    size_t want = task_plan_downloads(r->task, i) ? r->lab->cfg.files : 0;

    if (peer->count != want)
        return experiment_fail(r->why, DI_PROTOCOL,
                               "%s reported %zu completed downloads instead of %zu",
                               r->told[i].name, peer->count, want);
    for (size_t k = 0; k < peer->count; k++) {
        for (size_t other = 0; other < k; other++) {
            if (peer->files[other].rfc == peer->files[k].rfc)
                return experiment_fail(r->why, DI_PROTOCOL, "%s reported downloading RFC %u twice",
                                       r->told[i].name, peer->files[k].rfc);
        }
    }
    return DI_OK;
}

static enum di_err check(struct run *r)
{
    for (size_t i = 0; i < run_peers(r); i++) {
        if (check_reports(r, i) != DI_OK) {
            r->lab->culprit = r->told[i].computer;
            return DI_PROTOCOL;
        }
    }
    return step(r, EXPERIMENT_MSG_CHECK, EXPERIMENT_EV_CHECKED, 1, "checking the files");
}

static enum di_err end(struct run *r)
{
    for (size_t i = 0; i < run_peers(r); i++)
        r->told[i].may_end = true;

    const enum di_err err = step(r, EXPERIMENT_MSG_END, EXPERIMENT_EV_END, 1, "shutting down");

    if (err != DI_OK || r->lab->station.is_spread)
        return err;
    r->told[RS].may_end = true;
    local_peers_end_rs(&r->lab->station);
    return run_wait_rs(r, EXPERIMENT_EV_END, "shutting down");
}

static enum di_err go(struct run *r)
{
    enum di_err err = start(r);

    if (err == DI_OK)
        err = meet(r);
    if (err != DI_OK)
        return err;
    run_enter_phase(r, EXPERIMENT_RUNNING);
    err = download(r);
    settle_times(r);
    if (err == DI_CANCELLED || r->lab->culprit != 0)
        r->out->interrupted_us = clock_mono_us() - r->start_us;
    if (err != DI_OK)
        return err;
    run_enter_phase(r, EXPERIMENT_CHECKING);
    err = check(r);
    r->lab->is_run_checked = err == DI_OK;
    if (err == DI_OK && r->lab->cfg.records && r->lab->out->recording == NULL)
        err = record_messages(r);
    return err == DI_OK ? end(r) : err;
}

static enum di_err go_by_hand(struct run *r)
{
    enum di_err err = start(r);

    if (err == DI_OK)
        err = step(r, EXPERIMENT_MSG_REGISTER, EXPERIMENT_EV_REGISTERED, 1, "registering");
    if (err != DI_OK)
        return err;
    return local_peers_host_user(&r->lab->station, r->told[RS].addr.port, r->lab->cfg.interrupt_fd,
                                 r->why);
}

static void name_child(struct run *r, size_t i)
{
    const struct experiment *e = r->lab->out;
    struct child_state *t = &r->told[i];

    t->computer = i == RS ? 0 : experiment_peer_computer(e, i);
    if (i == RS)
        snprintf(t->name, sizeof(t->name), "the registration server");
    else if (e->computers == 0)
        snprintf(t->name, sizeof(t->name), "P%zu", i);
    else
        snprintf(t->name, sizeof(t->name), "P%zu on %s", i, e->computer[t->computer].name);
}

enum di_err run_task(struct experiment_runner *lab, enum experiment_task task,
                     struct experiment_run *out, char why[DI_LONG_WHY_SIZE])
{
    struct run *r = calloc(1, sizeof(*r));
    enum di_err err = DI_OK;

    if (r == NULL)
        return DI_NOMEM;
    r->lab = lab;
    r->task = task;
    r->out = out;
    r->why = why;
    r->deadline_us = clock_mono_us() + lab->timeout_s * CLOCK_US_PER_S;
    r->progress = (struct experiment_progress){.task = task,
                                               .run = lab->run,
                                               .runs = lab->runs,
                                               .min_duration_us = lab->least_us,
                                               .peers = lab->cfg.peers,
                                               .files = lab->cfg.files,
                                               .up_bps = lab->up_bps};
    out->task = task;
    lab->station.report = run_on_report;
    lab->station.arg = r;
    for (size_t i = 0; i < CHILDREN; i++) {
        name_child(r, i);
        r->told[i].clock_offset_us = INT64_MAX;
    }
    for (size_t i = 0; i < lab->cfg.peers && err == DI_OK; i++) {
        if (lab->out->computers > 0)
            r->progress.peer[i].computer = lab->out->computer[r->told[i].computer].name;
        r->progress.peer[i].is_downloader = task_plan_downloads(task, i);
        r->told[i].start_t_us = calloc(lab->docs.count, sizeof(*r->told[i].start_t_us));
        out->peer[i].files = calloc(lab->cfg.files, sizeof(*out->peer[i].files));
        if (r->told[i].start_t_us == NULL || out->peer[i].files == NULL)
            err = DI_NOMEM;
    }
    if (err == DI_OK) {
        run_enter_phase(r, EXPERIMENT_PREPARING);
        err = lab->is_by_hand ? go_by_hand(r) : go(r);
    }
    leader_server_order_all(lab->leader_server,
                            &(struct experiment_message){.kind = EXPERIMENT_MSG_RESET});
    leader_server_stop_rs(lab->leader_server);
    local_peers_reset(&lab->station);
    for (size_t i = 0; i < CHILDREN; i++)
        free(r->told[i].start_t_us);
    free(r);
    return err;
}
