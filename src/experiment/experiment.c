/* The experiment as a whole: checks the configuration, runs task after task, cleans up. */
#include "p2pdi/experiment/experiment.h"

#include "bound.h"
#include "forecast.h"
#include "links.h"
#include "run.h"
#include "workspace.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/base/version.h"
#include "p2pdi/common/system/host.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PEERS_DEFAULT 6
#define FILES_EACH 10 /* by default, each peer downloads this many files from each other peer */
#define DEMO_FILES_EACH 20
#define DEMO_CENTRALISED_S 8
#define BY_HAND_S 25 /* in `demo --try`, a peer needs this long to send its documents */

void experiment_config_init(struct experiment_config *cfg)
{
    *cfg = (struct experiment_config){.tasks = EXPERIMENT_ALL, .seed = 1, .interrupt_fd = -1};
}

void experiment_config_init_demo(struct experiment_config *cfg)
{
    experiment_config_init(cfg);
    cfg->tasks = EXPERIMENT_BIT(EXPERIMENT_CENTRALISED) | EXPERIMENT_BIT(EXPERIMENT_BEST) |
                 EXPERIMENT_BIT(EXPERIMENT_SWARM);
    cfg->files = (size_t)DEMO_FILES_EACH * (PEERS_DEFAULT - 1);
    cfg->may_reduce_files = true;
    cfg->centralised_s = DEMO_CENTRALISED_S;
}

/* Returns the most files, up to cfg->files, for which the documents make equal shares. */
static size_t reduced_files(const struct experiment_config *cfg)
{
    size_t share = cfg->files / (cfg->peers - 1);

    if (cfg->rfcs != NULL)
        share = DI_MIN(share, documents_count(cfg->rfcs) / cfg->peers);
    return DI_MAX(share, (size_t)1) * (cfg->peers - 1);
}

/* Fills in defaults, and refuses impossible settings. */
static enum di_err complete_config(const struct experiment_config *given,
                                   struct experiment_config *cfg, char why[DI_LONG_WHY_SIZE])
{
    *cfg = *given;
    if (cfg->peers == 0)
        cfg->peers = DI_MAX(cfg->machines, (size_t)PEERS_DEFAULT);
    if (cfg->repeat == 0)
        cfg->repeat = 1;
    if (cfg->timeout_s <= 0)
        cfg->timeout_s = timeout_scaled(WAIT_LAB_RUN) / CLOCK_US_PER_S;
    if (cfg->program == NULL)
        cfg->program = host_program_path();
    if ((cfg->tasks & EXPERIMENT_ALL) == 0)
        return experiment_fail(why, DI_INVALID, "no tasks to run");
    if (cfg->rfcs != NULL && cfg->size_bytes != 0)
        return experiment_fail(
            why, DI_INVALID,
            "--size applies only to generated documents and cannot be combined with --rfcs");
    if (cfg->repeat > EXPERIMENT_REPEAT_MAX)
        return experiment_fail(why, DI_INVALID, "a task can be repeated at most %d times",
                               EXPERIMENT_REPEAT_MAX);
    if (cfg->machines > EXPERIMENT_COMPUTERS_MAX)
        return experiment_fail(why, DI_INVALID, "at most %d other computers can join an experiment",
                               EXPERIMENT_COMPUTERS_MAX - 1);
    if (cfg->machines > cfg->peers)
        return experiment_fail(why, DI_INVALID,
                               "too few peers: each of the %zu computers needs at least one",
                               cfg->machines);
    if (cfg->peers < 2 || cfg->peers > EXPERIMENT_PEERS_MAX)
        return experiment_fail(why, DI_INVALID,
                               "invalid number of peers (%zu): specify between 2 and %d",
                               cfg->peers, EXPERIMENT_PEERS_MAX);

    size_t others = cfg->peers - 1;

    if (cfg->may_reduce_files)
        cfg->files = reduced_files(cfg);
    /* A large class uses about as many documents in all as six peers do, or a run would take minutes. */
    if (cfg->files == 0 && cfg->machines > PEERS_DEFAULT)
        cfg->files = ((size_t)FILES_EACH * PEERS_DEFAULT + others) / cfg->peers * others;
    if (cfg->files == 0)
        cfg->files = FILES_EACH * others;
    if (cfg->files % others != 0 || cfg->files > EXPERIMENT_FILES_MAX)
        return experiment_fail(
            why, DI_INVALID,
            "%zu files cannot be split evenly among %zu other peers: use a multiple of "
            "%zu, such as %zu",
            cfg->files, others, others, FILES_EACH * others);
    return DI_OK;
}

/*
 * Returns each peer's upload limit: cfg.up_bps, or the rate at which P0 serves all in
 * cfg.centralised_s.
 */
static uint64_t up_limit(const struct experiment_runner *lab)
{
    uint64_t others = lab->cfg.peers - 1;

    if (lab->cfg.up_bps != 0 || lab->cfg.centralised_s <= 0)
        return lab->cfg.up_bps;
    /* Each peer other than P0 downloads all shares of the documents but one. */
    return 1 +
           lab->docs.bytes * others / lab->cfg.peers * others / (uint64_t)lab->cfg.centralised_s;
}

/*
 * Returns twice the time that limited links need for the slowest task, in which one holder after the
 * other sends its share to all others. It is added to the time limit, so that a low rate is no reason
 * to give up.
 */
static int64_t links_s(const struct experiment_runner *lab)
{
    uint64_t slowest = lab->up_bps;

    for (size_t c = 0; c < lab->out->computers; c++) {
        uint64_t bps = lab->out->computer[c].up_bps;

        if (slowest == 0 || bps < slowest)
            slowest = bps;
    }
    return slowest == 0 ? 0 : (int64_t)(2 * lab->docs.bytes * (lab->cfg.peers - 1) / slowest);
}

static int by_time(const void *a, const void *b)
{
    int64_t x = experiment_run_us(*(struct experiment_run *const *)a);
    int64_t y = experiment_run_us(*(struct experiment_run *const *)b);

    if (x == y)
        return 0;
    return x < y ? -1 : 1;
}

/* Returns the run with the median time, and frees the others. NULL if there is none. */
static struct experiment_run *take_median(struct experiment_run **runs, size_t count)
{
    if (count == 0)
        return NULL;
    qsort(runs, count, sizeof(struct experiment_run *), by_time);
    for (size_t i = 0; i < count; i++) {
        if (i != (count - 1) / 2)
            experiment_run_free(runs[i]);
    }
    return runs[(count - 1) / 2];
}

/* Runs a task, and adds it to runs if its files were downloaded and checked. */
static enum di_err run_once(struct experiment_runner *lab, enum experiment_task t,
                            struct experiment_run **runs, char why[DI_LONG_WHY_SIZE])
{
    struct experiment *e = lab->out;
    struct experiment_run *run = calloc(1, sizeof(*run));

    if (run == NULL)
        return DI_NOMEM;
    lab->run++;
    lab->is_run_checked = false;

    enum di_err err = run_task(lab, t, run, why);

    if (lab->is_run_checked) {
        bound_set(e, run, lab->docs.bytes);
        e->repeat_us[t][e->repeats[t]] = experiment_run_us(run);
        runs[e->repeats[t]++] = run;
    } else if (run->interrupted_us > 0) {
        e->interrupted = run;
    } else {
        experiment_run_free(run);
    }
    return err;
}

/*
 * Runs all repeats. The tasks take turns, so that a busy minute of the network does not hit just one
 * task.
 */
static enum di_err run_all(struct experiment_runner *lab, char why[DI_LONG_WHY_SIZE])
{
    struct experiment_run *runs[EXPERIMENT_TASKS][EXPERIMENT_REPEAT_MAX];
    enum di_err err = DI_OK;

    lab->timeout_s = lab->cfg.timeout_s + links_s(lab);
    lab->run = lab->runs = 0;
    lab->least_us = 0;
    if (lab->out->computers > 0)
        lab->least_us = forecast_us(&lab->cfg, &lab->docs, lab->out);
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++)
        if ((lab->cfg.tasks & EXPERIMENT_BIT(t)) != 0)
            lab->runs += lab->cfg.repeat;
    for (size_t i = 0; i < lab->cfg.repeat; i++) {
        for (enum experiment_task t = 0; t < EXPERIMENT_TASKS && err == DI_OK; t++) {
            if ((lab->cfg.tasks & EXPERIMENT_BIT(t)) != 0)
                err = run_once(lab, t, runs[t], why);
        }
    }
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++)
        lab->out->runs[t] = take_median(runs[t], lab->out->repeats[t]);
    return err;
}

/* Records the computers that take part: this one, and the connected guests. */
static void seat_computers(struct experiment_runner *lab)
{
    struct experiment *e = lab->out;
    struct local_peers *s = &lab->station;

    workspace_describe(&e->computer[0]);
    snprintf(e->machine, sizeof(e->machine), "%s", e->computer[0].machine);
    s->own = addr_ipv4(127, 0, 0, 1, 0);

    size_t guests = 0;

    if (lab->leader_server != NULL)
        guests = leader_server_begin(lab->leader_server, &e->computer[1], &s->own);
    s->leader = s->own;
    /* Behind a port forwarder on this computer, even distant guests connect to a loopback address. */
    if (guests > 0 && addr_is_loopback(&s->own) && !addr_is_loopback(&lab->cfg.listen))
        s->own = (struct addr){0};
    s->is_spread = guests > 0;
    e->computers = guests == 0 ? 0 : 1 + guests;
}

/* Are the documents generated, and do all guests take a new list of them? */
static bool may_resize(const struct experiment_runner *lab)
{
    for (size_t c = 1; c < lab->out->computers; c++) {
        if (!leader_server_repeats(lab->leader_server, c))
            return false;
    }
    return lab->cfg.rfcs == NULL;
}

enum di_err experiment_execute(struct experiment_runner *lab, struct experiment *out,
                               char why[DI_LONG_WHY_SIZE])
{
    enum di_err err = DI_OK;

    *out = (struct experiment){.up_bps = lab->up_bps,
                               .peers = lab->cfg.peers,
                               .files = lab->cfg.files,
                               .seed = lab->cfg.seed,
                               .started_s = clock_wall_s()};
    snprintf(out->version, sizeof(out->version), "%s", p2pdi_version());
    snprintf(out->documents, sizeof(out->documents), "%s", lab->docs.text);
    why[0] = '\0';
    lab->out = out;
    lab->culprit = 0;
    seat_computers(lab);
    if (out->computers > 0) {
        struct experiment_progress measuring = {.phase = EXPERIMENT_MEASURING};

        if (lab->cfg.on_progress != NULL)
            lab->cfg.on_progress(lab->cfg.arg, &measuring);
        err = links_measure(lab, why);
        leader_server_order_all(lab->leader_server,
                                &(struct experiment_message){.kind = EXPERIMENT_MSG_RESET});
    }
    if (err == DI_OK)
        err = run_all(lab, why);
    out->lost_computer = lab->culprit;
    if (err == DI_CANCELLED)
        snprintf(out->failure, sizeof(out->failure), "it was interrupted by the user");
    else if (err != DI_OK)
        snprintf(out->failure, sizeof(out->failure), "%s", why[0] != '\0' ? why : di_err_text(err));
    if (lab->leader_server == NULL)
        return err;
    if (err == DI_OK && bound_suggests_channel(out))
        out->shares_channel = links_share_channel(lab);
    forecast_repeats(&lab->cfg, &lab->docs, may_resize(lab), out);
    leader_server_end(lab->leader_server, out->lost_computer, why);
    return err;
}

enum di_err experiment_hand_over(struct experiment_runner *lab, char why[DI_LONG_WHY_SIZE])
{
    struct experiment alone = {0};
    struct experiment_run *run = calloc(1, sizeof(*run));

    if (run == NULL)
        return DI_NOMEM;
    why[0] = '\0';
    lab->out = &alone;
    lab->is_by_hand = true;
    lab->up_bps = 1000 + lab->docs.bytes / lab->cfg.peers / BY_HAND_S;
    lab->timeout_s = lab->cfg.timeout_s;
    lab->cfg.peers--;
    seat_computers(lab);

    enum di_err err = run_task(lab, EXPERIMENT_BEST, run, why);

    lab->out = NULL;
    experiment_run_free(run);
    return err;
}

enum di_err experiment_open(const struct experiment_config *cfg, struct experiment_runner **out,
                            bool *tmpdir_failed, char why[DI_LONG_WHY_SIZE])
{
    struct experiment_runner *lab = calloc(1, sizeof(*lab));

    *out = NULL;
    *tmpdir_failed = false;
    why[0] = '\0';
    if (lab == NULL)
        return DI_NOMEM;

    enum di_err err = complete_config(cfg, &lab->cfg, why);

    if (err == DI_OK) {
        err = workspace_make(lab->dir, why);
        *tmpdir_failed = err != DI_OK;
    }
    if (err == DI_OK)
        err = documents_open(&lab->docs, &lab->cfg, lab->dir, why);
    if (err == DI_OK && lab->cfg.machines > 1)
        err = leader_server_open(&lab->cfg, &lab->docs, &lab->leader_server, why);
    if (err != DI_OK) {
        experiment_close(lab, "");
        return err;
    }
    lab->up_bps = up_limit(lab);
    local_peers_init(&lab->station);
    lab->station.program = lab->cfg.program;
    lab->station.dir = lab->dir;
    lab->station.docs = &lab->docs;
    lab->station.peers = lab->cfg.peers;
    *out = lab;
    return DI_OK;
}

void experiment_close(struct experiment_runner *lab, const char *trouble)
{
    if (lab == NULL)
        return;
    leader_server_close(lab->leader_server, trouble);
    documents_close(&lab->docs);
    if (lab->dir[0] != '\0')
        workspace_remove(lab->dir);
    free(lab);
}

void experiment_observe(struct experiment_runner *lab, int interrupt_fd,
                        experiment_progress_fn *on_progress, void *arg)
{
    lab->cfg.interrupt_fd = interrupt_fd;
    lab->cfg.on_progress = on_progress;
    lab->cfg.arg = arg;
}

enum di_err experiment_make_fair(struct experiment_runner *lab, const struct experiment *e,
                                 char why[DI_LONG_WHY_SIZE])
{
    lab->up_bps = experiment_fair_up_bps(e);
    if (e->fair_repeat.size_bytes == 0)
        return DI_OK;
    lab->cfg.size_bytes = e->fair_repeat.size_bytes;
    return documents_regenerate(&lab->docs, &lab->cfg, why);
}

const char *experiment_invitation(const struct experiment_runner *lab)
{
    return leader_server_invitation(lab->leader_server);
}

size_t experiment_guests(struct experiment_runner *lab, struct experiment_computer *out)
{
    return leader_server_guests(lab->leader_server, out);
}

void experiment_announce(struct experiment_runner *lab, struct slice text)
{
    char line[512];

    while (text.p != NULL && text.n > 0) {
        text_clean(line, sizeof(line), slice_split(text, '\n', &text));
        leader_server_order_all(lab->leader_server,
                                &(struct experiment_message){EXPERIMENT_MSG_RESULT, .text = line});
    }
}
