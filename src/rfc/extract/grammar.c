/* Writes the rules collected by grammar_collect.c as ABNF, with comments on their sources. Pure. */
#include "p2pdi/rfc/extract/grammar.h"

#include "grammar_collect.h"
#include "p2pdi/common/base/number_set.h"
#include "p2pdi/rfc/cite/draft.h"
#include "p2pdi/rfc/notes/errata_place.h"

#include <stdlib.h>
#include <string.h>

static void write_rule_name(struct buf *out, const struct grammar_item *it)
{
    if (it == NULL)
        return;
    buf_append(out, it->canonical->name.p, it->canonical->name.n);
    if (it->canonical->is_renamed)
        buf_printf(out, "-rfc%u", it->canonical->source->rfc);
    if (it->canonical->case_variant_index > 0)
        buf_printf(out, "-case%u", it->canonical->case_variant_index + 1);
}

/* Does the erratum redefine the rule `name`, or quote any copy of that rule? */
static bool erratum_corrects_rule(const struct grammar_source *s, const struct rfc_erratum_place *p,
                                  struct slice name)
{
    for (const char *at = p->erratum->corrected_text; (at = grammar_find_word(at, name)) != NULL;
         at += name.n)
        if (at[name.n + strspn(at + name.n, " \t")] == '=')
            return true;
    for (const struct grammar_rule *r = s->rules.items; r != s->rules.end; r++)
        if (p->placement == RFC_PLACED_BY_TEXT && r->line < p->end && p->line < r->end_line &&
            slice_equal_nocase(r->name, name))
            return true;
    return false;
}

static void write_rule_errata(struct grammar_collection *c, const struct grammar_source *s,
                              const struct grammar_rule *r)
{
    struct number_set written = {0};
    for (const struct rfc_erratum_place *p = s->errata_places; p->erratum != NULL; p++) {
        const struct rfc_erratum *e = p->erratum;
        if (e->state != RFC_ERRATUM_VERIFIED || number_set_has(&written, e->id) ||
            !grammar_charge_work(c, s->rules.count + strlen(e->corrected_text)) ||
            !erratum_corrects_rule(s, p, r->name))
            continue;
        buf_printf(c->out, "; verified erratum %u affects the next rule but has not been applied\n",
                   e->id);
        (void)number_set_add(&written, e->id);
    }
    number_set_fini(&written);
}

static void write_location(struct buf *out, const struct grammar_source *s,
                           const struct grammar_rule *r)
{
    grammar_append_ascii(out, s->rfc != 0 ? rfc_short_name(s->rfc).text : "");
    buf_printf(out, "#%s ", r->section != NULL ? r->section->number : "");
    grammar_append_ascii(out, r->section != NULL ? r->section->title : "");
    buf_append_char(out, '\n');
}

static void write_rule(struct grammar_collection *c, const struct grammar_item *it,
                       const struct grammar_rule *r)
{
    struct grammar_source *s = it->source;
    if (c->last_printed == NULL || c->last_printed->section != r->section) {
        buf_append_str(c->out, c->out->len > 0 ? "\n; " : "; ");
        write_location(c->out, s, r);
    }
    c->last_printed = r;
    write_rule_errata(c, s, r);
    if (r->has_list_notation)
        buf_append_str(c->out, "; the \"#\" list notation in the next rule has been expanded\n");
    write_rule_name(c->out, it);
    if (!r->is_extension && it->imported_item != NULL) {
        buf_append_str(c->out, " = ");
        write_rule_name(c->out, it->imported_item);
    }
    for (const char *rest = grammar_rule_defines_item(it, r) ? grammar_rule_body(s, r) : "";
         *rest != '\0';) {
        buf_append(c->out, rest, strcspn(rest, (char[]){GRAMMAR_NAME_MARK, '\0'}));
        const struct slice name = grammar_next_name(&rest);
        write_rule_name(c->out, name.n > 0 ? grammar_resolve_name(c, s, name, r) : NULL);
    }
    if (r->omitted_line != NULL) {
        buf_append_str(c->out, "\n; the next line in the RFC was omitted: ");
        grammar_append_ascii(c->out, r->omitted_line);
    }
    buf_append_char(c->out, '\n');
}

/*
 * Writes the "=/" rules for an item, and a comment for each conflicting or broken rule of that
 * name.
 */
static void write_same_name_rules(struct grammar_collection *c, const struct grammar_item *it)
{
    const struct grammar_source *s = it->source;
    const struct grammar_rule *reported = NULL;
    for (const struct grammar_rule *r = s->rules.items; r != s->rules.end; r++) {
        if (!grammar_is_same_name(s, r->name, it->name) ||
            (s != c->sources && s->preferred_section != NULL &&
             !grammar_rule_in_section(r, s->preferred_section)))
            continue;
        if (r->is_extension && !r->is_broken) {
            write_rule(c, it, r);
        } else if ((r->is_broken || it->rule == NULL || r->body_hash != it->rule->body_hash) &&
                   (reported == NULL || reported->section != r->section)) {
            buf_printf(c->out, "; %.*s has %s in ", (int)r->name.n, r->name.p,
                       r->is_broken ? "an invalid definition" : "a different definition");
            write_location(c->out, s, r);
            reported = r;
        }
    }
}

/* Writes an item's rule, followed by its "=/" extensions from all source RFCs. */
static void write_item(struct grammar_collection *c, const struct grammar_item *it,
                       struct buf *missing)
{
    if (it->rule != NULL) {
        write_rule(c, it, it->rule);
    } else {
        write_rule_name(c->out, it);
        buf_append_str(c->out, " = <not found>\n");
        buf_append_str(missing, missing->len > 0 ? ", " : "");
        write_rule_name(missing, it);
    }
    for (const struct grammar_item *user = c->items; user < c->items + c->item_count; user++)
        if (user->canonical == it && grammar_charge_work(c, user->source->rules.count))
            write_same_name_rules(c, user);
}

/* Lists the requested rules that were omitted because they may not be ABNF. */
static void list_omitted_rules(struct grammar_collection *c, struct rfc_grammar *g)
{
    const struct grammar_rules *all = &c->sources->rules;
    const bool is_named = g->rule_name != NULL && g->rule_name[0] != '\0';
    size_t count = c->item_count; /* listed names are stored past item_count, to avoid duplicates */
    for (const struct grammar_rule *r = all->items; r != all->end && grammar_charge_work(c, count);
         r++) {
        bool is_new = is_named ? slice_equal_nocase(r->name, slice_of(g->rule_name))
                               : g->section == NULL || grammar_rule_in_section(r, g->section);
        for (const struct grammar_item *it = c->items; is_new && it < c->items + count; it++)
            is_new = it->source != c->sources || !slice_equal_nocase(it->name, r->name);
        if (is_new && count < ITEMS_MAX)
            c->items[count++] = (struct grammar_item){c->sources, .name = r->name};
        if (is_new)
            buf_printf(&g->omitted_rules, "%s%.*s",
                       g->omitted_rules.len > 0 ? ", " : "omitted because they may not be ABNF: ",
                       (int)r->name.n, r->name.p);
    }
    buf_append_char(&g->omitted_rules, '\0');
    if (c->err == DI_OK)
        c->err = buf_status(&g->omitted_rules);
}

static void write_closing_comments(struct grammar_collection *c, const struct rfc_grammar *g)
{
    buf_append_str(c->out, "\n; End of the grammar\n");
    for (const struct grammar_source *s = c->sources; s < c->sources + c->source_count; s++) {
        const bool is_obsolete = rfc_notes_standing(s->notes) == RFC_STANDING_OBSOLETE;
        bool is_used = false;
        for (const struct grammar_item *it = c->items; it < c->items + c->item_count; it++) {
            is_used |= it->source == s;
            if (it->source == s && it->rule == NULL && it->imported_item != NULL &&
                it->imported_item->source->rfc != CORE_RFC)
                buf_printf(c->out, "; %.*s is assumed to come from RFC %u, based on a citation\n",
                           (int)it->name.n, it->name.p, it->imported_item->source->rfc);
        }
        if (s->text == NULL)
            buf_printf(c->out, "; RFC %u could not be read\n", s->rfc);
        if (is_used && rfc_notes_standing(s->notes) >= RFC_STANDING_UPDATED) {
            buf_printf(c->out, "; RFC %u is %s by ", s->rfc, is_obsolete ? "replaced" : "updated");
            rfc_notes_append_rfcs(c->out, is_obsolete ? &s->notes->current_replacements
                                                      : &s->notes->updated_by);
            buf_append_char(c->out, '\n');
        }
    }
    if (g->omitted_rules.len > 1)
        buf_printf(c->out, "; %s\n", buf_bytes(&g->omitted_rules));
    if (g->missing_names.len > 0)
        buf_printf(c->out, "; Not found: %.*s\n", (int)g->missing_names.len,
                   buf_bytes(&g->missing_names));
}

/* Writes the requested rule first, then the others in text order. */
static void write_grammar(struct grammar_collection *c, struct rfc_grammar *g)
{
    const struct grammar_item *first =
        g->rule_name != NULL && g->rule_name[0] != '\0' ? c->items->canonical : NULL;
    const struct grammar_item *end = c->items + c->item_count;
    if (first != NULL)
        write_item(c, first, &g->missing_names);
    for (const struct grammar_source *s = c->sources; s < c->sources + c->source_count; s++)
        for (size_t i = 0; i <= s->rules.count && grammar_charge_work(c, c->item_count); i++)
            for (const struct grammar_item *it = c->items; it < end; it++)
                if (it->source == s && it->canonical == it && it != first &&
                    it->rule == (i < s->rules.count ? &s->rules.items[i] : NULL))
                    write_item(c, it, &g->missing_names);
    write_closing_comments(c, g);
}

enum di_err rfc_grammar_make(const struct rfc_text *t, const struct rfc_notes *notes,
                             rfc_open_fn *open, void *arg, struct rfc_grammar *g)
{
    struct grammar_collection *c = calloc(1, sizeof *c);
    if (c == NULL)
        return DI_NOMEM;
    buf_init(&g->abnf, SIZE_MAX / 2);
    buf_init(&g->missing_names, SIZE_MAX / 2);
    buf_init(&g->omitted_rules, SIZE_MAX / 2);
    c->open_rfc = open;
    c->arg = arg;
    c->out = &g->abnf;
    c->sources[c->source_count++] =
        (struct grammar_source){t->rfc, t, notes, .preferred_section = g->section};
    grammar_prepare_source(c, c->sources);
    grammar_add_requested_rules(c, g);
    grammar_add_referenced_rules(c);
    list_omitted_rules(c, g);
    if (c->err == DI_OK && c->item_count > 0)
        write_grammar(c, g);
    const enum di_err err = c->err != DI_OK ? c->err : buf_status(&g->abnf);
    for (struct grammar_source *s = c->sources; s < c->sources + c->source_count; s++) {
        free(s->errata_places);
        free(s->rules.items);
        buf_fini(&s->rules.bodies);
        rfc_notes_fini(&s->own_notes);
        rfc_text_free(s->own_text);
    }
    free(c);
    return err != DI_OK ? err : buf_status(&g->missing_names);
}

void rfc_grammar_fini(struct rfc_grammar *g)
{
    buf_fini(&g->abnf);
    buf_fini(&g->missing_names);
    buf_fini(&g->omitted_rules);
}
