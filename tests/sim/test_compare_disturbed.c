/*
 * Runs a download once undisturbed, and again with each event or setting that must not change its
 * result. The files and the exit status must be the same, and the delay must stay within a limit.
 * Seeded, in virtual time (scene.h).
 */
/* ld: @tests/sim/flat_library.ld -Wl,--wrap=sock_post */
#include "compare.h"
#include "shelves.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/front/batch/script.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define COUNT(array) ((int)(sizeof(array) / sizeof((array)[0])))
#define RFCS 140           /* so the indexes have digests */
#define RIVAL (HOLDER + 4) /* the holders are the hosts before this one */
#define BREAK_US (2 * SECOND)
#define HOLDER_RATE 400000 /* bytes/s */
#define LOSSES 8           /* runs with one lost packet */
#define PAIRS 6            /* runs with two disturbances */

/* In memory that a run's process shares with the scene's. */
struct outcome {
    bool has_ended;
    enum cli_exit status;
    int64_t took_us, bytes;
    char files[RFCS * 128];
};

static struct peer *peers[WEEK_HOSTS];
static struct peer_config configs[WEEK_HOSTS];
static char command[40];
static struct task *running; /* the command; NULL: there is none */
static enum cli_exit status;
static int64_t end_us;
static int lost_packet;

/* ---- commands -------------------------------------------------------------------------------- */

static void tell_line(void *arg, enum log_level level, struct slice line)
{
    (void)arg, (void)level;
    world_tell("prints: %.*s", (int)line.n, line.p);
}

static enum cli_exit run_script(const char *text)
{
    static struct events events = {.on_line = tell_line};
    struct batch_session s = {.peer = task_proc()->peer, .events = &events};

    return batch_exit_code(&s, script_run_text(&s, SCRIPT_OPTION, 1, slice_of(text)));
}

static void run_command(void *arg)
{
    (void)arg;
    status = run_script(command);
    end_us = w.now_us;
}

static void start_command(void)
{
    running = task_start(task_proc(), "command", run_command, NULL);
}

static void run_beside(void *text)
{
    (void)run_script(text);
}

static void start_beside(void *text)
{
    task_detach(task_start(task_proc(), "beside", run_beside, text));
}

/* ---- a stall before the last byte of a response ---------------------------------------------- */

static struct {
    const char *request; /* a response to this request stalls; NULL: none */
    int64_t us;
    bool was_asked[WEEK_HOSTS]; /* it was the peer's last request to that host */
    const struct sock *sender;
    size_t left; /* bytes of the response that the sender has yet to send */
} stall;

typeof(sock_post) real_post __asm__("__real_sock_post");
typeof(sock_post) post_with_stall __asm__("__wrap_sock_post");

/* Returns the size of the response with a body that begins with these bytes, or else 0. */
static size_t response_size(const char *bytes, size_t len)
{
    static const char field[] = "Content-Length: ";
    const char *end = memmem(bytes, len, "\r\n\r\n", 4);
    const char *at =
        end != NULL ? memmem(bytes, (size_t)(end - bytes), field, strlen(field)) : NULL;
    const size_t body = at != NULL ? strtoul(at + strlen(field), NULL, 10) : 0;

    return body > 0 ? (size_t)(end - bytes) + 4 + body : 0;
}

static void find_response(const struct sock *s, const char *bytes, size_t len)
{
    const unsigned to = host_of(&s->remote)->at;

    if (s->host->at == PEER)
        stall.was_asked[to] = memmem(bytes, len, stall.request, strlen(stall.request)) != NULL;
    else if (to == PEER && s->host->at != RIVAL && stall.was_asked[s->host->at])
        stall.left = response_size(bytes, len);
    if (stall.left > 0)
        stall.sender = s;
}

void post_with_stall(struct sock *s, enum segment_kind kind, const void *bytes, size_t len)
{
    if (kind == SEG_DATA && stall.request != NULL && stall.sender == NULL)
        find_response(s, bytes, len);
    if (s != stall.sender || stall.left == 0 || stall.left > len) {
        if (s == stall.sender)
            stall.left -= DI_MIN(stall.left, len);
        real_post(s, kind, bytes, len);
        return;
    }
    const size_t before = stall.left - 1;

    if (before > 0)
        real_post(s, kind, bytes, before);
    struct segment **rest = s->end;

    stall.left = 0;
    s->host->line.delay_us += stall.us;
    real_post(s, kind, (const char *)bytes + before, len - before);
    s->host->line.delay_us -= stall.us;
    (*rest)->has_crossed = true; /* a slow line would set another time */
    world_tell("the last byte from host %u stalls", s->host->at);
}

/* ---- settings -------------------------------------------------------------------------------- */

static void limit_uploads(void)
{
    configs[PEER].up_rate = 1000;
}

static void limit_downloads(void)
{
    configs[PEER].down_rate = 10000000;
}

static void compress_always(void)
{
    configs[PEER].compress = PEER_COMPRESS_ALWAYS;
}

static void use_one_worker(void)
{
    configs[PEER].worker_count = 1;
}

static void only_download(void)
{
    configs[PEER].is_download_only = true;
}

static void lose_packet(void)
{
    compare_lose_packet(lost_packet);
}

/* ---- events ---------------------------------------------------------------------------------- */

static void pause_and_resume(void)
{
    peer_pause(peers[PEER], true);
    scene_sleep(BREAK_US);
    peer_pause(peers[PEER], false);
}

static void interrupt(void)
{
    peer_cancel(peers[PEER]);
    task_join(running);
    scene_stop_peer(PEER);
    peers[PEER] = scene_start_peer(PEER, configs[PEER]);
    start_command();
}

static void cancel_and_repeat(void)
{
    (void)run_script("cancel all");
    task_join(running);
    start_command();
}

static void watch(void)
{
    peer_watch(peers[PEER]);
}

static void repeat_beside(void)
{
    start_beside(command);
}

static void start_rival(void)
{
    scene_run_on(RIVAL, start_beside, command);
}

static int draw_holder(void)
{
    return seeded_between(HOLDER, RIVAL - 1);
}

static void cut_link(void)
{
    for (int host = SERVER; host < WEEK_HOSTS; host++)
        w.cut[PEER][host] = w.cut[host][PEER] = true;
    scene_sleep(BREAK_US / 4);
    memset(w.cut, 0, sizeof(w.cut));
}

static void reset_connections(void)
{
    const struct host *holder = &w.host[draw_holder()];

    for (struct sock *s = w.socks; s != NULL; s = s->next) {
        if (s->host == holder && s->other != NULL && s->other->host->at == PEER && !s->is_closed) {
            sock_post(s, SEG_RESET, NULL, 0);
            sock_post(s->other, SEG_RESET, NULL, 0);
        }
    }
}

static void suspend_holder(void)
{
    struct host *holder = &w.host[draw_holder()];

    host_sleep(holder);
    scene_sleep(BREAK_US);
    host_wake(holder);
}

static void stop_holder(void)
{
    scene_stop_peer(draw_holder());
}

static void restart_server(void)
{
    scene_stop_server();
    scene_start_server();
}

static const struct disturbance {
    const char *name;
    int delay_s;           /* the most seconds that it may cost */
    void (*setting)(void); /* is called before the peer starts */
    void (*event)(void);   /* happens at a random moment of the download */
    const char *request;   /* the last byte of a response to this request stalls */
    int64_t stall_us;
} disturbances[] = {
    {"--up", 0, .setting = limit_uploads},
    {"an ample --down", 0, .setting = limit_downloads},
    {"--compress always", 0, .setting = compress_always},
    {"--workers 1", 0, .setting = use_one_worker},
    {"no registration", 0, .setting = only_download},
    {"a pause", 3, .event = pause_and_resume},
    {"an interruption", 3, .event = interrupt},
    {"a cancellation", 1, .event = cancel_and_repeat},
    {"a dashboard", 0, .event = watch},
    {"the same command beside it", 0, .event = repeat_beside},
    {"the same command at another peer", 1, .event = start_rival},
    {"a gap in the link", 2, .event = cut_link},
    {"reset connections", 2, .event = reset_connections},
    {"a sleeping holder", 3, .event = suspend_holder},
    {"a holder that leaves", 2, .event = stop_holder},
    {"a restart of the server", 2, .event = restart_server},
    {"a late end of the peer list", 3, .request = "PQUERY", .stall_us = BREAK_US},
    {"a late end of an index", 3, .request = "GET RFC-Index", .stall_us = BREAK_US},
    {"a late end of an RFC", 3, .request = "GET RFC ", .stall_us = BREAK_US},
    {"a late end of a companion", 3, .request = "GET Companion", .stall_us = BREAK_US},
    {"an index without its end", 3, .request = "GET RFC-Index", .stall_us = HOUR},
    {"an RFC without its end", 12, .request = "GET RFC ", .stall_us = HOUR},
    {"a companion without its end", 12, .request = "GET Companion", .stall_us = HOUR},
};

static const struct disturbance loss = {"a lost packet", 1, .setting = lose_packet};
static const struct disturbance nothing = {.name = "nothing"};

/* ---- one run --------------------------------------------------------------------------------- */

static void list_file(void *out, const char *name, struct inode *file)
{
    char *bytes = must(malloc(inode_size(file) + 1)), hex[SHA256_HEX_SIZE];
    struct sha256 hash;

    sha256_of(bytes, (size_t)inode_read(file, bytes, inode_size(file), 0), &hash);
    sha256_format(&hash, hex);
    if (name[0] != '.') /* partial downloads are hidden, and may stay */
        buf_printf(out, "%s %s\n", name, hex);
    free(bytes);
}

static void prepare(const struct disturbance *d)
{
    if (d->setting != NULL)
        d->setting();
    if (d->request != NULL) {
        stall.request = d->request;
        stall.us = d->stall_us;
    }
}

static void run(const struct disturbance *first, const struct disturbance *second, int64_t event_us,
                struct outcome *out)
{
    struct buf files;

    prepare(first);
    prepare(second);
    peers[PEER] = scene_start_peer(PEER, configs[PEER]);
    const int64_t start_us = w.now_us;

    start_command();
    scene_sleep(event_us);
    if (first->event != NULL)
        first->event();
    if (second->event != NULL)
        second->event();
    task_join(running);
    buf_init(&files, sizeof(out->files) - 1);
    disk_walk(w.host[PEER].disk, "/lib", list_file, &files);
    seeded_sort_lines(&files);
    EXPECT(buf_status(&files) == DI_OK);
    *out = (struct outcome){.has_ended = true,
                            .status = status,
                            .took_us = end_us - start_us,
                            .bytes = scene_bytes(PEER, start_us)};
    memcpy(out->files, buf_bytes(&files), files.len);
}

/* The world has one thread, so a child process continues from an exact copy of it. */
static void run_in_copy(const struct disturbance *first, const struct disturbance *second,
                        int64_t event_us, struct outcome *out)
{
    seeded_step("%s, with %s and %s after %" PRId64 " ms", command, first->name, second->name,
                event_us / MS);
    world_tell("run with %s and %s", first->name, second->name);
    out->has_ended = false;
    (void)fflush(stdout);
    const pid_t pid = fork();

    if (pid == 0) {
        run(first, second, event_us, out);
        (void)fflush(stdout);
        _exit(0);
    }
    EXPECT(pid > 0 && waitpid(pid, NULL, 0) == pid && out->has_ended);
}

static void compare_run(const struct disturbance *first, const struct disturbance *second,
                        const struct outcome *plain, struct outcome *out)
{
    /* Any change of timing may leave all the work to one holder. */
    const int64_t spread_us = plain->took_us + plain->bytes * SECOND / HOLDER_RATE;
    const int64_t most_us =
        plain->took_us + spread_us + (first->delay_s + second->delay_s) * SECOND;
    struct buf files, plain_files;

    lost_packet = seeded_between(1, 100);
    run_in_copy(first, second, plain->took_us * seeded_between(1, 99) / 100, out);
    buf_init(&files, SIZE_MAX);
    buf_init(&plain_files, SIZE_MAX);
    buf_append_str(&files, out->files);
    buf_append_str(&plain_files, plain->files);
    EXPECT(seeded_same_lines("the library", &files, &plain_files));
    EXPECT(seeded_same_number("the exit status", out->status, plain->status));
    if (out->took_us > most_us)
        EXPECT(seeded_same_number("the time in ms", out->took_us / MS, plain->took_us / MS));
}

/* ---- the scene ------------------------------------------------------------------------------- */

/* Each holder has a twin with the same library, so the peer can do without any one of them. */
static void fill_libraries(void)
{
    for (int rfc = 1; rfc <= RFCS; rfc++) {
        const bool is_missing = rfc % 12 == 0;
        const int without = is_missing && seeded_chance(30) ? seeded_between(0, 1) : -1;

        shelf_bytes = is_missing ? 5000 : 100;
        if (rfc == 12 && seeded_chance(50))
            shelf_bytes = 150000; /* it is downloaded in ranges */
        for (int host = HOLDER; host < RIVAL; host++)
            if ((host - HOLDER) / 2 != without)
                shelf_put(host, rfc, 1);
        if (!is_missing) {
            shelf_put(PEER, rfc, 1);
            shelf_put(RIVAL, rfc, 1);
        }
    }
    for (int host = HOLDER; host < RIVAL; host++)
        shelf_put_file(host, "/lib/rfc-index.txt",
                       SLICE("(CREATED ON: 01/02/2020.)\n\n"
                             "1 Fish. A. Pike. May 2019. (Format: TXT) (Status: UNKNOWN)\n\n"));
}

static void draw_command(void)
{
    static const char *const commands[] = {"get all", "get all",       "get 1-100",
                                           "get 12",  "get 12 24 999", "get all serial"};

    (void)snprintf(command, sizeof(command), "%s",
                   commands[seeded_between(0, COUNT(commands) - 1)]);
}

static void scene(void)
{
    struct outcome *outcomes = mmap(NULL, 2 * sizeof(*outcomes), PROT_READ | PROT_WRITE,
                                    MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    EXPECT(outcomes != MAP_FAILED);
    fill_libraries();
    draw_command();
    scene_start_server();
    for (int host = HOLDER; host <= RIVAL; host++) {
        configs[host].up_rate = HOLDER_RATE;
        w.host[host].line.delay_us = seeded_between(0, 20) * MS;
        peers[host] = scene_join(host, configs[host]);
    }
    configs[PEER].compress = PEER_COMPRESS_NEVER;
    run_in_copy(&nothing, &nothing, 0, &outcomes[0]);
    EXPECT(scene_has(outcomes[0].files, "rfc12.txt"));
    for (int i = 0; i < COUNT(disturbances); i++)
        compare_run(&disturbances[i], &nothing, &outcomes[0], &outcomes[1]);
    for (int n = 0; n < LOSSES; n++)
        compare_run(&loss, &nothing, &outcomes[0], &outcomes[1]);
    for (int n = 0; n < PAIRS; n++) {
        const struct disturbance *first = &disturbances[seeded_between(0, COUNT(disturbances) - 1)];
        const struct disturbance *second =
            &disturbances[seeded_between(0, COUNT(disturbances) - 1)];

        /* Both twins must not be out of action. */
        if (first->event == NULL || second->event == NULL)
            compare_run(first, second, &outcomes[0], &outcomes[1]);
    }
}

COMPARISON(disturbances_do_not_change_a_download, 12, scene)
