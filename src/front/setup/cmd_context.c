/* Chooses a command's libraries and servers, by a table of what each command needs. Pure. */
#include "p2pdi/front/setup/cmd_context.h"

#include <string.h>

/* A command without a row has no library and starts no peer. docs/LIBRARY.md tells users the same. */
static const struct cmd_needs table[COMMAND_COUNT] = {
    [COMMAND_SEARCH] = {.library = LIBRARY_READ, .sends_words = true},
    [COMMAND_READ] = {.library = LIBRARY_READ},
    [COMMAND_INFO] = {.library = LIBRARY_READ},
    [COMMAND_LS] = {.library = LIBRARY_READ, .skips_texts = true},
    [COMMAND_CHECK] = {.library = LIBRARY_READ, .judges = true},
    [COMMAND_DIFF] = {.library = LIBRARY_READ},
    [COMMAND_MCP] = {.library = LIBRARY_READ}, /* cmd_mcp sets sends_words for each tool call */
    [COMMAND_STATUS] = {.library = LIBRARY_READ, .names_libraries = true},
    [COMMAND_OPEN] =
        {.library = LIBRARY_READ,
         .sends_words = true,
         .peer = {.lasts = true, .is_private = true, .keeps_aside = true, .may_only_serve = true}},

    [COMMAND_DOCTOR] = {.library = LIBRARY_CHECKED},
    [COMMAND_LIBRARY] = {.library = LIBRARY_CHECKED},
    [COMMAND_VERIFY] = {.library = LIBRARY_CHECKED,
                        .needs_server = true,
                        .peer = {.is_private = true, .may_only_serve = true, .hashes_anew = true}},

    [COMMAND_SIGN] = {.library = LIBRARY_WRITTEN},
    [COMMAND_UPDATE] = {.library = LIBRARY_FILLED, .offers_remembered = true},
    [COMMAND_GET] = {.library = LIBRARY_FILLED,
                     .skips_texts = true,
                     .peer = {.retries_servers = true}},
    [COMMAND_PEER] = {.library = LIBRARY_FILLED,
                      .sends_words = true,
                      .needs_server = true,
                      .peer = {.lasts = true, .is_own = true, .may_only_serve = true}},
    [COMMAND_MIRROR] = {.library = LIBRARY_FILLED,
                        .offers_remembered = true,
                        .sends_words = true,
                        .needs_server = true,
                        .peer = {.lasts = true, .is_own = true, .mirrors = true}},

    [COMMAND_PEERS] = {.needs_server = true},
    [COMMAND_RS] = {.is_server = true},
    [COMMAND_KEY] = {.edits_key = true},
};

const struct cmd_needs *needs_of(enum command c)
{
    return &table[c];
}

/* ---- the libraries --------------------------------------------------------------------------- */

static enum library_use use_of(const struct cmd_context *w)
{
    return options_flag(w->options, OPT_REPAIR) ? LIBRARY_WRITTEN : w->needs->library;
}

/*
 * Does the command use the running peer's library? A look-up does, unless the command line or the
 * environment names a library.
 */
static bool follows_peer(const struct cmd_context *w)
{
    const enum setting_source source = w->options->settings[OPT_SHARE].source;

    return use_of(w) == LIBRARY_READ && w->facts->peer.library[0] != '\0' &&
           source != SOURCE_COMMAND_LINE && source != SOURCE_ENVIRONMENT;
}

static void choose_for_writing(struct cmd_context *w, const struct candidate_library *near)
{
    const struct host_state *f = w->facts;

    if (f->takes_remembered)
        w->library = f->remembered;
    else if (use_of(w) == LIBRARY_FILLED && !near->has_rfcs && f->remembered_has_rfcs)
        w->remark = w->needs->offers_remembered && f->can_ask ? CMD_CONTEXT_OFFER_REMEMBERED
                                                              : CMD_CONTEXT_BEGINS_SECOND;
}

/*
 * Orders the home library and `near`, which is ./rfcs or the running peer's library. `near` comes
 * first if it has RFCs.
 */
static void choose_for_reading(struct cmd_context *w, const struct candidate_library *near)
{
    const struct host_state *f = w->facts;
    const bool checks = use_of(w) == LIBRARY_CHECKED;

    if (checks && near->exists)
        return;
    if (!f->remembered_has_rfcs) {
        if (!near->has_rfcs && !w->needs->names_libraries)
            w->remark = CMD_CONTEXT_REMEMBERED_IS_GONE;
    } else if (near->has_rfcs) {
        w->second = f->remembered;
    } else {
        w->second = near->exists ? w->library : NULL;
        w->library = f->remembered;
        w->remark = checks ? CMD_CONTEXT_CHECKS_REMEMBERED : CMD_CONTEXT_NO_REMARK;
    }
}

static void choose_libraries(struct cmd_context *w)
{
    const struct host_state *f = w->facts;
    const enum setting_source source = w->options->settings[OPT_SHARE].source;
    const struct candidate_library *near = follows_peer(w) ? &f->running : &f->share;

    w->library = follows_peer(w) ? f->peer.library : options_text(w->options, OPT_SHARE);
    w->must_exist = follows_peer(w) || source == SOURCE_COMMAND_LINE;
    if (source != SOURCE_DEFAULT || f->remembered[0] == '\0' || near->is_remembered)
        return;
    if (use_of(w) >= LIBRARY_WRITTEN)
        choose_for_writing(w, near);
    else
        choose_for_reading(w, near);
}

/* ---- the servers ----------------------------------------------------------------------------- */

static void choose_servers(struct cmd_context *w, bool has_agreed)
{
    const struct host_state *f = w->facts;
    const struct cmd_needs *n = w->needs;

    w->servers = options_text(w->options, OPT_RS);
    w->source =
        w->options->settings[OPT_RS].source == SOURCE_DEFAULT ? SERVERS_DEFAULT : SERVERS_NAMED;
    /*
     * If the user's key or `trust` is not found, a look-up asks no server. Other commands only
     * warn: the user may have deleted those files on purpose.
     */
    if (w->servers == NULL || (f->missing_variable != NULL && n->library == LIBRARY_READ)) {
        w->servers = NULL;
        w->source = SERVERS_NONE;
    } else if (w->source == SERVERS_NAMED) {
        return;
    } else if (follows_peer(w) && f->peer.rs[0] != '\0' && strcmp(f->peer.rs, w->servers) != 0) {
        w->servers = f->peer.rs;
        w->source = SERVERS_NAMED;
    } else if (f->found[0] != '\0' && (has_agreed || !n->sends_words || n->peer.lasts)) {
        /* A search uses a found server only if its words may go to that server's peers. */
        w->servers = f->found;
        w->source = SERVERS_FOUND;
    }
}

struct cmd_context cmd_context_resolve(const struct cmd_needs *n, const struct options *o,
                                       struct host_state *f)
{
    struct cmd_context w = {.needs = n, .options = o, .facts = f};
    const bool is_discover_set = options_text(o, OPT_DISCOVER) != NULL;
    const bool is_classic = options_flag(o, OPT_CLASSIC);

    if (n->library != LIBRARY_UNUSED)
        choose_libraries(&w);
    w.wants_found = is_discover_set ? options_flag(o, OPT_DISCOVER) : f->has_key;
    const bool accepts_found = w.wants_found || f->has_agreed;
    choose_servers(&w, accepts_found);
    const bool is_chosen = w.source == SERVERS_FOUND ? accepts_found : w.source != SERVERS_NONE;

    w.may_look = w.source == SERVERS_DEFAULT && !is_classic && !f->has_searched &&
                 (w.wants_found || !is_discover_set);
    /*
     * With --classic a short-lived command does not register: the original RS never removes a
     * record, and the original peers crash on a long list.
     */
    w.may_offer = is_chosen && use_of(&w) != LIBRARY_READ && !n->peer.is_private &&
                  (n->peer.lasts || !is_classic);
    /*
     * Without a key, anybody in the network can pose as a server. So tunnels through a found server
     * need a key or the user's consent.
     */
    w.may_tunnel = w.may_offer && !is_classic && option_applies(OPT_TUNNEL, o->command) &&
                   (w.source != SERVERS_FOUND || f->has_agreed || f->has_key);
    w.tunnels = options_text(o, OPT_TUNNEL) != NULL ? options_flag(o, OPT_TUNNEL) : f->has_key;
    w.may_send_words = is_chosen && n->sends_words;
    /* Remembered addresses may belong to strangers, so search words go there only with a key. */
    w.may_recall = !n->sends_words || f->has_key;
    return w;
}

void cmd_context_update(struct cmd_context *w)
{
    *w = cmd_context_resolve(w->needs, w->options, w->facts);
}
