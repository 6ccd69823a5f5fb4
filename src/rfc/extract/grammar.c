/* Writes the rules that grammar_collect.c has gathered as ABNF, with remarks on their sources. Pure. */
#include "p2pdi/rfc/extract/grammar.h"

#include "grammar_collect.h"
#include "p2pdi/rfc/cite/draft.h"
#include "p2pdi/rfc/notes/errata_place.h"

#include <stdlib.h>
#include <string.h>

static void write_name(struct buf *out, const struct item *it)
{
    if (it == NULL)
        return;
    buf_append(out, it->same->name.p, it->same->name.n);
    if (it->same->is_renamed)
        buf_printf(out, "-rfc%u", it->same->source->rfc);
    if (it->same->twin > 0)
        buf_printf(out, "-case%u", it->same->twin + 1);
}

/* Does the erratum redefine the rule `name`, or quote any copy of that rule? */
static bool corrects(const struct source *s, const struct rfc_erratum_place *p, struct slice name)
{
    for (const char *at = p->erratum->corrected; (at = grammar_find_word(at, name)) != NULL;
         at += name.n)
        if (at[name.n + strspn(at + name.n, " \t")] == '=')
            return true;
    for (const struct grammar_rule *r = s->rules.at; r != s->rules.end; r++)
        if (p->how == RFC_PLACED_BY_TEXT && r->line < p->end && p->line < r->end &&
            slice_equal_nocase(r->name, name))
            return true;
    return false;
}

static void write_place(struct buf *out, const struct source *s, const struct grammar_rule *r)
{
    grammar_append_ascii(out, s->rfc != 0 ? rfc_label(s->rfc).text : "");
    buf_printf(out, "#%s ", r->section != NULL ? r->section->number : "");
    grammar_append_ascii(out, r->section != NULL ? r->section->title : "");
    buf_append_char(out, '\n');
}

static void write_rule(struct collection *c, const struct item *it, const struct grammar_rule *r)
{
    struct source *s = it->source;
    if (c->last == NULL || c->last->section != r->section) {
        buf_append_str(c->out, c->out->len > 0 ? "\n; " : "; ");
        write_place(c->out, s, r);
    }
    c->last = r;
    for (const struct rfc_erratum_place *p = s->places; p < s->places + s->notes->errata_count; p++)
        if (p->erratum->state == RFC_ERRATUM_VERIFIED &&
            grammar_may_work(c, s->rules.count + strlen(p->erratum->corrected)) &&
            corrects(s, p, r->name))
            buf_printf(c->out,
                       "; verified erratum %u affects the next rule but has not been applied\n",
                       p->erratum->id);
    if (r->has_list)
        buf_append_str(c->out, "; the \"#\" list notation in the next rule has been expanded\n");
    write_name(c->out, it);
    if (!r->adds && it->import != NULL) {
        buf_append_str(c->out, " = ");
        write_name(c->out, it->import);
    }
    for (const char *rest = grammar_is_rule_of(it, r) ? grammar_body_of(s, r) : "";
         *rest != '\0';) {
        buf_append(c->out, rest, strcspn(rest, (char[]){GRAMMAR_MARK, '\0'}));
        const struct slice name = grammar_next_name(&rest);
        write_name(c->out, name.n > 0 ? grammar_resolve(c, s, name, r) : NULL);
    }
    if (r->rest != NULL) {
        buf_append_str(c->out, "\n; the next line in the RFC was omitted: ");
        grammar_append_ascii(c->out, r->rest);
    }
    buf_append_char(c->out, '\n');
}

/*
 * Writes the "=/" rules for an item, and a comment for each conflicting or broken rule of that
 * name.
 */
static void write_namesakes(struct collection *c, const struct item *it)
{
    const struct source *s = it->source;
    const struct grammar_rule *told = NULL;
    for (const struct grammar_rule *r = s->rules.at; r != s->rules.end; r++) {
        if (!grammar_is_same_name(s, r->name, it->name) ||
            (s != c->sources && s->preferred != NULL && !grammar_is_within(r, s->preferred)))
            continue;
        if (r->adds && !r->is_broken) {
            write_rule(c, it, r);
        } else if ((r->is_broken || it->rule == NULL || r->sum != it->rule->sum) &&
                   (told == NULL || told->section != r->section)) {
            buf_printf(c->out, "; %.*s has %s in ", (int)r->name.n, r->name.p,
                       r->is_broken ? "an invalid definition" : "a different definition");
            write_place(c->out, s, r);
            told = r;
        }
    }
}

/* Writes an item's rule, and then what any text adds to it. */
static void write_item(struct collection *c, const struct item *it, struct buf *missing)
{
    if (it->rule != NULL) {
        write_rule(c, it, it->rule);
    } else {
        write_name(c->out, it);
        buf_append_str(c->out, " = <not found>\n");
        buf_append_str(missing, missing->len > 0 ? ", " : "");
        write_name(missing, it);
    }
    for (const struct item *user = c->items; user < c->items + c->item_count; user++)
        if (user->same == it && grammar_may_work(c, user->source->rules.count))
            write_namesakes(c, user);
}

/* Lists the requested rules that are not in the result, since they may not be ABNF. */
static void list_left_out(struct collection *c, struct rfc_grammar *g)
{
    const struct grammar_rules *all = &c->sources->rules;
    const bool is_named = g->rule != NULL && g->rule[0] != '\0';
    size_t count = c->item_count; /* listed names are stored past item_count, to avoid duplicates */
    for (const struct grammar_rule *r = all->at; r != all->end && grammar_may_work(c, count); r++) {
        bool is_new = is_named ? slice_equal_nocase(r->name, slice_of(g->rule))
                               : g->within == NULL || grammar_is_within(r, g->within);
        for (const struct item *it = c->items; is_new && it < c->items + count; it++)
            is_new = it->source != c->sources || !slice_equal_nocase(it->name, r->name);
        if (is_new && count < ITEMS_MAX)
            c->items[count++] = (struct item){c->sources, .name = r->name};
        if (is_new)
            buf_printf(&g->left_out, "%s%.*s",
                       g->left_out.len > 0 ? ", " : "omitted because they may not be ABNF: ",
                       (int)r->name.n, r->name.p);
    }
    buf_append_char(&g->left_out, '\0');
    if (c->err == DI_OK)
        c->err = buf_status(&g->left_out);
}

static void write_remarks(struct collection *c, const struct rfc_grammar *g)
{
    buf_append_str(c->out, "\n; End of the grammar\n");
    for (const struct source *s = c->sources; s < c->sources + c->source_count; s++) {
        const bool is_obsolete = rfc_notes_standing(s->notes) == RFC_STANDING_OBSOLETE;
        bool is_used = false;
        for (const struct item *it = c->items; it < c->items + c->item_count; it++) {
            is_used |= it->source == s;
            if (it->source == s && it->rule == NULL && it->import != NULL &&
                it->import->source->rfc != CORE_RFC)
                buf_printf(c->out, "; %.*s is assumed to come from RFC %u, based on a citation\n",
                           (int)it->name.n, it->name.p, it->import->source->rfc);
        }
        if (s->text == NULL)
            buf_printf(c->out, "; RFC %u could not be read\n", s->rfc);
        if (is_used && rfc_notes_standing(s->notes) >= RFC_STANDING_UPDATED) {
            buf_printf(c->out, "; RFC %u is %s by ", s->rfc, is_obsolete ? "replaced" : "updated");
            rfc_notes_list(c->out, is_obsolete ? &s->notes->current : &s->notes->updated_by);
            buf_append_char(c->out, '\n');
        }
    }
    if (g->left_out.len > 1)
        buf_printf(c->out, "; %s\n", buf_bytes(&g->left_out));
    if (g->missing.len > 0)
        buf_printf(c->out, "; Not found: %.*s\n", (int)g->missing.len, buf_bytes(&g->missing));
}

/* The rule that was asked for comes first. The others are in the order of their texts. */
static void write_all(struct collection *c, struct rfc_grammar *g)
{
    const struct item *first = g->rule != NULL && g->rule[0] != '\0' ? c->items->same : NULL;
    const struct item *end = c->items + c->item_count;
    if (first != NULL)
        write_item(c, first, &g->missing);
    for (const struct source *s = c->sources; s < c->sources + c->source_count; s++)
        for (size_t i = 0; i <= s->rules.count && grammar_may_work(c, c->item_count); i++)
            for (const struct item *it = c->items; it < end; it++)
                if (it->source == s && it->same == it && it != first &&
                    it->rule == (i < s->rules.count ? &s->rules.at[i] : NULL))
                    write_item(c, it, &g->missing);
    write_remarks(c, g);
}

enum di_err rfc_grammar_make(const struct rfc_text *t, const struct rfc_notes *notes,
                             rfc_open_fn *open, void *arg, struct rfc_grammar *g)
{
    struct collection *c = calloc(1, sizeof *c);
    if (c == NULL)
        return DI_NOMEM;
    buf_init(&g->abnf, SIZE_MAX / 2);
    buf_init(&g->missing, SIZE_MAX / 2);
    buf_init(&g->left_out, SIZE_MAX / 2);
    c->open = open;
    c->arg = arg;
    c->out = &g->abnf;
    c->sources[c->source_count++] = (struct source){t->rfc, t, notes, .preferred = g->within};
    grammar_prepare_source(c, c->sources);
    grammar_add_roots(c, g);
    grammar_add_referenced(c);
    list_left_out(c, g);
    if (c->err == DI_OK && c->item_count > 0)
        write_all(c, g);
    const enum di_err err = c->err != DI_OK ? c->err : buf_status(&g->abnf);
    for (struct source *s = c->sources; s < c->sources + c->source_count; s++) {
        free(s->places);
        free(s->rules.at);
        buf_fini(&s->rules.bodies);
        rfc_notes_fini(&s->own_notes);
        rfc_text_free(s->own_text);
    }
    free(c);
    return err != DI_OK ? err : buf_status(&g->missing);
}

void rfc_grammar_fini(struct rfc_grammar *g)
{
    buf_fini(&g->abnf);
    buf_fini(&g->missing);
    buf_fini(&g->left_out);
}
