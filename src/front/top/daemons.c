/* Finds running peers and servers by their local sockets, and reads their greetings. Main thread. */
#include "p2pdi/front/top/daemons.h"

#include "p2pdi/front/dashboard/viewers.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/text_file.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/net/local.h"
#include "p2pdi/common/state/host_slots.h"
#include "p2pdi/front/dashboard/snapshot_codec.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STARTUP_RETRIES 10
/* With DynamicUser=yes, systemd makes SERVICE_STATE a link to this directory. */
#define SERVICE_REAL_STATE "/var/lib/private/p2pdi-peer"

/* ---- the greeting ---------------------------------------------------------------------------- */

/* Reads the first line, and nothing beyond it. Returns false if it does not arrive in time. */
static bool read_greeting(int fd, char line[VIEWERS_GREETING_MAX])
{
    int64_t until_us = clock_mono_us() + timeout_scaled(WAIT_DAEMON_HELLO);
    struct pollfd p = {.fd = fd, .events = POLLIN};
    size_t n = 0;

    while (n < VIEWERS_GREETING_MAX) {
        ssize_t got = read(fd, line + n, 1);
        int64_t left_us = until_us - clock_mono_us();

        if (got == 1 && line[n] == '\n') {
            line[n] = '\0';
            return true;
        }
        if (got == 1) {
            n++;
            continue;
        }
        const bool may_retry = got < 0 && (errno == EAGAIN || errno == EINTR);

        if (!may_retry || left_us <= 0)
            return false;
        (void)poll(&p, 1, (int)(left_us / 1000) + 1); /* the next read reports any error */
    }
    return false;
}

/*
 * Parses a greeting line, and returns false if it is malformed. For an incompatible daemon, only
 * the version is parsed.
 */
static bool parse_greeting(const char *line, struct daemon *out)
{
    struct slice rest, word = slice_split(slice_of(line), ' ', &rest);
    char own[VIEWERS_GREETING_MAX];
    int len = snprintf(own, sizeof(own), "%s %s %08" PRIx32 " ", VIEWERS_GREETING, p2pdi_version(),
                       snapshot_codec_layout_hash());

    if (!slice_equal(word, SLICE(VIEWERS_GREETING)) || rest.p == NULL)
        return false;
    (void)text_sanitise(out->version, sizeof(out->version), slice_split(rest, ' ', &rest));
    out->is_compatible = strncmp(line, own, (size_t)len) == 0;
    if (!out->is_compatible)
        return true;
    rest = slice_of(line + len);
    out->is_rs = slice_equal(slice_split(rest, ' ', &rest), SLICE("rs"));
    if (rest.p == NULL || !addr_parse(slice_split(rest, ' ', &rest), &out->addr) || rest.p == NULL)
        return false;
    (void)text_sanitise(out->directory, sizeof(out->directory), rest);
    return true;
}

/* ---- discovery ------------------------------------------------------------------------------- */

/* Adds the daemon that is listening in `dir`, if any. */
static enum di_err probe_state_dir(struct daemons *s, const char *dir)
{
    char line[VIEWERS_GREETING_MAX];
    struct daemon one = {.fd = -1};

    enum di_err err = net_local_connect(dir, VIEWERS_SOCKET, &one.fd);
    if (err == DI_ACCESS)
        s->inaccessible_count++;
    else if (err == DI_BUSY)
        s->unresponsive_count++;
    if (err != DI_OK)
        return DI_OK;
    if (!read_greeting(one.fd, line) || !parse_greeting(line, &one)) {
        close(one.fd);
        s->unresponsive_count++;
        return DI_OK;
    }
    if (!ARRAY_ROOM(s->list, s->count, s->cap)) {
        close(one.fd);
        return DI_NOMEM;
    }
    s->list[s->count++] = one;
    return DI_OK;
}

/* Calls visit for each entry of root whose name begins with prefix. */
static enum di_err visit_entries(struct daemons *s, const char *root, const char *prefix,
                                 enum di_err (*visit)(struct daemons *s, const char *dir))
{
    DIR *d = opendir(root);
    enum di_err err = DI_OK;
    const struct dirent *entry = NULL;

    if (d == NULL && errno == EACCES)
        s->inaccessible_count++;
    while (d != NULL && err == DI_OK && (entry = readdir(d)) != NULL) {
        char dir[STATE_PATH_SIZE];
        int n = snprintf(dir, sizeof(dir), "%s/%s", root, entry->d_name);
        const bool matches =
            entry->d_name[0] != '.' && strncmp(entry->d_name, prefix, strlen(prefix)) == 0;

        if (matches && n > 0 && (size_t)n < sizeof(dir))
            err = visit(s, dir);
    }
    if (d != NULL)
        closedir(d);
    return err;
}

static enum di_err find_in_host_dir(struct daemons *s, const char *slot)
{
    return visit_entries(s, slot, "", probe_state_dir);
}

/*
 * Searches `root` and its per-host subdirectories (host_slots.h). Sockets that belong to other
 * hosts refuse the connection, and are skipped.
 */
static enum di_err find_under_root(struct daemons *s, const char *root)
{
    const enum di_err err = find_in_host_dir(s, root);

    if (err != DI_OK)
        return err;
    return visit_entries(s, root, STATE_SLOT_PREFIX, find_in_host_dir);
}

/* Opens the system's list of all local sockets (proc(5)), which every user may read. */
static FILE *open_socket_list(void)
{
    return fopen(text_file_system_path("/proc/net/unix", (char[PATH_MAX]){0}), "re");
}

static bool is_under_directory(const char *dir, const char *root)
{
    return strncmp(dir, root, strlen(root)) == 0 && dir[strlen(root)] == '/';
}

/*
 * Parses a line of /proc/net/unix. Returns the socket's directory if it is a p2pdi listener, or
 * NULL.
 */
static char *listening_directory(char *line)
{
    static const char listen_flags[] = " 00010000 "; /* __SO_ACCEPTCON in the column "Flags" */
    char *path = strchr(line, '/'), *name = strrchr(line, '/');

    if (path == NULL || path == name || strstr(line, listen_flags) == NULL ||
        strcmp(name + 1, VIEWERS_SOCKET "\n") != 0)
        return NULL;
    *name = '\0';
    const char *own = strrchr(path, '/') + 1;
    return strcmp(own, "rs") == 0 || strncmp(own, "peer-", 5) == 0 ? path : NULL;
}

/* Finds the daemons whose state directory is not under `root`. */
static enum di_err find_outside_root(struct daemons *s, const char *root)
{
    FILE *f = open_socket_list();
    enum di_err err = DI_OK;
    char *line = NULL;
    size_t size = 0;

    while (f != NULL && err == DI_OK && getline(&line, &size, f) > 0) {
        const char *dir = listening_directory(line);
        if (dir != NULL && !is_under_directory(dir, root))
            err = probe_state_dir(s, dir);
    }
    free(line);
    if (f != NULL)
        fclose(f);
    return err;
}

static enum di_err find_daemons(struct daemons *s, const struct options *o)
{
    const struct setting *state = &o->settings[OPT_STATE];
    char usual[STATE_PATH_SIZE]; /* a saved --print-config names it */
    const bool is_default = state->source == SOURCE_DEFAULT || state->source == SOURCE_NONE ||
                            (state->source == SOURCE_USER && state_default_root(usual) == DI_OK &&
                             strcmp(state->value, usual) == 0);
    char *root = state->value == NULL ? NULL : realpath(state->value, NULL);
    enum di_err err = DI_OK;

    if (root != NULL)
        err = find_under_root(s, root);
    else if (state->value != NULL && errno == EACCES)
        s->inaccessible_count++;
    if (err == DI_OK && (o->arg_count > 0 || is_default))
        err = find_outside_root(s, root != NULL ? root : "/");
    free(root);
    return err;
}

enum di_err daemons_find(const struct options *o, struct daemons *out)
{
    *out = (struct daemons){0};
    enum di_err err = find_daemons(out, o);
    /* A daemon that has just started may not have created its socket yet. */
    for (int i = 0;
         i < STARTUP_RETRIES && err == DI_OK && out->count + out->unresponsive_count == 0; i++) {
        clock_retry_sleep();
        out->inaccessible_count = 0;
        err = find_daemons(out, o);
    }
    return err;
}

bool daemons_is_service_running(void)
{
    FILE *f = open_socket_list();
    bool is_running = false;
    char *line = NULL;
    size_t size = 0;

    if (f == NULL)
        return false;
    while (!is_running && getline(&line, &size, f) > 0) {
        const char *dir = listening_directory(line);
        is_running = dir != NULL && (is_under_directory(dir, SERVICE_STATE) ||
                                     is_under_directory(dir, SERVICE_REAL_STATE));
    }
    free(line);
    fclose(f);
    return is_running;
}

void daemons_fini(struct daemons *s)
{
    for (size_t i = 0; i < s->count; i++)
        close(s->list[i].fd);
    free(s->list);
    *s = (struct daemons){0};
}
