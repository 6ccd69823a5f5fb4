/*
 * Resolves a server's name asynchronously. The system's resolver may block for many seconds, and
 * cannot be cancelled, so each lookup runs on a detached "resolver" thread. The thread or the owner
 * frees the memory, whichever finishes last.
 */
#include "resolver.h"

#include "servers.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/client/find_servers.h"

#include <stdlib.h>
#include <string.h>

struct resolver {
    char host[SERVER_HOST_SIZE];
    uint16_t port;

    struct lock lock;
    /* guarded by lock */
    bool is_running; /* the resolver thread still uses this struct */
    bool is_owned;   /* the owner has not called resolver_free yet */
    size_t found_count;
    struct addr found_addrs[PEER_RS_MAX];
    struct thread thread;
};

enum di_err resolver_new(const struct rs_endpoint *server, struct resolver **out)
{
    *out = NULL;
    if (server->host[0] == '\0')
        return DI_OK;
    struct resolver *l = calloc(1, sizeof(*l));
    if (l == NULL)
        return DI_NOMEM;
    memcpy(l->host, server->host, sizeof(l->host));
    l->port = server->port;
    lock_init(&l->lock);
    l->is_owned = true;
    *out = l;
    return DI_OK;
}

/* Clears *flag, which is is_running or is_owned. Frees `l` once both flags are clear. */
static void release_and_maybe_free(struct resolver *l, bool *flag)
{
    lock_acquire(&l->lock);
    *flag = false;
    bool is_last = !l->is_running && !l->is_owned;
    lock_release(&l->lock);
    if (!is_last)
        return;
    lock_fini(&l->lock);
    free(l);
}

void resolver_free(struct resolver *l)
{
    if (l != NULL)
        release_and_maybe_free(l, &l->is_owned);
}

static void resolver_thread(void *arg)
{
    struct resolver *l = arg;
    struct addr found[PEER_RS_MAX];
    size_t count = 0;
    if (find_server_addresses(l->host, l->port, found, PEER_RS_MAX, &count) != DI_OK)
        count = 0;
    lock_acquire(&l->lock);
    memcpy(l->found_addrs, found, count * sizeof(found[0]));
    l->found_count = count;
    lock_release(&l->lock);
    release_and_maybe_free(l, &l->is_running);
}

void resolver_begin(struct resolver *l)
{
    if (l == NULL)
        return;
    lock_acquire(&l->lock);
    if (!l->is_running && thread_start(&l->thread, "resolver", resolver_thread, l) == DI_OK) {
        l->is_running = true;
        (void)pthread_detach(l->thread.id);
    }
    lock_release(&l->lock);
}

size_t resolver_take_results(struct resolver *l, struct addr out[PEER_RS_MAX])
{
    if (l == NULL)
        return 0;
    lock_acquire(&l->lock);
    size_t count = l->found_count;
    memcpy(out, l->found_addrs, count * sizeof(out[0]));
    l->found_count = 0;
    lock_release(&l->lock);
    return count;
}
