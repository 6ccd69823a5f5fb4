/* Recognises arguments that name files, such as Internet-Drafts, and reads them. Main thread. */
#include "p2pdi/front/setup/drafts.h"

#include "p2pdi/common/base/text_file.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/setup/lookup_session.h"
#include "p2pdi/rfc/cite/draft.h"
#include "p2pdi/rfc/metadata/content_check.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NOT_TEXT "not a text file"
#define DRAFT_BYTES_MAX ((size_t)16 << 20)

/* Arguments naming a file that has an RFC's name but different contents. */
static const char *differing_args[DRAFTS_MAX];

static bool looks_like_file(struct slice path)
{
    const struct slice ending = SLICE(".txt");

    if (path.n == 0 || path.n >= PATH_MAX || memmem(path.p, path.n, "://", 3) != NULL)
        return false;
    if (memchr(path.p, '/', path.n) != NULL)
        return true;
    return path.n > ending.n && slice_equal_nocase(slice_after(path, path.n - ending.n), ending);
}

/* A path may contain "#", so the longest candidate is tried first. */
size_t drafts_path_length(const char *argument)
{
    char path[PATH_MAX];

    for (size_t n = strlen(argument); n > 0; n--) {
        if ((argument[n] != '\0' && argument[n] != '#') ||
            !looks_like_file((struct slice){argument, n}))
            continue;
        memcpy(path, argument, n);
        path[n] = '\0';
        if (access(path, F_OK) == 0 || (errno == EACCES && access(".", X_OK) == 0))
            return n;
    }
    return 0;
}

bool drafts_is_file(const char *argument)
{
    return drafts_path_length(argument) > 0 &&
           (argument == differing_args[0] || argument == differing_args[1] ||
            rfc_location_parse(slice_of(argument), &(struct rfc_location){0}) != RFC_LOCATION_SURE);
}

static void report_difference(struct lookup_session *session, const struct lookup_rfc *doc)
{
    const enum rfc_standing standing = rfc_notes_standing(&doc->notes);
    const struct rfc_notes *n = &doc->notes;
    struct buf b;

    buf_init(&b, EVENTS_RESULT_MAX);
    buf_printf(&b, "the file %s RFC %u, whose status is '%s'",
               doc->text_err == DI_OK ? "differs from" : "could not be compared with", doc->rfc,
               rfc_standing_word(standing));
    if (standing >= RFC_STANDING_UPDATED)
        buf_append_str(&b, "; see ");
    rfc_notes_append_rfcs(&b, standing == RFC_STANDING_OBSOLETE ? &n->current_replacements
                                                                : &n->updated_by);
    if (doc->gaps.old_index_date[0] != '\0')
        buf_printf(&b, " (status as of %s)", doc->gaps.old_index_date);
    if (doc->gaps.is_unchecked)
        buf_append_str(&b, " (unchecked)");
    buf_append_char(&b, '\0');
    events_notice(session->events,
                  buf_status(&b) == DI_OK ? buf_bytes(&b) : "the file is not an RFC");
    buf_fini(&b);
}

/* Removes the CRs from `size` bytes in place, and returns the rest without a byte order mark. */
static struct slice strip_conversion(char *bytes, size_t size)
{
    size_t len = 0;

    for (size_t i = 0; i < size; i++)
        if (bytes[i] != '\r')
            bytes[len++] = bytes[i];
    return text_skip_bom((struct slice){bytes, len});
}

/* Reads a file like an RFC, into a string that the caller frees. Sets *why on failure. */
static enum di_err read_draft(const char *path, char **text, const char **why)
{
    char *bytes = NULL;
    size_t size = 0;
    enum di_err err = text_file_read_bytes(path, DRAFT_BYTES_MAX, &bytes, &size);

    if (err != DI_OK) {
        *why = err == DI_LIMIT ? "file is larger than 16 MiB" : di_err_text(err);
        return err;
    }
    err = DI_INVALID;
    if (content_check_is_utf16((struct slice){bytes, size})) {
        *why = CONTENT_CHECK_UTF16;
    } else if (strlen(bytes) != size) {
        *why = NOT_TEXT;
    } else if (content_check_has_cr_endings((struct slice){bytes, size})) {
        *why = CONTENT_CHECK_CR;
    } else {
        const struct slice plain = strip_conversion(bytes, size);

        *text = strndup(plain.p, plain.n);
        err = *text != NULL ? DI_OK : DI_NOMEM;
        *why = di_err_text(err);
    }
    free(bytes);
    return err;
}

/*
 * Adds the file to `differing_args` if it differs from the RFC that it is named after. A directory,
 * or a file in another format such as rfc9110.html, is treated as a reference to the RFC itself.
 */
static enum di_err compare_file(struct lookup_session *session, void *argument)
{
    char path[PATH_MAX] = "", *text = NULL;
    struct rfc_location location;
    const char *why = NOT_TEXT;

    memcpy(path, argument, drafts_path_length(argument));
    const char *dot = strrchr(path, '.'), *slash = strrchr(path, '/');
    const bool may_be_text =
        rfc_location_parse(slice_of(argument), &location) == RFC_LOCATION_SURE &&
        (dot == NULL || scan_word(dot, ".htm|.xml|.json|.ps") == 0);
    if (!may_be_text || read_draft(path, &text, &why) != DI_OK) {
        char sentence[160];
        (void)snprintf(sentence, sizeof sentence,
                       "cannot read the file (%s); using the RFC with the same number instead",
                       why);
        events_notice(session->events, sentence);
        return DI_OK;
    }
    struct lookup_rfc doc = {.rfc = location.rfc};
    const bool has_rfc = doc.rfc != 0 &&
                         lookup_open(session->lookup, LOOKUP_BYTES, &doc) == DI_OK &&
                         doc.text_err == DI_OK;

    if (!has_rfc || !slice_equal(slice_of(text), strip_conversion(doc.bytes.data, doc.bytes.len)))
        differing_args[differing_args[0] == NULL ? 0 : 1] = argument;
    if (drafts_is_file(argument) && scan_word(slash != NULL ? slash + 1 : path, "rfc") > 0 &&
        lookup_open(session->lookup, LOOKUP_NOTES, &doc) == DI_OK)
        report_difference(session, &doc);
    free(text);
    lookup_close(&doc);
    return DI_OK;
}

void drafts_compare_with_rfcs(struct cmd_context *w, struct events *e)
{
    for (int i = 0; i < w->options->arg_count && signals_exit_code() == 0; i++)
        if (drafts_path_length(w->options->args[i]) > 0 && !drafts_is_file(w->options->args[i]))
            (void)lookup_session_run(w, e, compare_file, w->options->args[i]);
}

enum cli_exit drafts_read(struct events *e, const char *argument, struct rfc_location *out)
{
    const size_t n = drafts_path_length(argument);
    char *path = strndup(argument, n), *text = NULL;
    const char *why = di_err_text(DI_NOMEM);
    const enum di_err err = path != NULL ? read_draft(path, &text, &why) : DI_NOMEM;

    *out = (struct rfc_location){0};
    if (err == DI_OK && text[strspn(text, " \t\n")] != '\0') {
        const char *anchor = argument + n;

        if (*anchor == '#')
            anchor++;
        out->rfc = draft_add(path, text);
        (void)text_sanitise(out->anchor, sizeof(out->anchor), slice_of(anchor));
        return CLI_EXIT_OK;
    }
    free(path);
    free(text);
    const char *hint = err == DI_ACCESS ? "check the file's owner and permissions with `ls -l`"
                                        : "p2pdi read ./draft-x-04.txt";
    if (err == DI_OK)
        why = "file is empty";
    return events_fail(e, CLI_EXIT_USAGE, hint, why, "cannot read %.*s", (int)n, argument);
}

const char *drafts_missing_file_suffix(struct slice argument)
{
    struct slice anchor;

    return looks_like_file(slice_split(argument, '#', &anchor)) ? ", and no such file exists" : "";
}
