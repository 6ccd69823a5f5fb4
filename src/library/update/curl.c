/*
 * Fetches by the system's curl from a site that is laid out like the RFC Editor's. The caller's thread.
 *
 * A lane is one curl, which gets a batch of files in turn over one connection and stops at its first
 * failure. A round asks once for each file that is wanted. What another try may bring stays wanted for
 * the next round, which follows a pause. curl's own --retry would pause only one lane, and in silence.
 * If a failure has ended a round, the next one starts after that file and comes to it last.
 */
#include "subprocess.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/library/companion/companions.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/rfc/metadata/rfc_index_txt.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BATCH_MAX 200
/* If this many files fail in a row, the site or the network is the cause, and the round ends. */
#define FAILURES_MAX 8
#define GONE_MAX 100 /* this many files in a row that the site lacks end the download */
#define RETRIES 3    /* rounds in a row that may bring nothing; the pauses are 1, 2 and 4 s */
#define PAUSE_MAX_S 600
#define PART_SIZE 40

struct lane {
    struct site *site;
    size_t batch[BATCH_MAX]; /* indices into update->items */
    size_t count;
    size_t ended; /* requests of the batch that have ended */
    struct curl_reply reply;
};

struct site {
    struct update *update;
    struct slice address; /* without a slash at its end */
    const char *errata_folder;
    bool has_answered;
    bool was_busy; /* the site has asked for a pause, so it gets one request at a time */
    struct subprocess tools[TOOLS_MAX];
    struct lane lanes[TOOLS_MAX];
    size_t first; /* index of the item with which the next round starts */

    struct round {
        size_t next; /* the first item that no lane has looked at; indices wrap around */
        size_t end;
        unsigned failures, gone;
        bool has_gained;
        bool is_over;    /* the round was ended before all files were requested */
        int64_t pause_s; /* the longest Retry-After of the site */
        enum di_err err; /* if not DI_OK, no further round follows */
    } round;
};

/* ---- one file -------------------------------------------------------------------------------- */

/*
 * Returns the name of the item's download in "incoming". It contains the pid, since the curl of a
 * killed update may still write there.
 */
static const char *part_of(const struct item *item, char out[PART_SIZE])
{
    (void)snprintf(out, PART_SIZE, ".%d.%s", (int)getpid(), item->name);
    return out;
}

static const char *url_of(const struct site *s, const struct item *item, char out[PATH_MAX])
{
    const char *folder = item_is_text(item) ? "rfc/" : "";
    if (item->file == SUMS_COMPANION(COMPANION_ERRATA))
        folder = s->errata_folder;
    (void)snprintf(out, PATH_MAX, "%.*s/%s%s", (int)s->address.n, s->address.p, folder, item->name);
    return out;
}

static struct reply_verdict judge(struct site *s, struct item *item, const struct curl_reply *r)
{
    char part[PART_SIZE];
    struct stat st;
    const bool is_there = fstatat(s->update->incoming_fd, part_of(item, part), &st, 0) == 0;
    struct reply_verdict v = reply_judge(r, is_there ? st.st_size : -1);
    if (is_there)
        s->update->progress.bytes += (uint64_t)st.st_size;
    /* A body without an end marker counts as whole once it has come twice with the same length. */
    if (v.kind == REPLY_UNMARKED) {
        if (st.st_size > 0 && item->unmarked_bytes == st.st_size)
            v.kind = REPLY_WHOLE;
        if (item->unmarked_bytes == 0 && st.st_size > 0)
            s->round.has_gained = true;
        if (st.st_size > 0)
            item->unmarked_bytes = st.st_size;
    } else if (v.kind == REPLY_WHOLE && r->head.coding == REPLY_GZIP) {
        const enum di_err err = update_unpack(s->update, part);
        if (err == DI_PROTOCOL) {
            v = (struct reply_verdict){REPLY_BROKEN, "the gzip data is truncated or damaged",
                                       HINT_LATER};
        } else if (err != DI_OK) {
            v.kind = REPLY_UNSTORED;
            (void)snprintf(v.why, sizeof v.why, "%s", di_err_text(err));
        }
    }
    if (r->status != 0)
        s->has_answered = true;
    if (v.kind == REPLY_UNREACHED)
        v.kind = s->has_answered ? REPLY_BROKEN : REPLY_REFUSED;
    return v;
}

static void settle(struct site *s, struct item *item)
{
    item->is_wanted = false;
    update_advance(s->update);
}

/* Counts a failed request. Returns whether the round must end. */
static bool count_failure(struct round *round, const struct item *item, enum reply_kind kind)
{
    if (kind == REPLY_BUSY || item->file == SUMS_COMPANION(COMPANION_INDEX))
        return true;
    if (kind == REPLY_UNMARKED)
        return false;
    if (kind == REPLY_GONE)
        return ++round->gone == GONE_MAX;
    return ++round->failures == FAILURES_MAX;
}

/* Notes the failure, and ends the round if no other file should be asked for. */
static void fail_item(struct site *s, struct item *item, const struct reply_verdict *v)
{
    struct update *u = s->update;
    struct round *round = &s->round;
    char url[PATH_MAX];
    const bool is_gone = v->kind == REPLY_GONE, is_final = is_gone || v->kind == REPLY_REFUSED;
    (void)update_fail(u, DI_REMOTE, "cannot download", url_of(s, item, url), v->why, v->hint);
    if (count_failure(round, item, v->kind)) {
        round->is_over = true;
        round->err = is_final ? DI_REMOTE : DI_OK;
        s->first = (size_t)(item - u->items) + 1;
        if (is_final || item->file == SUMS_COMPANION(COMPANION_INDEX))
            return;
    }
    if (is_final)
        settle(s, item);
    /* This answer supersedes an earlier failure. */
    item->is_refused = item->is_unknown = false;
    item->is_offered = item_is_text(item);
    if (is_gone && item_is_text(item) && item_is_right(item)) {
        update_note_compared(u, &item->sha256);
    } else if (!is_gone || item_is_text(item) || u->is_editor) { /* other sites may lack errata */
        item_refuse(u, item, v->why, v->hint);
        item->is_unknown = true;
    }
}

static void on_reply(struct site *s, struct item *item, const struct curl_reply *r)
{
    struct update *u = s->update;
    struct round *round = &s->round;
    char part[PART_SIZE];
    const struct reply_verdict v = judge(s, item, r);
    if (v.kind == REPLY_BUSY) {
        s->was_busy = true;
        round->pause_s = DI_MAX(round->pause_s, r->head.pause_s);
    }
    if (v.kind == REPLY_WHOLE) {
        item_arrive(u, item, part_of(item, part));
        settle(s, item);
        round->has_gained = true;
        round->failures = round->gone = 0;
    } else if (v.kind == REPLY_UNSTORED) {
        round->err = update_fail(u, DI_IO, "cannot store files in", u->cfg->library, v.why, "");
    } else if (!round->is_over && round->err == DI_OK) {
        fail_item(s, item, &v);
    }
}

/* ---- one lane -------------------------------------------------------------------------------- */

static void on_line(void *arg, struct slice line)
{
    struct lane *lane = arg;
    if (lane->ended == lane->count || !reply_read(&lane->reply, line, clock_wall_s()))
        return;
    on_reply(lane->site, &lane->site->update->items[lane->batch[lane->ended++]], &lane->reply);
    lane->reply = (struct curl_reply){0};
}

static enum di_err start_curl(struct site *s, size_t which)
{
    const struct update *u = s->update;
    struct lane *lane = &s->lanes[which];
    /* clang-format off */
    const char *argv[48 + 3 * BATCH_MAX] = {
        "curl", "--silent", "--show-error", "--globoff", "--location",
        "--fail-early", lane->count > 1 ? "--fail" : "--no-fail",
        "--proto", "=https", "--proto-redir", "=https", "--remote-time", "--max-filesize", "64M",
        "--connect-timeout", "15", "--speed-time", "120",
        "--stderr", "-", "--dump-header", "-", "--write-out", REPLY_END,
        /* curl would unpack the beginning of a gzip stream without a complaint. */
        "--no-compressed", "--header", "Accept-Encoding: gzip",
        /* These undo lines of .curlrc. */
        "--retry", "0", "--no-parallel", "--no-insecure", "--no-include", "--no-raw",
        "--no-ignore-content-length"};
    /* clang-format on */
    char part[PART_SIZE], url[PATH_MAX];
    size_t n = 0;
    struct buf words;
    buf_init(&words, SUMS_MAX);
    for (size_t i = 0; i < lane->count; i++) {
        const struct item *item = &u->items[lane->batch[i]];
        (void)unlinkat(u->incoming_fd, part_of(item, part), 0);
        buf_printf(&words, "--output%c%s/%s%c%s%c", 0, u->incoming, part, 0, url_of(s, item, url),
                   0);
    }
    while (argv[n] != NULL)
        n++;
    for (size_t at = 0; at < words.len; at += strlen(argv[n++]) + 1)
        argv[n] = buf_bytes(&words) + at;
    s->tools[which] = (struct subprocess){.on_line = on_line, .arg = lane};
    const enum di_err err = buf_status(&words) == DI_OK
                                ? subprocess_start(u, &s->tools[which], argv)
                                : update_fail(u, DI_NOMEM, "cannot run", "curl", NULL, "");
    buf_fini(&words);
    return err;
}

/* Refills the batch of a lane whose curl is not running, and starts another curl. */
static enum di_err continue_lane(struct site *s, size_t which)
{
    const struct update *u = s->update;
    struct lane *lane = &s->lanes[which];
    if (lane->count > 0 && lane->ended == 0)
        return update_fail(
            u, DI_REMOTE, "cannot use", "curl",
            lane->reply.complaint[0] != '\0' ? lane->reply.complaint
                                             : "it exited without reporting a result",
            "install curl 7.66 or later, or run the same command again without ~/.curlrc");
    lane->count -= lane->ended;
    memmove(lane->batch, lane->batch + lane->ended, lane->count * sizeof *lane->batch);
    lane->ended = 0;
    lane->reply = (struct curl_reply){0};
    /* With --fail an old curl hides Retry-After. So a site that was busy gets a single request first. */
    const size_t max = s->was_busy && !s->round.has_gained ? 1 : BATCH_MAX;
    while (s->round.next < s->round.end && lane->count < max &&
           lane->count * TOOLS_MAX < u->progress.total) {
        const size_t at = s->round.next++ % u->count;
        if (u->items[at].is_wanted)
            lane->batch[lane->count++] = at;
    }
    return lane->count > 0 ? start_curl(s, which) : DI_OK;
}

/* ---- all lanes ------------------------------------------------------------------------------- */

/*
 * Requests each wanted file once. With `takes`, each file goes into the library as soon as it has
 * arrived, so that a kill loses nothing.
 */
static enum di_err run_round(struct site *s, bool takes)
{
    const size_t lanes = s->was_busy ? 1 : TOOLS_MAX;
    enum di_err err = DI_OK;
    s->round = (struct round){.next = s->first, .end = s->first + s->update->count};
    for (size_t i = 0; i < lanes; i++)
        s->lanes[i] = (struct lane){.site = s};
    do {
        for (size_t i = 0; i < lanes && err == DI_OK; i++)
            if (s->tools[i].pid == 0)
                err = continue_lane(s, i);
        if (err == DI_OK && takes)
            err = update_take(s->update);
        if (err != DI_OK || !subprocess_read(s->update, s->tools, lanes))
            break;
        err = s->round.err;
    } while (err == DI_OK && !s->round.is_over);
    for (size_t i = 0; i < lanes; i++)
        subprocess_stop(&s->tools[i]);
    return err == DI_OK && takes ? update_take(s->update) : err;
}

/*
 * Logs the last failure, which is in u->result, and waits. DI_REMOTE: the pause is too long.
 * DI_CANCELLED.
 */
static enum di_err pause_for(struct update *u, int64_t pause_s)
{
    struct update_result *r = u->result;
    const size_t len = strlen(r->why);
    if (pause_s > PAUSE_MAX_S) {
        (void)snprintf(r->why + len, sizeof r->why - len, "; it asks clients to wait %jd minutes",
                       (intmax_t)(pause_s + 59) / 60);
        return DI_REMOTE;
    }
    log_write(LOG_WARN, "%s: %s; waiting %jd s", r->what, r->why, (intmax_t)pause_s);
    (void)poll(&(struct pollfd){.fd = u->cfg->cancel_fd, .events = POLLIN}, 1, (int)pause_s * 1000);
    return update_is_cancelled(u) ? DI_CANCELLED : DI_OK;
}

/* Is a file missing whose item records no failure? */
static bool has_unexplained(const struct update *u)
{
    for (size_t i = 0; i < u->count; i++)
        if (u->items[i].is_wanted && !u->items[i].is_refused)
            return true;
    return false;
}

/* Gets the items that are wanted. */
static enum di_err download(struct site *s, bool takes)
{
    struct update *u = s->update;
    enum di_err err = DI_OK;
    size_t total = 0;
    for (size_t i = 0; i < u->count; i++)
        if (u->items[i].is_wanted)
            total++;
    update_start_step(u, total);
    s->first = 0;
    for (unsigned retries = 0; err == DI_OK; retries++) {
        err = run_round(s, takes);
        if (err != DI_OK || u->progress.done == total || update_is_cancelled(u))
            break;
        if (s->round.has_gained)
            retries = 0;
        if (retries == RETRIES) {
            err = has_unexplained(u) ? DI_REMOTE : DI_OK;
            break;
        }
        err = pause_for(u, DI_MAX(s->round.pause_s, INT64_C(1) << retries));
    }
    for (size_t i = 0; i < u->count; i++)
        u->items[i].is_wanted = false;
    return update_is_cancelled(u) ? DI_CANCELLED : err;
}

/* ---- what is asked for ----------------------------------------------------------------------- */

static void ask_for_companion(struct update *u, enum companion c)
{
    struct item *item = items_get(u, SUMS_COMPANION(c));
    if (item != NULL && !item->is_offered)
        item->is_asked = item->is_wanted = true;
}

/*
 * Does the library's text look truncated, and has neither the signed list nor this site confirmed
 * it?
 */
static bool is_in_doubt(const struct update *u, const struct item *item)
{
    return item->seems_cut && trust_allows(item->file, NULL) &&
           !(trust_is_on() && trust_check(item->file, &item->sha256) == TRUST_OK) &&
           !update_was_compared(u, &item->sha256);
}

static void ask_for_text(void *arg, uint32_t rfc)
{
    struct update *u = arg;
    struct item *item = items_get(u, rfc);
    if (item == NULL || item->is_offered)
        return;
    item->is_offered = true;
    if (item_is_right(item) && !is_in_doubt(u, item) && !item->is_named)
        return;
    if (!trust_allows(rfc, NULL))
        item_refuse(u, item, "it is not in the signed list", "");
    else
        item->is_asked = item->is_wanted = true;
}

static enum di_err ask_for_texts(struct update *u, const char *address)
{
    const struct item *item = items_get(u, SUMS_COMPANION(COMPANION_INDEX));
    struct file_id id;
    char *bytes = NULL;
    enum di_err err = DI_NOMEM;
    if (item != NULL && item->theirs != NULL)
        err = companion_read(u->incoming_fd, item->theirs, COMPANION_INDEX, &bytes, &id);
    const char *why = NULL;
    if (err == DI_OK) {
        const struct slice index = {bytes, (size_t)id.size_bytes};
        struct companion_edition edition;
        why = companion_parse_edition(COMPANION_INDEX, index, ANY_TIME_S, &edition);
        if (why == NULL)
            rfc_index_txt_texts(index, ask_for_text, u);
    } else {
        why = di_err_text(err);
    }
    free(bytes);
    if (why == NULL)
        return DI_OK;
    return update_fail(u, DI_REMOTE, "cannot use the rfc-index.txt from", address, why,
                       HINT_BROWSER);
}

enum di_err update_by_web(struct update *u, const char *site, bool with_texts)
{
    struct site s = {.update = u, .address = slice_of(site), .errata_folder = "api/v1/"};
    while (s.address.p[s.address.n - 1] == '/')
        s.address.n--;
    ask_for_companion(u, COMPANION_INDEX);
    enum di_err err = download(&s, false);
    if (err == DI_OK && with_texts)
        err = ask_for_texts(u, site);
    if (err != DI_OK)
        return err;
    ask_for_companion(u, COMPANION_ERRATA);
    err = download(&s, true);
    if (err != DI_OK || u->is_editor)
        return err;
    s.errata_folder = ""; /* a peer of version 1.1.0 serves errata.json only at the top */
    ask_for_companion(u, COMPANION_ERRATA);
    return download(&s, true);
}
