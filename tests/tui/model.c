/* Runs the screen of a scene, and answers what it asks of a peer and its library. One thread. */
#include "model.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/front/dashboard/screen.h"

struct child {
    struct model_shared *shared;
    struct snap_builder board;
    int scene;
    uint64_t version;
};

/* Calls itself until there is no room. */
static void use_up_the_stack(void *arg)
{
    volatile char room[4096];

    room[0] = *(volatile char *)arg;
    if (room[0] != 0)
        use_up_the_stack((void *)(uintptr_t)room);
    room[1] = room[0]; /* not a tail call */
}

static void crash_elsewhere(void *arg)
{
    static struct thread t;

    if (thread_start(&t, "victim", use_up_the_stack, arg) == DI_OK)
        thread_join(&t);
}

static struct snapshot *child_snapshot(void *ctx)
{
    struct child *c = ctx;
    int scene = atomic_load(&c->shared->scene), crash = atomic_load(&c->shared->crash);

    atomic_fetch_add(&c->shared->snapshots, 1);
    if (crash > 0)
        raise(crash);
    else if (crash == MODEL_OVERFLOW)
        use_up_the_stack(&crash);
    else if (crash == MODEL_OTHER_OVERFLOW)
        crash_elsewhere(&crash);
    if (scene == SCENE_NOTHING)
        return NULL;
    if (scene != c->scene) {
        uint64_t version = c->version + 1000000; /* other than all of the board before */

        if (c->scene >= 0)
            snap_builder_fini(&c->board);
        snap_builder_init(&c->board);
        c->board.content.peers.version = version;
        c->board.content.rfcs.version = version;
        c->board.content.transfers.version = version;
        c->board.content.records.version = version;
        c->board.content.log.version = version;
        c->board.content.uploads.version = version;
        c->version = version;
        model_fill(&c->board, (enum model_scene)scene, MODEL_NOW_US);
        if (c->board.content.peer.job_end_us != 0)
            c->board.content.peer.job_end_us += c->shared->late_us;
        c->scene = scene;
    }
    return snap_builder_snapshot(&c->board);
}

static bool child_stopping(void *ctx)
{
    return atomic_load(&((struct child *)ctx)->shared->stop);
}

static void child_command(void *ctx, const char *line)
{
    struct model_shared *s = ((struct child *)ctx)->shared;
    size_t n = atomic_load(&s->command_count);

    if (n < MODEL_COMMANDS) {
        snprintf(s->commands[n], sizeof(s->commands[n]), "%s", line);
        atomic_store(&s->command_count, n + 1);
    }
}

/* As add_transfer in scenes.c has it. */
static struct tui_cancel_result child_cancel(void *ctx, const struct rfc_range *ranges,
                                             size_t count)
{
    struct model_shared *s = ((struct child *)ctx)->shared;
    size_t under_way = 0;
    char line[48];

    for (size_t i = 0; i < count; i++)
        for (uint32_t rfc = 8586 + 41; rfc < 8586 + 52; rfc++)
            under_way += rfc >= ranges[i].first && rfc <= ranges[i].last;
    snprintf(line, sizeof(line), "cancel %zu from %u on", count, count > 0 ? ranges[0].first : 0);
    child_command(ctx, line);
    if (count > 1) /* a slow call, longer than any message stays */
        atomic_fetch_add(&s->now_us, 60 * CLOCK_US_PER_S);
    return (struct tui_cancel_result){.count = under_way};
}

#define WITH_NOTES 8626

static const char document[] =
    "Internet Engineering Task Force (IETF)                         M. Mosko\n"
    "Request for Comments: %u                                    PARC, Inc.\n"
    "Category: Experimental                                         July 2019\n"
    "\n\n"
    "                    A Document Made for Reading\n"
    "\n"
    "Abstract\n"
    "\n"
    "   This text stands where RFC 8610 would say more, and RFC 1 less.\n"
    "   It goes over a page break in the middle of\n"
    "\n\n"
    "Mosko                         Experimental                      [Page 1]\n"
    "\f\n"
    "RFC %u                         Reading                        July 2019\n"
    "\n\n"
    "   a sentence.\n"
    "\n"
    "Table of Contents\n"
    "\n"
    "   1.  Introduction  . . . . . . . . . . . . . . . . . . . . . . . .   3\n"
    "\n"
    "1.  Introduction\n"
    "\n"
    "   First words of the introduction.\n"
    "\n"
    "1.1.  Terms\n"
    "\n"
    "   A needle is hidden here.\n"
    "\n"
    "2.  Security Considerations\n"
    "\n"
    "   None, see [RFC 8605].\n";

static enum di_err child_open(void *ctx, uint32_t rfc, char **bytes, size_t *len)
{
    const struct model_shared *shared = ((struct child *)ctx)->shared;
    bool held = rfc >= 8586 && rfc < 8586 + 41 && rfc != shared->removed;

    if (!held && shared->fetch != FETCH_IS_HERE)
        return DI_NOT_FOUND;

    size_t size = sizeof(document) + 4096;

    *bytes = malloc(size);
    if (*bytes == NULL)
        return DI_NOMEM;
    *len = (size_t)snprintf(*bytes, size, document, rfc, rfc);
    if (rfc == WITH_NOTES)
        *len += (size_t)snprintf(
            *bytes + *len, size - *len,
            "   Section 1.1 is like Section 2 of RFC 8610, Section 9 of RFC 8611.\n");
    for (int i = 0; i < 60; i++)
        *len += (size_t)snprintf(*bytes + *len, size - *len, "   More text, line %d.\n", i);
    return DI_OK;
}

static void child_look_up(void *library, unsigned parts, struct lookup_rfc *doc)
{
    struct rfc_notes *out = &doc->notes;
    static const struct rfc_erratum errata[] = {
        {7, WITH_NOTES, RFC_ERRATUM_VERIFIED, true, "", "A needle", "A pin", "", "", ""},
        {8, WITH_NOTES, RFC_ERRATUM_HELD, false, "1", "", "Last words", "", "", ""},
    };

    (void)library;
    if (doc->rfc == 8600 && parts != LOOKUP_ABSENCE)
        out->updated_by = (struct rfc_relatives){{8641}, 1};
    if (doc->rfc != WITH_NOTES || parts == LOOKUP_ABSENCE)
        return;
    *out = (struct rfc_notes){
        .year = 2020, .status = RFC_STATUS_HISTORIC, .current_replacements = {{8600}, 1}};
    (void)(rfc_notes_add_erratum(out, &errata[0]) && rfc_notes_add_erratum(out, &errata[1]));
}

/* The library's answers. Years are known once the user has searched; "slow" never ends. */
static struct {
    struct search_query query;
    bool has_hits, has_briefs;
} answers;

static void child_find(void *library, const struct search_query *q, bool asks_peers)
{
    (void)library;
    (void)asks_peers;
    answers.query = *q;
    answers.has_hits = answers.has_briefs = strcmp(q->typed_text, "slow") != 0;
}

static bool child_found(void *library, struct tui_search_status *out)
{
    static const struct search_hit hits[] = {
        {.rfc = 8600,
         .title = "Pigeon Post",
         .status = RFC_STATUS_HISTORIC,
         .year = 2020,
         .sections = {{"1", "Birds", "a needle", .updates = {{8641, "3", true}}, .update_count = 1},
                      {.number = "2", .title = "Nests", .snippet = "another needle"}},
         .section_count = 2},
        {.rfc = 8645,
         .title = "Lofts",
         .is_obsolete = true,
         .current_rfcs = {8600},
         .current_count = 1,
         .sections = {{.snippet = "no needle"}},
         .section_count = 1},
        {.rfc = 8641, .title = "Seeds"}};

    (void)library;
    if (!answers.has_hits)
        return false;
    free(out->results.hits);
    if ((out->results.hits = malloc(sizeof(hits))) == NULL)
        return false;
    memcpy(out->results.hits, hits, sizeof(hits));
    out->results.count = sizeof(hits) / sizeof(hits[0]);
    out->results.query = answers.query;
    out->is_done = true;
    snprintf(out->warnings, sizeof(out->warnings), "%s",
             strcmp(answers.query.typed_text, "gaps") == 0 ? "one peer is late\none is busy\n"
                                                           : "");
    answers.has_hits = false;
    return true;
}

static bool child_briefs(void *library, size_t documents, struct briefs *out)
{
    (void)library;
    (void)documents;
    if (!answers.has_briefs)
        return false;
    briefs_add(out, (struct brief){8586, 2019, RFC_STATUS_PROPOSED_STANDARD});
    briefs_add(out, (struct brief){8587, 2018, RFC_STATUS_PROPOSED_STANDARD});
    lineage_add(&out->lineage, 8587, 8600);
    answers.has_briefs = false;
    return true;
}

static void child_fetch(void *ctx, uint32_t rfc)
{
    char line[32];

    snprintf(line, sizeof(line), "fetch %u", rfc);
    child_command(ctx, line);
}

static void child_fetched(void *ctx, uint32_t rfc, struct tui_fetch_status *out)
{
    int fetch = atomic_load(&((struct child *)ctx)->shared->fetch);

    *out = (struct tui_fetch_status){.rfc = rfc,
                                     .is_done = fetch >= FETCH_FAILS,
                                     .is_receiving = fetch == FETCH_COMES,
                                     .from = addr_ipv4(192, 168, 1, 47, 40007),
                                     .size_bytes = 110000,
                                     .received_bytes = 47000};
    if (fetch == FETCH_FAILS) {
        snprintf(out->why, sizeof(out->why), "No peer has this RFC as plain text.");
        out->tried_peers[0] = (struct tui_tried_peer){out->from, "does not have it"};
        out->tried_peers[1] =
            (struct tui_tried_peer){addr_ipv4(192, 168, 1, 49, 40009), "no answer in time"};
        out->tried_count = 2;
    }
}

/* MODEL_KEPT in the environment is "name = value" lines. */
static void child_kept(void *ctx, const char *name, char value[TUI_SETTING_SIZE])
{
    const char *kept = getenv("MODEL_KEPT");
    const char *at = kept == NULL ? NULL : strstr(kept, name);

    (void)ctx;
    value[0] = '\0';
    if (at != NULL)
        snprintf(value, TUI_SETTING_SIZE, "%.*s", (int)strcspn(at + strlen(name) + 3, "\n"),
                 at + strlen(name) + 3);
}

static void child_keep(void *ctx, const char *name, const char *value)
{
    char line[256];

    snprintf(line, sizeof(line), "keep %s = %s", name, value);
    child_command(ctx, line);
}

static void child_choose(void *ctx, uint32_t peer)
{
    (void)ctx;
    (void)peer;
}

static bool child_show_server(void *ctx, char why[DI_WHY_SIZE])
{
    (void)ctx;
    snprintf(why, DI_WHY_SIZE, "connection refused");
    return false;
}

static int64_t child_clock(void *ctx)
{
    return atomic_load(&((struct child *)ctx)->shared->now_us);
}

static int64_t child_wall_s(void *ctx)
{
    return MODEL_WALL_S + (child_clock(ctx) - MODEL_NOW_US) / 1000000;
}

enum di_err model_run(struct model_shared *shared, enum model_scene scene, int wake_fd,
                      char why[256])
{
    enum tui_kind kind = scene == SCENE_RS || scene == SCENE_RS_MANY      ? TUI_RS
                         : scene == SCENE_DEMO || scene == SCENE_DEMO_END ? TUI_DEMO
                                                                          : TUI_PEER;
    static const char *const commands[] = {"register", "leave", "keepalive", "pquery", "rfcquery",
                                           "get",      "sync",  "peers",     "status", NULL};
    static const char *const arguments[] = {"all", "missing", "from", "serial", NULL};
    struct child child = {.shared = shared, .scene = -1};
    struct tui_config cfg = {
        .kind = kind,
        .in_fd = STDIN_FILENO,
        .out_fd = STDOUT_FILENO,
        .wake_fd = wake_fd,
        .is_nested = getenv("MODEL_NESTED") != NULL,
        .should_ring_bell = true,
        .ctx = &child,
        .get_snapshot = child_snapshot,
        .should_stop = child_stopping,
        .classify_line = screen_classify_line,
        .submit_command = child_command,
        .cancel_downloads = child_cancel,
        .select_peer = child_choose,
        .show_server = scene == SCENE_OUTSIDE || kind != TUI_PEER ? NULL : child_show_server,
        .read_document = child_open,
        .look_up_notes = child_look_up,
        .poll_briefs = child_briefs,
        .start_search = child_find,
        .poll_search = child_found,
        .start_fetch = child_fetch,
        .fetch_status = child_fetched,
        .settings_ctx = &child,
        .load_setting = child_kept,
        .save_setting = child_keep,
        .command_completions = commands,
        .argument_completions = arguments,
        .mono_us = child_clock,
        .wall_s = child_wall_s,
    };

    if (scene == SCENE_OUTSIDE)
        cfg.start_search = NULL;

    enum di_err err = tui_run(&cfg, why);

    if (child.scene >= 0)
        snap_builder_fini(&child.board);
    return err;
}
