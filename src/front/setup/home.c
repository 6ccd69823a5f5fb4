/* See home.h. */
#include "p2pdi/front/setup/home.h"

#include "p2pdi/front/options/config.h"

#include "p2pdi/common/state/disk.h"
#include "p2pdi/lab/lab.h"
#include "p2pdi/library/store/library.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* These keep ./rfcs as their default, since scripts rely on it. So does verify --repair. */
#define ON_FILL (ON(UPDATE) | ON(GET) | ON(PEER) | ON(MIRROR))
#define ON_WRITE (ON_FILL | ON(SIGN))
/* These tell what is wrong with a directory, so any ./rfcs is theirs. */
#define ON_CHECK (ON(VERIFY) | ON(LIBRARY) | ON(DOCTOR))

/* ---- what is there --------------------------------------------------------------------------- */

static bool is_plain_name(const char *name)
{
    struct slice end;
    uint32_t rfc = 0;
    return strncmp(name, "rfc", 3) == 0 &&
           text_parse_u32(slice_split(slice_of(name + 3), '.', &end), LAB_RFC_FIRST - 1, &rfc) &&
           slice_equal(end, SLICE("txt"));
}

static void note_text(void *arg, uint32_t rfc, const char *name)
{
    (void)name;
    *(bool *)arg |= rfc < LAB_RFC_FIRST;
}

/* DI_NOT_FOUND also for a directory without RFCs, such as the mount point of an absent disk. */
static enum di_err look_for_rfcs(const char *library)
{
    DIR *dir = opendir(library);
    bool has = false;
    for (const struct dirent *e; dir != NULL && !has && (e = readdir(dir)) != NULL;)
        has = is_plain_name(e->d_name);
    if (dir != NULL)
        (void)closedir(dir);
    /* Listing a whole library takes ten times as long as a search. */
    const enum di_err err = has ? DI_OK : library_texts(library, note_text, NULL, &has);
    return err == DI_OK && !has ? DI_NOT_FOUND : err;
}

bool home_has_rfcs(const char *library)
{
    return look_for_rfcs(library) == DI_OK;
}

static bool is_same(const char *one, const char *other)
{
    struct stat a, b;
    return stat(one, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev &&
           a.st_ino == b.st_ino;
}

bool home_remember(const struct options *o)
{
    const char *state = options_text(o, OPT_STATE), *library = options_text(o, OPT_SHARE);
    char home[STATE_PATH_SIZE];
    if (state == NULL)
        return false;
    if (state_home_load(state, home) && look_for_rfcs(home) != DI_NOT_FOUND)
        return is_same(home, library);
    return home_has_rfcs(library) && state_home_save(state, library) == DI_OK;
}

/* ---- choosing -------------------------------------------------------------------------------- */

static bool set(struct options *o, enum option_id id, const char *value, enum setting_source source)
{
    char *copy = strdup(value);
    if (copy == NULL)
        return false;
    free(o->set[id].value);
    o->set[id] = (struct setting){.value = copy, .source = source};
    return true;
}

static void warn_of_second(const struct options *o, const char *home, const char *user_file,
                           struct events *e)
{
    struct buf value;
    if (home_has_rfcs(options_text(o, OPT_SHARE)) || !home_has_rfcs(home))
        return;
    buf_init(&value, (size_t)2 * STATE_PATH_SIZE);
    config_append_value(&value, home);
    events_say(e,
               "p2pdi: this begins a second library in %s, beside %s\n"
               "  To have only that one, put this line into %s:\n  share = %.*s",
               options_text(o, OPT_SHARE), home,
               user_file != NULL ? user_file : "the configuration", (int)value.len,
               buf_bytes(&value));
    buf_fini(&value);
}

/* The library that lies near stays the first one if it has RFCs. Returns false without memory. */
static bool add_home(struct options *o, const char *home, struct events *e)
{
    const char *near = options_text(o, OPT_SHARE);
    const bool is_there = access(near, F_OK) == 0, checks = (ON_CHECK >> o->command & 1U) != 0;
    if (checks && is_there)
        return true;
    const bool is_first = is_there && home_has_rfcs(near);
    if (look_for_rfcs(home) == DI_NOT_FOUND) {
        if (!is_first && o->command != COMMAND_STATUS)
            events_say(e, "p2pdi: your library %s is not found, or has no RFCs", home);
        return true;
    }
    if (checks)
        events_say(e, "there is no %s, so this is about %s", near, home);
    if (is_there && (o->second_library = strdup(is_first ? home : near)) == NULL)
        return false;
    return is_first || set(o, OPT_SHARE, home, SOURCE_FOUND);
}

static bool choose(struct options *o, const char *state, const char *user_file, struct events *e)
{
    const enum setting_source source = o->set[OPT_SHARE].source;
    const unsigned command = 1U << o->command;
    const bool writes = (command & ON_WRITE) != 0 || options_flag(o, OPT_REPAIR);
    const bool is_named = source != SOURCE_DEFAULT;
    struct state_running peer;
    char home[STATE_PATH_SIZE];

    /* Only the command line and the environment go before the running peer. */
    if (!writes && (command & ON_CHECK) == 0 && source != SOURCE_LINE &&
        source != SOURCE_ENVIRONMENT && state_running_find(state, &peer)) {
        if (!set(o, OPT_SHARE, peer.library, SOURCE_LINE) ||
            (o->set[OPT_RS].source == SOURCE_DEFAULT && peer.rs[0] != '\0' &&
             strcmp(peer.rs, options_text(o, OPT_RS)) != 0 &&
             !set(o, OPT_RS, peer.rs, SOURCE_LINE)))
            return false;
    }
    if (is_named || !state_home_load(state, home) || is_same(home, options_text(o, OPT_SHARE)))
        return true;
    /* A user's systemd units ask for this: nobody has chosen the directory in which they run. */
    const char *wish = getenv("P2PDI_REMEMBERED");
    if (writes && wish != NULL && strcmp(wish, "yes") == 0)
        return set(o, OPT_SHARE, home, SOURCE_FOUND);
    if ((command & ON_FILL) != 0)
        warn_of_second(o, home, user_file, e);
    return writes || add_home(o, home, e);
}

enum cli_exit home_choose(struct options *o, const char *user_file, struct events *e)
{
    const char *state = options_text(o, OPT_STATE);
    if (state == NULL || !option_applies(OPT_SHARE, o->command))
        return CLI_EXIT_OK;
    if (!choose(o, state, user_file, e))
        return events_fail(e, CLI_EXIT_OPEN, "ulimit -a", di_err_text(DI_NOMEM), "cannot start");
    state_remove_left_behind(state, options_text(o, OPT_SHARE));
    return CLI_EXIT_OK;
}

void home_describe_left(const struct left_behind *l, char out[HOME_SENTENCE_SIZE])
{
    char size[TEXT_HUMAN_SIZE], date[TEXT_RFC3339_SIZE];
    const bool is_known = l->library[0] != '\0';
    text_human_bytes(disk_bytes(l->directory, NULL), size);
    text_format_rfc3339(l->used_s + LEFT_BEHIND_DAYS * INT64_C(86400), date);
    (void)snprintf(
        out, HOME_SENTENCE_SIZE, "%s, the search index of %.200s%s; it is kept until %.10s", size,
        is_known ? l->library : "an unknown library", is_known ? ", which is not found" : "", date);
}
