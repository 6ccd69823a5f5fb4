/*
 * Clients that keep a server busy with few requests: some only hold a connection, some read an
 * answer slowly, some send a request slowly. A client that the server disconnects returns after a
 * second.
 *
 *   tool_crowd PORT
 *
 * If P2PDI_KEY names a file, the clients use TLS with that key. Then the slow senders stop within the
 * handshake: half of them within their first message, the others behind it.
 *
 * Commands on standard input, each answered by one line that begins with its word:
 *   hold IDLE READERS SENDERS PATH   keeps that many of each connected to 127.0.0.1:PORT; readers
 *                                    ask for PATH
 *   probe PORT COUNT PATH            sends GETs one after another, each on a new connection:
 *                                    "probe p50_us p99_us max_us failed"
 *   ask PATH                         every idle client sends one GET: "ask answered refused" (200,
 *                                    anything else)
 *   requests PORT COUNT FILE         8 clients send requests drawn from the lines of FILE, in which
 *                                    | ends a line: "requests answered failed per_second"
 *   count                            "count open sent_away": how many are connected, and how often
 *                                    the server disconnected one
 */
#include "p2pdi/common/net/key_use.h"
#include "p2pdi/common/net/link.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/random.h"
#include "p2pdi/common/base/thread.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#define MEMBERS_MAX 20000
#define TICK_US (100 * CLOCK_US_PER_MS)
#define COME_BACK_US CLOCK_US_PER_S
#define READ_A_TICK 300 /* 3,000 bytes a second: slow, but more than the server demands */
#define READER_BUFFER 4096
#define PATIENCE_MS 30000
#define PATH_MAX_LEN 200
#define CLIENTS 8
#define REQUESTS_MAX 32
#define REQUEST_SIZE 400
#define A_CONNECTION 50 /* requests */

enum kind { IDLE, READER, SENDER };

struct member {
    int fd; /* -1: disconnected */
    enum kind kind;
    size_t sent;
    int64_t back_us;
};

static struct key_list keys;
static struct net_link links[MEMBERS_MAX + 100]; /* by descriptor */
static uint16_t server_port;
static int epoll_fd;
static struct thread keeper;

static struct lock lock = LOCK_INITIALIZER;
/* guarded by lock */
static struct member members[MEMBERS_MAX];
static size_t member_count;
static size_t sent_away;
static char reader_request[PATH_MAX_LEN + 40];

static void die(const char *what)
{
    (void)fprintf(stderr, "tool_crowd: %s: %s\n", what, strerror(errno));
    _Exit(1);
}

/* ---- one connection -------------------------------------------------------------------------- */

static void hang_up(int fd)
{
    struct net_link link = links[fd]; /* another thread may get the descriptor at once */

    net_link_release(&link);
}

static int dial(uint16_t port, int receive_buffer)
{
    struct sockaddr_in to = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || (size_t)fd >= sizeof(links) / sizeof(links[0]))
        die("socket");
    if (receive_buffer > 0 &&
        setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &receive_buffer, sizeof(receive_buffer)) != 0)
        die("setsockopt");
    if (connect(fd, (struct sockaddr *)&to, sizeof(to)) != 0) {
        (void)close(fd);
        return -1;
    }
    if (fcntl(fd, F_SETFL, O_NONBLOCK) != 0 ||
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) != 0)
        die("fcntl");
    links[fd] = (struct net_link){.fd = fd};
    return fd;
}

/* Begins the handshake or goes on with it, if there is a key. */
static enum net_io shake(int fd)
{
    if (keys.count == 0 || links[fd].state == LINK_SECURE)
        return NET_IO_DONE;
    if (links[fd].state == LINK_PLAIN && !net_link_start_tls(&links[fd], &keys.key[0]))
        die("TLS");
    return net_link_handshake(&links[fd]);
}

/* Has something come, if that is what the result asks for? */
static bool await(int fd, enum net_io result)
{
    return result == NET_IO_WANTS_READ &&
           poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, PATIENCE_MS) > 0;
}

static bool send_text(int fd, const char *text, size_t len)
{
    struct iovec v = net_link_iovec(text, len);

    return net_link_send(&links[fd], &v, 1, false, &len) == NET_IO_DONE;
}

/* Sends a request, after the handshake if that is still to be done. */
static bool send_request(int fd, const char *text)
{
    enum net_io result;

    while (await(fd, result = shake(fd)))
        ;
    return result == NET_IO_DONE && send_text(fd, text, strlen(text));
}

/* ---- clients that stay ----------------------------------------------------------------------- */

static void leave_locked(struct member *m)
{
    hang_up(m->fd);
    m->fd = -1;
    m->back_us = clock_mono_us() + COME_BACK_US;
    sent_away++;
}

/* Goes on with the beginning of a client that is not a sender. */
static void begin_locked(struct member *m)
{
    enum net_io result = shake(m->fd);

    if (result == NET_IO_DONE && m->kind == READER)
        (void)send_text(m->fd, reader_request, strlen(reader_request));
    else if (result != NET_IO_DONE && result != NET_IO_WANTS_READ)
        leave_locked(m);
}

static bool is_beginning(const struct member *m)
{
    return m->kind != SENDER && links[m->fd].state == LINK_HANDSHAKE;
}

static void join_locked(struct member *m)
{
    const size_t place = (size_t)(m - members);
    struct epoll_event ev = {
        .events = EPOLLRDHUP | (m->kind == SENDER && keys.count == 0 ? (unsigned)EPOLLIN : 0U),
        .data.u64 = place};
    m->fd = dial(server_port, m->kind == READER ? READER_BUFFER : 0);
    m->sent = 0;
    m->back_us = clock_mono_us() + COME_BACK_US;
    if (m->fd < 0)
        return;
    if (epoll_ctl(epoll_fd, EPOLL_CTL_ADD, m->fd, &ev) != 0)
        die("epoll");
    if (m->kind != SENDER)
        begin_locked(m);
    else if (place % 2 == 0)
        (void)shake(m->fd);
}

static void act_locked(struct member *m)
{
    const struct slice head =
        keys.count == 0 ? SLICE("PQUERY P2P-DI/1.0\r\nHost: somebody-who-takes-the-time-it-takes")
                        : SLICE("\26\3\1\1\0 is the head of a record of 256 bytes");
    char bytes[READ_A_TICK];
    size_t got;

    if (m->fd < 0) {
        if (clock_mono_us() >= m->back_us)
            join_locked(m);
    } else if (is_beginning(m)) {
        begin_locked(m);
    } else if (m->kind == READER) {
        enum net_io result = net_link_receive(&links[m->fd], bytes, sizeof(bytes), &got);
        if (result != NET_IO_DONE && result != NET_IO_WANTS_READ)
            leave_locked(m);
    } else if (m->kind == SENDER && m->sent < head.n && links[m->fd].state == LINK_PLAIN) {
        if (send_text(m->fd, head.p + m->sent, 1))
            m->sent++;
        else if (errno != EAGAIN)
            leave_locked(m);
    }
}

/* Readers, and clients that are not connected yet, act at each tick, senders once a second. */
static void tick(unsigned count)
{
    lock_acquire(&lock);
    for (size_t i = 0; i < member_count; i++)
        if (members[i].fd < 0 || members[i].kind == READER || is_beginning(&members[i]) ||
            (members[i].kind == SENDER && (i + count) % 10 == 0))
            act_locked(&members[i]);
    lock_release(&lock);
}

static void keep(void *arg)
{
    struct epoll_event events[256];
    int64_t next_us = clock_mono_us();

    (void)arg;
    for (unsigned count = 0;; count++) {
        int64_t left_us;
        while ((left_us = next_us - clock_mono_us()) > 0) {
            int n = epoll_wait(epoll_fd, events, 256, (int)(left_us / CLOCK_US_PER_MS) + 1);
            lock_acquire(&lock);
            for (int i = 0; i < n; i++) {
                struct member *m = &members[events[i].data.u64];
                /* A reader goes on while there is something to read. */
                if (m->fd >= 0 && m->kind != READER)
                    leave_locked(m);
                else if (m->fd >= 0)
                    (void)epoll_ctl(epoll_fd, EPOLL_CTL_DEL, m->fd, NULL);
            }
            lock_release(&lock);
        }
        tick(count);
        next_us += TICK_US;
    }
}

static void hold(const size_t wanted[3], const char *path)
{
    lock_acquire(&lock);
    (void)snprintf(reader_request, sizeof(reader_request), "GET %s HTTP/1.1\r\nHost: a\r\n\r\n",
                   path);
    for (size_t i = 0; i < member_count; i++)
        if (members[i].fd >= 0)
            leave_locked(&members[i]); /* the keeper may still have an event for it */
    member_count = 0;
    for (enum kind k = IDLE; k <= SENDER; k++)
        for (size_t i = 0; i < wanted[k] && member_count < MEMBERS_MAX; i++)
            members[member_count++] = (struct member){.fd = -1, .kind = k};
    for (size_t i = 0; i < member_count; i++)
        join_locked(&members[i]);
    sent_away = 0;
    (void)printf("hold %zu\n", member_count);
    lock_release(&lock);
}

static void count_members(void)
{
    size_t open = 0;
    lock_acquire(&lock);
    for (size_t i = 0; i < member_count; i++)
        open += members[i].fd >= 0 && !is_beginning(&members[i]);
    (void)printf("count %zu %zu\n", open, sent_away);
    lock_release(&lock);
}

/* ---- single requests ------------------------------------------------------------------------- */

/* Reads an answer. Returns its status; 0: it did not come whole. */
static int take_answer(int fd)
{
    int status = 0;
    char bytes[65536];
    size_t len = 0, whole = 0;
    const char *end = NULL;

    while (whole == 0 || len < whole) {
        /* Keeps only the head: the body overwrites itself. */
        size_t at = whole == 0 ? len : 0, n;
        enum net_io result;
        while (await(fd,
                     result = net_link_receive(&links[fd], bytes + at, sizeof(bytes) - 1 - at, &n)))
            ;
        if (result != NET_IO_DONE)
            return 0;
        len += n;
        if (whole != 0)
            continue;
        bytes[len] = '\0';
        end = strstr(bytes, "\r\n\r\n");
        if (end == NULL)
            continue;
        const char *length = strstr(bytes, "\r\nContent-Length: ");
        const char *code = strchr(bytes, ' ');
        status = code == NULL ? 0 : (int)strtol(code, NULL, 10);
        whole = (size_t)(end + 4 - bytes);
        if (length != NULL && length < end)
            whole += strtoul(length + 18, NULL, 10);
    }
    return status;
}

static bool get(int fd, const char *path)
{
    char request[PATH_MAX_LEN + 40];
    (void)snprintf(request, sizeof(request), "GET %s HTTP/1.1\r\nHost: a\r\n\r\n", path);
    return send_request(fd, request) && take_answer(fd) == 200;
}

static int by_size(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return x < y ? -1 : x > y;
}

static void probe(uint16_t port, size_t count, const char *path)
{
    int64_t *took = calloc(count + 1, sizeof(*took));
    size_t failed = 0;
    if (took == NULL || count == 0)
        die("probe");
    for (size_t i = 0; i < count; i++) {
        int64_t start_us = clock_mono_us();
        int fd = dial(port, 0);
        failed += fd < 0 || !get(fd, path);
        took[i] = clock_mono_us() - start_us;
        if (fd >= 0)
            hang_up(fd);
    }
    qsort(took, count, sizeof(*took), by_size);
    (void)printf("probe %lld %lld %lld %zu\n", (long long)took[count / 2],
                 (long long)took[count * 99 / 100], (long long)took[count - 1], failed);
    free(took);
}

static void ask(const char *path)
{
    size_t answered = 0, refused = 0;
    lock_acquire(&lock);
    for (size_t i = 0; i < member_count; i++) {
        if (members[i].kind != IDLE || members[i].fd < 0)
            continue;
        if (get(members[i].fd, path))
            answered++;
        else
            refused++;
    }
    (void)printf("ask %zu %zu\n", answered, refused);
    lock_release(&lock);
}

/* ---- many requests --------------------------------------------------------------------------- */

static char requests[REQUESTS_MAX][REQUEST_SIZE];
static size_t request_count;

struct client {
    struct thread thread;
    struct prng random;
    uint16_t port;
    size_t wanted, answered, failed;
};

static void read_requests(const char *path)
{
    FILE *f = fopen(path, "r");
    char line[REQUEST_SIZE / 2];
    if (f == NULL)
        die(path);
    request_count = 0;
    while (request_count < REQUESTS_MAX && fgets(line, sizeof(line), f) != NULL) {
        char *out = requests[request_count++];
        for (const char *p = line; *p != '\0' && *p != '\n'; p++) {
            if (*p == '|')
                *out++ = '\r';
            *out++ = *p == '|' ? '\n' : *p;
        }
        *out = '\0';
    }
    (void)fclose(f);
    if (request_count == 0)
        die(path);
}

/* Any answer counts, except for 5xx. Connects again after an error, or A_CONNECTION requests. */
static void run_client(void *arg)
{
    struct client *c = arg;
    int fd = -1;
    for (size_t i = 0; i < c->wanted; i++) {
        const char *request = requests[prng_below(&c->random, request_count)];
        int status = 0;
        if (fd < 0)
            fd = dial(c->port, 0);
        if (fd >= 0 && send_request(fd, request))
            status = take_answer(fd);
        if (status == 0 || status >= 500)
            c->failed++;
        else
            c->answered++;
        if (fd >= 0 && (status == 0 || status >= 400 || i % A_CONNECTION == 0)) {
            hang_up(fd);
            fd = -1;
        }
    }
    if (fd >= 0)
        hang_up(fd);
}

static void ask_much(uint16_t port, size_t count, const char *path)
{
    static struct client clients[CLIENTS];
    static uint64_t seed;
    size_t answered = 0, failed = 0;
    int64_t start_us = clock_mono_us();

    read_requests(path);
    for (size_t i = 0; i < CLIENTS; i++) {
        clients[i] = (struct client){.port = port, .wanted = count / CLIENTS};
        prng_seed(&clients[i].random, ++seed);
        if (thread_start(&clients[i].thread, "client", run_client, &clients[i]) != DI_OK)
            die("a client's thread");
    }
    for (size_t i = 0; i < CLIENTS; i++) {
        thread_join(&clients[i].thread);
        answered += clients[i].answered;
        failed += clients[i].failed;
    }
    int64_t us = clock_mono_us() - start_us + 1;
    (void)printf("requests %zu %zu %lld\n", answered, failed,
                 (long long)((int64_t)answered * CLOCK_US_PER_S / us));
}

int main(int argc, char **argv)
{
    struct rlimit limit;
    char word[16], path[PATH_MAX_LEN];
    size_t n[3];

    if (argc != 2 || getrlimit(RLIMIT_NOFILE, &limit) != 0)
        die("tool_crowd PORT");
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit);
    const char *key = getenv("P2PDI_KEY");
    char why[KEY_WHY_SIZE];
    if (key != NULL && net_keys_open(key, why) != DI_OK)
        die(why);
    net_keys_to_try(&keys);
    server_port = (uint16_t)strtoul(argv[1], NULL, 10);
    epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    if (epoll_fd < 0 || thread_start(&keeper, "crowd", keep, NULL) != DI_OK)
        die("the crowd's thread");
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    while (scanf("%15s", word) == 1) {
        if (strcmp(word, "hold") == 0 && scanf("%zu %zu %zu %199s", &n[0], &n[1], &n[2], path) == 4)
            hold(n, path);
        else if (strcmp(word, "probe") == 0 && scanf("%zu %zu %199s", &n[0], &n[1], path) == 3)
            probe((uint16_t)n[0], n[1], path);
        else if (strcmp(word, "ask") == 0 && scanf("%199s", path) == 1)
            ask(path);
        else if (strcmp(word, "requests") == 0 && scanf("%zu %zu %199s", &n[0], &n[1], path) == 3)
            ask_much((uint16_t)n[0], n[1], path);
        else if (strcmp(word, "count") == 0)
            count_members();
        else
            die(word);
    }
    _Exit(0);
}
