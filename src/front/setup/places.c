/*
 * Keeps the note "moved" in the default state directory. Its three lines have XDG_STATE_HOME,
 * XDG_CONFIG_HOME, and what protects the user there. Main thread.
 */
#include "p2pdi/front/setup/places.h"

#include "p2pdi/common/base/sshsig.h"

#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NOTE "moved"
#define NOTE_SIZE (2 * STATE_PATH_SIZE)
#define KEY "key "
#define TRUST "trust "

enum place { PLACE_STATE, PLACE_CONFIG, PLACE_COUNT };

static const struct {
    const char *variable, *below_home;
    const char *files[2]; /* a place with one of these is in use */
} places[PLACE_COUNT] = {
    [PLACE_STATE] = {"XDG_STATE_HOME", ".local/state", {"p2pdi/home", "p2pdi/home"}},
    [PLACE_CONFIG] = {"XDG_CONFIG_HOME", ".config", {"p2pdi/config", "p2pdi/key"}},
};

struct note {
    char text[NOTE_SIZE];
    const char *lines[PLACE_COUNT + 1]; /* "": that place was not moved */
};

static bool is_given[PLACE_COUNT]; /* by the caller of the program; constant after places_begin */

/*
 * sudo and su may leave the HOME of the caller. Its files are not for this user to read, nor should
 * new ones there belong to this user. A home that belongs to root, as in containers, is anybody's.
 */
void places_find_home(void)
{
    const char *home = getenv("HOME");
    const bool is_set = home != NULL && *home != '\0';
    const bool is_closed = is_set && access(home, X_OK) != 0 && errno == EACCES;
    struct stat st;

    if (is_set && !is_closed && (stat(home, &st) != 0 || st.st_uid == geteuid() || st.st_uid == 0))
        return;

    const struct passwd *user = getpwuid(geteuid());

    if (user != NULL)
        (void)setenv("HOME", user->pw_dir, 1);
    else if (is_closed)
        (void)unsetenv("HOME");
}

static bool join(char out[STATE_PATH_SIZE], const char *dir, const char *name)
{
    return dir != NULL && *dir != '\0' &&
           snprintf(out, STATE_PATH_SIZE, "%s/%s", dir, name) < STATE_PATH_SIZE;
}

/* A relative path is to be ignored (XDG Base Directory Specification). */
static const char *value_of(enum place p)
{
    const char *value = getenv(places[p].variable);

    return value != NULL && *value == '/' ? value : NULL;
}

static bool has_file(const char *dir, const char *name)
{
    char path[STATE_PATH_SIZE];
    struct stat st;

    return join(path, dir, name) && lstat(path, &st) == 0;
}

static bool is_in_use(enum place p, const char *dir)
{
    return has_file(dir, places[p].files[0]) || has_file(dir, places[p].files[1]);
}

static bool find_default(enum place p, char out[STATE_PATH_SIZE])
{
    return join(out, getenv("HOME"), places[p].below_home);
}

static bool find_note_directory(char out[STATE_PATH_SIZE])
{
    return join(out, getenv("HOME"), ".local/state/p2pdi");
}

static void load(struct note *n)
{
    char dir[STATE_PATH_SIZE], *rest = n->text;

    if (!find_note_directory(dir) || !state_note_load(dir, NOTE, n->text, sizeof(n->text)))
        n->text[0] = '\0';
    for (size_t i = 0; i <= PLACE_COUNT; i++)
        n->lines[i] = rest != NULL ? strsep(&rest, "\n") : "";
}

const char *places_begin(const struct needs *n, char out[STATE_PATH_SIZE])
{
    struct note note;

    load(&note);
    for (enum place p = 0; p < PLACE_COUNT; p++) {
        is_given[p] = value_of(p) != NULL;
        /* What lies at the default place counts, as it always has. */
        if (!is_given[p] && n->library == LIBRARY_READ && has_file(note.lines[p], "p2pdi") &&
            find_default(p, out) && !is_in_use(p, out))
            (void)setenv(places[p].variable, note.lines[p], 1);
    }
    if (value_of(PLACE_CONFIG) != NULL)
        return join(out, value_of(PLACE_CONFIG), "p2pdi/config") ? out : NULL;
    return join(out, getenv("HOME"), ".config/p2pdi/config") ? out : NULL;
}

/* Does the command take that option, and has nobody said anything about it? */
static bool is_unsaid(const struct options *o, enum option_id id)
{
    return option_applies(id, o->command) &&
           (o->set[id].source == SOURCE_NONE || o->set[id].source == SOURCE_DEFAULT);
}

const char *places_missing(const struct options *o, bool has_key)
{
    struct note note;

    load(&note);

    const char *protection = note.lines[PLACE_COUNT];
    /* If the noted configuration was read, the user has taken the line out. */
    const bool lacks_trust =
        is_unsaid(o, OPT_TRUST) && (value_of(PLACE_CONFIG) == NULL || o->path[0] == NULL);
    const bool lapses = (strstr(protection, KEY) != NULL && !has_key && is_unsaid(o, OPT_KEY)) ||
                        (strstr(protection, TRUST) != NULL && lacks_trust);

    return lapses && !is_given[PLACE_CONFIG] ? places[PLACE_CONFIG].variable : NULL;
}

/* Returns the value of a variable if it names another place than the default one. */
static const char *moved_to(enum place p)
{
    char usual[STATE_PATH_SIZE];
    const char *value = value_of(p);

    return find_default(p, usual) && strcmp(value, usual) != 0 && strchr(value, '\n') == NULL
               ? value
               : "";
}

/* Only the options tell of `trust`, and an earlier source may hide what the file says. */
static bool trusts(const struct options *o, const struct note *before)
{
    const enum setting_source source = o->set[OPT_TRUST].source;

    if (source == SOURCE_USER)
        return strcmp(options_text(o, OPT_TRUST), SSHSIG_NOBODY) != 0;
    return (!option_applies(OPT_TRUST, o->command) || source == SOURCE_LINE ||
            source == SOURCE_ENVIRONMENT) &&
           strstr(before->lines[PLACE_COUNT], TRUST) != NULL;
}

void places_note(const struct options *o)
{
    char dir[STATE_PATH_SIZE], text[NOTE_SIZE], old[NOTE_SIZE];
    struct note before;
    const char *now[PLACE_COUNT];

    load(&before);
    for (enum place p = 0; p < PLACE_COUNT; p++) {
        now[p] = is_given[p] ? moved_to(p) : before.lines[p];
        /* A try with an empty directory does not replace the user's own. */
        if (*now[p] != '\0' && *before.lines[p] != '\0' && !is_in_use(p, now[p]))
            now[p] = before.lines[p];
    }

    const bool is_read =
        is_given[PLACE_CONFIG] && strcmp(now[PLACE_CONFIG], moved_to(PLACE_CONFIG)) == 0;
    const bool is_moved = *now[PLACE_CONFIG] != '\0';

    snprintf(text, sizeof(text), "%s\n%s\n%s%s%s", now[PLACE_STATE], now[PLACE_CONFIG],
             is_read ? "" : before.lines[PLACE_COUNT],
             is_read && is_moved && has_file(now[PLACE_CONFIG], "p2pdi/key") ? KEY : "",
             is_read && is_moved && trusts(o, &before) ? TRUST : "");
    if (!find_note_directory(dir) ||
        (access(dir, F_OK) != 0 && !is_in_use(PLACE_STATE, now[PLACE_STATE]) &&
         !is_in_use(PLACE_CONFIG, now[PLACE_CONFIG])))
        return; /* there is nothing to find */
    if (strcmp(text, "\n\n") == 0)
        state_note_forget(dir, NOTE);
    else if (!state_note_load(dir, NOTE, old, sizeof(old)) || strcmp(old, text) != 0)
        (void)!state_note_save(dir, NOTE, text);
}
