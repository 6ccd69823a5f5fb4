/*
 * Thousands of peers register with the real program over real sockets, and its dashboard filters
 * its table meanwhile. The registry keeps one active record for an address, so each peer has its
 * own.
 */

#include "../support/test.h"

#include <arpa/inet.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "p2pdi/common/base/thread.h"
#include "programs.h"

#define SOURCES 16 /* addresses from 127.0.2.1 on, each with a thread and a connection */
#define PEERS 4800
#define AGAIN 960 /* of them register once more */
#define BATCH 100 /* requests that a thread sends before it reads the answers */

static struct vt rs;
static uint16_t port;
static size_t count;
static _Atomic(size_t) answered, ended;

static FILE *connect_from(unsigned source)
{
    struct sockaddr_in from = {.sin_family = AF_INET,
                               .sin_addr.s_addr = htonl(0x7f000201 + source)};
    struct sockaddr_in to = {
        .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK), .sin_port = htons(port)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (bind(fd, (struct sockaddr *)&from, sizeof(from)) != 0 ||
        connect(fd, (struct sockaddr *)&to, sizeof(to)) != 0)
        abort();
    return fdopen(fd, "r");
}

/* Reads an answer. Does it say 200? */
static bool is_registered(FILE *f)
{
    char line[256];
    bool good = fgets(line, sizeof(line), f) != NULL && strncmp(line, "P2P-DI/1.0 200 ", 15) == 0;

    while (fgets(line, sizeof(line), f) != NULL && strcmp(line, "\r\n") != 0)
        ;
    return good;
}

/* A thread: registers every SOURCES-th peer from one address. */
static void register_some(void *arg)
{
    unsigned source = (unsigned)(uintptr_t)arg;
    FILE *f = connect_from(source);

    for (size_t i = source; i < count;) {
        int asked = 0;

        for (; asked < BATCH && i < count; asked++, i += SOURCES)
            dprintf(fileno(f),
                    "REGISTER P2P-DI/1.0\r\nHost: host-%05zu\r\nOS: Linux\r\nPort: %zu\r\n\r\n", i,
                    1024 + i / SOURCES);
        for (; asked > 0; asked--)
            atomic_fetch_add(&answered, is_registered(f));
    }
    fclose(f);
    atomic_fetch_add(&ended, 1);
}

/* Registers that many peers. Until all are, the dashboard filters for one after another. */
static void register_all(size_t peers)
{
    static struct thread threads[SOURCES];
    unsigned filters = 0;

    count = peers;
    answered = ended = 0;
    for (size_t i = 0; i < SOURCES; i++)
        assert_int_equal(thread_start(&threads[i], "crowd", register_some, (void *)i), DI_OK);
    do {
        char keys[32], text[64];

        snprintf(keys, sizeof(keys), "\\host-%05u", filters++ % 100);
        snprintf(text, sizeof(text), "%s: ", keys);
        vt_send(&rs, keys);
        vt_wait(&rs, text);
        vt_send(&rs, "\033");
        vt_wait_gone(&rs, text);
    } while (atomic_load(&ended) < SOURCES);
    for (size_t i = 0; i < SOURCES; i++)
        thread_join(&threads[i]);
    assert_int_equal(answered, peers);
}

TEST(the_dashboard_works_while_thousands_register)
{
    char text[64];

    program_rs(&rs);
    port = (uint16_t)strtoul(strchr(getenv("RS"), ':') + 1, NULL, 10);

    register_all(PEERS);
    snprintf(text, sizeof(text), "%d active", PEERS);
    vt_wait(&rs, text);
    vt_send(&rs, "\\127.0.2.5:1030\r");
    vt_wait(&rs, "\\127.0.2.5:1030: 1 ");

    /* A peer that registers from the address of another one takes its place. */
    register_all(AGAIN);
    snprintf(text, sizeof(text), "\\gone: %d ", AGAIN);
    vt_send(&rs, "\\gone\r");
    vt_wait(&rs, text);
    program_quit(&rs);
}

TEST_GROUP(programs_prepare, NULL)
