/* `p2pdi read`: prints an RFC or a section of it, or opens the reader there. Main thread. */
#include "commands.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/dashboard/top_screen.h"
#include "p2pdi/front/setup/consult.h"
#include "p2pdi/front/setup/far_text.h"

#include "p2pdi/common/base/json.h"
#include "p2pdi/common/base/typed.h"
#include "p2pdi/common/rfc/anchor.h"
#include "p2pdi/common/rfc/rfc_set.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/widget/terminal.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/library/consult/notes_of.h"
#include "p2pdi/library/consult/others.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define TEXT_MAX_BYTES ((size_t)64 << 20)
#define ARGUMENTS_SIZE 2048

struct reading {
    struct top_screen screen; /* first, since the screen's callbacks get its address */
    struct consult *consult;
    uint32_t rfc;
    char anchor[RFC_ANCHOR_SIZE];
    enum cli_exit code;
    uint32_t far_rfc; /* the last text that came from a peer, which the reader asks for again: */
    struct borrowed far;
};

static enum di_err read_far(struct reading *r, uint32_t rfc, struct buf *out)
{
    struct borrowed got = {0};
    enum di_err err = r->far_rfc == rfc ? DI_OK : far_text(r->consult, rfc, &got);

    if (got.bytes != NULL) {
        free(r->far.bytes);
        r->far = got;
        r->far_rfc = rfc;
    }
    if (err == DI_OK)
        buf_append(out, r->far.bytes, r->far.len);
    return err != DI_OK ? err : buf_status(out);
}

static bool differs_from_list(uint32_t rfc, const struct buf *text)
{
    struct sha256 digest;

    if (!trust_is_on())
        return false;
    sha256_of(buf_bytes(text), text->len, &digest);
    return trust_judge(rfc, &digest) == TRUST_DIFFERS;
}

/*
 * Every text comes from here, for printing and for the reader; *bytes are for free(). DI_NOT_FOUND:
 * neither the library nor a peer has it.
 */
static enum di_err open_text(void *ctx, uint32_t rfc, char **bytes, size_t *len)
{
    struct reading *r = ctx;
    struct cards *cards = r->consult->search.cards;
    struct buf text;
    char *start;

    buf_init(&text, TEXT_MAX_BYTES);

    enum di_err err = cards == NULL ? DI_NOT_FOUND : cards_read_text(cards, rfc, &text);

    if (err == DI_OK && differs_from_list(rfc, &text)) {
        if (!r->consult->has_screen)
            log_write(LOG_WARN, "RFC %u here differs from the signed list, and is not shown", rfc);
        buf_clear(&text);
        err = DI_NOT_FOUND;
    }
    if (err == DI_NOT_FOUND && search_status(&r->consult->search) == DI_OK)
        err = read_far(r, rfc, &text);
    *bytes = err == DI_OK ? buf_detach(&text, &start, len) : NULL;
    buf_fini(&text);
    return err;
}

/* A library without errata.json, or without a card for the RFC, asks the peers. */
static void find_notes(void *ctx, uint32_t rfc, struct rfc_notes *out)
{
    struct reading *r = ctx;
    struct consult *c = r->consult;

    if (c->search.cards != NULL && notes_of_cards(c->search.cards, rfc, out))
        return;
    c->has_answer = true;
    if (!c->has_screen)
        consult_find_peers(c);
    /* The search for a far text has shown which peers are silent. */
    if (c->search.others != NULL)
        notes_of_others(c->search.others, rfc,
                        r->far_rfc == rfc ? NOTES_PATIENT_US : OTHERS_LATE_US, out);
}

/* Reads "9111", "9111#4.2", "RFC 9111 section 4.2", or a link. */
static enum cli_exit parse(const struct options *o, struct events *e, struct reading *r)
{
    char all[ARGUMENTS_SIZE] = "";
    struct slice word;
    struct rfc_range range;

    for (int i = 0; i < o->arg_count; i++)
        snprintf(all + strlen(all), sizeof(all) - strlen(all), " %s", o->args[i]);

    struct slice rest = typed_trim(slice_of(all));
    const char *digit = strpbrk(all, "0123456789"); /* "RFC #9111" has no anchor */
    const char *hash = digit == NULL ? NULL : strchr(digit, '#');

    rest.n = hash == NULL ? rest.n : (size_t)(hash - rest.p);
    if (rfc_set_next(&rest, RFC_NUMBER_MAX, &range, &word) != RFC_SET_RANGE ||
        range.first != range.last) {
        char why[160];

        snprintf(why, sizeof(why), "'%.*s' is not the number of one RFC", shown(word), word.p);
        return events_fail(e, CLI_EXIT_USAGE, "p2pdi read 9111#4.2", why, "read");
    }
    r->rfc = range.first;
    typed_skip(&rest, TYPED_BLANKS ",");
    text_clean(r->anchor, sizeof(r->anchor), typed_trim(hash == NULL ? rest : slice_of(hash + 1)));
    return CLI_EXIT_OK;
}

/* With --trust, and no text was found. */
static enum cli_exit fail_by_list(struct events *e, uint32_t rfc)
{
    const bool is_wanted = trust_allows(rfc, NULL);

    if (trust_serial() == 0)
        return events_fail(
            e, CLI_EXIT_NOBODY, "p2pdi peers; the librarian's peer must be active",
            "no list by a signer of --trust is here, or at a peer that holds this RFC",
            "cannot read RFC %u", rfc);
    return events_fail(
        e, CLI_EXIT_NOBODY, is_wanted ? "p2pdi peers" : "the same command with --unlisted",
        is_wanted
            ? "neither the library nor a peer that answers has a text that the signed list allows"
            : "it is not in the signed list",
        "cannot read RFC %u", rfc);
}

static enum cli_exit fail_to_open(struct events *e, const struct reading *r, enum di_err err)
{
    struct consult *c = r->consult;
    char hint[64], why[256];

    if (err == DI_CANCELLED)
        return signals_exit_or(CLI_EXIT_INCOMPLETE);
    if (err != DI_NOT_FOUND && c->search.others != NULL)
        return events_fail(e, err == DI_MISMATCH ? CLI_EXIT_MISMATCH : CLI_EXIT_INCOMPLETE,
                           "p2pdi peers", di_err_text(err), "no holder has sent RFC %u", r->rfc);
    if (err != DI_NOT_FOUND)
        return events_fail(e, CLI_EXIT_OPEN, "p2pdi doctor", di_err_text(err), "cannot read RFC %u",
                           r->rfc);
    if (!c->has_texts && c->server.what[0] != '\0')
        return consult_nobody(c, "nothing to read");
    if (trust_is_on())
        return fail_by_list(e, r->rfc);
    snprintf(hint, sizeof(hint), "p2pdi %s %u", c->search.others != NULL ? "ls" : "get", r->rfc);
    snprintf(why, sizeof(why), "its text is not in %.180s%s", options_text(&c->options, OPT_SHARE),
             c->search.others != NULL ? ", and no active peer that answers has it" : "");
    return events_fail(e, CLI_EXIT_NOBODY, hint, why, "cannot read RFC %u", r->rfc);
}

/* Names the section above it, if there is one: "4" for "4.9". */
static enum cli_exit fail_to_find(struct events *e, const struct rfc_text *t, char *number)
{
    char hint[64], why[64], *dot;

    snprintf(why, sizeof(why), "it has no section %s", number);
    while (rfc_text_section(t, number) == NULL && (dot = strrchr(number, '.')) != NULL)
        *dot = '\0';

    bool has_above = rfc_text_section(t, number) != NULL;

    snprintf(hint, sizeof(hint), "p2pdi read %u%s%s", t->rfc, has_above ? "#" : "",
             has_above ? number : "");
    return events_fail(e, CLI_EXIT_USAGE, hint, why, "cannot read RFC %u", t->rfc);
}

/* ---- printing -------------------------------------------------------------------------------- */

static void format_lines(struct buf *out, const struct rfc_text *t, const struct rfc_section *s)
{
    size_t end = s == NULL ? t->count : s->end;

    while (end > 0 && t->lines[end - 1].len == 0)
        end--;
    for (size_t i = s == NULL ? 0 : s->line; i < end; i++) {
        buf_append(out, t->lines[i].text, t->lines[i].len);
        buf_append_char(out, '\n');
    }
}

static void format_event(struct buf *out, struct events *e, const struct rfc_text *t,
                         const struct rfc_section *s, const struct buf *lines)
{
    event_json_begin(out, "text", events_since_start_us(e));
    json_u64(out, "rfc", t->rfc);
    json_text(out, "section", s == NULL ? "" : s->number);
    json_text(out, "title", s == NULL ? "" : s->title);
    json_text(out, "text", buf_bytes(lines));
    event_json_end(out);
}

static void tell_successors(struct events *e, uint32_t rfc, const struct rfc_notes *notes)
{
    struct buf list;

    buf_init(&list, EVENTS_RESULT_MAX);
    rfc_notes_list(&list, &notes->current);
    if (list.len > 0)
        events_say(e, "RFC %u is obsolete. In force in its place: %.*s", rfc, (int)list.len,
                   buf_bytes(&list));
    buf_fini(&list);
}

static enum cli_exit print(struct events *e, struct reading *r, struct rfc_text *t,
                           const struct rfc_section *s)
{
    struct rfc_notes notes = {0};
    struct buf lines, event;

    buf_init(&lines, EVENTS_RESULT_MAX);
    buf_init(&event, EVENTS_RESULT_MAX);
    find_notes(r, r->rfc, &notes);

    bool complete = rfc_notes_insert(t, &notes, RFC_NOTES_VERIFIED) == DI_OK;

    format_lines(&lines, t, s);
    if (e->json) {
        buf_append_char(&lines, '\0');
        if (buf_status(&lines) == DI_OK)
            format_event(&event, e, t, s, &lines);
    }

    enum cli_exit code =
        events_table(e, e->json ? &event : &lines, complete && buf_status(&lines) == DI_OK);

    tell_successors(e, r->rfc, &notes);
    buf_fini(&event);
    buf_fini(&lines);
    rfc_notes_fini(&notes);
    return code;
}

/* ---- on a terminal --------------------------------------------------------------------------- */

static bool has_terminal(const struct events *e)
{
    char why[256];

    return !e->json && isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1 &&
           screen_is_usable(STDIN_FILENO, STDOUT_FILENO, why);
}

static enum cli_exit show(struct events *e, struct reading *r)
{
    struct tui_config cfg = {.kind = TUI_PEER,
                             .open = open_text,
                             .notes = find_notes,
                             .library = r,
                             .read_rfc = r->rfc,
                             .read_section = r->anchor};
    enum di_err err = top_screen_init(&r->screen);

    /* A link may lead to a text that is not here, and nothing may be printed on the screen. */
    r->consult->has_answer = true;
    consult_find_peers(r->consult);
    r->consult->has_screen = true;
    r->screen.filled = true; /* the reader needs nothing of a dashboard */

    enum cli_exit code =
        err == DI_OK ? top_screen_run(&r->screen, e, &cfg) : fail_to_open(e, r, err);

    top_screen_fini(&r->screen);
    return code;
}

static enum cli_exit read_text(struct events *e, struct reading *r, struct rfc_text *t)
{
    const struct rfc_section *s = rfc_anchor_find(t, r->anchor);
    char number[RFC_SECTION_SIZE];

    if (s == NULL && rfc_anchor_number(r->anchor, number))
        return fail_to_find(e, t, number);
    if (has_terminal(e))
        return show(e, r);

    enum cli_exit code = print(e, r, t, s);

    if (s == NULL && r->anchor[0] != '\0')
        events_say(e, "#%s names no section, so this is the whole RFC", r->anchor);
    return code;
}

static enum di_err read_rfc(struct consult *c, void *arg)
{
    struct reading *r = arg;
    struct rfc_text *t = NULL;
    char *bytes = NULL;
    size_t len = 0;

    r->consult = c;

    enum di_err err = open_text(r, r->rfc, &bytes, &len);

    if (c->search.cards != NULL && cards_status(c->search.cards) != DI_OK) {
        free(bytes);
        return cards_status(c->search.cards);
    }
    if (err == DI_OK)
        err = rfc_text_new(r->rfc, (struct slice){bytes, len}, &t);
    free(bytes);
    r->code = err == DI_OK ? read_text(c->events, r, t) : fail_to_open(c->events, r, err);
    consult_tell_gaps(c);
    rfc_text_free(t);
    return DI_OK;
}

enum cli_exit cmd_read(const struct options *o, struct events *e)
{
    struct reading r = {0};
    enum cli_exit code = parse(o, e, &r);

    if (code == CLI_EXIT_OK)
        code = consult_run(o, e, CARDS_ALL, read_rfc, &r);
    free(r.far.bytes);
    return code != CLI_EXIT_OK ? code : r.code;
}
