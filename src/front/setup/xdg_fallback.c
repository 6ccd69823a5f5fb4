/*
 * Maintains the file "moved" in the default state directory. Its first two lines hold
 * XDG_STATE_HOME and XDG_CONFIG_HOME. The third records whether that configuration has a network
 * key or `trust` setting, and is used only if the configuration has disappeared. Main thread.
 */
#include "p2pdi/front/setup/xdg_fallback.h"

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

#define RECORD_FILE "moved"
#define RECORD_SIZE (2 * STATE_PATH_SIZE)
#define KEY_MARK "key "
#define TRUST_MARK "trust "

enum xdg_dir { XDG_DIR_STATE, XDG_DIR_CONFIG, XDG_DIR_COUNT };

#define SECURITY_LINE_INDEX XDG_DIR_COUNT /* index of the line that records the key and `trust` */

static const struct {
    const char *variable, *default_subdir;
    const char *files[2]; /* the directory is in use if it contains one of these */
} xdg_dirs[XDG_DIR_COUNT] = {
    [XDG_DIR_STATE] = {"XDG_STATE_HOME", ".local/state", {"p2pdi/home", "p2pdi/home"}},
    [XDG_DIR_CONFIG] = {"XDG_CONFIG_HOME", ".config", {"p2pdi/config", "p2pdi/key"}},
};

struct xdg_record {
    char text[RECORD_SIZE];
    /* The lines of the file; "" for a directory that is in its default location. */
    const char *lines[XDG_DIR_COUNT + 1];
};

/* Which XDG variables were set when the program started. Constant after xdg_fallback_begin. */
static bool was_set_at_start[XDG_DIR_COUNT];

/*
 * sudo and su may preserve the invoking user's HOME, where we should neither read nor create files.
 * A home directory owned by root, as in containers, is accepted for any user.
 */
void xdg_fallback_fix_home(void)
{
    const char *home = getenv("HOME");
    const bool is_set = home != NULL && *home != '\0';
    const bool is_inaccessible = is_set && access(home, X_OK) != 0 && errno == EACCES;
    struct stat st;

    if (is_set && !is_inaccessible &&
        (stat(home, &st) != 0 || st.st_uid == geteuid() || st.st_uid == 0))
        return;

    const struct passwd *user = getpwuid(geteuid());

    if (user != NULL)
        (void)setenv("HOME", user->pw_dir, 1);
    else if (is_inaccessible)
        (void)unsetenv("HOME");
}

static bool join_path(char out[STATE_PATH_SIZE], const char *dir, const char *name)
{
    return dir != NULL && *dir != '\0' &&
           snprintf(out, STATE_PATH_SIZE, "%s/%s", dir, name) < STATE_PATH_SIZE;
}

/*
 * Returns the XDG variable's value, or NULL if it is unset or relative: the XDG Base Directory
 * Specification requires ignoring relative paths.
 */
static const char *xdg_value(enum xdg_dir p)
{
    const char *value = getenv(xdg_dirs[p].variable);

    return value != NULL && *value == '/' ? value : NULL;
}

static bool has_file(const char *dir, const char *name)
{
    char path[STATE_PATH_SIZE];
    struct stat st;

    return join_path(path, dir, name) && lstat(path, &st) == 0;
}

static bool is_dir_in_use(enum xdg_dir p, const char *dir)
{
    return has_file(dir, xdg_dirs[p].files[0]) || has_file(dir, xdg_dirs[p].files[1]);
}

static bool find_default_dir(enum xdg_dir p, char out[STATE_PATH_SIZE])
{
    return join_path(out, getenv("HOME"), xdg_dirs[p].default_subdir);
}

static bool find_record_directory(char out[STATE_PATH_SIZE])
{
    return join_path(out, getenv("HOME"), ".local/state/p2pdi");
}

static void load_record(struct xdg_record *n)
{
    char dir[STATE_PATH_SIZE], *rest = n->text;

    if (!find_record_directory(dir) || !state_file_load(dir, RECORD_FILE, n->text, sizeof(n->text)))
        n->text[0] = '\0';
    for (size_t i = 0; i <= XDG_DIR_COUNT; i++)
        n->lines[i] = rest != NULL ? strsep(&rest, "\n") : "";
}

struct security_settings {
    bool has_key, has_trust;
    bool is_trust_per_command; /* this command's `trust` may differ from that of other commands */
    bool is_config_unreadable; /* if set, a key and `trust` are assumed */
};

static struct security_settings security_from_options(const struct options *o)
{
    const char *key = options_text(o, OPT_KEY), *trust = options_text(o, OPT_TRUST);
    struct stat st;

    return (struct security_settings){
        .has_key = key != NULL && strcmp(key, OPTION_NO_KEY) != 0 &&
                   (o->settings[OPT_KEY].source != SOURCE_DEFAULT || lstat(key, &st) == 0),
        .has_trust = trust != NULL && strcmp(trust, SSHSIG_NOBODY) != 0,
        .is_trust_per_command =
            !option_applies(OPT_TRUST, o->command) || o->settings[OPT_TRUST].is_command_specific};
}

/*
 * Determines whether the configuration under `dir` sets a key or `trust` for the command. If the
 * configuration is unreadable, p describes why.
 */
static struct security_settings read_security_settings(const char *dir, enum command c,
                                                       struct problem *p)
{
    struct security_settings found = {
        .has_key = true, .has_trust = true, .is_config_unreadable = true};
    char path[STATE_PATH_SIZE];
    struct options o;

    if (!join_path(path, dir, "p2pdi/config"))
        return (struct security_settings){0};
    if (options_load_file(&o, c, path, p) == DI_OK)
        found = security_from_options(&o);
    options_fini(&o);
    return found;
}

/* Does the default state directory contain anything other than "moved" and lock files? */
static bool has_default_state(void)
{
    char path[STATE_PATH_SIZE];
    DIR *dir = find_record_directory(path) ? opendir(path) : NULL;
    bool has_state = false;

    if (dir == NULL)
        return false;
    for (const struct dirent *e; !has_state && (e = readdir(dir)) != NULL;)
        has_state = e->d_name[0] != '.' &&
                    strncmp(e->d_name, RECORD_FILE, strlen(RECORD_FILE)) != 0 &&
                    strncmp(e->d_name, STATE_HOSTS_FILE, strlen(STATE_HOSTS_FILE)) != 0;
    (void)closedir(dir);
    return has_state;
}

/*
 * Should the command use the directory recorded by an earlier command? Never if the default
 * directory is in use.
 */
static bool should_use_recorded_dir(enum command c, enum xdg_dir p, const char *recorded)
{
    char usual[STATE_PATH_SIZE];

    if (!has_file(recorded, "p2pdi") || !find_default_dir(p, usual) || is_dir_in_use(p, usual))
        return false;
    if (p == XDG_DIR_CONFIG)
        return !read_security_settings(recorded, c, &(struct problem){0}).is_config_unreadable;
    return cmd_needs_get(c)->library == LIBRARY_READ ||
           (access(recorded, W_OK) == 0 && !has_default_state());
}

const char *xdg_fallback_begin(enum command c, char out[STATE_PATH_SIZE])
{
    struct xdg_record note;

    load_record(&note);
    for (enum xdg_dir p = 0; p < XDG_DIR_COUNT; p++) {
        was_set_at_start[p] = xdg_value(p) != NULL;
        if (!was_set_at_start[p] && should_use_recorded_dir(c, p, note.lines[p]))
            (void)setenv(xdg_dirs[p].variable, note.lines[p], 1);
    }
    if (xdg_value(XDG_DIR_CONFIG) != NULL)
        return join_path(out, xdg_value(XDG_DIR_CONFIG), "p2pdi/config") ? out : NULL;
    return join_path(out, getenv("HOME"), ".config/p2pdi/config") ? out : NULL;
}

/*
 * Is this an option that the command accepts, but that is set neither on the command line nor in
 * the environment?
 */
static bool is_unspecified(const struct options *o, enum option_id id)
{
    return option_applies(id, o->command) && o->settings[id].source != SOURCE_COMMAND_LINE &&
           o->settings[id].source != SOURCE_ENVIRONMENT;
}

/*
 * Returns the name of a security setting (the key or `trust`) that is in `recorded` but missing
 * from the options, or NULL.
 */
static const char *find_lost_security_setting(const struct options *o,
                                              struct security_settings recorded)
{
    const struct security_settings none = {0}, kept = recorded.is_config_unreadable
                                                          ? none
                                                          : security_from_options(o);

    if (recorded.has_key && !kept.has_key && is_unspecified(o, OPT_KEY) &&
        !cmd_needs_get(o->command)->edits_key_file)
        return "the network key";
    if (recorded.has_trust && !kept.has_trust && is_unspecified(o, OPT_TRUST))
        return "the `trust` setting";
    return NULL;
}

bool xdg_fallback_check_key_and_trust(const struct options *o, struct problem *p)
{
    struct problem cause = {0};
    struct xdg_record note;

    if (xdg_value(XDG_DIR_CONFIG) != NULL)
        return true;
    load_record(&note);

    const char *variable = xdg_dirs[XDG_DIR_CONFIG].variable, *dir = note.lines[XDG_DIR_CONFIG];
    const struct security_settings recorded = read_security_settings(dir, o->command, &cause);
    const char *dropped = find_lost_security_setting(o, recorded);

    if (dropped == NULL)
        return true;
    problem_set(p, "", "", "%s is not set", variable);
    if (recorded.is_config_unreadable)
        snprintf(p->why, sizeof(p->why), "%.160s: %.90s", cause.what, cause.why);
    else
        snprintf(p->why, sizeof(p->why), "%s in %.190s/p2pdi would be ignored", dropped, dir);
    problem_set_hint(p,
                     "prefix the command with %s=%s, or run `rm ~/.local/state/p2pdi/" RECORD_FILE
                     "` to stop using that directory",
                     variable, shell_quote_path(dir, "DIR").text);
    return false;
}

const char *xdg_fallback_missing_variable(const struct options *o)
{
    struct xdg_record note;

    load_record(&note);

    const struct security_settings recorded = {
        .has_key = strstr(note.lines[SECURITY_LINE_INDEX], KEY_MARK) != NULL,
        .has_trust = strstr(note.lines[SECURITY_LINE_INDEX], TRUST_MARK) != NULL};

    if (was_set_at_start[XDG_DIR_CONFIG] ||
        is_dir_in_use(XDG_DIR_CONFIG, note.lines[XDG_DIR_CONFIG]))
        return NULL;
    return find_lost_security_setting(o, recorded) != NULL ? xdg_dirs[XDG_DIR_CONFIG].variable
                                                           : NULL;
}

/* Returns the value of the XDG variable, or "" if that names the default directory. */
static const char *non_default_value(enum xdg_dir p)
{
    char usual[STATE_PATH_SIZE];
    const char *value = xdg_value(p);

    if (!find_default_dir(p, usual) || strcmp(value, usual) == 0 || strchr(value, '\n') != NULL)
        return "";
    return value;
}

/* Returns the line that records whether the configuration under dir has a key and `trust`. */
static const char *format_security_line(enum command c, const char *dir, const char *old_line)
{
    const bool is_current =
        was_set_at_start[XDG_DIR_CONFIG] && strcmp(dir, non_default_value(XDG_DIR_CONFIG)) == 0;

    if (!is_current)
        return old_line;
    const struct security_settings p = read_security_settings(dir, c, &(struct problem){0});
    const bool has_key = p.has_key || has_file(dir, "p2pdi/key");
    const bool has_trust =
        p.has_trust || (p.is_trust_per_command && strstr(old_line, TRUST_MARK) != NULL);

    if (has_key)
        return has_trust ? KEY_MARK TRUST_MARK : KEY_MARK;
    return has_trust ? TRUST_MARK : "";
}

void xdg_fallback_record_locations(enum command c)
{
    char dir[STATE_PATH_SIZE], text[RECORD_SIZE], old[RECORD_SIZE];
    struct xdg_record before;
    const char *now[XDG_DIR_COUNT];

    load_record(&before);
    for (enum xdg_dir p = 0; p < XDG_DIR_COUNT; p++) {
        now[p] = was_set_at_start[p] ? non_default_value(p) : before.lines[p];
        /* Do not replace the recorded directory with an unused one, such as that of a trial run. */
        if (*now[p] != '\0' && *before.lines[p] != '\0' && !is_dir_in_use(p, now[p]))
            now[p] = before.lines[p];
    }

    snprintf(text, sizeof(text), "%s\n%s\n%s", now[XDG_DIR_STATE], now[XDG_DIR_CONFIG],
             format_security_line(c, now[XDG_DIR_CONFIG], before.lines[SECURITY_LINE_INDEX]));
    if (!find_record_directory(dir))
        return;
    if (access(dir, F_OK) != 0 && !is_dir_in_use(XDG_DIR_STATE, now[XDG_DIR_STATE]) &&
        !is_dir_in_use(XDG_DIR_CONFIG, now[XDG_DIR_CONFIG]))
        return; /* there is nothing for a later command to find */
    if (strcmp(text, "\n\n") == 0)
        state_file_delete(dir, RECORD_FILE);
    else if (!state_file_load(dir, RECORD_FILE, old, sizeof(old)) || strcmp(old, text) != 0)
        (void)state_file_save(dir, RECORD_FILE, text);
}
