/* Chooses a command's libraries and servers, using a table of what each command needs. Pure. */
#include "p2pdi/front/setup/cmd_context.h"

#include <string.h>

/* A command without an entry has no library and starts no peer. See docs/LIBRARY.md. */
static const struct cmd_needs needs_table[COMMAND_COUNT] = {
    [COMMAND_SEARCH] = {.library = LIBRARY_READ, .sends_search_terms = true},
    [COMMAND_READ] = {.library = LIBRARY_READ},
    [COMMAND_INFO] = {.library = LIBRARY_READ},
    [COMMAND_LS] = {.library = LIBRARY_READ, .needs_only_rfc_index = true},
    [COMMAND_CHECK] = {.library = LIBRARY_READ, .needs_complete_data = true},
    [COMMAND_DIFF] = {.library = LIBRARY_READ},
    [COMMAND_MCP] = {.library = LIBRARY_READ}, /* cmd_mcp sets sends_search_terms per tool call */
    [COMMAND_STATUS] = {.library = LIBRARY_READ, .reports_missing_library = true},
    [COMMAND_OPEN] = {.library = LIBRARY_READ,
                      .sends_search_terms = true,
                      .peer = {.is_long_lived = true,
                               .is_private = true,
                               .has_separate_state = true,
                               .allows_read_only = true}},

    [COMMAND_DOCTOR] = {.library = LIBRARY_CHECKED, .may_ask_any_server = true},
    [COMMAND_LIBRARY] = {.library = LIBRARY_CHECKED},
    [COMMAND_VERIFY] = {.library = LIBRARY_CHECKED,
                        .needs_server = true,
                        .peer = {.is_private = true,
                                 .allows_read_only = true,
                                 .should_rehash = true}},

    [COMMAND_SIGN] = {.library = LIBRARY_WRITTEN, .refuses_foreign_formats = true},
    [COMMAND_UPDATE] = {.library = LIBRARY_FILLED, .offers_remembered_library = true},
    [COMMAND_GET] = {.library = LIBRARY_FILLED,
                     .needs_only_rfc_index = true,
                     .peer = {.retries_servers = true}},
    [COMMAND_PEER] = {.library = LIBRARY_FILLED,
                      .sends_search_terms = true,
                      .needs_server = true,
                      .peer = {.is_long_lived = true,
                               .is_main_peer = true,
                               .allows_read_only = true}},
    [COMMAND_MIRROR] = {.library = LIBRARY_FILLED,
                        .offers_remembered_library = true,
                        .sends_search_terms = true,
                        .needs_server = true,
                        .peer = {.is_long_lived = true, .is_main_peer = true, .is_mirror = true}},

    [COMMAND_PEERS] = {.needs_server = true, .may_ask_any_server = true},
    [COMMAND_RS] = {.is_server = true},
    [COMMAND_KEY] = {.edits_key_file = true},
};

const struct cmd_needs *cmd_needs_get(enum command c)
{
    return &needs_table[c];
}

/* ---- the libraries --------------------------------------------------------------------------- */

static enum library_use effective_library_use(const struct cmd_context *w)
{
    return options_flag(w->options, OPT_REPAIR) ? LIBRARY_WRITTEN : w->needs->library;
}

/*
 * Does the command use the running peer's library? A lookup does, unless the command line or the
 * environment specifies a library.
 */
static bool uses_running_peer_library(const struct cmd_context *w)
{
    const enum setting_source source = w->options->settings[OPT_SHARE].source;

    return effective_library_use(w) == LIBRARY_READ && w->host->running_peer.library[0] != '\0' &&
           source != SOURCE_COMMAND_LINE && source != SOURCE_ENVIRONMENT;
}

static void choose_for_writing(struct cmd_context *w, const struct candidate_library *local)
{
    const struct host_state *f = w->host;

    if (f->should_use_remembered_library)
        w->library = f->remembered_library;
    else if (effective_library_use(w) == LIBRARY_FILLED && !local->has_rfcs &&
             f->remembered_has_rfcs)
        w->remark = w->needs->offers_remembered_library && f->can_prompt
                        ? CMD_CONTEXT_OFFER_REMEMBERED
                        : CMD_CONTEXT_CREATES_SECOND_LIBRARY;
}

/*
 * Decides the search order of the remembered library and `local`, which is ./rfcs or the running
 * peer's library. `local` comes first if it has RFCs.
 */
static void choose_for_reading(struct cmd_context *w, const struct candidate_library *local)
{
    const struct host_state *f = w->host;
    const bool is_diagnostic = effective_library_use(w) == LIBRARY_CHECKED;

    if (is_diagnostic && local->exists)
        return;
    if (!f->remembered_has_rfcs) {
        if (!local->has_rfcs && !w->needs->reports_missing_library)
            w->remark = CMD_CONTEXT_REMEMBERED_IS_GONE;
    } else if (local->has_rfcs) {
        w->second_library = f->remembered_library;
    } else {
        w->second_library = local->exists ? w->library : NULL;
        w->library = f->remembered_library;
        w->remark = is_diagnostic ? CMD_CONTEXT_CHECKS_REMEMBERED : CMD_CONTEXT_NO_REMARK;
    }
}

static void choose_libraries(struct cmd_context *w)
{
    const struct host_state *f = w->host;
    const enum setting_source source = w->options->settings[OPT_SHARE].source;
    const struct candidate_library *local =
        uses_running_peer_library(w) ? &f->running_peer_library : &f->share_library;

    w->library = uses_running_peer_library(w) ? f->running_peer.library
                                              : options_text(w->options, OPT_SHARE);
    w->library_must_exist = uses_running_peer_library(w) || source == SOURCE_COMMAND_LINE;
    if (source != SOURCE_DEFAULT || f->remembered_library[0] == '\0' || local->is_remembered)
        return;
    if (effective_library_use(w) >= LIBRARY_WRITTEN)
        choose_for_writing(w, local);
    else
        choose_for_reading(w, local);
}

/* ---- the servers ----------------------------------------------------------------------------- */

static void choose_servers(struct cmd_context *w, bool has_agreed)
{
    const struct host_state *f = w->host;
    const struct cmd_needs *n = w->needs;

    w->servers = options_text(w->options, OPT_RS);
    w->servers_source = w->options->settings[OPT_RS].source == SOURCE_DEFAULT ? SERVERS_DEFAULT
                                                                              : SERVERS_CONFIGURED;
    /*
     * If the user's key or `trust` setting cannot be found, a lookup contacts no server. Other
     * commands only warn, since the user may have deleted those files on purpose.
     */
    if (w->servers == NULL || (f->missing_variable != NULL && n->library == LIBRARY_READ)) {
        w->servers = NULL;
        w->servers_source = SERVERS_NONE;
    } else if (w->servers_source == SERVERS_CONFIGURED) {
        return;
    } else if (uses_running_peer_library(w) && f->running_peer.rs_list[0] != '\0' &&
               strcmp(f->running_peer.rs_list, w->servers) != 0) {
        w->servers = f->running_peer.rs_list;
        w->servers_source = SERVERS_CONFIGURED;
    } else if (f->discovered_server[0] != '\0' && (has_agreed || n->may_ask_any_server)) {
        w->servers = f->discovered_server;
        w->servers_source = SERVERS_DISCOVERED;
    }
}

struct cmd_context cmd_context_resolve(const struct cmd_needs *n, const struct options *o,
                                       struct host_state *f)
{
    struct cmd_context w = {.needs = n, .options = o, .host = f};
    const bool is_discover_set = options_text(o, OPT_DISCOVER) != NULL;
    const bool is_classic = options_flag(o, OPT_CLASSIC);

    if (n->library != LIBRARY_UNUSED)
        choose_libraries(&w);
    w.accepts_discovered_server = is_discover_set ? options_flag(o, OPT_DISCOVER) : f->has_key;
    const bool accepts_found = w.accepts_discovered_server || f->has_approved_server;
    choose_servers(&w, accepts_found);
    w.is_server_chosen =
        w.servers_source == SERVERS_DISCOVERED ? accepts_found : w.servers_source != SERVERS_NONE;

    w.may_discover_server = w.servers_source == SERVERS_DEFAULT && !is_classic &&
                            !f->has_run_discovery &&
                            (w.accepts_discovered_server || !is_discover_set);
    /*
     * With --classic, a short-lived command does not register: the original server never removes a
     * record, and the original peers crash on a long list.
     */
    w.may_share_documents = w.is_server_chosen && effective_library_use(&w) != LIBRARY_READ &&
                            !n->peer.is_private && (n->peer.is_long_lived || !is_classic);
    /*
     * Without a key, anybody on the network can pose as a server, so tunnels through a discovered
     * server need a key or the user's consent.
     */
    w.may_tunnel = w.may_share_documents && !is_classic && option_applies(OPT_TUNNEL, o->command) &&
                   (w.servers_source != SERVERS_DISCOVERED || f->has_approved_server || f->has_key);
    w.wants_tunnels =
        options_text(o, OPT_TUNNEL) != NULL ? options_flag(o, OPT_TUNNEL) : f->has_key;
    w.may_send_search_terms = w.is_server_chosen && n->sends_search_terms;
    /*
     * Remembered addresses may belong to strangers, so search terms are sent there only with a key.
     */
    w.may_use_remembered_peers = !n->sends_search_terms || f->has_key;
    return w;
}

bool cmd_context_has_declined_server(const struct cmd_context *w)
{
    return w->host->discovered_server[0] != '\0' && w->servers_source == SERVERS_DEFAULT;
}

void cmd_context_update(struct cmd_context *w)
{
    *w = cmd_context_resolve(w->needs, w->options, w->host);
}
