/*
 * The loop of a run: reads the children's events, notices when a child ends or fails, and reports
 * progress. Runs in the lab's thread.
 */
#include "watch.h"

#include "p2pdi/common/base/clock.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>

#define TICK_MS 50
#define PROGRESS_US (33 * CLOCK_US_PER_MS)
#define INTERRUPT ((size_t)2 * CHILDREN) /* the descriptor behind those of the children */

size_t run_peers(const struct run *r)
{
    return r->lab->cfg.peers;
}

/* ---- progress -------------------------------------------------------------------------------- */

static void show(struct run *r, bool now)
{
    const struct lab_config *cfg = &r->lab->cfg;
    int64_t at = clock_mono_us();

    if (cfg->on_progress == NULL || (!now && (!r->changed || at - r->shown_us < PROGRESS_US)))
        return;
    r->changed = false;
    r->shown_us = at;
    r->progress.elapsed_us = r->start_us == 0 ? 0 : at - r->start_us;
    cfg->on_progress(cfg->arg, &r->progress);
}

void run_enter_phase(struct run *r, enum experiment_phase phase)
{
    r->progress.phase = phase;
    show(r, true);
}

/* ---- what children say ----------------------------------------------------------------------- */

static enum di_err on_done(struct run *r, size_t i, const struct lab_event *ev)
{
    struct experiment_peer *peer = &r->out->peer[i];
    const struct lab_document *doc = documents_find(&r->lab->docs, ev->rfc);
    size_t holder = 0;

    while (holder < run_peers(r) && !addr_equal(&r->told[holder].addr, &ev->addr))
        holder++;
    if (doc == NULL || holder == run_peers(r) || peer->count == r->lab->cfg.files) {
        snprintf(r->why, 512, "P%zu says it has RFC %u, which it was not asked to get%s", i,
                 ev->rfc, holder == run_peers(r) ? " or not from there" : "");
        return DI_PROTOCOL;
    }
    if (!sha256_equal(&ev->sha256, &doc->sha256)) {
        snprintf(r->why, 512, "P%zu took RFC %u from P%zu with a wrong SHA-256", i, ev->rfc,
                 holder);
        return DI_MISMATCH;
    }
    int64_t start_t_us = r->told[i].start_t_us[doc - r->lab->docs.list];

    /* On the peer's own clock: see run.c, settle_times. */
    peer->files[peer->count++] =
        (struct experiment_file){.rfc = ev->rfc,
                                 .holder = (uint32_t)holder,
                                 .bytes = ev->bytes,
                                 .wire_bytes = ev->wire_bytes,
                                 .us = ev->us,
                                 .at_us = start_t_us == 0 ? ev->t_us : start_t_us + ev->us,
                                 .published_us = ev->t_us};
    r->progress.peer[i].done = peer->count;
    r->progress.peer[i].bytes += ev->bytes;
    r->progress.peer[holder].sent += ev->bytes;
    return DI_OK;
}

static enum di_err on_event(struct run *r, size_t i, const struct lab_event *ev)
{
    struct told *t = &r->told[i];
    const struct lab_document *doc;
    int64_t offset = clock_mono_us() - ev->t_us;

    if (offset < t->clock_offset_us)
        t->clock_offset_us = offset;
    r->changed = true;
    switch (ev->kind) {
    case LAB_EV_LISTENING:
        t->addr = ev->addr;
        break;
    case LAB_EV_REGISTERED:
        r->progress.registered += t->said[LAB_EV_REGISTERED] == 0;
        break;
    case LAB_EV_START:
        doc = documents_find(&r->lab->docs, ev->rfc);
        /* If a holder fails, a second one follows. */
        if (i != RS && doc != NULL && t->start_t_us[doc - r->lab->docs.list] == 0)
            t->start_t_us[doc - r->lab->docs.list] = ev->t_us;
        break;
    case LAB_EV_DONE:
        return i == RS ? DI_OK : on_done(r, i, ev);
    case LAB_EV_COMPLETE:
        t->last_complete_t_us = ev->t_us;
        break;
    case LAB_EV_FAILED:
        snprintf(r->why, 512, "%s could not get %s", t->name, ev->text);
        return DI_PROTOCOL;
    case LAB_EV_ERROR:
        snprintf(t->complaint, sizeof(t->complaint), "%s", ev->text);
        break;
    default:
        break;
    }
    t->said[ev->kind] = ev->count;
    return DI_OK;
}

static enum di_err read_lines(struct run *r, size_t i)
{
    char *line;
    char clean[200];

    while ((line = child_line(&r->told[i].child)) != NULL) {
        struct lab_event ev;
        enum di_err err = lab_event_parse(line, &ev);

        if (err != DI_OK) {
            text_clean(clean, sizeof(clean), slice_of(line));
            snprintf(r->why, 512, "%s wrote what is no event: %s", r->told[i].name, clean);
            return err;
        }
        err = on_event(r, i, &ev);
        if (err != DI_OK)
            return err;
    }
    return DI_OK;
}

/* Fails unless the child was told to end and ended well; r->why says how it ended. */
static enum di_err on_end(struct run *r, size_t i)
{
    struct told *t = &r->told[i];
    char words[200], how[48];
    int code = WIFEXITED(t->child.status) ? WEXITSTATUS(t->child.status) : -1;

    /* The RS is ended by SIGTERM, for which it has an exit code after closing cleanly. */
    if (t->may_end && (code == 0 || (i == RS && code == 128 + SIGTERM))) {
        t->said[LAB_EV_END] = 1;
        return DI_OK;
    }
    child_last_words(&t->child, words);
    if (code >= 0)
        snprintf(how, sizeof(how), "exit code %d", code);
    else
        snprintf(how, sizeof(how), "signal %d", WTERMSIG(t->child.status));
    snprintf(r->why, 512, "%s ended %s(%s)%s%s", t->name, t->may_end ? "" : "too early ", how,
             t->complaint[0] != '\0' || words[0] != '\0' ? ": " : "",
             t->complaint[0] != '\0' ? t->complaint : words);
    return DI_PROTOCOL;
}

/* ---- the loop -------------------------------------------------------------------------------- */

static enum di_err handle_all(struct run *r, const struct pollfd *fds)
{
    for (size_t i = 0; i < CHILDREN; i++) {
        struct told *t = &r->told[i];
        enum di_err err;

        if (t->child.pid == 0)
            continue;
        err = child_handle(&t->child, &fds[2 * i]);
        if (err == DI_OK)
            err = read_lines(r, i);
        if (err == DI_OK && child_reap(&t->child))
            err = on_end(r, i);
        if (err != DI_OK)
            return err;
    }
    return DI_OK;
}

static bool have_said(const struct run *r, size_t first, size_t count, enum lab_event_kind kind,
                      uint64_t least)
{
    for (size_t i = first; i < first + count; i++) {
        if (r->told[i].said[kind] < least)
            return false;
    }
    return true;
}

/* Waits for that many children from first on. */
static enum di_err wait_for(struct run *r, size_t first, size_t count, enum lab_event_kind kind,
                            uint64_t least, const char *what)
{
    struct pollfd fds[INTERRUPT + 1];
    int64_t deadline = clock_mono_us() + STEP_LIMIT_S * CLOCK_US_PER_S;

    if (deadline > r->deadline_us || kind == LAB_EV_COMPLETE)
        deadline = r->deadline_us;
    while (!have_said(r, first, count, kind, least)) {
        if (clock_mono_us() >= deadline) {
            snprintf(r->why, 512, "%s took too long", what);
            return DI_TIMEOUT;
        }

        /* The end of a process makes no descriptor readable: look often while one is due. */
        int wait_ms = TICK_MS;

        for (size_t i = 0; i < CHILDREN; i++) {
            const struct child *c = &r->told[i].child;

            child_poll(c, &fds[2 * i]);
            if (c->pid > 0 && c->out < 0)
                wait_ms = 2;
        }
        fds[INTERRUPT] = (struct pollfd){.fd = r->lab->cfg.interrupt_fd, .events = POLLIN};

        int n = poll(fds, INTERRUPT + 1, wait_ms);

        if (n < 0 && errno != EINTR)
            return di_err_from_errno(errno);
        if (n > 0 && fds[INTERRUPT].revents != 0)
            return DI_CANCELLED;

        enum di_err err = n < 0 ? DI_OK : handle_all(r, fds);

        if (err != DI_OK)
            return err;
        if (n == 0 && r->progress.phase == EXPERIMENT_RUNNING)
            r->changed = true; /* the clock goes on */
        show(r, false);
    }
    return DI_OK;
}

enum di_err run_wait_rs(struct run *r, enum lab_event_kind kind, const char *what)
{
    return wait_for(r, RS, 1, kind, 1, what);
}

enum di_err run_wait_peers(struct run *r, enum lab_event_kind kind, uint64_t least,
                           const char *what)
{
    return wait_for(r, 0, run_peers(r), kind, least, what);
}
