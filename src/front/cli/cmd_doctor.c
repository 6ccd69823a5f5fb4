/*
 * `p2pdi doctor`: tries out what usually goes wrong, and says how to fix it. It joins as a peer of
 * its own that shares nothing. It keeps its cookie, so the server has one record of it, however
 * often it comes. Main thread; threads "ask N" ask several servers at once.
 */
#include "commands.h"
#include "membership.h"
#include "nearby.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/signals.h"
#include "setup.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/json.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/client/ask.h"
#include "p2pdi/common/client/at_once.h"
#include "p2pdi/common/net/group.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/common/net/surroundings.h"
#include "p2pdi/common/state/disk.h"
#include "p2pdi/front/widget/terminal.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/peer/join/firewall.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <langinfo.h>
#include <locale.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define ASK_US (5 * CLOCK_US_PER_S)
#define ALL_US CLOCK_US_PER_S /* for the other servers once one has answered */
#define LIBRARY_FREE_LEAST (UINT64_C(100) << 20)
#define FREE_FULL (UINT64_C(1) << 20) /* not even a few documents fit */
#define CLOCK_MOST_S 60
#define SEARCH_PORT PEER_RS_PORT /* UDP, whatever TCP port the server has */
#define USUAL_PORT 40001         /* that the documents name for a peer behind a firewall */

/* The result of a check is an exit code, or a note: good to know, but it prevents nothing. */
#define NOTE (-1)

struct doctor {
    const struct options *options;
    struct events *events;
    struct asker *asker;
    struct peer *peer;      /* NULL: could not be started */
    struct state_dir state; /* lock_fd -1: could not be opened */
    struct addr servers[PEER_RS_MAX];
    size_t server_count;
    size_t answer_count;
    const struct addr *answered; /* one of the servers; NULL: none */
    bool is_stranger;            /* it was found in this network, and the user has not chosen it */
    enum cli_exit code;
};

/* Prints the result of a check, and keeps the exit code of a failure. fmt is for what was found. */
static void report(struct doctor *d, int result, const char *name, const char *hint,
                   const char *fmt, ...) DI_PRINTF(5, 6);
static void report(struct doctor *d, int result, const char *name, const char *hint,
                   const char *fmt, ...)
{
    const char *word = result == CLI_EXIT_OK ? "ok" : result == NOTE ? "note" : "failed";
    struct buf out;
    char what[1024];
    va_list ap;

    if (signals_exit_code() != 0)
        return; /* it may have failed because of the signal */
    /* 6 goes before 3 (manual, "EXIT STATUS"). */
    if (result > CLI_EXIT_OK && d->code != CLI_EXIT_OPEN)
        d->code = (enum cli_exit)result;
    va_start(ap, fmt);
    vsnprintf(what, sizeof(what), fmt, ap);
    va_end(ap);
    buf_init(&out, EVENTS_RESULT_MAX);
    if (d->events->json) {
        event_json_begin(&out, "check", events_since_start_us(d->events));
        json_text(&out, "name", name);
        json_text(&out, "result", word);
        json_text(&out, "what", what);
        json_text(&out, "hint", hint);
        event_json_end(&out);
    } else {
        buf_printf(&out, "%-7s %-10s ", word, name);
        event_append_clean(&out, slice_of(what));
        if (*hint != '\0')
            buf_printf(&out, "\n%18s try: ", "");
        event_append_clean(&out, slice_of(hint));
        buf_append_char(&out, '\n');
    }
    events_result(d->events, &out);
    buf_fini(&out);
}

static void fail_problem(struct doctor *d, enum cli_exit code, const char *name,
                         const struct problem *p)
{
    report(d, (int)code, name, p->hint, "%s: %s", p->what, p->why);
}

static void check_key(struct doctor *d)
{
    char text[MEMBERSHIP_TEXT_SIZE];

    if (membership_describe(text))
        report(d, CLI_EXIT_OK, "key", "", "%s", text);
}

static void check_trust(struct doctor *d)
{
    char date[SUMS_DATE_SIZE];

    sums_format_date(trust_serial(), date);
    if (trust_is_on() && trust_serial() > 0)
        report(d, CLI_EXIT_OK, "trust", "", "the signed list of %s is in force", date);
    else if (trust_is_on())
        report(d, CLI_EXIT_OK, "trust", "p2pdi get N, with the same --trust",
               "no signed list is here yet");
}

/* ---- directories ----------------------------------------------------------------------------- */

/*
 * Reports how much space is free; with less than `least` bytes it is a note. no_room: none for us,
 * whatever is free.
 */
static void check_space(struct doctor *d, const char *name, enum option_id option, const char *path,
                        uint64_t least, bool no_room)
{
    struct problem p;
    struct statvfs fs;
    char human[TEXT_HUMAN_SIZE];

    if (statvfs(path, &fs) != 0 || fs.f_blocks == 0) { /* it does not count its space */
        report(d, CLI_EXIT_OK, name, "", "%s", path);
        return;
    }
    uint64_t bytes = (uint64_t)fs.f_bavail * fs.f_frsize;
    bool no_inode = fs.f_files != 0 && fs.f_favail == 0; /* f_files 0: it does not count them */
    bool full = bytes < FREE_FULL || no_inode || no_room;
    text_human_bytes(bytes, human);
    setup_hint_directory(d->options, option, DI_NO_SPACE, path, &p);
    report(d,
           full            ? CLI_EXIT_OPEN
           : bytes < least ? NOTE
                           : CLI_EXIT_OK,
           name, full || bytes < least ? p.hint : "", "%.200s, %s free%s", path, human,
           no_inode                     ? ", but not for one more file"
           : full && bytes >= FREE_FULL ? ", but not for you: see quota"
           : full                       ? ": too little"
                                        : "");
}

static void check_state(struct doctor *d)
{
    struct problem p;
    char peer[40], name[48];

    /* A directory for each server: a cookie is shown only to the server that it came from. */
    enum di_err err = state_peer_name(options_text(d->options, OPT_RS), "/", peer);
    enum cli_exit code = CLI_EXIT_OPEN;
    if (err != DI_OK) {
        problem_set(&p, "", di_err_text(err), "no place to keep state");
    } else {
        snprintf(name, sizeof(name), "doctor-%s", peer);
        code = setup_state(d->options, name, &d->state, &p);
    }
    if (code != CLI_EXIT_OK) {
        fail_problem(d, code, "state", &p);
        return;
    }
    check_space(d, "state", OPT_STATE, options_text(d->options, OPT_STATE), FREE_FULL, false);
    struct stat st; /* our files are for us alone, unless the disk keeps no modes */
    if (fstat(d->state.lock_fd, &st) == 0 && (st.st_mode & (S_IRGRP | S_IROTH)) != 0)
        report(d, NOTE, "cookie", "--state OTHER-DIR",
               "others on this machine may be able to read it: this disk keeps no modes");
}

/* Says on what kind of disk the library is, and what follows from it. */
static void check_disk(struct doctor *d, int dir_fd)
{
    const char *name, *what = "a peer notices at once when a file changes";

    enum disk_kind kind = disk_kind(dir_fd, &name);
    if (kind == DISK_MEMORY)
        what = "it is in memory: the documents are gone when the machine restarts";
    else if (kind == DISK_SIMPLE)
        what = "it keeps no owners and modes: the mount's options decide who may read and write";
    else if (kind != DISK_LOCAL)
        what = "a peer looks again every few seconds, since others may change files without notice";
    report(d, kind == DISK_MEMORY ? NOTE : CLI_EXIT_OK, "disk", "", "%s: %s", name, what);
}

/* errno tells why. */
static void fail_library(struct doctor *d, const char *path, const char *what)
{
    enum di_err err = di_err_from_errno(errno);
    const char *why = err == DI_IO ? strerror(errno) : di_err_text(err);
    struct problem p;

    if (errno == ENOTDIR) {
        what = "cannot be a directory";
        why = "there is a file in its path";
    }
    setup_hint_directory(d->options, OPT_SHARE, err, path, &p);
    report(d, CLI_EXIT_OPEN, "library", p.hint, "%.200s %s: %s", path, what, why);
}

/* Does the library take downloads? It need not. */
static void check_writing(struct doctor *d, const char *path, int dir_fd)
{
    bool is_unsure = false;
    enum di_err err = library_try_download(dir_fd, &is_unsure);
    if (err == DI_ACCESS || err == DI_READ_ONLY)
        report(d, CLI_EXIT_OK, "library", "",
               "%.200s can only be read (%s): it is served; downloads need another --share", path,
               di_err_text(err));
    else if (err == DI_OK || err == DI_NO_SPACE)
        check_space(d, "library", OPT_SHARE, path, LIBRARY_FREE_LEAST, err == DI_NO_SPACE);
    else
        fail_library(d, path, "does not take downloads");
    if (is_unsure)
        report(d, NOTE, "sync", "--share OTHER-DIR", DISK_UNSURE_TEXT);
}

static void check_library(struct doctor *d)
{
    const char *path = options_text(d->options, OPT_SHARE);
    struct problem p;

    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool missing = fd < 0 && errno == ENOENT;
    if (fd >= 0 && faccessat(fd, ".", X_OK, 0) == 0) {
        check_writing(d, path, fd);
    } else if (missing && mkdir(path, 0777) == 0) {
        (void)rmdir(path);
        problem_hint(&p, "mkdir -p '%.200s'", path);
        report(d, NOTE, "library", p.hint, "%.200s is not there: nothing to serve yet", path);
    } else {
        fail_library(d, path, missing ? "cannot be made" : "cannot be opened");
    }
    if (missing) {
        char above[STATE_PATH_SIZE];
        setup_existing_part(path, above);
        fd = open(above, O_PATH | O_DIRECTORY | O_CLOEXEC);
    }
    if (fd >= 0) {
        check_disk(d, fd);
        (void)close(fd);
    }
}

/* ---- the port -------------------------------------------------------------------------------- */

/* Starts a peer. Its library is its state directory, which has no documents. */
static void check_listen(struct doctor *d)
{
    struct peer_config cfg = {.library = d->state.path,
                              .state = &d->state,
                              .classic = options_flag(d->options, OPT_CLASSIC),
                              .announced_port = (uint16_t)options_number(d->options, OPT_ANNOUNCE),
                              .workers = 1,
                              .downloads = 1,
                              .trace = options_flag(d->options, OPT_TRACE) ? events_trace : NULL,
                              .arg = d->events};
    struct problem p;
    char why[256] = "", name[ADDR_TEXT_SIZE];

    if (d->state.lock_fd < 0) {
        report(d, NOTE, "listen", "", "not tried: that needs a state directory");
        return;
    }
    memcpy(cfg.rs, d->servers, sizeof(cfg.rs));
    cfg.rs_count = d->server_count;
    cfg.rs_names = options_text(d->options, OPT_RS);
    enum cli_exit code = setup_listen(d->options, &cfg.listen, &p);
    if (code == CLI_EXIT_OK) {
        net_connect_from(&cfg.listen);
        enum di_err err = peer_start(&cfg, &d->peer, why);
        if (err != DI_OK)
            code = setup_failed(d->options, err, why, &p);
    }
    if (code != CLI_EXIT_OK) {
        fail_problem(d, code, "listen", &p);
        return;
    }
    addr_format(peer_addr(d->peer), name);
    report(d, CLI_EXIT_OK, "listen", "", "%s", name);
}

/* ---- the server ------------------------------------------------------------------------------ */

/* Counts active peers and looks for one of them. */
struct census {
    uint32_t peer; /* 0: none is looked for */
    bool found;
    size_t active;
    int64_t last_registered_s;
};

static bool count_row(void *arg, const struct wire_peer_row *row)
{
    struct census *c = arg;

    c->active++;
    if (c->peer != 0 && row->peer == c->peer) {
        c->found = true;
        c->last_registered_s = row->last_registered_s;
    }
    return true;
}

/* One address of a server, and what it answers. */
struct question {
    struct doctor *d;
    const struct addr *to;
    int64_t deadline_us;
    enum di_err err;
    struct census seen;
};

static void ask_server(void *arg, size_t i)
{
    struct question *q = (struct question *)arg + i;
    q->err = asker_peers(q->d->asker, q->to, q->deadline_us, count_row, &q->seen);
}

static void ask_servers(struct doctor *d, struct question all[PEER_RS_MAX], int64_t timeout_us)
{
    const int64_t deadline_us = clock_mono_us() + timeout_us;

    for (size_t i = 0; i < d->server_count; i++)
        all[i] = (struct question){.d = d, .to = &d->servers[i], .deadline_us = deadline_us};
    at_once_run(&(struct at_once){.count = d->server_count, .ask = ask_server, .arg = all});
    for (size_t i = d->server_count; i-- > 0;) {
        if (all[i].err != DI_OK)
            continue;
        d->answered = &d->servers[i];
        d->answer_count++;
    }
}

/* Asks all at the same time. An address that does not answer is a fault only if no other does. */
static void check_servers(struct doctor *d)
{
    struct question all[PEER_RS_MAX] = {0};
    char name[ADDR_TEXT_SIZE];

    if (d->server_count > 1)
        ask_servers(d, all, ALL_US);
    if (d->answered == NULL)
        ask_servers(d, all, ASK_US);
    for (size_t i = 0; i < d->server_count; i++) {
        enum di_err err = all[i].err;
        size_t active = all[i].seen.active;
        addr_format(&d->servers[i], name);
        if (err == DI_OK)
            report(d, CLI_EXIT_OK, "server", "", "%s, %zu %s active", name, active,
                   active == 1 ? "peer is" : "peers are");
        else
            report(d, d->answered != NULL ? NOTE : CLI_EXIT_RS, "server", setup_server_hint(err),
                   "%s: %s", name, setup_server_trouble(err));
    }
}

/* ---- who reaches whom ------------------------------------------------------------------------ */

/* The port that the user has chosen for peers. 0: the system chooses. */
static uint16_t chosen_port(const struct doctor *d)
{
    struct addr listen = {0};
    struct problem p;

    return setup_listen(d->options, &listen, &p) == CLI_EXIT_OK ? listen.port : 0;
}

/* The server could not connect to the peer. From here the reason cannot be seen. */
static void fail_reachable(struct doctor *d, unsigned announced)
{
    const struct firewall_port port = {chosen_port(d) != 0 ? chosen_port(d) : USUAL_PORT, "tcp"};
    struct problem p;

    report(d, CLI_EXIT_RS, "reachable", firewall_command(&port, 1).text,
           "the server does not reach port %u here: a firewall or a NAT router is in the way",
           announced);
    problem_hint(&p, "p2pdi peer --listen :%u", port.number);
    if (chosen_port(d) == 0)
        report(d, NOTE, "port", p.hint, "the peer has to listen on the port that is opened");
    problem_hint(&p, "p2pdi peer --listen :%u --announce OUTER-PORT", port.number);
    report(d, NOTE, "router", p.hint, "a router or container has to forward a port to %u",
           port.number);
}

/* A server on this machine says nothing about the way from others to this machine. */
static void check_reachable(struct doctor *d, const struct peer_server *rs)
{
    const struct addr *own = peer_addr(d->peer);
    const unsigned announced = (unsigned)options_number(d->options, OPT_ANNOUNCE);
    const unsigned port = announced != 0 ? announced : own->port;
    char name[ADDR_TEXT_SIZE];

    addr_format(own, name);
    if (addr_is_loopback(own))
        report(d, NOTE, "reachable", "p2pdi peer --listen :PORT",
               "%s: only for peers on this machine", name);
    else if (net_is_here(&rs->addr))
        report(d, NOTE, "reachable", "",
               "not known: the server runs on this machine, so no firewall lies between");
    else if (rs->reachable == WIRE_REACHABLE_NO)
        fail_reachable(d, port);
    else if (rs->reachable == WIRE_REACHABLE_YES)
        report(d, CLI_EXIT_OK, "reachable", "", "the server reaches port %u here", port);
    else
        report(d, NOTE, "reachable",
               "curl http://THIS-HOST:PORT/ of a running peer, from elsewhere",
               "the server does not say whether it reaches us");
}

/* If the server runs here for other machines too: says how to try that, and what to open for it. */
static void advise_on_firewall(struct doctor *d, const struct addr *rs)
{
    const struct firewall_port ports[] = {
        {rs->port, "tcp"}, {SEARCH_PORT, "udp"}, {chosen_port(d), "tcp"}};
    char name[ADDR_TEXT_SIZE];
    struct addr self = *rs;
    struct problem p;

    if (!net_is_here(rs) || (addr_is_loopback(rs) && !net_own_address(&self)))
        return;
    self.port = rs->port;
    if (!net_prefer(&self, 1, clock_mono_us() + CLOCK_US_PER_S))
        return;
    addr_format(&self, name);
    problem_hint(&p, "p2pdi ls --rs %s", name);
    report(d, NOTE, "firewall", p.hint, "cannot be judged from here; ask from another machine");
    report(d, NOTE, "ports", firewall_command(ports, ports[2].number != 0 ? 3 : 2).text,
           "if that fails, open TCP port %u, and UDP port %u for the search%s", rs->port,
           SEARCH_PORT, ports[2].number != 0 ? "" : "; peers need a port by --listen");
}

/*
 * Compares our clock with the server's, which shows in the time of our registration. Only what is
 * displayed depends on them.
 */
static void check_clock(struct doctor *d, const struct addr *rs, uint32_t peer)
{
    struct census c = {.peer = peer};

    enum di_err err = asker_peers(d->asker, rs, clock_mono_us() + ASK_US, count_row, &c);
    if (err != DI_OK || !c.found) {
        report(d, NOTE, "clock", "", "the server does not tell its time");
        return;
    }
    int64_t ahead_s = clock_wall_s() - c.last_registered_s;
    if (ahead_s <= CLOCK_MOST_S && ahead_s >= -CLOCK_MOST_S)
        report(d, CLI_EXIT_OK, "clock", "", "agrees with the server's");
    else
        report(d, NOTE, "clock", "timedatectl set-ntp true, here or there",
               "%" PRId64 " s %s the server's", ahead_s < 0 ? -ahead_s : ahead_s,
               ahead_s < 0 ? "behind" : "ahead of");
}

/* A peer without a tether (net/tether.h) notices late that its server has ended. */
static void check_tethers(struct doctor *d, const struct addr *rs)
{
    struct asker_metric m[] = {{.name = "p2pdi_tethers_held{role=\"rs\"}"},
                               {.name = "p2pdi_tethers_possible{role=\"rs\"}"}};

    if (asker_metrics(d->asker, rs, clock_mono_us() + ASK_US, m, 2) == DI_OK && m[1].is_told)
        report(d, m[0].value < m[1].value ? CLI_EXIT_OK : NOTE, "tethers",
               m[0].value < m[1].value ? "" : "a higher ulimit -Hn for the server",
               "the server holds connections to peers: %u of %u possible", m[0].value, m[1].value);
}

/* Says where the peer is registered, if it should be with several servers. */
static void check_registered(struct doctor *d, const struct peer_status *status)
{
    char names[PEER_RS_MAX * (ADDR_TEXT_SIZE + 2)] = "", name[ADDR_TEXT_SIZE];
    bool all = status->registered_count == status->server_count;
    size_t n = 0;

    for (size_t i = 0; i < status->server_count && n < sizeof(names); i++) {
        if (!all && status->servers[i].registered)
            continue;
        snprintf(name, sizeof(name), "one that does not resolve");
        if (status->servers[i].addr.port != 0)
            addr_format(&status->servers[i].addr, name);
        n += (size_t)snprintf(names + n, sizeof(names) - n, "%s%s", n > 0 ? ", " : "", name);
    }
    if (status->server_count > 1)
        report(d, all ? CLI_EXIT_OK : NOTE, "registered", "", "with %zu of %zu servers%s%s",
               status->registered_count, status->server_count, all ? ": " : ", not with ", names);
}

/* Registering would tell everybody who uses that server of this machine. */
static void spare_stranger(struct doctor *d)
{
    struct problem p;
    char name[ADDR_TEXT_SIZE];

    addr_format(d->answered, name);
    problem_hint(&p, "p2pdi doctor --rs %s", name);
    report(d, NOTE, "reachable", p.hint, "not tried: that registers with the server");
}

static void check_as_peer(struct doctor *d)
{
    struct peer_status status;
    size_t first = 0, expected;

    enum di_err err = peer_register(d->peer, ASK_US);
    if (err != DI_OK) {
        report(d, CLI_EXIT_RS, "reachable", "p2pdi doctor --trace", "registering failed: %s",
               di_err_text(err));
        return;
    }
    const int64_t until_us = clock_mono_us() + ALL_US;
    do {
        peer_status(d->peer, &status);
        expected = d->answer_count < status.server_count ? d->answer_count : status.server_count;
    } while (status.registered_count < expected && clock_mono_us() < until_us &&
             poll(NULL, 0, 10) == 0);
    check_registered(d, &status);
    while (first + 1 < status.server_count && !status.servers[first].registered)
        first++;
    check_reachable(d, &status.servers[first]);
    check_clock(d, &status.rs, status.peer_id);
    check_tethers(d, &status.rs);
}

/* ---- the screen ------------------------------------------------------------------------------ */

static void check_terminal(struct doctor *d)
{
    char why[256] = "";

    if (!screen_is_usable(STDIN_FILENO, STDOUT_FILENO, why)) {
        report(d, NOTE, "terminal", "", "no dashboard here: %s", why);
        return;
    }
    (void)setlocale(LC_CTYPE, "");
    bool utf8 = strcmp(nl_langinfo(CODESET), "UTF-8") == 0;
    (void)setlocale(LC_CTYPE, "C");
    report(d, utf8 ? CLI_EXIT_OK : NOTE, "terminal", utf8 ? "" : "export LC_ALL=C.UTF-8", "%s",
           utf8 ? getenv("TERM") : "no UTF-8: bars and plots in ASCII");
}

static void cancel(void *arg)
{
    struct doctor *d = arg;

    asker_cancel(d->asker);
    if (d->peer != NULL)
        peer_cancel(d->peer);
}

enum cli_exit cmd_doctor(const struct options *o, struct events *e)
{
    struct doctor d = {.options = o, .events = e, .state = {.lock_fd = -1}};
    struct nearby nearby;
    struct problem p;

    enum di_err err = asker_new(options_flag(o, OPT_TRACE) ? events_trace : NULL, e, &d.asker);
    if (err == DI_OK)
        asker_set_classic(d.asker, options_flag(o, OPT_CLASSIC));
    if (err != DI_OK) {
        enum cli_exit code = setup_failed(o, err, "", &p);
        events_problem(e, &p);
        return code;
    }
    if (e->level == EVENTS_NORMAL)
        log_set_level(LOG_ERROR); /* the results tell the same */
    check_key(&d);
    check_trust(&d);
    check_state(&d);
    check_library(&d);
    d.options = nearby_server(o, e, &nearby);
    d.is_stranger = d.options != o && !nearby_is_wanted(o);
    enum cli_exit resolved = setup_servers(d.options, d.servers, &d.server_count, &p);
    if (resolved != CLI_EXIT_OK)
        fail_problem(&d, resolved, "server", &p);
    check_listen(&d);
    signals_notify(cancel, &d); /* from now on d.peer does not change */
    check_servers(&d);
    if (d.peer != NULL && d.answered != NULL && d.is_stranger)
        spare_stranger(&d);
    else if (d.answered != NULL && options_flag(o, OPT_CLASSIC))
        report(&d, NOTE, "reachable", "", "not tried: the original's server does not connect back");
    else if (d.peer != NULL && d.answered != NULL)
        check_as_peer(&d);
    if (d.answered != NULL)
        advise_on_firewall(&d, d.answered);
    check_terminal(&d);

    signals_notify(NULL, NULL);
    if (d.peer != NULL)
        peer_stop(d.peer);
    state_dir_close(&d.state);
    asker_free(d.asker);
    enum cli_exit code = signals_exit_or(d.code);
    if (code == CLI_EXIT_OK)
        events_say(e, "found nothing that stands in the way");
    return code;
}
