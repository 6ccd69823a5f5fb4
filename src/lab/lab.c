/* The experiment as a whole: checks the configuration, runs task after task, cleans up. */
#include "p2pdi/lab/lab.h"

#include "documents.h"
#include "run.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/version.h"

#include <errno.h> /* also program_invocation_name */
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#define PEERS_DEFAULT 6
#define FILES_EACH 10 /* that one peer gets from one other */
#define TIMEOUT_S_DEFAULT 600
#define DEMO_FILES_EACH 20
#define DEMO_CENTRALISED_S 8

void lab_config_init(struct lab_config *cfg)
{
    *cfg = (struct lab_config){.tasks = EXPERIMENT_ALL, .seed = 1, .interrupt_fd = -1};
}

void lab_config_init_demo(struct lab_config *cfg)
{
    lab_config_init(cfg);
    cfg->tasks = EXPERIMENT_BIT(EXPERIMENT_CENTRALISED) | EXPERIMENT_BIT(EXPERIMENT_BEST) |
                 EXPERIMENT_BIT(EXPERIMENT_SWARM);
    cfg->files = (size_t)DEMO_FILES_EACH * (PEERS_DEFAULT - 1);
    cfg->centralised_s = DEMO_CENTRALISED_S;
}

/* The path of this program, or without /proc the name by which it was called. */
static const char *own_program(void)
{
    static const char exe[] = "/proc/self/exe";
    return access(exe, X_OK) == 0 ? exe : program_invocation_name;
}

/* Fills in defaults, and refuses impossible settings. */
static enum di_err settle(const struct lab_config *given, struct lab_config *cfg, char why[512])
{
    *cfg = *given;
    if (cfg->peers == 0)
        cfg->peers = PEERS_DEFAULT;
    if (cfg->timeout_s <= 0)
        cfg->timeout_s = TIMEOUT_S_DEFAULT;
    if (cfg->program == NULL)
        cfg->program = own_program();
    if ((cfg->tasks & EXPERIMENT_ALL) == 0) {
        snprintf(why, 512, "no task to run");
        return DI_INVALID;
    }
    if (cfg->peers < 2 || cfg->peers > EXPERIMENT_PEERS_MAX) {
        snprintf(why, 512, "%zu peers are not possible: take 2 to %d", cfg->peers,
                 EXPERIMENT_PEERS_MAX);
        return DI_INVALID;
    }

    size_t others = cfg->peers - 1;

    if (cfg->files == 0)
        cfg->files = FILES_EACH * others;
    if (cfg->files % others != 0 || cfg->files > 1000000) {
        snprintf(why, 512,
                 "%zu files cannot come in equal shares from %zu other peers: take a multiple of "
                 "%zu, such as %zu",
                 cfg->files, others, others, FILES_EACH * others);
        return DI_INVALID;
    }
    return DI_OK;
}

/* Makes a directory of our own below $TMPDIR, else /tmp. */
static enum di_err make_directory(char path[512])
{
    const char *base = getenv("TMPDIR");
    int n =
        snprintf(path, 512, "%s/p2pdi-lab-XXXXXX", base != NULL && base[0] == '/' ? base : "/tmp");

    if (n >= 512)
        return DI_INVALID;
    return mkdtemp(path) == NULL ? di_err_from_errno(errno) : DI_OK;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *where)
{
    (void)st;
    (void)type;
    (void)where;
    remove(path);
    return 0;
}

/* Removes a directory and all below it, following no links; leaves what it cannot remove. */
static void remove_directory(const char *path)
{
    nftw(path, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
}

/* "Linux 6.1.0 x86_64, 2 CPUs (Intel ...)" */
static void describe_machine(char *out, size_t size)
{
    struct utsname u = {0};
    FILE *f = fopen("/proc/cpuinfo", "re");
    char line[300], model[100] = "", whole[400];

    while (f != NULL && model[0] == '\0' && fgets(line, sizeof(line), f) != NULL) {
        struct slice value;

        line[strcspn(line, "\n")] = '\0';
        if (slice_equal(slice_trim(slice_split(slice_of(line), ':', &value)), SLICE("model name")))
            text_clean(model, sizeof(model), slice_trim(value));
    }
    if (f != NULL)
        fclose(f);
    uname(&u);
    snprintf(whole, sizeof(whole), "%s %s %s, %ld CPUs%s%s", u.sysname, u.release, u.machine,
             sysconf(_SC_NPROCESSORS_ONLN), model[0] == '\0' ? "" : ": ", model);
    text_clean(out, size, slice_of(whole));
}

/* What each peer may send a second: as given, or so much that P0 serves all in the given time. */
static uint64_t up_limit(const struct lab *lab)
{
    uint64_t others = lab->cfg.peers - 1;

    if (lab->cfg.up_bps != 0 || lab->cfg.centralised_s <= 0)
        return lab->cfg.up_bps;
    /* Each of them takes all but one share. */
    return 1 +
           lab->docs.bytes * others / lab->cfg.peers * others / (uint64_t)lab->cfg.centralised_s;
}

/*
 * Twice the time that limited links need for the slowest task, in which one holder after the other
 * sends its share to all others. It is added to the time limit, so that a low rate is no reason to
 * give up.
 */
static int64_t links_s(const struct lab *lab)
{
    if (lab->up_bps == 0)
        return 0;
    return (int64_t)(2 * lab->docs.bytes * (lab->cfg.peers - 1) / lab->up_bps);
}

static enum di_err run_all(struct lab *lab, struct experiment *out, char why[512])
{
    enum di_err err = DI_OK;

    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++)
        lab->runs += (lab->cfg.tasks & EXPERIMENT_BIT(t)) != 0;
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS && err == DI_OK; t++) {
        if ((lab->cfg.tasks & EXPERIMENT_BIT(t)) == 0)
            continue;
        struct experiment_run *run = calloc(1, sizeof(*run));
        if (run == NULL)
            return DI_NOMEM;
        lab->run++;
        snprintf(lab->run_dir, sizeof(lab->run_dir), "%s/%s", lab->dir, experiment_task_name(t));
        err = run_task(lab, t, run, why);
        remove_directory(lab->run_dir);
        if (err == DI_OK)
            out->runs[t] = run;
        else if (run->interrupted_us > 0)
            out->interrupted = run;
        else
            experiment_run_free(run);
    }
    return err;
}

enum di_err lab_experiment(const struct lab_config *cfg, struct experiment *out, char why[512])
{
    struct lab lab = {0};
    enum di_err err;

    *out = (struct experiment){0};
    why[0] = '\0';
    err = settle(cfg, &lab.cfg, why);
    if (err != DI_OK)
        return err;
    err = make_directory(lab.dir);
    if (err != DI_OK) {
        snprintf(why, 512, "cannot make a temporary directory: %s; set TMPDIR", di_err_text(err));
        return err;
    }
    err = documents_open(&lab.docs, &lab.cfg, lab.dir, why);
    if (err != DI_OK)
        goto out;

    lab.up_bps = up_limit(&lab);
    lab.cfg.timeout_s += links_s(&lab);
    out->up_bps = lab.up_bps;
    out->peers = lab.cfg.peers;
    out->files = lab.cfg.files;
    out->seed = lab.cfg.seed;
    out->started_s = clock_wall_s();
    snprintf(out->version, sizeof(out->version), "%s", p2pdi_version());
    snprintf(out->documents, sizeof(out->documents), "%s", lab.docs.text);
    describe_machine(out->machine, sizeof(out->machine));
    err = run_all(&lab, out, why);
out:
    documents_close(&lab.docs);
    remove_directory(lab.dir);
    return err;
}
