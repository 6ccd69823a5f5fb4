/* Resolves the addresses of a command's servers and of its own listener. Main thread. */
#include "p2pdi/front/setup/setup.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/find_servers.h"
#include "p2pdi/common/net/keys.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/common/system/host.h"
#include "p2pdi/peer/join/rs_client.h"

#include <stdio.h>
#include <string.h>

/* Resolves a host to at most `max` addresses. An empty host means this machine. */
static enum di_err resolve_host(struct slice host, uint16_t port, struct addr *out, size_t max,
                                size_t *count)
{
    char name[256];

    if (host.n >= sizeof(name))
        return DI_INVALID;
    snprintf(name, sizeof(name), "%.*s", (int)host.n, host.p);
    return find_server_addresses(host.n == 0 ? "127.0.0.1" : name, port, out, max, count);
}

/*
 * The server lists a peer under the address that it registers from. So if the peer listens only on
 * IPv4 or only on IPv6, keep only the server's addresses of that family, provided there are any.
 */
static void filter_by_address_family(const struct cmd_context *w, struct addr *list, size_t *count)
{
    struct problem ignored; /* a bad --listen is reported when the port is opened */
    struct addr own;
    size_t kept = 0;

    if (options_text(w->options, OPT_LISTEN) == NULL ||
        setup_resolve_listen(w, &own, &ignored) != CLI_EXIT_OK ||
        (addr_is_any(&own) && !addr_is_ipv4(&own)))
        return;
    for (size_t i = 0; i < *count; i++)
        if (addr_is_ipv4(&list[i]) == addr_is_ipv4(&own))
            list[kept++] = list[i];
    if (kept > 0)
        *count = kept;
}

size_t setup_resolve_server(const struct cmd_context *w, struct slice word, struct addr *out,
                            size_t max, struct problem *p)
{
    struct slice host = {0};
    uint16_t port = PEER_RS_PORT;
    size_t found = 0;

    if (!addr_split(word, &host, &port))
        return 0; /* unreachable: options_load has validated --rs */
    if (resolve_host(host, port, out, max, &found) == DI_OK && found > 0) {
        filter_by_address_family(w, out, &found);
        return found;
    }
    bool has_zone = memchr(host.p, '%', host.n) != NULL;
    problem_set(p, "", has_zone ? "no such network interface" : "cannot resolve the host name",
                "registration server %.*s is unreachable", (int)word.n, word.p);
    char name[SHELL_WORD_SIZE + 1]; /* shell_word rejects anything longer anyway */
    (void)snprintf(name, sizeof(name), "%.*s", (int)host.n, host.p);
    if (has_zone)
        problem_set_hint(p, "ip link");
    else
        problem_set_hint(p, "getent hosts %s", shell_word(name, "HOST").text);
    return 0;
}

size_t setup_resolve_servers_unprobed(const struct cmd_context *w, struct addr out[PEER_RS_MAX],
                                      struct problem *p)
{
    struct slice rest = slice_of(w->servers);
    size_t count = 0;

    while (rest.p != NULL && count < PEER_RS_MAX)
        count += setup_resolve_server(w, slice_trim(slice_split(rest, ',', &rest)), out + count,
                                      PEER_RS_MAX - count, p);
    return count;
}

enum cli_exit setup_resolve_servers(const struct cmd_context *w, struct addr out[PEER_RS_MAX],
                                    size_t *count, struct problem *p)
{
    *count = setup_resolve_servers_unprobed(w, out, p);
    if (*count == 0)
        return CLI_EXIT_RS;
    /*
     * Put a responsive server first, so that one that is down causes no delay. Skip this with
     * --classic: the original server would treat the probe as a request.
     */
    if (*count > 1 && !options_flag(w->options, OPT_CLASSIC))
        (void)net_prefer_reachable(out, *count,
                                   clock_mono_us() + timeout_scaled(WAIT_PROMPT) +
                                       (int64_t)*count * NET_STAGGER_US);
    return CLI_EXIT_OK;
}

const char *setup_server_error_text(enum di_err err)
{
    return err == DI_PROTOCOL ? "the reply is not from a registration server" : di_err_text(err);
}

const char *setup_server_hint(enum di_err err)
{
    switch (err) {
    case DI_REFUSED:
        return "start a server with `p2pdi rs`, or specify a running one with --rs";
    case DI_PROTOCOL:
    case DI_CLOSED:
        return RS_BAD_RESPONSE_HINT;
    case DI_TIMEOUT:
        return RS_SILENT_HINT;
    case DI_KEY_NEEDED:
    case DI_KEY_NONE:
    case DI_KEY_UNKNOWN:
        return net_keys_error_hint(err);
    case DI_BUSY:
        return "try again in a moment";
    case DI_REMOTE:
        return "check the server's log; it may be out of memory or disk space";
    case DI_NOMEM:
    case DI_LIMIT:
        return "check `ulimit -a`; the system is low on memory or a resource limit is too low";
    default:
        return "check that --rs is correct and that the network allows TCP "
               "connections" HOST_UNREACHABLE_HINT;
    }
}

enum cli_exit setup_resolve_listen(const struct cmd_context *w, struct addr *out, struct problem *p)
{
    const char *text = options_text(w->options, OPT_LISTEN);
    uint16_t port = w->needs->is_server ? PEER_RS_PORT : 0;
    struct addr found[PEER_RS_MAX];
    struct slice host = {0};
    size_t count = 0;

    if (!addr_split(slice_of(text), &host, &port))
        return CLI_EXIT_USAGE; /* unreachable: options_load has validated --listen */
    *out = (struct addr){.port = port};
    if (host.n == 0)
        return CLI_EXIT_OK;
    if (resolve_host(host, port, found, PEER_RS_MAX, &count) == DI_OK) {
        *out = found[0];
        /* Prefer IPv4, so that "localhost" is 127.0.0.1, the default host of --rs. */
        for (size_t i = count; i-- > 0;)
            if (addr_is_ipv4(&found[i]))
                *out = found[i];
        return CLI_EXIT_OK;
    }
    problem_set(p, "ip address", "not an IP address or a resolvable host name",
                "cannot listen on %s", text);
    return CLI_EXIT_OPEN;
}
