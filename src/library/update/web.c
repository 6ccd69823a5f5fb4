/*
 * Fetches by the system's curl from a site that is laid out like the RFC Editor's. The caller's thread.
 *
 * A lane is one curl, which gets a batch of files in turn over one connection. curl --parallel would
 * send further requests while one waits for its Retry-After; a lane waits as a whole.
 */
#include "tool.h"

#include "p2pdi/library/companion/companions.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/rfc/rfc_index_txt.h"

#include <stdlib.h>
#include <string.h>

#define BATCH_MAX 200
/* After so many files in a row, the site or the network is the cause. */
#define FAILURES_MAX 8
#define GONE_MAX 100 /* not found */

/* Its exit statuses. */
#define CURL_PROTOCOL 1
#define CURL_HTTP 22
#define CURL_WRITE 23
#define CURL_CERTIFICATE 60

struct lane {
    struct site *site;
    size_t batch[BATCH_MAX]; /* places of items */
    size_t count;
    size_t ended;  /* of them; the last one may have failed */
    uint32_t code; /* HTTP's, of that one */
    char complaint[200];
};

struct site {
    struct update *update;
    struct slice address; /* without a slash at its end */
    struct tool tools[TOOLS_MAX];
    struct lane lanes[TOOLS_MAX];
    size_t next; /* place of the first item that no lane has looked at */
    size_t done, total;
    unsigned failures, gone;
};

static bool is_wanted(const struct item *item)
{
    return item->is_asked && item->theirs == NULL && !item->is_refused;
}

/* ---- one lane -------------------------------------------------------------------------------- */

static void on_line(void *arg, struct slice line)
{
    struct lane *lane = arg;
    struct site *s = lane->site;
    if (lane->ended < lane->count && text_parse_u32(line, 999, &lane->code)) {
        lane->ended++;
        s->update->cfg->progress(s->update->cfg->arg, ++s->done, s->total);
    } else if (line.n > 7 && memcmp(line.p, "curl: (", 7) == 0) {
        (void)text_clean(lane->complaint, sizeof lane->complaint, line);
    }
}

static const char *folder_of(const struct item *item)
{
    if (item_is_text(item))
        return "rfc/";
    return item->file == SUMS_COMPANION(COMPANION_ERRATA) ? "api/v1/" : "";
}

/* Fills the batch up, and starts curl if there is something in it. */
static enum di_err start_lane(struct site *s, size_t which)
{
    const struct update *u = s->update;
    struct lane *lane = &s->lanes[which];
    /* clang-format off */
    const char *argv[32 + 3 * BATCH_MAX] = {
        "curl", "--silent", "--show-error", "--fail", "--fail-early", "--globoff", "--location",
        "--proto", "=https", "--proto-redir", "=https", "--no-insecure", "--compressed",
        "--remote-time", "--connect-timeout", "15", "--speed-time", "120", "--retry", "3",
        "--retry-max-time", "600", "--max-filesize", "64M",
        "--write-out", "%{stderr}\n%{http_code}\n"};
    /* clang-format on */
    size_t n = 0;
    struct buf words;
    for (; s->next < u->count && lane->count < BATCH_MAX && lane->count * TOOLS_MAX < s->total;
         s->next++)
        if (is_wanted(&u->items[s->next]))
            lane->batch[lane->count++] = s->next;
    if (lane->count == 0)
        return DI_OK;
    buf_init(&words, SUMS_MAX);
    for (size_t i = 0; i < lane->count; i++) {
        const struct item *item = &u->items[lane->batch[i]];
        buf_printf(&words, "--output%c%s/%s%c%.*s/%s%s%c", 0, u->incoming, item->name, 0,
                   (int)s->address.n, s->address.p, folder_of(item), item->name, 0);
    }
    while (argv[n] != NULL)
        n++;
    for (size_t at = 0; at < words.len; at += strlen(argv[n++]) + 1)
        argv[n] = buf_bytes(&words) + at;
    lane->site = s;
    lane->complaint[0] = '\0';
    s->tools[which] = (struct tool){.on_line = on_line, .arg = lane};
    const enum di_err err = buf_status(&words) == DI_OK
                                ? tool_start(u, &s->tools[which], argv)
                                : update_fail(u, DI_NOMEM, "cannot run", "curl", NULL, "");
    buf_fini(&words);
    return err;
}

static bool is_busy(const struct lane *lane, int status)
{
    return status == CURL_HTTP && (lane->code == 429 || lane->code == 503);
}

static const char *advise(const struct lane *lane, int status)
{
    if (status == CURL_CERTIFICATE)
        return "date, to check the clock; if your company's proxy has certificates of its own: "
               "CURL_CA_BUNDLE=FILE before the same command";
    if (status == CURL_HTTP && lane->code == 404)
        return "--from a site that has SITE/rfc-index.txt and each text like SITE/rfc/rfc8609.txt";
    if (status == CURL_PROTOCOL || (status == CURL_HTTP && lane->code < 500 && lane->code != 429))
        return HINT_OTHER_SOURCE;
    if (status == CURL_HTTP || lane->code == 200)
        return HINT_LATER;
    return "if the web is open only through a proxy: https_proxy=http://HOST:PORT before the same "
           "command; else p2pdi update --from DIRECTORY";
}

/* Notes that curl has failed at that item. An error means that no other file should be asked for. */
static enum di_err fail_item(struct site *s, const struct lane *lane, struct item *item, int status)
{
    struct update *u = s->update;
    char url[PATH_MAX];
    const bool is_gone = status == CURL_HTTP && (lane->code == 404 || lane->code == 410);
    const char *why = lane->complaint[0] != '\0' ? lane->complaint : "curl has failed";
    if (status == CURL_PROTOCOL)
        why = "the site redirects to an address without HTTPS";
    if (status == CURL_WRITE)
        return update_fail(u, DI_IO, "cannot store files in", u->cfg->library, why, "");
    if (item->file == SUMS_COMPANION(COMPANION_INDEX) || is_busy(lane, status) ||
        (is_gone ? ++s->gone == GONE_MAX : ++s->failures == FAILURES_MAX)) {
        (void)snprintf(url, sizeof url, "%.*s/%s%s", (int)s->address.n, s->address.p,
                       folder_of(item), item->name);
        return update_fail(u, DI_REMOTE, "cannot download", url, why, advise(lane, status));
    }
    if (is_gone && !item_is_text(item) && !u->is_editor)
        return DI_OK; /* other sites need not have errata */
    item_refuse(u, item, why, advise(lane, status));
    item->is_unknown = true;
    return DI_OK;
}

/* Takes what is whole out of the batch: curl stops at its first failure. */
static void take_whole(struct site *s, struct lane *lane, int status)
{
    const size_t whole = status == 0 || lane->ended == 0 ? lane->ended : lane->ended - 1;
    for (size_t i = 0; i < whole; i++) {
        struct item *item = &s->update->items[lane->batch[i]];
        item_arrive(s->update, item, item->name);
        s->failures = s->gone = 0;
    }
    lane->count -= whole;
    lane->ended = 0;
    memmove(lane->batch, lane->batch + whole, lane->count * sizeof *lane->batch);
}

static enum di_err continue_lane(struct site *s, size_t which)
{
    struct lane *lane = &s->lanes[which];
    const int status = s->tools[which].status;
    take_whole(s, lane, status);
    if (lane->count > 0) {
        const enum di_err err = fail_item(s, lane, &s->update->items[lane->batch[0]], status);
        if (err != DI_OK)
            return err;
        memmove(lane->batch, lane->batch + 1, --lane->count * sizeof *lane->batch);
    }
    return start_lane(s, which);
}

/* ---- all lanes ------------------------------------------------------------------------------- */

/* Gets the items that are asked for. */
static enum di_err download(struct update *u, const char *address)
{
    struct site s = {.update = u, .address = slice_of(address)};
    enum di_err err = DI_OK;
    while (s.address.p[s.address.n - 1] == '/')
        s.address.n--;
    for (size_t i = 0; i < u->count; i++)
        s.total += is_wanted(&u->items[i]);
    for (size_t i = 0; i < TOOLS_MAX && err == DI_OK; i++)
        err = start_lane(&s, i);
    for (struct tool *t; err == DI_OK && (t = tool_wait(u, s.tools, TOOLS_MAX)) != NULL;)
        err = continue_lane(&s, (size_t)(t - s.tools));
    for (size_t i = 0; i < TOOLS_MAX; i++) {
        if (s.tools[i].pid != 0 && err == DI_OK)
            err = update_fail(u, DI_REMOTE, "cannot wait for", "curl", "poll failed", HINT_LATER);
        tool_stop(&s.tools[i]);
        take_whole(&s, &s.lanes[i], -1);
    }
    return update_is_cancelled(u) ? DI_CANCELLED : err;
}

static void ask_for_companion(struct update *u, enum companion c)
{
    struct item *item = items_get(u, SUMS_COMPANION(c));
    if (item != NULL && !item->is_offered)
        item->is_asked = true;
}

static void ask_for_text(void *arg, uint32_t rfc)
{
    struct update *u = arg;
    struct item *item = items_get(u, rfc);
    if (item == NULL || item->is_offered)
        return;
    item->is_offered = true;
    if (item_is_right(item))
        u->result->uncompared++;
    else if (!trust_allows(rfc, NULL))
        item_refuse(u, item, "it is not in the signed list", "");
    else
        item->is_asked = true;
}

static enum di_err ask_for_texts(struct update *u, const char *address)
{
    struct companion_edition edition;
    struct file_id id;
    char *bytes = NULL;
    const enum di_err err = companion_read(u->incoming_fd, companion_name(COMPANION_INDEX),
                                           COMPANION_INDEX, &bytes, &id);
    const struct slice index = {bytes, err == DI_OK ? (size_t)id.size_bytes : 0};
    const char *why = err == DI_OK ? companion_judge(COMPANION_INDEX, index, ANY_TIME_S, &edition)
                                   : di_err_text(err);
    if (why == NULL)
        rfc_index_txt_texts(index, ask_for_text, u);
    free(bytes);
    return why == NULL ? DI_OK
                       : update_fail(u, DI_REMOTE, "cannot use the rfc-index.txt of", address, why,
                                     "a browser, to see whether a proxy wants you to log in first");
}

enum di_err update_by_web(struct update *u, const char *site, bool with_texts)
{
    ask_for_companion(u, COMPANION_INDEX);
    enum di_err err = download(u, site);
    if (err == DI_OK && with_texts)
        err = ask_for_texts(u, site);
    if (err != DI_OK)
        return err;
    ask_for_companion(u, COMPANION_ERRATA);
    return download(u, site);
}
