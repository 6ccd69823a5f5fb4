/* Completes prefixes such as "911" and "9110#8." from the local libraries. Main thread. */
#include "complete.h"

#include "p2pdi/front/setup/lookup_session.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

struct completions {
    struct slice prefix;    /* the "rfc" prefix, if the user typed one */
    struct slice digits;    /* the digits of the RFC number typed so far */
    bool has_longer_number; /* a longer RFC number begins with the typed digits */
    struct buf lines;
};

static bool suggest_number(void *arg, const struct card_brief *card)
{
    struct completions *o = arg;
    char number[16];

    snprintf(number, sizeof(number), "%u", card->rfc);
    if (strncmp(number, o->digits.p, o->digits.n) == 0) {
        buf_printf(&o->lines, "%.*s%s\t%s%s\n", (int)o->prefix.n, o->prefix.p, number,
                   card->is_obsolete ? "[obsolete] " : "", card->title);
        o->has_longer_number |= strlen(number) > o->digits.n;
    }
    return true;
}

/* Offers the sections at most one level below the typed one, since an RFC may have hundreds. */
static void suggest_sections(struct completions *o, const struct rfc_text *text, const char *typed)
{
    const size_t n = strlen(typed);

    for (size_t i = 0; i < text->section_count; i++) {
        const struct rfc_section *s = &text->sections[i];
        const char *dot = strrchr(s->number, '.');
        const bool is_deeper = s->depth > 0 && dot != NULL && (size_t)(dot - s->number) > n;

        if (s->number[0] != '\0' && strncasecmp(s->number, typed, n) == 0 && !is_deeper)
            buf_printf(&o->lines, "%.*s#%s%s\t%s\n", (int)(o->prefix.n + o->digits.n), o->prefix.p,
                       typed, s->number + n, s->title);
    }
}

static enum di_err suggest_locations(struct lookup_session *q, void *arg)
{
    const char *word = arg, *mark = strchr(word, '#');
    const size_t prefix_len = strncasecmp(word, "rfc", 3) == 0 ? 3 : 0;
    struct completions o = {.prefix = {word, prefix_len},
                            .digits = {word + prefix_len, strcspn(word + prefix_len, "#")}};
    struct lookup_rfc doc = {0};

    if (!text_parse_u32(o.digits, RFC_NUMBER_MAX, &doc.rfc) || doc.rfc == 0)
        return DI_OK;
    q->has_fetched_peers = true; /* stops the session from asking a server for peers */
    buf_init(&o.lines, EVENTS_RESULT_MAX);
    enum di_err err = mark == NULL ? lookup_cards(q->lookup, NULL, suggest_number, &o) : DI_OK;
    if (err == DI_OK && !o.has_longer_number)
        err = lookup_open(q->lookup, LOOKUP_TEXT, &doc);
    if (err == DI_OK && doc.text != NULL)
        suggest_sections(&o, doc.text, mark != NULL ? mark + 1 : "");
    events_print_result(q->events, &o.lines);
    lookup_close(&doc);
    buf_fini(&o.lines);
    return err;
}

enum cli_exit complete_location(struct cmd_context *w, struct events *e)
{
    const int count = w->options->arg_count;

    return count > 0 ? lookup_session_run(w, e, suggest_locations, w->options->args[count - 1])
                     : CLI_EXIT_OK;
}
