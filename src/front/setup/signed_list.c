/* Applies --trust to the process, and finds files that are not signed yet. Main thread. */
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

#define LISTED_NAMES_MAX 3 /* unsigned files listed by name in a warning */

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

struct unsigned_files {
    struct sums *list;
    size_t count;
    char names[LISTED_NAMES_MAX * (SUMS_NAME_SIZE + 2)];
};

static bool record_if_unsigned(void *arg, const struct survey_entry *f)
{
    struct unsigned_files *u = arg;
    const struct sha256 *listed = sums_find(u->list, f->file_number);
    const bool can_be_signed =
        f->err == DI_OK && (f->file_number < SUMS_COMPANION(0) || f->problem == NULL);
    const bool is_unsigned = can_be_signed && (listed == NULL || !sha256_equal(listed, &f->sha256));
    char name[SUMS_NAME_SIZE];

    if (is_unsigned)
        u->count++;
    if (is_unsigned && u->count <= LISTED_NAMES_MAX) {
        const size_t len = strlen(u->names);

        sums_format_name(f->file_number, name);
        snprintf(u->names + len, sizeof(u->names) - len, "%s%s", len > 0 ? ", " : "", name);
    }
    return signals_exit_code() == 0;
}

bool signed_list_has_unsigned_files(const char *dir, char what[SIGNED_LIST_WHAT_SIZE])
{
    struct unsigned_files u = {0};
    const int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (dir_fd < 0)
        return false;

    const bool has_some = sums_read(dir_fd, &u.list) == NULL &&
                          library_survey(dir, dir_fd, record_if_unsigned, &u) == DI_OK &&
                          u.count > 0;

    const char *subject = u.count == 1 ? "file is" : "files are";
    const char *object = u.count == 1 ? "it" : "them";
    snprintf(what, SIGNED_LIST_WHAT_SIZE,
             "%zu %s not signed yet, so peers using --trust will reject %s: %s%s", u.count, subject,
             object, u.names, u.count > LISTED_NAMES_MAX ? ", ..." : "");
    sums_unref(u.list);
    (void)close(dir_fd);
    return has_some;
}

void signed_list_remind_to_sign(const struct cmd_context *w)
{
    char what[SIGNED_LIST_WHAT_SIZE];

    if ((!trust_is_on() || options_flag(w->options, OPT_UNLISTED)) &&
        signed_list_has_unsigned_files(w->library, what))
        log_write(LOG_WARN, "%s; run " SIGNED_LIST_SIGN_HINT, what);
}

const char *signed_list_get(int dir_fd, struct sums **out, bool *is_trusted)
{
    *out = trust_is_on() ? trust_current_list() : NULL;

    const char *why = *out == NULL ? sums_read(dir_fd, out) : NULL;

    *is_trusted = why == NULL && trust_has_signer(&(*out)->signer);
    return why;
}
