/*
 * Holds the pre-shared keys of this process, and shuts down the sockets of a revoked key. The
 * thread "keys" polls the key file; any thread may use the keys.
 */
#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/hint.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/net/key_use.h"
#include "p2pdi/common/net/tls.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define POLL_INTERVAL_US CLOCK_US_PER_S
/*
 * How long a client prefers an older key that a server accepted. Afterwards it tries the newest key
 * first again, since the server may have received that key in the meantime.
 */
#define PREFER_US (10 * CLOCK_US_PER_S)

struct key_name {
    char text[KEY_NAME_SIZE]; /* the name of a key, or empty for no key */
};

static struct {
    char *path; /* the key file, or NULL without keys; constant while there are connections */
    struct thread thread;
    struct lock lock;
    /* The lock guards the fields below. */
    struct cond wake;
    bool should_stop;
    struct key_list list;
    uint64_t accepted_counts[KEYS_MAX]; /* connections accepted per key, parallel to `list` */
    struct key_name preferred_key;
    int64_t preferred_until_us;
    struct key_name *socket_keys; /* each socket's key, indexed by descriptor */
    size_t socket_key_count, socket_key_cap;
} keys = {.lock = LOCK_INITIALIZER};

/* Returns the index of the named key in keys.list, or KEYS_MAX if there is no such key. */
static size_t key_index_locked(struct slice name)
{
    const struct key *k = key_list_find(&keys.list, name);

    return k != NULL ? (size_t)(k - keys.list.key) : KEYS_MAX;
}

static bool find_key(struct slice name, struct key *out)
{
    lock_acquire(&keys.lock);
    size_t at = key_index_locked(name);

    if (at < KEYS_MAX)
        *out = keys.list.key[at];
    lock_release(&keys.lock);
    return at < KEYS_MAX;
}

/* ---- watching the key file ------------------------------------------------------------------- */

/*
 * Replaces the keys, and shuts down the sockets whose key was removed. This wakes any thread
 * blocked on such a socket, which then closes it.
 */
static void replace_keys_locked(const struct key_list *list)
{
    uint64_t accepted_counts[KEYS_MAX] = {0};

    for (size_t i = 0; i < list->count; i++) {
        size_t at = key_index_locked(slice_of(list->key[i].name));

        accepted_counts[i] = at < KEYS_MAX ? keys.accepted_counts[at] : 0;
    }
    memcpy(keys.accepted_counts, accepted_counts, sizeof(accepted_counts));
    keys.list = *list;
    for (size_t fd = 0; fd < keys.socket_key_count; fd++) {
        struct slice name = slice_of(keys.socket_keys[fd].text);

        if (name.n > 0 && key_index_locked(name) == KEYS_MAX)
            (void)shutdown((int)fd, SHUT_RDWR);
    }
}

static void update_keys(const struct key_list *list)
{
    char names[KEYS_MAX * KEY_NAME_SIZE + 1];

    lock_acquire(&keys.lock);
    bool is_same = list->count == keys.list.count &&
                   memcmp(list->key, keys.list.key, list->count * sizeof(list->key[0])) == 0;

    if (!is_same)
        replace_keys_locked(list);
    lock_release(&keys.lock);
    if (is_same)
        return;
    for (size_t i = 0; i < list->count; i++)
        snprintf(names + i * KEY_NAME_SIZE, KEY_NAME_SIZE + 1, " %.8s", list->key[i].name);
    log_write(LOG_WARN, "the key file has changed; keys in use:%s", names);
}

/* Waits until it is time to read the key file again. Returns false if the thread must end. */
static bool wait_for_next_poll(void)
{
    const int64_t until_us = clock_mono_us() + POLL_INTERVAL_US;

    lock_acquire(&keys.lock);
    while (!keys.should_stop && cond_wait_until(&keys.wake, &keys.lock, until_us))
        ;
    bool should_continue = !keys.should_stop;

    lock_release(&keys.lock);
    return should_continue;
}

static void watch_key_file(void *arg)
{
    enum di_err before = DI_OK;

    (void)arg;
    while (wait_for_next_poll()) {
        struct key_list list;
        char why[KEY_WHY_SIZE];
        enum di_err err = key_list_load(keys.path, &list, why);

        if (err == DI_OK)
            update_keys(&list);
        else if (err != before)
            log_write(LOG_WARN, "cannot use %s: %s; keeping the current keys", keys.path, why);
        before = err;
    }
}

enum di_err net_keys_open(const char *path, char why[KEY_WHY_SIZE])
{
    enum di_err err = key_list_load(path, &keys.list, why);

    if (err != DI_OK)
        return err;
    keys.path = strdup(path);
    if (keys.path == NULL) {
        err = DI_NOMEM;
    } else {
        cond_init(&keys.wake);
        err = tls_library_init(find_key);
    }
    if (err == DI_OK)
        err = thread_start(&keys.thread, "keys", watch_key_file, NULL);
    if (err != DI_OK) {
        snprintf(why, KEY_WHY_SIZE, "cannot set up TLS: %s", di_err_text(err));
        net_keys_close();
    }
    return err;
}

void net_keys_close(void)
{
    if (keys.path == NULL)
        return;
    lock_acquire(&keys.lock);
    keys.should_stop = true;
    cond_signal(&keys.wake);
    lock_release(&keys.lock);
    thread_join(&keys.thread);
    tls_library_fini();
    cond_fini(&keys.wake);
    free(keys.socket_keys);
    free(keys.path);
    lock_fini(&keys.lock);
    memset(&keys, 0, sizeof(keys));
    lock_init(&keys.lock);
}

/* ---- the keys of connections (key_use.h) ----------------------------------------------------- */

void net_keys_to_try(struct key_list *out)
{
    lock_acquire(&keys.lock);
    size_t at = key_index_locked(slice_of(keys.preferred_key.text));

    *out = keys.list;
    if (at < KEYS_MAX && clock_mono_us() < keys.preferred_until_us) {
        memmove(out->key + 1, out->key, at * sizeof(out->key[0]));
        out->key[0] = keys.list.key[at];
    }
    lock_release(&keys.lock);
}

void net_keys_prefer(const char *name)
{
    lock_acquire(&keys.lock);
    memcpy(keys.preferred_key.text, name, KEY_NAME_SIZE);
    keys.preferred_until_us = clock_mono_us() + PREFER_US;
    lock_release(&keys.lock);
}

void net_keys_count_connection(const char *name)
{
    lock_acquire(&keys.lock);
    size_t at = key_index_locked(slice_of(name));

    if (at < KEYS_MAX)
        keys.accepted_counts[at]++;
    lock_release(&keys.lock);
}

bool net_keys_bind_socket(int fd, const char *name)
{
    lock_acquire(&keys.lock);
    while (keys.socket_key_count <= (size_t)fd &&
           ARRAY_ROOM(keys.socket_keys, keys.socket_key_count, keys.socket_key_cap))
        keys.socket_keys[keys.socket_key_count++].text[0] = '\0';

    bool is_bound =
        (size_t)fd < keys.socket_key_count && key_index_locked(slice_of(name)) < KEYS_MAX;

    if (is_bound)
        memcpy(keys.socket_keys[fd].text, name, KEY_NAME_SIZE);
    lock_release(&keys.lock);
    return is_bound;
}

void net_keys_unbind_socket(int fd)
{
    if (!net_keys_are_used())
        return;
    lock_acquire(&keys.lock);
    if ((size_t)fd < keys.socket_key_count)
        keys.socket_keys[fd].text[0] = '\0';
    lock_release(&keys.lock);
}

/* ---- names, metrics and hints (keys.h) ------------------------------------------------------- */

bool net_keys_are_used(void)
{
    return keys.path != NULL;
}

size_t net_keys_names(char out[KEYS_MAX][KEY_NAME_SIZE])
{
    if (!net_keys_are_used())
        return 0;
    lock_acquire(&keys.lock);
    size_t count = keys.list.count;

    for (size_t i = 0; i < count; i++)
        memcpy(out[i], keys.list.key[i].name, KEY_NAME_SIZE);
    lock_release(&keys.lock);
    return count;
}

void net_keys_newest_name(char out[KEY_NAME_SIZE])
{
    char names[KEYS_MAX][KEY_NAME_SIZE] = {""};

    (void)net_keys_names(names);
    memcpy(out, names[0], KEY_NAME_SIZE);
}

bool net_keys_contains(struct slice name)
{
    struct key k;

    return net_keys_are_used() && find_key(name, &k);
}

void net_keys_format_prometheus(struct buf *out, const char *role)
{
    if (!net_keys_are_used())
        return;
    buf_append_str(out, "# HELP p2pdi_key_connections_total Connections accepted with each key\n"
                        "# TYPE p2pdi_key_connections_total counter\n");
    lock_acquire(&keys.lock);
    for (size_t i = 0; i < keys.list.count; i++)
        buf_printf(out, "p2pdi_key_connections_total{role=\"%s\",key=\"%s\"} %" PRIu64 "\n", role,
                   keys.list.key[i].name, keys.accepted_counts[i]);
    lock_release(&keys.lock);
}

const char *net_keys_error_hint(enum di_err err)
{
    static thread_local char hint[96];
    char name[KEY_NAME_SIZE];

    if (err == DI_KEY_NEEDED)
        return "get the key from a member of this network, then run p2pdi key add";
    if (err == DI_KEY_NONE)
        return "pass --key none to join an open network, or add your key on the remote machine and "
               "restart p2pdi there";
    if (err != DI_KEY_UNKNOWN)
        return NULL;
    net_keys_newest_name(name);
    snprintf(hint, sizeof(hint),
             HINT_VERBATIM
             "run `p2pdi key` on that machine and compare the output with your key, %s",
             name);
    return hint;
}
