/*
 * Stand-ins for what the world lacks: a search index, multicast and the files of stdio.
 * The scenes for finding a server, keys and remembered peers need them. One thread.
 */
#include "times.h"

#include "p2pdi/common/client/find_servers.h"
#include "p2pdi/common/net/keys.h"
#include "p2pdi/common/net/multicast.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/active_peers.h"
#include "p2pdi/lookup/lookup.h"
#include "p2pdi/rs/discovery.h"

#include <dirent.h>
#include <fcntl.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WRAPS(name) typeof(name) __wrap_##name
WRAPS(lookup_new);
WRAPS(net_multicast_open);
WRAPS(net_multicast_join);
WRAPS(net_multicast_send);
WRAPS(net_multicast_reply);
WRAPS(net_multicast_receive);
WRAPS(key_list_load);
WRAPS(fopen);
WRAPS(opendir);

/* ---- searching ------------------------------------------------------------------------------- */

int64_t times_search_us;

enum di_err __wrap_lookup_new(const struct lookup_config *cfg, struct lookup **out)
{
    (void)out;
    for (int64_t us = 0; us < times_search_us; us += 10 * MS) {
        if (cfg->is_cancelled(cfg->arg))
            return DI_CANCELLED;
        scene_sleep(10 * MS);
    }
    return DI_NOT_FOUND;
}

/* ---- finding a server ------------------------------------------------------------------------ */

static struct {
    int64_t every_us, next_us; /* when messages come */
    const char *nonce;         /* they answer this question; NULL: they are questions */
    int questions, messages, replies;
} group;

enum di_err __wrap_net_multicast_open(const struct addr *own, uint16_t port,
                                      struct net_multicast **out)
{
    (void)own, (void)port;
    *out = NULL;
    group.next_us = w.now_us + group.every_us;
    return DI_OK;
}

void __wrap_net_multicast_join(struct net_multicast *g)
{
    (void)g;
}

bool __wrap_net_multicast_send(struct net_multicast *g, uint16_t port, const void *bytes,
                               size_t len)
{
    (void)g, (void)port, (void)len;
    group.nonce = scene_word_after(bytes, "DISCOVER ");
    group.questions++;
    return true;
}

bool __wrap_net_multicast_reply(struct net_multicast *g, const struct addr *to, const void *bytes,
                                size_t len)
{
    (void)g, (void)to, (void)bytes, (void)len;
    group.replies++;
    return true;
}

enum di_err __wrap_net_multicast_receive(struct net_multicast *g, struct net_waker *cancel,
                                         int64_t deadline_us, void *bytes, size_t cap, size_t *got,
                                         struct addr *from)
{
    (void)g, (void)cancel;
    if (deadline_us < group.next_us) {
        scene_sleep(deadline_us - w.now_us);
        return DI_TIMEOUT;
    }
    scene_sleep(group.next_us - w.now_us);
    group.next_us += group.every_us;
    group.messages++;
    *from = scene_addr(OTHER);
    if (group.nonce != NULL)
        *got = (size_t)snprintf(bytes, cap, "RS %s %d" V1, group.nonce, 5000 + group.messages);
    else
        *got = (size_t)snprintf(bytes, cap, "DISCOVER %016d" V1, group.messages);
    return DI_OK;
}

int64_t no_server_answers(UNUSED)
{
    const int64_t start_us = w.now_us;
    struct addr found;

    group.every_us = HOUR;
    EXPECT(find_servers(NULL, &found, 1) == 0 && group.questions == 3);
    return (w.now_us - start_us) / 3;
}

int64_t further_servers_answer(UNUSED)
{
    struct addr found[100];

    group.every_us = MS;
    return ((int64_t)find_servers(NULL, found, 100) - 1) * group.every_us;
}

int64_t discoveries_after_burst(int count)
{
    const struct addr own = scene_addr(SERVER);
    struct discovery *d = NULL;

    group.every_us = MS;
    EXPECT(discovery_start(&own, &d) == DI_OK);
    scene_sleep(SECOND);
    const int64_t start_us = w.now_us;
    for (group.replies = 0; group.replies <= count;)
        scene_sleep(MS);
    return w.now_us - start_us;
}

/* ---- keys ------------------------------------------------------------------------------------ */

static struct key_list keys = {.count = 2};
static int64_t newest_tried_us;

enum di_err __wrap_key_list_load(const char *path, struct key_list *out, char why[KEY_WHY_SIZE])
{
    (void)path, (void)why;
    *out = keys;
    return DI_OK;
}

void times_use_keys(void)
{
    char why[KEY_WHY_SIZE];

    EXPECT(key_generate(&keys.key[0]) == DI_OK && key_generate(&keys.key[1]) == DI_OK);
    EXPECT(net_keys_open("/key", why) == DI_OK);
}

int64_t unfinished_handshake(UNUSED)
{
    times_use_keys();
    scene_start_server();
    struct sock *s = scene_connect(CLIENT, SERVER);
    const int64_t start_us = w.now_us;
    scene_send(s, "\x16");
    scene_sleep(5 * SECOND);
    scene_send(s, "\x03");
    return scene_await(SERVER, CLIENT, CLOSES) - start_us;
}

static unsigned find_older_key(SSL *ssl, const char *identity, unsigned char *out, unsigned cap)
{
    struct sha256 psk;

    (void)ssl, (void)cap;
    if (scene_has(identity, keys.key[0].name)) {
        newest_tried_us = w.now_us;
        return 0;
    }
    EXPECT(key_derive(&keys.key[1], slice_of(identity), &psk) == DI_OK);
    memcpy(out, &psk, sizeof(psk));
    return sizeof(psk);
}

/* Answers the first message of a handshake. A real server would refuse its own process. */
static void shake_with_older_key(void *sock)
{
    static SSL_CTX *context;
    char bytes[2048];

    if (context == NULL)
        context = must(SSL_CTX_new(TLS_server_method()));
    SSL *ssl = must(SSL_new(context));
    SSL_set_psk_server_callback(ssl, find_older_key);
    SSL_set_bio(ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    scene_sleep(MS);
    (void)BIO_write(SSL_get_rbio(ssl), bytes, (int)sock_recv(sock, bytes, sizeof(bytes), false));
    (void)SSL_accept(ssl);
    const int len = BIO_read(SSL_get_wbio(ssl), bytes, sizeof(bytes));
    EXPECT(len > 0 && sock_send(sock, bytes, (size_t)len) == len);
}

int64_t older_key_comes_first(UNUSED)
{
    const struct addr server = scene_addr(SERVER);
    const int64_t start_us = w.now_us;
    struct net_stream *s = NULL;

    times_use_keys();
    (void)scene_listen(SERVER, shake_with_older_key);
    while (newest_tried_us < start_us + 250 * MS && w.now_us < start_us + MINUTE) {
        EXPECT(net_stream_open(&server, w.now_us + SECOND, NULL, &s) == DI_OK);
        scene_sleep(250 * MS);
    }
    return newest_tried_us - start_us;
}

/* ---- while the server is down ---------------------------------------------------------------- */

FILE *__wrap_fopen(const char *path, const char *mode)
{
    const struct inode *file = file_open(path, O_RDONLY, 0);

    if (file == NULL || mode[0] != 'r')
        return NULL;
    const size_t size = (size_t)inode_size(file);
    char *bytes = must(malloc(size));
    (void)inode_read(file, bytes, size, 0);
    return fmemopen(bytes, size, "r");
}

DIR *__wrap_opendir(const char *path)
{
    (void)path;
    return NULL;
}

static enum peers_source find_peers(int purpose)
{
    static char state[] = "/state";
    static struct options options = {.settings[OPT_STATE] = {.value = state}};
    static struct events events = {.level = EVENTS_QUIET};
    const struct cmd_context where = {.needs = &(struct cmd_needs){.needs_server = true},
                                      .options = &options,
                                      .host = &(struct host_state){0},
                                      .servers = "10.0.0.1",
                                      .servers_source = SERVERS_CONFIGURED,
                                      .is_server_chosen = true,
                                      .may_use_remembered_peers = true};
    const struct peers_request question = {.purpose = (enum peers_purpose)purpose};
    struct peer_table peers = {0};
    struct problem problem;

    return active_peers_fetch(&where, &events, &question, &peers, &problem);
}

static int64_t remember_holder(void)
{
    disk_make_directory(w.host[PEER].disk, "/state/peers");
    scene_start_server();
    (void)scene_join(HOLDER, (struct peer_config){0});
    EXPECT(find_peers(PEERS_FOR_LOOKUP) == PEERS_FROM_SERVER);
    scene_stop_server();
    return scene_mark();
}

int64_t server_is_silent(int downloads)
{
    const int64_t start_us = remember_holder();

    (void)scene_listen(SERVER, NULL);
    EXPECT(find_peers(downloads ? PEERS_FOR_DOWNLOAD : PEERS_FOR_LOOKUP) == PEERS_REMEMBERED);
    return scene_await(PEER, HOLDER, CONNECTS) - start_us;
}

int64_t peers_are_remembered(UNUSED)
{
    const int64_t start_us = remember_holder();

    scene_skip(23 * HOUR);
    while (find_peers(PEERS_FOR_LOOKUP) == PEERS_REMEMBERED)
        scene_skip(MINUTE);
    return w.now_us - start_us;
}
