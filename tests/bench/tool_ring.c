/*
 * Brings documents to several hosts, checks and keeps them, and does nothing else: hosts in a ring, one stream from each
 * to the next. Nobody looks for anybody, chooses, or goes on after a failure. What p2pdi takes longer than that is the
 * price of a system. A measure, no bound: who hashes faster, or does not check, may need less.
 *
 *   tool_ring HAS TAKES COUNT HOSTS PORT NEXT
 *
 * Passes the documents in directory HAS round a ring of so many HOSTS, as zstd frames made once, and puts COUNT others,
 * verified and durable, into directory TAKES. NEXT: the next host's address; all listen on PORT. Prints a line when all
 * are there, and goes on passing until it is killed.
 */
#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/base/thread.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define LEVEL 3
#define NAME_SIZE 32
#define DOCUMENT_MAX ((uint64_t)64 << 20)

struct head {
    uint32_t hops; /* still to go */
    uint32_t size, frame_len;
    struct sha256 sha256;
    char name[NAME_SIZE];
};

struct document {
    struct head head;
    atomic_uint users; /* frees it: the last of who passes it on and who stores it */
    char frame[];
};

/* First in, first out. */
struct queue {
    struct document **item;
    size_t first, end, room;
};

static struct lock lock = LOCK_INITIALIZER;
static struct cond news;
/* guarded by lock */
static struct queue to_pass, to_store;

static int has_fd, takes_fd;
static uint32_t hosts;
static size_t lacking;
static struct sockaddr_in next_host;

static void die(const char *what)
{
    (void)fprintf(stderr, "tool_ring: %s: %s\n", what, strerror(errno));
    _Exit(1);
}

static void check(bool good, const char *what)
{
    if (!good)
        die(what);
}

/* ---- queues ---------------------------------------------------------------------------------- */

static void put_locked(struct queue *q, struct document *d)
{
    lock_assert_held(&lock);
    if (q->end == q->room) {
        q->room = q->room * 2 + 64;
        q->item = realloc(q->item, q->room * sizeof(struct document *));
        check(q->item != NULL, "memory");
    }
    q->item[q->end++] = d;
}

/* NULL: there is none. */
static struct document *take_locked(struct queue *q)
{
    lock_assert_held(&lock);
    return q->first < q->end ? q->item[q->first++] : NULL;
}

static void drop(struct document *d)
{
    if (atomic_fetch_sub(&d->users, 1) == 1)
        free(d);
}

/* ---- passing on ------------------------------------------------------------------------------ */

static void send_all(int fd, const void *bytes, size_t len, int flags)
{
    for (size_t sent = 0; sent < len;) {
        ssize_t n = send(fd, (const char *)bytes + sent, len - sent, flags | MSG_NOSIGNAL);
        check(n > 0, "send");
        sent += (size_t)n;
    }
}

static void pass(int fd, const struct document *d)
{
    send_all(fd, &d->head, sizeof(d->head), MSG_MORE);
    send_all(fd, d->frame, d->head.frame_len, 0);
}

static int dial(void)
{
    for (;;) { /* until the next host is there */
        int fd = socket(AF_INET, SOCK_STREAM, 0);
        check(fd >= 0, "socket");
        if (connect(fd, (const struct sockaddr *)&next_host, sizeof(next_host)) == 0)
            return fd;
        check(errno == ECONNREFUSED, "connect");
        (void)close(fd);
        (void)usleep(1000);
    }
}

static struct document *compress(const char *name)
{
    struct stat st;
    struct buf frame;
    int fd = openat(has_fd, name, O_RDONLY);
    check(fd >= 0 && fstat(fd, &st) == 0 && (uint64_t)st.st_size <= DOCUMENT_MAX, name);
    size_t size = (size_t)st.st_size;
    char *text = malloc(size + 1);
    check(text != NULL && read(fd, text, size) == st.st_size, name);
    (void)close(fd);
    buf_init(&frame, coding_max_encoded_size(size));
    check(coding_encode(CODING_ZSTD, LEVEL, text, size, &frame) == DI_OK, name);
    struct document *d = calloc(1, sizeof(*d) + frame.len);
    check(d != NULL, "memory");
    d->head =
        (struct head){.hops = hosts - 1, .size = (uint32_t)size, .frame_len = (uint32_t)frame.len};
    check(strlen(name) < NAME_SIZE, name);
    memcpy(d->head.name, name, strlen(name));
    sha256_of(text, size, &d->head.sha256);
    memcpy(d->frame, buf_bytes(&frame), frame.len);
    atomic_store(&d->users, 1);
    buf_fini(&frame);
    free(text);
    return d;
}

/* What others sent goes before what is here. */
static struct document *next_to_pass(DIR *own)
{
    const struct dirent *e = NULL;
    lock_acquire(&lock);
    struct document *d = take_locked(&to_pass);
    lock_release(&lock);
    if (d != NULL)
        return d;
    do {
        e = readdir(own);
    } while (e != NULL && e->d_name[0] == '.');
    if (e != NULL)
        return compress(e->d_name);
    lock_acquire(&lock);
    while ((d = take_locked(&to_pass)) == NULL)
        cond_wait(&news, &lock);
    lock_release(&lock);
    return d;
}

static void run_sender(void *arg)
{
    DIR *own = fdopendir(dup(has_fd));
    (void)arg;
    check(own != NULL, "directory");
    int fd = dial();
    for (;;) {
        struct document *d = next_to_pass(own);
        pass(fd, d);
        drop(d);
    }
}

/* ---- taking ---------------------------------------------------------------------------------- */

static void hidden(const struct document *d, char out[NAME_SIZE + 1])
{
    (void)snprintf(out, NAME_SIZE + 1, ".%s", d->head.name);
}

/* Appends to the text whose end arg points to. */
static enum di_err put(void *arg, const void *bytes, size_t len)
{
    char **end = arg;
    memcpy(*end, bytes, len);
    *end += len;
    return DI_OK;
}

static void store(struct decoder *decoder, const struct document *d)
{
    char name[NAME_SIZE + 1];
    struct sha256 digest;
    char *text = malloc(d->head.size + 1), *end = text;
    check(text != NULL && decoder_begin(decoder, d->head.size) == DI_OK &&
              decoder_feed(decoder, d->frame, d->head.frame_len, put, &end) == DI_OK &&
              decoder_is_complete(decoder),
          "frame");
    sha256_of(text, d->head.size, &digest);
    check(sha256_equal(&digest, &d->head.sha256), "digest");
    hidden(d, name);
    int fd = openat(takes_fd, name, O_CREAT | O_EXCL | O_WRONLY, 0644);
    check(fd >= 0 && write(fd, text, d->head.size) == (ssize_t)d->head.size && close(fd) == 0,
          "write");
    free(text);
}

static void publish(struct document **d, size_t count)
{
    char name[NAME_SIZE + 1];
    check(syncfs(takes_fd) == 0, "sync");
    for (size_t i = 0; i < count; i++) {
        hidden(d[i], name);
        check(renameat(takes_fd, name, takes_fd, d[i]->head.name) == 0, "rename");
        drop(d[i]);
    }
    check(fsync(takes_fd) == 0, "sync");
}

static void run_store(void *arg)
{
    struct decoder *decoder = NULL;
    struct document **stored = calloc(lacking + 1, sizeof(struct document *));
    (void)arg;
    check(stored != NULL && decoder_new(&decoder) == DI_OK, "memory");
    for (size_t i = 0; i < lacking; i++) {
        lock_acquire(&lock);
        while ((stored[i] = take_locked(&to_store)) == NULL)
            cond_wait(&news, &lock);
        lock_release(&lock);
        store(decoder, stored[i]);
    }
    publish(stored, lacking);
    (void)printf("%zu\n", lacking);
    (void)fflush(stdout);
    free(stored);
    decoder_free(decoder);
}

static bool receive_all(int fd, void *bytes, size_t len)
{
    return recv(fd, bytes, len, MSG_WAITALL) == (ssize_t)len;
}

static void receive(int fd)
{
    struct head head;
    while (receive_all(fd, &head, sizeof(head))) {
        struct document *d = malloc(sizeof(*d) + head.frame_len);
        check(d != NULL && receive_all(fd, d->frame, head.frame_len), "receive");
        d->head = head;
        d->head.hops--;
        atomic_store(&d->users, d->head.hops > 0 ? 2 : 1);
        lock_acquire(&lock);
        put_locked(&to_store, d);
        if (d->head.hops > 0)
            put_locked(&to_pass, d);
        cond_broadcast(&news);
        lock_release(&lock);
    }
}

int main(int argc, char **argv)
{
    struct thread sender, storer;
    const int on = 1;
    if (argc != 7) {
        (void)fprintf(stderr, "usage: tool_ring HAS TAKES COUNT HOSTS PORT NEXT\n");
        return 2;
    }
    has_fd = open(argv[1], O_RDONLY | O_DIRECTORY);
    takes_fd = open(argv[2], O_RDONLY | O_DIRECTORY);
    check(has_fd >= 0 && takes_fd >= 0, "directories");
    lacking = strtoul(argv[3], NULL, 10);
    hosts = (uint32_t)strtoul(argv[4], NULL, 10);
    next_host.sin_family = AF_INET;
    next_host.sin_port = htons((uint16_t)strtoul(argv[5], NULL, 10));
    struct sockaddr_in here = next_host; /* any address */
    check(inet_pton(AF_INET, argv[6], &next_host.sin_addr) == 1, argv[6]);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    check(fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0 &&
              bind(fd, (const struct sockaddr *)&here, sizeof(here)) == 0 && listen(fd, 1) == 0,
          "listen");
    cond_init(&news);
    check(thread_start(&sender, "sender", run_sender, NULL) == DI_OK &&
              thread_start(&storer, "storer", run_store, NULL) == DI_OK,
          "threads");
    for (;;)
        receive(accept(fd, NULL, NULL));
}
