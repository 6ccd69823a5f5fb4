/*
 * `p2pdi sign`: lists the library's files with their SHA-256, and has ssh-keygen sign that. So p2pdi
 * never sees the secret key. Main thread.
 */
#include "commands.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/input.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/setup/vouched.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/json.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/library/store/survey.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

struct signing {
    struct events *events;
    int dir_fd;
    struct sums last; /* the list that the library has; without entries if there is none */
    struct sums next;
    size_t cap;
    size_t added, changed, removed, doubted;
    size_t elsewhere;   /* files that have another path than the list says */
    enum cli_exit code; /* of the survey */
};

/* ---- what is to be signed -------------------------------------------------------------------- */

static bool on_file(void *arg, const struct surveyed *f)
{
    struct signing *s = arg;
    const struct sha256 *last = sums_find(&s->last, f->file);
    const bool is_companion = f->file >= SUMS_COMPANION(0);
    char name[SUMS_NAME_SIZE];

    if (is_companion && f->doubt != NULL) { /* no peer would pass it on */
        log_write(LOG_WARN, "%s is not listed: %s", f->path, f->doubt);
        return true;
    }
    if (f->err != DI_OK || !ARRAY_ROOM(s->next.entries, s->next.count, s->cap)) {
        s->code =
            events_fail(s->events, CLI_EXIT_OPEN, "p2pdi library, with the same --share",
                        f->file == 0 ? f->doubt : di_err_text(f->err != DI_OK ? f->err : DI_NOMEM),
                        "cannot read %.150s", f->path);
        return false;
    }
    s->next.entries[s->next.count++] = (struct sums_entry){f->file, f->sha256};
    if (is_companion)
        s->next.editions[f->file - SUMS_COMPANION(0)] = f->edition;
    sums_format_name(f->file, name);
    s->elsewhere += strcmp(name, f->path) != 0;
    if (last == NULL || !sha256_equal(last, &f->sha256)) {
        s->added += last == NULL;
        s->changed += last != NULL && !is_companion; /* those change every week */
        s->doubted += f->doubt != NULL;
        if (s->last.count > 0 || f->doubt != NULL) /* a first list would name all */
            vouched_print_file(s->events, last == NULL ? "added" : "changed", f->file, f->doubt);
    }
    return signals_exit_code() == 0;
}

static void tell_removed(struct signing *s)
{
    for (size_t i = 0; i < s->last.count; i++) {
        if (sums_find(&s->next, s->last.entries[i].file) == NULL) {
            vouched_print_file(s->events, "removed", s->last.entries[i].file, NULL);
            s->removed++;
        }
    }
}

/* Reads the last list. Its signature must be right, or a forged line would hide a change. */
static enum cli_exit read_last(const char *dir, struct signing *s, struct sums **last)
{
    uint64_t serial = 0;
    enum di_err err = sums_read_serial(s->dir_fd, &serial);
    const char *why = err == DI_OK ? sums_read(s->dir_fd, last) : NULL;

    if (err != DI_OK && err != DI_NOT_FOUND)
        return events_fail(s->events, CLI_EXIT_OPEN, "give it another name",
                           err == DI_INVALID ? "p2pdi sign has not made it" : di_err_text(err),
                           "%.150s/" SUMS_FILE " is not replaced", dir);
    if (why != NULL) {
        log_write(LOG_WARN, "the last " SUMS_FILE " cannot tell what has changed: %s", why);
        s->doubted++;
    }
    if (*last != NULL)
        s->last =
            (struct sums){.serial = serial, .entries = (*last)->entries, .count = (*last)->count};
    const uint64_t now_s = (uint64_t)clock_wall_s();
    s->next.serial = now_s > s->last.serial ? now_s : s->last.serial + 1;
    return CLI_EXIT_OK;
}

static enum cli_exit ask(const struct options *o, const struct signing *s)
{
    struct input in;
    struct slice line;
    bool yes = options_flag(o, OPT_YES) || s->changed + s->doubted == 0;

    if (!yes && isatty(STDIN_FILENO) == 1) {
        events_say(s->events,
                   "peers that trust you will replace their copies with these. Sign? [y/N]");
        input_init(&in, true);
        if (input_line(&in, &line) == INPUT_LINE)
            (void)options_parse_typed_flag(line, &yes);
        input_fini(&in);
    }
    return yes ? CLI_EXIT_OK
               : events_fail(s->events, CLI_EXIT_INCOMPLETE,
                             "look at them, then p2pdi sign --yes, with the same options",
                             "some texts have changed, or are doubtful", "nothing is signed");
}

/* ---- ssh-keygen ------------------------------------------------------------------------------ */

/* It keeps the terminal, to ask for a passphrase. Returns why it failed; NULL: it did not. */
static const char *run_ssh_keygen(const char *key, const char *file)
{
    const char *const words[] = {"ssh-keygen", "-q", "-Y", "sign", "-n", SUMS_NAMESPACE,
                                 "-f",         key,  "--", file,   NULL};
    const char *const *argv = words;
    char *const *args = NULL; /* posix_spawnp does not write to them, but cannot say so */
    posix_spawnattr_t attr;
    sigset_t none;
    pid_t pid = 0;
    int status = 0;

    memcpy(&args, &argv, sizeof(args));
    sigemptyset(&none);
    posix_spawnattr_init(&attr);
    posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK);
    posix_spawnattr_setsigmask(&attr, &none);
    const int errnum = posix_spawnp(&pid, words[0], NULL, &attr, args, environ);
    posix_spawnattr_destroy(&attr);
    if (errnum != 0)
        return errnum == ENOENT ? "ssh-keygen is not installed; it is part of OpenSSH's client"
                                : strerror(errnum);
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
        continue;
    return WIFEXITED(status) && WEXITSTATUS(status) == 0 ? NULL : "ssh-keygen has failed";
}

/* Signs in a private directory, where nobody can swap the text. Returns why it failed, or NULL. */
static const char *sign_text(const char *key, struct slice text, struct sums **out)
{
    const char *tmp = getenv("TMPDIR");
    char dir[STATE_PATH_SIZE], file[sizeof(dir) + sizeof(SUMS_FILE)];
    struct file_id id;

    snprintf(dir, sizeof(dir), "%s/p2pdi-sign.XXXXXX", tmp != NULL && *tmp != '\0' ? tmp : "/tmp");
    if (mkdtemp(dir) == NULL)
        return "no temporary directory can be made: see TMPDIR";
    snprintf(file, sizeof(file), "%s/" SUMS_FILE, dir);

    const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const enum di_err err = beneath_store(fd, fd, SUMS_FILE, text, &id);
    const char *why = err != DI_OK ? di_err_text(err) : run_ssh_keygen(key, file);

    if (why == NULL)
        why = sums_read(fd, out);
    (void)unlinkat(fd, SUMS_FILE, 0);
    (void)unlinkat(fd, SUMS_SIGNATURE_FILE, 0);
    (void)close(fd);
    (void)rmdir(dir);
    return why;
}

/* ---- the command ----------------------------------------------------------------------------- */

static enum cli_exit print_signed(const struct signing *s, const struct sums *list)
{
    struct events *e = s->events;
    char signer[SSHSIG_SIGNER_SIZE], date[SUMS_DATE_SIZE];
    struct buf out;

    sshsig_format_signer(&list->signer, signer);
    sums_format_date(list->serial, date);
    buf_init(&out, EVENTS_RESULT_MAX);
    if (e->json) {
        event_json_begin(&out, "signed", events_since_start_us(e));
        json_u64(&out, "serial", list->serial);
        json_text(&out, "signer", signer);
        json_u64(&out, "files", list->count);
        event_json_end(&out);
    } else {
        buf_printf(&out, "signed at %s: %zu %s, %zu added, %zu RFCs changed, %zu removed\n", date,
                   list->count, list->count == 1 ? "file" : "files", s->added, s->changed,
                   s->removed);
        buf_printf(&out, "peers follow this list with --trust %s\n", signer);
    }

    enum cli_exit code = events_table(e, &out, true);

    if (s->elsewhere > 0)
        events_say(e,
                   "the list names each file as a download would be named, so sha256sum -c will "
                   "not find %zu of them here",
                   s->elsewhere);
    buf_fini(&out);
    return code;
}

static enum cli_exit sign_and_write(const struct options *o, const struct signing *s)
{
    const char *key = options_text(o, OPT_WITH);
    struct sums *list = NULL;
    struct buf text;

    buf_init(&text, SUMS_MAX - SSHSIG_MAX);
    sums_format(&s->next, &text);

    const char *why = buf_status(&text) != DI_OK
                          ? di_err_text(buf_status(&text))
                          : sign_text(key, (struct slice){buf_bytes(&text), text.len}, &list);
    const enum di_err err = list != NULL ? sums_write(s->dir_fd, list) : DI_OK;
    enum cli_exit code = CLI_EXIT_OK;

    if (list == NULL)
        code = events_fail(s->events, CLI_EXIT_OPEN, VOUCHED_KEY_HINT, why,
                           "cannot sign with %.150s", key);
    else if (err != DI_OK)
        code = events_fail(s->events, CLI_EXIT_OPEN, "p2pdi doctor, with the same --share",
                           di_err_text(err), "cannot write " SUMS_FILE);
    else
        code = print_signed(s, list);
    sums_unref(list);
    buf_fini(&text);
    return code;
}

static enum cli_exit sign(const struct options *o, struct signing *s)
{
    const char *dir = options_text(o, OPT_SHARE);
    const enum di_err err = library_survey(dir, s->dir_fd, on_file, s);

    if (err == DI_CANCELLED)
        return s->code;
    if (err != DI_OK || s->next.count == 0)
        return events_fail(s->events, CLI_EXIT_OPEN, "p2pdi sign --share OTHER-DIR",
                           err != DI_OK ? di_err_text(err) : "it has no RFC",
                           "cannot sign library %.150s", dir);
    tell_removed(s);

    enum cli_exit code = ask(o, s);

    return code == CLI_EXIT_OK ? sign_and_write(o, s) : code;
}

enum cli_exit cmd_sign(const struct options *o, struct events *e)
{
    const char *key = options_text(o, OPT_WITH);
    struct signing s = {.events = e};
    struct sums *last = NULL;

    if (key == NULL)
        return events_fail(e, CLI_EXIT_USAGE, "p2pdi sign --with ~/.ssh/id_ed25519",
                           "--with must name an SSH key", "sign");
    if (access(key, R_OK) != 0)
        return events_fail(e, CLI_EXIT_USAGE, VOUCHED_KEY_HINT, strerror(errno),
                           "cannot sign with %.150s", key);

    enum cli_exit code = vouched_open_library(o, e, &s.dir_fd);

    if (code != CLI_EXIT_OK)
        return code;
    code = read_last(options_text(o, OPT_SHARE), &s, &last);
    if (code == CLI_EXIT_OK)
        code = sign(o, &s);
    sums_unref(last);
    free(s.next.entries);
    (void)close(s.dir_fd);
    return signals_exit_or(code);
}
