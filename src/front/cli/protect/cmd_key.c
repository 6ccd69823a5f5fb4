/* `p2pdi key`: creates, adds, shows and removes the keys in the user's key file. Main thread. */
#include "p2pdi/common/base/array.h"
#include "p2pdi/front/cli/commands.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/input.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/setup/network_key.h"

#include "p2pdi/common/base/json_write.h"
#include "p2pdi/common/base/key.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/state/disk.h"
#include "p2pdi/common/state/state.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

struct key_command {
    struct events *events;
    const char *path;
    char resolved_path[PATH_MAX]; /* symlinks resolved, so that writing does not replace one */
    const char *name_to_drop;
    struct key_list list;
};

/* ---- the file -------------------------------------------------------------------------------- */

/* Creates any missing parent directories of a file. */
static void make_directories(char *path)
{
    for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        /* Any error will surface when the file is created. */
        enum di_err ignored = state_make_directory(path, 0700);
        (void)ignored;
        *slash = '/';
    }
}

/*
 * Writes the new file with the old file's owner, group and mode, since a service may need to read
 * it.
 */
static bool write_new_file(int fd, const char *old, const struct buf *text)
{
    struct stat st;

    if (stat(old, &st) == 0 &&
        (fchown(fd, st.st_uid, st.st_gid) != 0 || fchmod(fd, st.st_mode & 0660) != 0))
        return false;
    errno = ENOSPC; /* a short write means a full disk, but does not set errno */
    return write(fd, buf_bytes(text), text->len) == (ssize_t)text->len &&
           disk_sync(fd, fsync, NULL) == DI_OK;
}

/* Replaces the file atomically, since running processes may read it at any time. */
static enum di_err replace_atomically(const char *path, const char *temp_path,
                                      const struct buf *text)
{
    const int fd = open(temp_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    if (fd < 0)
        return di_err_from_errno(errno);

    const bool is_done = write_new_file(fd, path, text) && rename(temp_path, path) == 0;
    const enum di_err err = is_done ? DI_OK : di_err_from_errno(errno);

    close(fd);
    if (!is_done)
        (void)unlink(temp_path);
    return err;
}

/*
 * Replaces the key file, or removes it if `text` is empty. The temporary file has a fixed name, so
 * that the next update removes any keys left behind by a killed process. Locking the directory
 * prevents the removal of a temporary file that another process is still writing.
 */
static enum di_err update_key_file(const struct key_command *k, const struct buf *text)
{
    char temp_path[PATH_MAX + 16], dir[PATH_MAX];
    enum di_err err = DI_OK;

    snprintf(temp_path, sizeof(temp_path), "%s.unfinished", k->resolved_path);
    snprintf(dir, sizeof(dir), "%s", k->resolved_path);
    make_directories(dir);

    const int dir_fd = open(dirname(dir), O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (dir_fd >= 0)
        (void)flock(dir_fd, LOCK_EX); /* best effort: not all file systems support locks */
    (void)unlink(temp_path);
    if (text->len > 0)
        err = replace_atomically(k->resolved_path, temp_path, text);
    else if (unlink(k->path) != 0)
        err = di_err_from_errno(errno);
    if (dir_fd >= 0) {
        if (err == DI_OK)
            err = disk_sync(dir_fd, fsync, NULL);
        close(dir_fd);
    }
    return err;
}

/* Saves the key list. An empty list removes the file. */
static enum cli_exit save_keys(const struct key_command *k)
{
    struct buf text;

    buf_init(&text, KEY_FILE_MAX);
    key_list_format(&k->list, &text);

    enum di_err err = buf_status(&text);

    if (err == DI_OK)
        err = update_key_file(k, &text);
    buf_fini(&text);
    if (err == DI_OK)
        return CLI_EXIT_OK;
    return events_fail(k->events, CLI_EXIT_OPEN, "--key OTHER-FILE", di_err_text(err),
                       "cannot write %.200s", k->path);
}

/* ---- output ---------------------------------------------------------------------------------- */

enum key_output { KEY_OUTPUT_NAMES, KEY_OUTPUT_SECRETS };

static void print_keys(struct events *e, const struct key_list *list, enum key_output output)
{
    char text[KEY_TEXT_SIZE];
    struct buf out;

    buf_init(&out, KEY_FILE_MAX);
    if (!e->json && output == KEY_OUTPUT_SECRETS)
        key_list_format(list, &out);
    for (size_t i = 0; i < list->count; i++) {
        if (e->json) {
            key_format(&list->key[i], text);
            event_json_begin(&out, "key", events_since_start_us(e));
            json_write_text(&out, "name", list->key[i].name);
            if (output == KEY_OUTPUT_SECRETS)
                json_write_text(&out, "key", text);
            event_json_end(&out);
        } else if (output == KEY_OUTPUT_NAMES) {
            buf_printf(&out, "%s\n", list->key[i].name);
        }
    }
    events_print_result(e, &out);
    buf_fini(&out);
}

static enum cli_exit fail_no_key(const struct key_command *k)
{
    return events_fail(
        k->events, CLI_EXIT_OPEN,
        "run `p2pdi key new` to create a private network, or `p2pdi key add` to join one", "",
        "there is no key in %.200s", k->path);
}

static enum cli_exit run_list_names(struct key_command *k)
{
    print_keys(k->events, &k->list, KEY_OUTPUT_NAMES);
    return k->list.count > 0 ? CLI_EXIT_OK : fail_no_key(k);
}

static enum cli_exit run_show(struct key_command *k)
{
    print_keys(k->events, &k->list, KEY_OUTPUT_SECRETS);
    return k->list.count > 0 ? CLI_EXIT_OK : fail_no_key(k);
}

/* ---- changes --------------------------------------------------------------------------------- */

/* Prepends the keys in `more` that are not yet in the list, and saves the list. */
static enum cli_exit add_keys(struct key_command *k, const struct key_list *more)
{
    struct key_list *list = &k->list;
    const size_t old_count = list->count;

    for (size_t i = more->count; i-- > 0;) {
        if (key_list_find(list, slice_of(more->key[i].name)) != NULL)
            continue;
        if (list->count == KEYS_MAX)
            return events_fail(k->events, CLI_EXIT_USAGE, "p2pdi key drop NAME",
                               "a key file can hold at most 4 keys", "%.200s is full", k->path);
        memmove(list->key + 1, list->key, list->count * sizeof(list->key[0]));
        list->count++;
        list->key[0] = more->key[i];
    }

    enum cli_exit code = list->count > old_count ? save_keys(k) : CLI_EXIT_OK;

    if (code != CLI_EXIT_OK)
        return code;
    events_info(k->events, "key %s is %s in %s", more->key[0].name,
                list->count == old_count ? "already" : "now", k->path);
    if (old_count == 0)
        events_info(k->events, "p2pdi will use this key the next time it starts");
    else if (list->count > old_count)
        events_info(
            k->events,
            "once all members have the new key, run this on each machine%s: p2pdi key drop %s",
            events_options_reminder(k->events, "p2pdi key").text, list->key[list->count - 1].name);
    return CLI_EXIT_OK;
}

static enum cli_exit run_new(struct key_command *k)
{
    struct key_list made = {.count = 1};
    enum di_err err = key_generate(&made.key[0]);

    if (err != DI_OK)
        return events_fail(k->events, CLI_EXIT_OPEN, "", di_err_text(err), "cannot generate a key");

    enum cli_exit code = add_keys(k, &made);

    if (code == CLI_EXIT_OK) {
        events_info(k->events, "on the other machines, run `p2pdi key add` and enter this key:");
        print_keys(k->events, &made, KEY_OUTPUT_SECRETS);
    }
    return code;
}

/* Reads one line from a terminal, or everything from a pipe or file. Returns false if it is not UTF-8. */
static bool read_key_input(struct events *e, struct buf *out)
{
    const bool is_typed = isatty(STDIN_FILENO) == 1;
    enum input_event ev = INPUT_END;
    struct input in;
    struct slice line;

    if (is_typed)
        events_info(
            e, "enter the network key (run `p2pdi key show` on a member's machine to see it):");
    input_init(&in, true);
    while (buf_status(out) == DI_OK && !(is_typed && out->len > 0) &&
           (ev = input_line(&in, &line)) == INPUT_LINE) {
        buf_append(out, line.p, line.n);
        buf_append_char(out, '\n');
    }
    input_fini(&in);
    return ev != INPUT_NOT_UTF8;
}

static enum cli_exit run_add(struct key_command *k)
{
    struct key_list given;
    struct buf text;
    char why[KEY_WHY_SIZE] = "the input is too long";

    buf_init(&text, KEY_FILE_MAX);
    if (!read_key_input(k->events, &text)) {
        buf_fini(&text);
        return events_fail(k->events, CLI_EXIT_USAGE, "", TEXT_NOT_UTF8,
                           "cannot read standard input");
    }

    enum di_err err = buf_status(&text);

    if (err == DI_OK)
        err = key_list_parse(buf_slice(&text), &given, why);
    buf_fini(&text);
    if (signals_exit_code() != 0)
        return signals_exit_or(CLI_EXIT_OK);
    if (err != DI_OK)
        return events_fail(
            k->events, CLI_EXIT_USAGE,
            HINT_VERBATIM
            "compare what you entered with the output of `p2pdi key show` on a member's machine",
            why, "invalid key");

    enum cli_exit code = add_keys(k, &given);

    if (code == CLI_EXIT_OK && k->events->json)
        print_keys(k->events, &given, KEY_OUTPUT_NAMES);
    return code;
}

/*
 * Warns about files next to the key file that still contain the dropped key. They may be leftovers
 * from an editor or an earlier release, but are not deleted because the user may have created them.
 */
static void warn_about_key_copies(const struct key_command *k)
{
    char pattern[2 * PATH_MAX], why[KEY_WHY_SIZE];
    size_t len = 0;
    struct key_list copy;
    glob_t found;

    for (const char *c = k->resolved_path; *c != '\0'; c++) {
        if (strchr("*?[\\", *c) != NULL)
            pattern[len++] = '\\';
        pattern[len++] = *c;
    }
    snprintf(pattern + len, sizeof(pattern) - len, "*");
    if (glob(pattern, 0, NULL, &found) != 0)
        return;
    for (size_t i = 0; i < found.gl_pathc; i++)
        if (key_list_load(found.gl_pathv[i], &copy, why) == DI_OK &&
            key_list_find(&copy, slice_of(k->name_to_drop)) != NULL)
            log_write(LOG_WARN,
                      "%.200s still contains the removed key; delete the file unless you need it",
                      found.gl_pathv[i]);
    globfree(&found);
}

static enum cli_exit run_drop(struct key_command *k)
{
    const struct key *found = key_list_find(&k->list, slice_of(k->name_to_drop));

    if (found == NULL)
        return events_fail(k->events, CLI_EXIT_USAGE, "run `p2pdi key` to list the key names", "",
                           "no key in %.200s has that name", k->path);

    size_t at = (size_t)(found - k->list.key);

    k->list.count--;
    memmove(k->list.key + at, found + 1, (k->list.count - at) * sizeof(*found));

    enum cli_exit code = save_keys(k);

    if (code == CLI_EXIT_OK)
        events_info(k->events, "removed key %s: %s", k->name_to_drop,
                    k->list.count > 0 ? "running p2pdi processes will close connections that use it"
                                      : "no keys remain, so p2pdi will accept connections from "
                                        "anyone the next time it starts");
    if (code == CLI_EXIT_OK)
        warn_about_key_copies(k);
    return code;
}

/* ---- the command ----------------------------------------------------------------------------- */

static const struct subcommand {
    const char *name;
    int arg_count;
    enum cli_exit (*run)(struct key_command *k);
    const char *usage_error; /* the message for a wrong number of arguments */
} subcommands[] = {
    {"", 0, run_list_names, "the subcommand is empty"},
    {"new", 1, run_new, "`key new` takes no arguments; keys are always generated randomly"},
    {"add", 1, run_add,
     "enter the key at the prompt, not on the command line, where other users could see it"},
    {"show", 1, run_show, "`key show` takes no arguments"},
    {"drop", 2, run_drop, "specify exactly one key name; `p2pdi key` lists the names"},
};

/* Messages never echo an argument, since it may be a key. */
enum cli_exit cmd_key(struct cmd_context *w, struct events *e)
{
    const struct options *o = w->options;
    struct key_command k = {.events = e, .path = options_text(o, OPT_KEY)};
    const struct subcommand *a = NULL;
    char why[KEY_WHY_SIZE];

    for (size_t i = 0; i < ARRAY_COUNT(subcommands); i++)
        if (strcmp(o->arg_count > 0 ? o->args[0] : "", subcommands[i].name) == 0)
            a = &subcommands[i];
    if (a == NULL)
        return events_fail(e, CLI_EXIT_USAGE, "p2pdi key --help",
                           "unknown subcommand; expected new, add, show or drop", "key");
    if (o->arg_count != a->arg_count)
        return events_fail(e, CLI_EXIT_USAGE, "p2pdi key --help", a->usage_error, "key %s",
                           a->name);
    if (k.path == NULL || strcmp(k.path, OPTION_NO_KEY) == 0)
        return events_fail(e, CLI_EXIT_USAGE, "p2pdi key --key FILE",
                           k.path == NULL ? "HOME is not set" : "`key` is set to none",
                           "no key file is configured");
    if (realpath(k.path, k.resolved_path) == NULL)
        snprintf(k.resolved_path, sizeof(k.resolved_path), "%s", k.path);
    k.name_to_drop = o->arg_count > 1 ? o->args[1] : NULL;

    enum di_err err = key_list_load(k.path, &k.list, why);

    if (err != DI_OK && err != DI_NOT_FOUND)
        return network_key_fail(e, k.path, err, why);
    return a->run(&k);
}
