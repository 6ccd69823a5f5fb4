/* Asks the servers for their peers. Main thread; threads "ask N" ask several servers at once. */
#include "p2pdi/front/setup/active_peers.h"

#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/setup/setup.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/client/ask.h"
#include "p2pdi/common/client/at_once.h"
#include "p2pdi/peer/join/registrar.h"

#define MOMENT_US (50 * CLOCK_US_PER_MS)

struct servers {
    struct at_once asking;
    struct asker *asker;
    const struct addr *list;
    int64_t deadline_us;
    struct answer {
        struct peer_table peers;
        enum di_err err;
    } answers[PEER_RS_MAX];
};

static void ask_server(void *arg, size_t i)
{
    struct servers *s = arg;
    struct answer *a = &s->answers[i];
    a->err = asker_peers(s->asker, &s->list[i], s->deadline_us, peer_table_add, &a->peers);
    if (a->err == DI_OK)
        at_once_enough(&s->asking);
}

static void cancel_servers(void *arg)
{
    asker_cancel(((struct servers *)arg)->asker);
}

static void cancel(void *arg)
{
    asker_cancel(arg);
}

/* Merges the lists of the servers that answer first. */
static enum di_err ask_servers(struct asker *asker, const struct addr *list, size_t count,
                               int64_t wait_us, struct peer_table *out)
{
    enum di_err err = DI_NOT_FOUND;
    size_t good = 0;
    struct servers s = {.asker = asker, .list = list, .deadline_us = clock_mono_us() + wait_us};
    s.asking = (struct at_once){.count = count,
                                .ask = ask_server,
                                .cancel = cancel_servers,
                                .late_us = MOMENT_US,
                                .arg = &s};
    at_once_run(&s.asking);
    for (size_t i = 0; i < count; i++) {
        struct answer *a = &s.answers[i];
        good += a->err == DI_OK;
        for (size_t k = 0; k < a->peers.count && a->err == DI_OK; k++)
            (void)peer_table_add(out, &a->peers.rows[k]);
        if (err != DI_OK && a->err != DI_CANCELLED)
            err = a->err;
        peer_table_fini(&a->peers);
    }
    if (good > 1)
        out->count = registrar_merge_rows(out->rows, out->count);
    return good > 0 ? DI_OK : err;
}

enum cli_exit active_peers(const struct options *o, struct events *e, int64_t wait_us,
                           struct peer_table *out, struct problem *p)
{
    struct addr servers[PEER_RS_MAX];
    struct asker *own = NULL; /* is cancelled after the first answers */
    char name[ADDR_TEXT_SIZE] = "";
    size_t count = 0;
    enum di_err err = DI_NOT_FOUND;

    enum cli_exit code = setup_servers(o, servers, &count, p);
    if (code == CLI_EXIT_OK) {
        addr_format(&servers[count - 1], name);
        err = asker_new(options_flag(o, OPT_TRACE) ? events_trace : NULL, e, &own);
    }
    if (err == DI_OK) {
        asker_set_classic(own, options_flag(o, OPT_CLASSIC));
        signals_notify(cancel, own);
        err = ask_servers(own, servers, count, wait_us, out);
        signals_notify(NULL, NULL);
        asker_free(own);
    }
    if (code == CLI_EXIT_OK && err == DI_OK)
        return code;
    if (signals_exit_code() != 0)
        return (enum cli_exit)signals_exit_code();
    if (code == CLI_EXIT_OK)
        problem_set(p, setup_server_hint(err), setup_server_trouble(err),
                    "registration server %s cannot be asked", name);
    return CLI_EXIT_RS;
}
