/* Applies --trust to the process, and finds files that the list does not cover. Main thread. */
#include "p2pdi/front/setup/signed_list.h"

#include "p2pdi/front/setup/setup.h"

#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/json_write.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/library/store/survey.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define LISTED_NAMES_MAX 3 /* files listed by name in a warning */

/* Loads the library's signed list if --trust is set. The library may be NULL or not exist yet. */
static void load_list(const char *library)
{
    if (!trust_is_on() || library == NULL)
        return;
    const int dir_fd = open(library, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (dir_fd >= 0) {
        trust_refresh(dir_fd);
        (void)close(dir_fd);
    }
}

void signed_list_refresh(const struct cmd_context *w)
{
    load_list(w->second_library);
    load_list(w->library); /* NULL for `top`, which finds its library later */
}

enum cli_exit signed_list_begin(const struct cmd_context *w, struct events *e)
{
    const struct options *o = w->options;
    if (!option_applies(OPT_TRUST, o->command)) {
        if (setenv("P2PDI_TRUST", SSHSIG_NOBODY, 1) == 0)
            return CLI_EXIT_OK;
        return events_fail(e, CLI_EXIT_OPEN, "ulimit -a", di_err_text(DI_NOMEM), "cannot start");
    }

    struct trust_config cfg = {.should_accept_unlisted = options_flag(o, OPT_UNLISTED),
                               .state_dir = options_text(o, OPT_STATE)};

    if (options_text(o, OPT_TRUST) != NULL)
        (void)sshsig_parse_signers(options_text(o, OPT_TRUST), &cfg.signers);
    trust_init(&cfg);
    signed_list_refresh(w);
    if (trust_is_on() && trust_serial() == 0 && w->needs->peer.is_main_peer)
        events_info(e, "there is no local signed list yet; nothing will be downloaded until a peer "
                       "provides one");
    return CLI_EXIT_OK;
}

enum cli_exit signed_list_open_library(const struct cmd_context *w, struct events *e, int *out_fd)
{
    struct problem p;

    *out_fd = open(w->library, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (*out_fd >= 0)
        return CLI_EXIT_OK;
    setup_describe_library_error(w, "open", di_err_from_errno(errno), &p);
    events_report_problem(e, &p);
    return CLI_EXIT_OPEN;
}

void signed_list_print_file_state(struct events *e, const char *state, uint32_t file,
                                  const char *why)
{
    char name[SUMS_NAME_SIZE];
    struct buf out;

    sums_format_name(file, name);
    buf_init(&out, EVENTS_RESULT_MAX);
    if (e->json) {
        event_json_begin(&out, "file", events_since_start_us(e));
        json_write_text(&out, "file", name);
        json_write_text(&out, "state", state);
        if (why != NULL)
            json_write_text(&out, "why", why);
        event_json_end(&out);
    } else if (why != NULL) {
        buf_printf(&out, "%-9s %s: %s\n", state, name, why);
    } else {
        buf_printf(&out, "%-9s %s\n", state, name);
    }
    events_print_result(e, &out);
    buf_fini(&out);
}

/* ---- unsigned files -------------------------------------------------------------------------- */

struct file_names {
    size_t count;
    char text[(LISTED_NAMES_MAX + 1) * (SUMS_NAME_SIZE + 2)]; /* the names, and "..." */
};

struct list_comparison {
    struct sums *list;
    struct file_names differing, unsigned_files;
};

static void add_file_name(struct file_names *names, uint32_t file)
{
    char name[SUMS_NAME_SIZE] = "...";

    if (++names->count <= LISTED_NAMES_MAX)
        sums_format_name(file, name);
    if (names->count <= LISTED_NAMES_MAX + 1)
        text_append(names->text, sizeof(names->text), "%s%s", names->count > 1 ? ", " : "", name);
}

/* Is the file a companion in another edition than the listed one? An RFC never changes. */
static bool is_other_edition(const struct sums *list, const struct survey_entry *f)
{
    if (f->file_number < SUMS_COMPANION(0))
        return false;
    const struct companion_edition listed = list->editions[f->file_number - SUMS_COMPANION(0)];

    return listed.date_s != f->edition.date_s || listed.entry_count != f->edition.entry_count;
}

static bool compare_file(void *arg, const struct survey_entry *f)
{
    struct list_comparison *c = arg;
    const struct sha256 *listed = sums_find(c->list, f->file_number);
    const bool can_be_signed =
        f->err == DI_OK && (f->file_number < SUMS_COMPANION(0) || f->problem == NULL);

    if (can_be_signed && (listed == NULL || !sha256_equal(listed, &f->sha256))) {
        const bool is_new = listed == NULL || is_other_edition(c->list, f);

        add_file_name(is_new ? &c->unsigned_files : &c->differing, f->file_number);
    }
    return signals_exit_code() == 0;
}

static void describe_files(const struct file_names *names, const char *one, const char *several,
                           char out[SIGNED_LIST_WHAT_SIZE])
{
    const bool is_one = names->count == 1;

    if (names->count > 0)
        snprintf(out, SIGNED_LIST_WHAT_SIZE, "%zu %s, so peers using --trust will reject %s: %s",
                 names->count, is_one ? one : several, is_one ? "it" : "them", names->text);
}

struct signed_list_findings signed_list_compare_library(const char *dir)
{
    struct signed_list_findings found = {};
    struct list_comparison c = {0};
    const int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (dir_fd < 0)
        return found;
    if (sums_read(dir_fd, &c.list) == NULL &&
        library_survey(dir, dir_fd, compare_file, &c) == DI_OK) {
        describe_files(&c.differing, "file differs from the signed list",
                       "files differ from the signed list", found.differing);
        describe_files(&c.unsigned_files, "file is not signed yet", "files are not signed yet",
                       found.unsigned_files);
    }
    sums_unref(c.list);
    (void)close(dir_fd);
    return found;
}

void signed_list_remind_to_sign(const struct cmd_context *w)
{
    if (trust_is_on() && !options_flag(w->options, OPT_UNLISTED))
        return;
    const struct signed_list_findings found = signed_list_compare_library(w->library);

    if (found.differing[0] != '\0')
        log_write(LOG_WARN, "%s; " SIGNED_LIST_REPAIR_HINT, found.differing);
    if (found.unsigned_files[0] != '\0')
        log_write(LOG_WARN, "%s; run " SIGNED_LIST_SIGN_HINT, found.unsigned_files);
}

const char *signed_list_get(int dir_fd, struct sums **out, bool *is_trusted)
{
    *out = trust_is_on() ? trust_current_list() : NULL;

    const char *why = *out == NULL ? sums_read(dir_fd, out) : NULL;

    *is_trusted = why == NULL && trust_has_signer(&(*out)->signer);
    return why;
}
