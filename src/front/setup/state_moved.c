/*
 * Keeps the file "moved" in the default state directory. Its first two lines have XDG_STATE_HOME
 * and XDG_CONFIG_HOME. The third says whether that configuration has a key or `trust`; it is used
 * only if the configuration is gone. Main thread.
 */
#include "p2pdi/front/setup/state_moved.h"

#include "p2pdi/common/base/sshsig.h"
#include "p2pdi/common/state/host_slots.h"

#include <dirent.h>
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

#define PROTECTION_LINE PLACE_COUNT /* index of the line that names the key and `trust` */

static const struct {
    const char *variable, *below_home;
    const char *files[2]; /* the directory is in use if it has one of these files */
} places[PLACE_COUNT] = {
    [PLACE_STATE] = {"XDG_STATE_HOME", ".local/state", {"p2pdi/home", "p2pdi/home"}},
    [PLACE_CONFIG] = {"XDG_CONFIG_HOME", ".config", {"p2pdi/config", "p2pdi/key"}},
};

struct note {
    char text[NOTE_SIZE];
    /* The lines of the file; "" for a directory that was not moved. */
    const char *lines[PLACE_COUNT + 1];
};

/* Which XDG variables were set when the program started. Constant after state_moved_begin. */
static bool is_given[PLACE_COUNT];

/*
 * sudo and su may keep the calling user's HOME. This user should neither read the files there nor
 * create new ones. A home that belongs to root, as in containers, is accepted for any user.
 */
void state_moved_find_home(void)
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

    if (!find_note_directory(dir) || !state_file_load(dir, NOTE, n->text, sizeof(n->text)))
        n->text[0] = '\0';
    for (size_t i = 0; i <= PLACE_COUNT; i++)
        n->lines[i] = rest != NULL ? strsep(&rest, "\n") : "";
}

struct protection {
    bool has_key, has_trust;
    bool is_special;    /* the `trust` of this command need not be that of other commands */
    bool is_unreadable; /* the configuration cannot be read, so it may have a key and `trust` */
};

static struct protection protection_of(const struct options *o)
{
    const char *key = options_text(o, OPT_KEY), *trust = options_text(o, OPT_TRUST);
    struct stat st;

    return (struct protection){
        .has_key = key != NULL && strcmp(key, OPTION_NO_KEY) != 0 &&
                   (o->settings[OPT_KEY].source != SOURCE_DEFAULT || lstat(key, &st) == 0),
        .has_trust = trust != NULL && strcmp(trust, SSHSIG_NOBODY) != 0,
        .is_special =
            !option_applies(OPT_TRUST, o->command) || o->settings[OPT_TRUST].is_command_specific};
}

/*
 * Reads whether the configuration below dir gives the command a key or `trust`. If it is
 * unreadable, p says why.
 */
static struct protection read_protection(const char *dir, enum command c, struct problem *p)
{
    struct protection found = {.has_key = true, .has_trust = true, .is_unreadable = true};
    char path[STATE_PATH_SIZE];
    struct options o;

    if (!join(path, dir, "p2pdi/config"))
        return (struct protection){0};
    if (options_load_file(&o, c, path, p) == DI_OK)
        found = protection_of(&o);
    options_fini(&o);
    return found;
}

/* Does the default state directory hold real state, besides the file "moved" and the lock files? */
static bool has_default_state(void)
{
    char path[STATE_PATH_SIZE];
    DIR *dir = find_note_directory(path) ? opendir(path) : NULL;
    bool has = false;

    if (dir == NULL)
        return false;
    for (const struct dirent *e; !has && (e = readdir(dir)) != NULL;)
        has = e->d_name[0] != '.' && strncmp(e->d_name, NOTE, strlen(NOTE)) != 0 &&
              strncmp(e->d_name, STATE_HOSTS_FILE, strlen(STATE_HOSTS_FILE)) != 0;
    (void)closedir(dir);
    return has;
}

/*
 * Should the command use the directory that an earlier command has noted? Not if the default
 * directory is in use.
 */
static bool follows(enum command c, enum place p, const char *noted)
{
    char usual[STATE_PATH_SIZE];

    if (!has_file(noted, "p2pdi") || !find_default(p, usual) || is_in_use(p, usual))
        return false;
    if (p == PLACE_CONFIG)
        return !read_protection(noted, c, &(struct problem){0}).is_unreadable;
    return needs_of(c)->library == LIBRARY_READ ||
           (access(noted, W_OK) == 0 && !has_default_state());
}

const char *state_moved_begin(enum command c, char out[STATE_PATH_SIZE])
{
    struct note note;

    load(&note);
    for (enum place p = 0; p < PLACE_COUNT; p++) {
        is_given[p] = value_of(p) != NULL;
        if (!is_given[p] && follows(c, p, note.lines[p]))
            (void)setenv(places[p].variable, note.lines[p], 1);
    }
    if (value_of(PLACE_CONFIG) != NULL)
        return join(out, value_of(PLACE_CONFIG), "p2pdi/config") ? out : NULL;
    return join(out, getenv("HOME"), ".config/p2pdi/config") ? out : NULL;
}

/* Does the command take that option, and do the command line and the environment leave it out? */
static bool is_unsaid(const struct options *o, enum option_id id)
{
    return option_applies(id, o->command) && o->settings[id].source != SOURCE_COMMAND_LINE &&
           o->settings[id].source != SOURCE_ENVIRONMENT;
}

/* Returns "the key" or "the `trust` setting" if `noted` has that and the options lack it; else NULL. */
static const char *find_dropped(const struct options *o, struct protection noted)
{
    const struct protection none = {0}, kept = noted.is_unreadable ? none : protection_of(o);

    if (noted.has_key && !kept.has_key && is_unsaid(o, OPT_KEY) && !needs_of(o->command)->edits_key)
        return "the network key";
    if (noted.has_trust && !kept.has_trust && is_unsaid(o, OPT_TRUST))
        return "the `trust` setting";
    return NULL;
}

bool state_moved_keep_protection(const struct options *o, struct problem *p)
{
    struct problem cause = {0};
    struct note note;

    if (value_of(PLACE_CONFIG) != NULL)
        return true;
    load(&note);

    const char *variable = places[PLACE_CONFIG].variable, *dir = note.lines[PLACE_CONFIG];
    const struct protection noted = read_protection(dir, o->command, &cause);
    const char *dropped = find_dropped(o, noted);

    if (dropped == NULL)
        return true;
    problem_set(p, "", "", "%s is not set", variable);
    if (noted.is_unreadable)
        snprintf(p->why, sizeof(p->why), "%.160s: %.90s", cause.what, cause.why);
    else
        snprintf(p->why, sizeof(p->why), "%s in %.190s/p2pdi would be ignored", dropped, dir);
    problem_hint(p,
                 "prefix the command with %s=%s, or run `rm ~/.local/state/p2pdi/" NOTE
                 "` to stop using that directory",
                 variable, shell_path(dir, "DIR").text);
    return false;
}

const char *state_moved_missing(const struct options *o)
{
    struct note note;

    load(&note);

    const struct protection noted = {.has_key = strstr(note.lines[PROTECTION_LINE], KEY) != NULL,
                                     .has_trust =
                                         strstr(note.lines[PROTECTION_LINE], TRUST) != NULL};

    if (is_given[PLACE_CONFIG] || is_in_use(PLACE_CONFIG, note.lines[PLACE_CONFIG]))
        return NULL;
    return find_dropped(o, noted) != NULL ? places[PLACE_CONFIG].variable : NULL;
}

/* Returns the value of the XDG variable, or "" if that names the default directory. */
static const char *moved_to(enum place p)
{
    char usual[STATE_PATH_SIZE];
    const char *value = value_of(p);

    if (!find_default(p, usual) || strcmp(value, usual) == 0 || strchr(value, '\n') != NULL)
        return "";
    return value;
}

/* Returns the line that says whether the configuration below dir has a key and `trust`. */
static const char *protection_line(enum command c, const char *dir, const char *old_line)
{
    const bool is_current = is_given[PLACE_CONFIG] && strcmp(dir, moved_to(PLACE_CONFIG)) == 0;

    if (!is_current)
        return old_line;
    const struct protection p = read_protection(dir, c, &(struct problem){0});
    const bool has_key = p.has_key || has_file(dir, "p2pdi/key");
    const bool has_trust = p.has_trust || (p.is_special && strstr(old_line, TRUST) != NULL);

    if (has_key)
        return has_trust ? KEY TRUST : KEY;
    return has_trust ? TRUST : "";
}

void state_moved_note(enum command c)
{
    char dir[STATE_PATH_SIZE], text[NOTE_SIZE], old[NOTE_SIZE];
    struct note before;
    const char *now[PLACE_COUNT];

    load(&before);
    for (enum place p = 0; p < PLACE_COUNT; p++) {
        now[p] = is_given[p] ? moved_to(p) : before.lines[p];
        /* A trial run with an empty directory does not replace the directory noted before. */
        if (*now[p] != '\0' && *before.lines[p] != '\0' && !is_in_use(p, now[p]))
            now[p] = before.lines[p];
    }

    snprintf(text, sizeof(text), "%s\n%s\n%s", now[PLACE_STATE], now[PLACE_CONFIG],
             protection_line(c, now[PLACE_CONFIG], before.lines[PROTECTION_LINE]));
    if (!find_note_directory(dir))
        return;
    if (access(dir, F_OK) != 0 && !is_in_use(PLACE_STATE, now[PLACE_STATE]) &&
        !is_in_use(PLACE_CONFIG, now[PLACE_CONFIG]))
        return; /* no moved files exist that a later command would need to find */
    if (strcmp(text, "\n\n") == 0)
        state_file_delete(dir, NOTE);
    else if (!state_file_load(dir, NOTE, old, sizeof(old)) || strcmp(old, text) != 0)
        (void)!state_file_save(dir, NOTE, text);
}
