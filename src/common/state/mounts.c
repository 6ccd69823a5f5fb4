/* The directory "mounts" of the state: a note for each library that has a mount of its own. Any thread. */
#include "p2pdi/common/state/mounts.h"

#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/system/host.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STEPS_MAX 64 /* links may form a circle */

/* Is realpath for a path whose end may be missing, or may be a link to something that is. */
static void resolve(const char *path, char out[PATH_MAX])
{
    char head[2 * PATH_MAX], tail[PATH_MAX] = "", part[PATH_MAX];

    (void)snprintf(head, PATH_MAX, "%s%s", path[0] == '/' ? "/" : "./", path);
    for (int step = 0; realpath(head, out) == NULL; step++) {
        const ssize_t n = readlink(head, part, sizeof(part));
        char *slash = strrchr(head, '/');

        if (slash == NULL || step == STEPS_MAX) {
            (void)snprintf(out, PATH_MAX, "%s", path);
            return;
        }
        if (n > 0) {
            (void)snprintf(part[0] == '/' ? head : slash, PATH_MAX, "/%.*s", (int)n, part);
            continue;
        }
        if (slash[1] != '\0' && strcmp(slash, "/.") != 0 &&
            snprintf(part, sizeof(part), "%s%s", slash, tail) < PATH_MAX)
            memcpy(tail, part, sizeof(tail));
        *slash = '\0';
    }
    const size_t len = out[1] == '\0' && tail[0] != '\0' ? 0 : strlen(out);

    (void)!snprintf(out + len, PATH_MAX - len, "%s", tail);
}

void state_path_digest(const char *path, char out[STATE_DIGEST_SIZE])
{
    char real[PATH_MAX], hex[SHA256_HEX_SIZE];
    struct sha256 digest;

    resolve(path, real);
    sha256_of(real, strlen(real), &digest);
    sha256_format(&digest, hex);
    (void)snprintf(out, STATE_DIGEST_SIZE, "%.32s", hex);
}

static void find_mount(const char *path, char out[PATH_MAX])
{
    char real[PATH_MAX];

    resolve(path, real);
    host_mount_point(real, out);
}

bool state_mount_is_absent(const char *root, const char *library, struct absent_mount *out)
{
    char dir[STATE_PATH_SIZE], name[STATE_DIGEST_SIZE], present[PATH_MAX], of_state[PATH_MAX];

    (void)snprintf(dir, sizeof(dir), "%s/mounts", root);
    state_path_digest(library, name);
    (void)snprintf(out->note, sizeof(out->note), "%s/%s", dir, name);
    if (!state_note_load(dir, name, out->point, sizeof(out->point)) || out->point[0] != '/')
        out->point[0] = '\0';
    find_mount(library, present);
    /* Both lead to the library, so the longer one is nearer to it. */
    if (strlen(present) <= strlen(out->point))
        return present[0] != '\0' && strlen(present) < strlen(out->point);
    find_mount(root, of_state);
    if (strcmp(present, "/") != 0 && strcmp(present, of_state) != 0)
        (void)!state_note_save(dir, name, present);
    return false;
}
