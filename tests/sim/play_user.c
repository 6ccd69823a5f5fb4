/* The steps of a play in which the user gives commands, and looks at the results. One thread. */
#include "play.h"

#include "p2pdi/common/base/number_set.h"
#include "p2pdi/common/state/mounts.h"
#include "p2pdi/front/batch/script.h"
#include "p2pdi/peer/mirror_status.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define QUEUE_PATH "/state/peer/queue"

static struct events events = {.level = EVENTS_NORMAL};
static struct buf printed;                    /* since the mark; a NUL ends each line */
static struct buf sent[HOSTS_MAX][HOSTS_MAX]; /* the same for the segments from and to each host */
static void (*scene_tap)(const struct sock *from, int kind, const void *bytes, size_t len);
static int64_t mark_us, end_us;
static int running;          /* commands */
static enum cli_exit status; /* of the command that has ended last */
static struct peer_event last_done;

/* ---- what the peer prints and sends ---------------------------------------------------------- */

static void on_line(void *arg, enum log_level level, struct slice line)
{
    (void)arg, (void)level;
    if (task_proc() != w.host[PEER].proc)
        return;
    world_tell("prints: %.*s", (int)line.n, line.p);
    buf_append(&printed, line.p, line.n);
    buf_append_char(&printed, '\0');
}

static void on_log(void *arg, enum log_level level, const char *line)
{
    on_line(arg, level, slice_of(line));
}

void play_on_event(void *arg, const struct peer_event *ev)
{
    char line[160];

    if (task_proc() != w.host[PEER].proc)
        return;
    events_on_peer_event(&events, ev);
    if (ev->kind == PEER_EV_DONE)
        last_done = *ev;
    if (ev->kind == PEER_EV_DROPPED) {
        (void)snprintf(line, sizeof(line), "dropped %u of %zu", ev->rfc, ev->count);
        on_log(arg, LOG_INFO, line);
    }
    if (ev->kind != PEER_EV_COMPLETE)
        return;
    (void)snprintf(line, sizeof(line), "complete %s files=%zu replaced=%zu differing=%zu dead=%zu",
                   ev->ok ? "ok" : "bad", ev->files, ev->replaced_count, ev->differing_count,
                   ev->dead_peer_count);
    on_log(arg, LOG_INFO, line);
    EXPECT((ev->elapsed_us > 0 || ev->files == 0) && ev->elapsed_us < 10 * MINUTE);
}

static void on_segment(const struct sock *from, int kind, const void *bytes, size_t len)
{
    struct buf *texts = &sent[from->host->at][host_of(&from->remote)->at];

    scene_tap(from, kind, bytes, len);
    if (kind == SEG_SYN)
        buf_append_str(texts, CONNECTS);
    if (kind == SEG_DATA)
        buf_append(texts, bytes, len);
    buf_append_char(texts, '\0');
}

static void set_mark(void)
{
    mark_us = w.now_us;
    buf_init(&printed, SIZE_MAX);
    for (size_t from = 0; from < HOSTS_MAX; from++)
        for (size_t to = 0; to < HOSTS_MAX; to++)
            buf_init(&sent[from][to], SIZE_MAX);
}

void play_begin(void)
{
    set_mark();
    scene_tap = w.tap;
    w.tap = on_segment;
    events.on_line = on_line;
    log_set_sink(on_log, NULL);
}

/* ---- commands -------------------------------------------------------------------------------- */

static void end_command(enum cli_exit code)
{
    status = code;
    end_us = w.now_us;
    running--;
    task_wake(&running);
}

static void run_script(void *text)
{
    static const struct problem no_server = {.why = "the server is down"};
    struct batch_session s = {
        .peer = task_proc()->peer, .events = &events, .no_server_problem = &no_server};
    const enum cli_exit code = script_run_text(&s, SCRIPT_OPTION, 1, slice_of(text));

    script_linger(&s);
    end_command(batch_exit_code(&s, code));
}

static void on_planned(void *arg)
{
    struct peer_status now;
    char line[40];

    peer_status(task_proc()->peer, &now);
    (void)snprintf(line, sizeof(line), "planned %zu", now.pending_count);
    on_log(arg, LOG_INFO, line);
}

static void run_typed(void *text)
{
    struct batch_session s = {
        .peer = task_proc()->peer, .events = &events, .at_prompt = true, .on_planned = on_planned};
    const enum cli_exit code = script_run_text(&s, SCRIPT_OPTION, 1, slice_of(text));

    end_command(batch_exit_code(&s, code));
}

static void run_start(void *text)
{
    struct batch_session s = {
        .peer = task_proc()->peer, .events = &events, .at_prompt = true, .is_startup_script = true};

    peer_watch(s.peer);
    const enum cli_exit code = script_run_text(&s, SCRIPT_OPTION, 1, slice_of(text));

    end_command(batch_exit_code(&s, code));
}

static void on_resumed(void *arg, bool has_work, size_t count)
{
    char line[40];

    (void)snprintf(line, sizeof(line), "resumed %zu%s", count, has_work ? " with work" : " idle");
    on_log(arg, LOG_INFO, line);
}

static void run_queue(void *text)
{
    peer_persist_queue(task_proc()->peer);
    peer_resume_queue(task_proc()->peer, scene_has(text, "paused"), on_resumed, NULL);
    end_command(CLI_EXIT_OK);
}

static void run_repair(void *text)
{
    const struct get_request all = {.wants_all = true, .origin = GET_REPAIR};
    struct peer_result result = {0};
    char line[80];

    EXPECT(peer_get(task_proc()->peer, &all, &result) == DI_OK);
    (void)snprintf(line, sizeof(line), "repaired done=%zu failed=%zu silent=%zu", result.done_count,
                   result.failed_count, result.silent_peer_count);
    on_log(text, LOG_INFO, line);
    end_command(CLI_EXIT_OK);
}

static void mark(struct host *h, const char *text)
{
    (void)h, (void)text;
    set_mark();
}

static void begin_command(struct host *h, void (*command)(void *text), const char *text)
{
    set_mark();
    running++;
    task_detach(task_start(h->proc, "command", command, must(strdup(text))));
    scene_sleep(100 * MS);
}

static void syncs(struct host *h, const char *text)
{
    (void)text;
    EXPECT(peer_sync(h->proc->peer) == DI_OK);
}

static void remembers(struct host *h, const char *text)
{
    struct wire_peer_row row = {
        .addr = scene_addr(HOLDER), .peer_id = 1, .is_active = true, .ttl_s = 7200};

    EXPECT(peer_use_fixed_list(h->proc->peer, &row, strcmp(text, "A") == 0 ? 1 : 0) == DI_OK);
}

static void run(struct host *h, const char *text)
{
    begin_command(h, run_script, text);
}

static void type(struct host *h, const char *text)
{
    begin_command(h, run_typed, text);
}

static void opens(struct host *h, const char *text)
{
    (void)text;
    begin_command(h, run_start, "register; pquery; rfcquery");
}

static void dashboard(struct host *h, const char *text)
{
    begin_command(h, run_queue, text);
}

static void repairs(struct host *h, const char *text)
{
    begin_command(h, run_repair, text);
}

static void verbose(struct host *h, const char *text)
{
    (void)h, (void)text;
    log_set_level(LOG_INFO);
}

static void pass_time(struct host *h, const char *text)
{
    (void)h;
    scene_sleep((int64_t)(strtod(text, NULL) * SECOND));
}

void play_await_commands(void)
{
    const int64_t until_us = w.now_us + 5 * MINUTE;

    while (running > 0)
        EXPECT(task_wait(&running, NULL, until_us));
}

/* ---- results --------------------------------------------------------------------------------- */

static void expect_result(bool is_right, const char *found)
{
    if (is_right)
        return;
    for (size_t at = 0; at < printed.len; at += strlen(buf_bytes(&printed) + at) + 1)
        printf("  | %s\n", buf_bytes(&printed) + at);
    printf("found: %s\n", found);
    EXPECT(is_right);
}

void play_expect_number(double found, const char *range)
{
    char text[32], *end = NULL;
    const double least = strtod(range, &end);
    const double most = *end == '-' ? strtod(end + 1, NULL) : least;

    (void)snprintf(text, sizeof(text), "%g", found);
    expect_result(found >= least && found <= most, text);
}

static void ends(struct host *h, const char *text)
{
    (void)h;
    play_await_commands();
    if (text[0] != '\0')
        play_expect_number(status, text);
}

static void took(struct host *h, const char *text)
{
    ends(h, "");
    play_expect_number((double)(end_us - mark_us) / SECOND, text);
}

static void timed(struct host *h, const char *text)
{
    (void)h;
    play_expect_number((double)last_done.transfer_us / SECOND, text);
}

static void received(struct host *h, const char *text)
{
    (void)h;
    play_expect_number((double)last_done.wire_bytes, text);
}

static void commands(struct host *h, const char *text)
{
    (void)h;
    play_expect_number(running, text);
}

static void mirror_misses(struct host *h, const char *text)
{
    struct mirror_status now;

    peer_mirror_status(h->proc->peer, &now);
    play_expect_number((double)now.silent_peer_count, text);
}

static int count_matches(const struct buf *texts, const char *part)
{
    char pattern[200];
    int count = 0;

    (void)snprintf(pattern, sizeof(pattern), "*%s*", part);
    for (size_t at = 0; at < texts->len; at += strlen(buf_bytes(texts) + at) + 1)
        if (fnmatch(pattern, buf_bytes(texts) + at, 0) == 0)
            count++;
    return count;
}

static void said(struct host *h, const char *text)
{
    (void)h;
    play_expect_number(count_matches(&printed, text), "1");
}

static void unsaid(struct host *h, const char *text)
{
    (void)h;
    play_expect_number(count_matches(&printed, text), "0");
}

static void lines(struct host *h, const char *text)
{
    (void)h;
    play_expect_number(count_matches(&printed, text + strcspn(text, " ") + 1), text);
}

static void until(struct host *h, const char *text)
{
    while (count_matches(&printed, text) == 0 && running > 0)
        scene_sleep(10 * MS);
    said(h, text);
}

static void asked(struct host *h, const char *text)
{
    expect_result(count_matches(&sent[PEER][h->at], text) > 0, "no such request");
}

static void unasked(struct host *h, const char *text)
{
    play_expect_number(count_matches(&sent[PEER][h->at], text), "0");
}

static void got(struct host *h, const char *text)
{
    play_expect_number(count_matches(&sent[PEER][h->at], text + strcspn(text, " ") + 1), text);
}

static void told(struct host *h, const char *text)
{
    char line[160];

    (void)snprintf(line, sizeof(line), "\n%s\r", text);
    expect_result(count_matches(&sent[h->at][SERVER], line) > 0, "no such line");
}

/* The holders' files are at least a day old, and a download keeps its holder's date. */
static bool has_holders_date(const struct inode *file)
{
    struct stat st;

    inode_stat(file, &st);
    return st.st_mtim.tv_sec <= WALL_S + (w.now_us - DAY) / SECOND;
}

static void note_whole(void *rfcs, const char *name, struct inode *file)
{
    const bool is_complete =
        inode_size(file) == PLAY_RFC_BYTES || inode_size(file) == PLAY_LARGE_BYTES;
    char first = 0;

    if (fnmatch("rfc[0-9]*.txt", name, 0) == 0 && is_complete && has_holders_date(file) &&
        inode_read(file, &first, 1, 0) == 1 && first == scene_text(1)[0])
        (void)number_set_add(rfcs, (uint32_t)strtoul(name + strlen("rfc"), NULL, 10));
}

static void holds(struct host *h, const char *text)
{
    struct number_set rfcs = {0};
    struct buf found;

    disk_walk(h->disk, "/lib", note_whole, &rfcs);
    buf_init(&found, SIZE_MAX);
    number_set_format(&rfcs, &found);
    buf_append_char(&found, '\0');
    expect_result(strcmp(buf_bytes(&found), text) == 0, buf_bytes(&found));
}

/* ---- the files of the queue and of the plans ------------------------------------------------- */

static void replace(char *text, char from, char to)
{
    for (char *at = strchr(text, from); at != NULL; at = strchr(at, from))
        *at = to;
}

static void expect_file(const char *path, const char *head, const char *rest)
{
    const struct inode *file = file_open(path, O_RDONLY, 0);
    char found[512] = "", wanted[512] = "";

    if (file != NULL)
        (void)inode_read(file, found, sizeof(found) - 1, 0);
    replace(found, '\n', '/');
    if (rest[0] != '\0')
        (void)snprintf(wanted, sizeof(wanted), "%s//%s/", head, rest);
    expect_result(strcmp(found, wanted) == 0, found);
}

static void queue(struct host *h, const char *text)
{
    (void)h;
    expect_file(QUEUE_PATH, "p2pdi queue 2", text);
}

static void plans(struct host *h, const char *text)
{
    char name[STATE_DIGEST_SIZE], path[100];

    (void)h;
    state_path_digest("/lib", name);
    (void)snprintf(path, sizeof(path), "/state/planned/%s", name);
    expect_file(path, "p2pdi queue 1", text);
}

static void has_queue(struct host *h, const char *text)
{
    char bytes[200];

    (void)snprintf(bytes, sizeof(bytes), "p2pdi queue %s/", text);
    replace(bytes, '/', '\n');
    disk_put(h->disk, QUEUE_PATH, bytes, strlen(bytes) + 1);
}

const struct play_verb play_user_verbs[] = {
    /* Each of these four sets the mark, and gives its command a tenth of a second to begin. */
    {"run", run},             /* a script, with its end */
    {"type", type},           /* a line at a dashboard */
    {"opens", opens},         /* the commands that a dashboard runs at its start */
    {"dashboard", dashboard}, /* keeps and resumes the queue; "paused": as with --manual */
    {"repairs", repairs},     /* gets all, as `verify --repair` does, and prints the result */
    {"verbose", verbose},     /* prints the log from the level "info" on */
    {"remembers", remembers}, /* "A" or "nobody", in place of a server's list */
    {"syncs", syncs},         /* that peer downloads whatever appears */
    {"wait", pass_time},      /* seconds */
    {"ends", ends},         /* waits for all commands; the last has that status, if one is given */
    {"commands", commands}, /* so many are running */
    {"holds", holds},       /* just these RFCs are here in the usual edition, with its date */
    {"mirror-misses", mirror_misses}, /* a mirror would report so many silent peers */
    /* These check the event of the download that has ended last. */
    {"timed", timed},       /* its own_us, in seconds */
    {"received", received}, /* its wire_bytes */
    /* These count from the mark on. */
    {"mark", mark},
    {"took", took},       /* seconds until the last command has ended, such as 4-5 */
    {"said", said},       /* one printed line has that text; * stands for any text */
    {"unsaid", unsaid},   /* none has */
    {"lines", lines},     /* so many have, such as "4 looks truncated" */
    {"until", until},     /* waits for such a line */
    {"asked", asked},     /* the user's peer has sent that text to the machine */
    {"unasked", unasked}, /* it has not */
    {"got", got},         /* so often, such as "1-2 PQUERY" or "1 <connects>" */
    {"told", told},       /* the peer has sent that line to S */
    /* A slash separates the lines of a file (docs/FILES.md). No text: there is no file. */
    {"queue", queue},         /* the lines after the head */
    {"plans", plans},         /* the same for the file in `planned` */
    {"has-queue", has_queue}, /* writes the file, from its version on */
    {NULL, NULL},
};
