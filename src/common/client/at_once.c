/* The threads "ask N". */
#include "p2pdi/common/client/at_once.h"

#include "p2pdi/common/base/thread.h"

#include <stdatomic.h>
#include <stdio.h>

#define THREADS_MAX 64 /* that many peers may be silent before others have to wait */

struct crowd {
    const struct addr *peers;
    size_t count;
    void (*ask)(void *arg, const struct addr *peer);
    void *arg;
    _Atomic(size_t) next;
};

static void run(void *arg)
{
    struct crowd *c = arg;
    size_t at = 0;
    while ((at = atomic_fetch_add(&c->next, 1)) < c->count)
        c->ask(c->arg, &c->peers[at]);
}

void ask_at_once(const struct addr *peers, size_t count,
                 void (*ask)(void *arg, const struct addr *peer), void *arg)
{
    struct crowd c = {.peers = peers, .count = count, .ask = ask, .arg = arg};
    struct thread threads[THREADS_MAX] = {0};
    for (size_t i = 1; i < count && i < THREADS_MAX; i++) {
        char name[16];
        snprintf(name, sizeof(name), "ask %u", (unsigned)i % 1000);
        if (thread_start(&threads[i], name, run, &c) != DI_OK)
            break;
    }
    run(&c);
    for (size_t i = 0; i < THREADS_MAX; i++)
        thread_join(&threads[i]);
}
