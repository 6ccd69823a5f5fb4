/* Saves and loads the peers that a registration server last listed. Main thread. */
#include "p2pdi/common/state/recent_peers.h"

#include "sync.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/base/text_file.h"
#include "p2pdi/common/state/state.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DIRECTORY "peers"
#define FIRST_LINE "p2pdi peers 1\n"
#define NAME_DIGITS 32
#define PATH_SIZE (STATE_PATH_SIZE + 64)
#define BYTES_MAX ((size_t)RECENT_PEERS_MAX * 1024)
#define DAY_S (INT64_C(24) * 60 * 60)

static void peer_list_path(const struct recent_peers_cache *cache, char out[PATH_SIZE])
{
    char name[512], hex[SHA256_HEX_SIZE];
    struct sha256 digest;
    (void)snprintf(name, sizeof name, "%s %s", cache->key_name, cache->server);
    sha256_of(name, strlen(name), &digest);
    sha256_format(&digest, hex);
    (void)snprintf(out, PATH_SIZE, "%s/" DIRECTORY "/%.*s", cache->state_root, NAME_DIGITS, hex);
}

/*
 * Is the file less than a day old? Its time may be in the future, since a file server has its own
 * clock.
 */
static bool is_recent(int dir_fd, const char *path)
{
    struct stat st;
    return fstatat(dir_fd, path, &st, 0) == 0 && S_ISREG(st.st_mode) &&
           llabs(clock_wall_s() - st.st_mtime) < DAY_S;
}

static void remove_expired_lists(const char *directory)
{
    DIR *dir = opendir(directory);
    if (dir == NULL)
        return;
    for (const struct dirent *e = readdir(dir); e != NULL; e = readdir(dir))
        if (strlen(e->d_name) == NAME_DIGITS && !is_recent(dirfd(dir), e->d_name))
            (void)unlinkat(dirfd(dir), e->d_name, 0);
    (void)closedir(dir);
}

void recent_peers_save(const struct recent_peers_cache *cache, struct slice rows)
{
    char path[PATH_SIZE], temp_path[PATH_SIZE], why[DI_WHY_SIZE], *text = NULL;
    struct state_dir dir;
    if (cache->state_root == NULL)
        return;
    peer_list_path(cache, path);
    if (rows.n == 0)
        (void)unlink(path);
    if (rows.n == 0 || state_dir_open(cache->state_root, DIRECTORY, &dir, why) != DI_OK)
        return; /* another command may hold the lock to save a list */
    (void)snprintf(temp_path, sizeof temp_path, "%s/new", dir.path);
    if (asprintf(&text, FIRST_LINE "%.*s", (int)rows.n, rows.p) >= 0) {
        (void)sync_replace_file(path, temp_path, slice_of(text), false);
        free(text);
    }
    remove_expired_lists(dir.path);
    state_dir_close(&dir);
}

char *recent_peers_load(const struct recent_peers_cache *cache)
{
    char path[PATH_SIZE], *text = NULL, *rows = NULL;
    if (cache->state_root == NULL)
        return NULL;
    peer_list_path(cache, path);
    if (!is_recent(AT_FDCWD, path) || text_file_read_bytes(path, BYTES_MAX, &text, NULL) != DI_OK)
        return NULL;
    if (strncmp(text, FIRST_LINE, strlen(FIRST_LINE)) == 0)
        rows = strdup(text + strlen(FIRST_LINE));
    free(text);
    return rows;
}
