/*
 * Lets one thread interrupt another's wait, using the self-pipe trick (an eventfd on Linux). An
 * additional flag lets threads check without waiting. Any thread.
 */
#include "p2pdi/common/net/waker.h"

#include "p2pdi/common/system/system.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>

struct net_waker {
    struct wake_fd wake_fd;
    atomic_bool is_awake;
};

enum di_err net_waker_new(struct net_waker **out)
{
    struct net_waker *w = malloc(sizeof(*w));

    if (w == NULL)
        return DI_NOMEM;
    if (wake_fd_open(&w->wake_fd) != 0) {
        enum di_err err = di_err_from_errno(errno);

        free(w);
        return err;
    }
    atomic_init(&w->is_awake, false);
    *out = w;
    return DI_OK;
}

void net_waker_free(struct net_waker *w)
{
    if (w == NULL)
        return;
    wake_fd_close(w->wake_fd);
    free(w);
}

void net_waker_wake(struct net_waker *w)
{
    atomic_store(&w->is_awake, true);
    wake_fd_signal(w->wake_fd);
}

void net_waker_reset(struct net_waker *w)
{
    wake_fd_clear(w->wake_fd);
    atomic_store(&w->is_awake, false);
}

int net_waker_fd(const struct net_waker *w)
{
    return w->wake_fd.fd;
}

bool net_waker_is_awake(const struct net_waker *w)
{
    return atomic_load(&w->is_awake);
}
