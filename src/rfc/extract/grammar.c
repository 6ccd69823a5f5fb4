/*
 * Collects an ABNF grammar. Pure. Looks for each name's rule in the same text, then among the core
 * rules, then in an RFC that is cited nearby. The result has one namespace, so colliding names get
 * a suffix.
 */
#include "p2pdi/rfc/extract/grammar.h"

#include "grammar_rules.h"
#include "p2pdi/rfc/cite/draft.h"
#include "p2pdi/rfc/notes/errata_place.h"

#include <stdlib.h>
#include <string.h>

#define CORE_RFC 5234
#define CORE_SECTION "B.1"
#define SOURCES_MAX 48
#define ITEMS_MAX 4096
#define TWINS_MAX 32
#define IMPORTS_MAX 8      /* the longest chain of imports from RFC to RFC */
#define NEAR_LINES 8       /* the most lines between a name and the citation of its RFC */
#define CITED_MAX 4        /* how many nearby cited RFCs are searched for a name */
#define WORK_MAX 400000000 /* limit on the rules, items and bytes that one grammar may examine */

struct source {
    uint32_t rfc;
    const struct rfc_text *text; /* NULL if the RFC is unavailable */
    const struct rfc_notes *notes;
    const struct rfc_section *preferred;
    struct grammar_rules rules;
    struct rfc_erratum_place *places;
    struct rfc_text *own_text;
    struct rfc_notes own_notes;
    struct slice twins[TWINS_MAX]; /* names that differ from another rule's only in case */
    bool has_sought_twins;
};

/* A name as one text uses it. */
struct item {
    struct source *source;
    struct slice name;
    const struct grammar_rule *rule; /* the rule to print; NULL if the source has none */
    /* The best-placed copy of `rule`. Names in the body refer to the rules near this copy. */
    const struct grammar_rule *chosen;
    struct item *import; /* the item in another RFC that defines this name, or NULL */
    struct item *same;   /* the item that is printed for this name; often this item itself */
    bool is_renamed;
    unsigned twin; /* how many earlier names of the same source differ from this one only in case */
};

struct collection {
    rfc_open_fn *open;
    void *arg;
    struct buf *out;
    enum di_err err; /* the first error; all later lookups fail */
    size_t work, depth, source_count, item_count;
    const struct grammar_rule *last; /* the rule that was printed last */
    struct source sources[SOURCES_MAX];
    struct item items[ITEMS_MAX];
};

/* ---- texts ----------------------------------------------------------------------------------- */

static bool may_work(struct collection *c, size_t steps)
{
    c->work += c->err == DI_OK ? steps : 0;
    if (c->err == DI_OK && c->work > WORK_MAX)
        c->err = DI_LIMIT;
    return c->err == DI_OK;
}

static void prepare(struct collection *c, struct source *s)
{
    s->places = calloc(s->notes->errata_count + 1, sizeof *s->places);
    c->err = s->places == NULL ? DI_NOMEM : grammar_rules_find(s->text, &s->rules);
    if (c->err == DI_OK)
        c->err = rfc_errata_place(s->text, s->notes->errata, s->notes->errata_count, s->places);
    if (s->rfc == CORE_RFC && s->preferred == NULL) /* the rules outside B.1 are only examples */
        s->preferred = rfc_text_section(s->text, CORE_SECTION);
}

static struct source *open_source(struct collection *c, uint32_t rfc)
{
    struct source *s = c->sources;
    while (s < c->sources + c->source_count && s->rfc != rfc)
        s++;
    if (s == c->sources + SOURCES_MAX || c->err != DI_OK)
        return NULL;
    if (s == c->sources + c->source_count) {
        c->source_count++;
        c->err = c->open(c->arg, rfc, &s->own_text, &s->own_notes);
        s->rfc = rfc;
        s->text = s->own_text;
        s->notes = &s->own_notes;
        if (c->err == DI_OK && s->text != NULL)
            prepare(c, s);
    }
    return s;
}

static bool is_within(const struct grammar_rule *r, const struct rfc_section *s)
{
    return s != NULL && r->line >= s->line && r->line < s->end;
}

/* Takes the next name that a rule refers to, or an empty one. *rest begins as the rule's body. */
static struct slice next_name(const char **rest)
{
    const char *mark = strchr(*rest, GRAMMAR_MARK);
    const struct slice name = grammar_name(mark != NULL ? mark + 1 : *rest + strlen(*rest));
    *rest = name.p + name.n;
    return name;
}

static const char *body_of(const struct source *s, const struct grammar_rule *r)
{
    return buf_bytes(&s->rules.bodies) + r->at;
}

/* ABNF ignores case, but "Host" and "host" are two names in a text that has a meaning for each. */
static bool is_same_name(const struct source *s, struct slice a, struct slice b)
{
    bool is_same = slice_equal_nocase(a, b);
    for (size_t i = 0; i < TWINS_MAX && s->twins[i].n > 0 && is_same; i++)
        is_same = slice_equal(a, s->twins[i]) == slice_equal(b, s->twins[i]);
    return is_same;
}

static bool defines(const struct source *s, const struct grammar_rule *r, struct slice name)
{
    return !r->adds && !r->is_broken && is_same_name(s, r->name, name);
}

/*
 * Returns the first rule that refers to a name, or NULL. Skips rules with "::=", which may be
 * ASN.1.
 */
static const struct grammar_rule *find_user(struct collection *c, const struct source *s,
                                            struct slice name)
{
    for (const struct grammar_rule *r = s->rules.at; r != s->rules.end && may_work(c, r->len); r++)
        for (const char *rest = body_of(s, r); !r->is_broken && *rest != '\0';)
            if (slice_equal_nocase(next_name(&rest), name) && strstr(r->name.p, "::=") == NULL)
                return r;
    return NULL;
}

/*
 * Ranks r as the definition that the rule `user` refers to. The nearest in the same section is
 * best, then one in the same chapter. Sections with few rules rank low, since they may be examples.
 */
static size_t rank_rule(const struct grammar_rule *r, const struct grammar_rule *user)
{
    if (user != NULL && r->section == user->section)
        return SIZE_MAX - (size_t)(r > user ? r - user : user - r);
    if (user == NULL || r->section == NULL || user->section == NULL)
        return r->neighbours;
    const char *a = r->section->number, *b = user->section->number;
    const size_t n = strcspn(a, ".");
    return r->neighbours + (n == strcspn(b, ".") && strncmp(a, b, n) == 0 ? SIZE_MAX / 2 : 0);
}

/*
 * Returns the definition of name that the rule `user` means. user NULL: the first rule that uses
 * name.
 */
static const struct grammar_rule *find_rule(struct collection *c, const struct source *s,
                                            struct slice name, const struct grammar_rule *user)
{
    const struct grammar_rule *best = NULL;
    if (s == NULL || !may_work(c, 2 * s->rules.count))
        return NULL;
    for (const struct grammar_rule *r = s->rules.at; r != s->rules.end; r++) {
        if (!defines(s, r, name))
            continue;
        if (is_within(r, s->preferred))
            return r;
        user = best != NULL && user == NULL ? find_user(c, s, name) : user;
        best = best == NULL || rank_rule(r, user) > rank_rule(best, user) ? r : best;
    }
    return best;
}

static struct source *find_core(struct collection *c, struct slice name)
{
    struct source *s = open_source(c, CORE_RFC);
    const struct grammar_rule *r = find_rule(c, s, name, NULL);
    return r != NULL && is_within(r, s->preferred) ? s : NULL;
}

/* Returns where a text has the word, in any case; NULL: nowhere. */
static const char *find_word(const char *text, struct slice word)
{
    for (struct slice at = {text, 0}; *at.p != '\0'; at.p += at.n > 0 ? at.n : 1)
        if (slice_equal_nocase(at = grammar_name(at.p), word))
            return at.p;
    return NULL;
}

/* Returns an RFC that defines `name`, among those cited nearest to `word`. Else NULL. */
static struct source *find_cited(struct collection *c, const struct source *s, struct slice word,
                                 struct slice name)
{
    const struct rfc_text *t = s->text;
    struct {
        uint32_t rfc;
        size_t distance;
    } near[CITED_MAX + 1] = {0};
    for (size_t i = 0; i < t->count && may_work(c, t->lines[i].len + 1U); i++) {
        const char *at = find_word(t->lines[i].text, word);
        size_t count = 0, k = 0;
        for (size_t j = i > NEAR_LINES ? i - NEAR_LINES : 0;
             at != NULL && j <= i + NEAR_LINES && j < t->count; j++) {
            const struct rfc_link *links = rfc_text_links(t, j, &count);
            for (const struct rfc_link *l = links; may_work(c, 1) && count-- > 0; l++) {
                const bool follows = j > i || (j == i && t->lines[i].text + l->from > at);
                const size_t distance = follows ? 2 * (j - i) : 2 * (i - j) + 1;
                for (k = 0; k < CITED_MAX && near[k].rfc != l->rfc;)
                    k++;
                if (l->rfc == 0 || l->rfc == s->rfc || l->rfc == CORE_RFC ||
                    t->lines[j].part != RFC_PART_BODY ||
                    (k < CITED_MAX && near[k].distance <= distance))
                    continue;
                for (; k > 0 && (near[k - 1].rfc == 0 || near[k - 1].distance > distance); k--)
                    near[k] = near[k - 1];
                near[k].rfc = l->rfc;
                near[k].distance = distance;
            }
        }
    }
    for (size_t k = 0; k < CITED_MAX && near[k].rfc != 0; k++)
        if (find_rule(c, open_source(c, near[k].rfc), name, NULL) != NULL)
            return open_source(c, near[k].rfc);
    return NULL;
}

/* ---- names ----------------------------------------------------------------------------------- */

/*
 * Finds the RFC from which an item is imported, or NULL. Sets *name to the rule's name in that RFC.
 */
static struct source *find_import(struct collection *c, const struct item *it, struct slice *name)
{
    /* These stand in sentences such as "Terminals that are not defined here are from [1]". */
    static const char *const general[] = {"ABNF", "BNF", "terminals", "non-terminals", "syntax"};
    const struct grammar_rule *r = it->rule;
    struct source *s = NULL;
    if (r == NULL) {
        if ((s = find_core(c, *name)) == NULL)
            s = find_cited(c, it->source, *name, *name);
        for (size_t i = 0; s == NULL && i < sizeof general / sizeof *general; i++)
            s = find_cited(c, it->source, slice_of(general[i]), *name);
        return s;
    }
    if (r->prose.n == 0 || find_word(r->prose.p, SLICE("except")) != NULL)
        return NULL;
    for (size_t i = r->line, count = 0; i < r->end && s == NULL; i++) {
        const struct rfc_link *links = rfc_text_links(it->source->text, i, &count);
        for (size_t k = 0; k < count && s == NULL; k++)
            s = links[k].rfc != 0 ? open_source(c, links[k].rfc) : NULL;
    }
    if (find_rule(c, s, grammar_name(r->prose.p), NULL) != NULL) /* "<host, see [URI]>" */
        *name = grammar_name(r->prose.p);
    return find_rule(c, s, *name, NULL) != NULL ? s : NULL;
}

/* Notes the spellings that differ from a rule's name only in case, and have a rule here or in a cited RFC. */
static void find_twins(struct collection *c, struct source *s)
{
    struct slice *twin = s->twins;
    s->has_sought_twins = true;
    for (const struct grammar_rule *r = s->rules.at;
         r != s->rules.end && twin < s->twins + TWINS_MAX && may_work(c, s->rules.count); r++) {
        for (const struct grammar_rule *before = s->rules.at; before != r; before++)
            if (defines(s, before, r->name) && defines(s, r, before->name) &&
                before->sum != r->sum && !slice_equal(before->name, r->name))
                *twin = r->name;
        for (const char *rest = body_of(s, r); twin->n == 0 && !r->is_broken && *rest != '\0';) {
            const struct slice used = next_name(&rest);
            if (defines(s, r, used) && !slice_equal(used, r->name) &&
                find_import(c, &(struct item){.source = s}, &(struct slice){used.p, used.n}) !=
                    NULL)
                *twin = used;
        }
        twin += twin->n > 0;
    }
}

/* Finds or adds the item for a name. NULL: the collection has failed. */
static struct item *resolve(struct collection *c, struct source *s, struct slice name,
                            const struct grammar_rule *user)
{
    struct item *it = c->items;
    if (!s->has_sought_twins)
        find_twins(c, s);
    if (!may_work(c, c->item_count == ITEMS_MAX ? WORK_MAX : 2 * c->item_count))
        return NULL;
    for (; it < c->items + c->item_count; it++)
        if (it->source == s && is_same_name(s, it->name, name))
            return it;
    c->item_count++;
    *it = (struct item){s, name, .chosen = find_rule(c, s, name, user)};
    /* Prints the first identical copy of the rule, since the RFC explains the rule there. */
    it->rule = it->chosen == NULL || is_within(it->chosen, s->preferred) ? it->chosen : s->rules.at;
    while (it->rule != it->chosen &&
           (it->rule->sum != it->chosen->sum || !defines(s, it->rule, name)))
        it->rule++;
    struct source *from = c->depth < IMPORTS_MAX ? find_import(c, it, &name) : NULL;
    c->depth++;
    struct item *import = from != NULL ? resolve(c, from, name, NULL) : NULL;
    c->depth--;
    /* An import without `same` is still being resolved: the imports form a cycle. */
    it->import = import != NULL && import->same != NULL ? import : NULL;
    it->same = it->import != NULL && slice_equal_nocase(name, it->name) ? it->import->same : it;
    it->name = it->rule != NULL ? it->rule->name : it->name;
    return it;
}

/* Is r the item's own rule, or a rule that extends it with "=/"? */
static bool is_of(const struct item *it, const struct grammar_rule *r)
{
    return r->adds ? !r->is_broken && is_same_name(it->source, r->name, it->name)
                   : r == it->rule && it->import == NULL;
}

/* Adds all rules that the items refer to, transitively. Then marks colliding names for renaming. */
static void close_over(struct collection *c)
{
    for (struct item *it = c->items;
         it < c->items + c->item_count && may_work(c, it->source->rules.count); it++) {
        for (const struct grammar_rule *r = it->source->rules.at; r != it->source->rules.end; r++)
            for (const char *rest = is_of(it, r) ? body_of(it->source, r) : ""; *rest != '\0';) {
                const struct slice name = next_name(&rest);
                if (name.n > 0)
                    (void)resolve(c, it->source, name, r->adds ? r : it->chosen);
            }
    }
    for (struct item *it = c->items; it < c->items + c->item_count; it++)
        for (const struct item *other = c->items; other < c->items + c->item_count; other++)
            if (other->same == other && slice_equal_nocase(other->name, it->name)) {
                it->is_renamed |= other->source < it->source;
                it->twin += other->source == it->source && other < it;
            }
}

/* A formula or a sentence may parse as a rule, but has no literal and few names of rules. */
static bool is_surely_rule(struct collection *c, const struct grammar_rule *r)
{
    const char *rest = body_of(c->sources, r);
    size_t known = 0, all = 0;
    for (struct slice name; !r->has_literal && (name = next_name(&rest)).n > 0; all++)
        if (!slice_equal_nocase(name, r->name) &&
            (find_rule(c, c->sources, name, NULL) != NULL || find_core(c, name) != NULL))
            known++;
    if (r->prose.n > 0) /* a prose value needs a citation: "<host, see [URI]>" */
        (void)rfc_text_links(c->sources->text, r->line, &known);
    return r->has_literal || r->is_typical || r->adds || 3 * known > all;
}

static bool has_word(const struct rfc_text *t, struct slice word)
{
    for (size_t i = 0; i < t->count; i++)
        if (find_word(t->lines[i].text, word) != NULL)
            return true;
    return false;
}

/*
 * Does the text have a real grammar? Programs, ASN.1 and CDDL have lines that parse as ABNF by
 * chance.
 */
static bool has_grammar(const struct source *s)
{
    const bool has_cddl = has_word(s->text, SLICE("CDDL"));
    for (const struct grammar_rule *r = s->rules.at; r != s->rules.end; r++)
        if (r->is_typical && !r->is_broken && strstr(r->name.p, "::=") == NULL && !has_cddl &&
            (strpbrk(body_of(s, r), "/*[%") != NULL || strstr(body_of(s, r), "\" \"") != NULL))
            return true;
    return has_word(s->text, SLICE("ABNF")) || has_word(s->text, SLICE("BNF"));
}

static void add_roots(struct collection *c, const struct rfc_grammar *g)
{
    const struct rfc_text *t = c->sources->text;
    if (g->rule != NULL && g->rule[0] != '\0') {
        const struct item *it =
            has_word(t, slice_of(g->rule)) ? resolve(c, c->sources, slice_of(g->rule), NULL) : NULL;
        bool is_found = it != NULL && (it->rule != NULL || it->import != NULL);
        for (const struct grammar_rule *r = c->sources->rules.at; r != c->sources->rules.end; r++)
            is_found |= it != NULL && is_of(it, r);
        c->item_count = is_found ? c->item_count : 0;
    } else if (has_grammar(c->sources)) {
        for (const struct grammar_rule *r = c->sources->rules.at; r != c->sources->rules.end; r++)
            if ((g->within == NULL || is_within(r, g->within)) && !r->is_broken &&
                is_surely_rule(c, r))
                (void)resolve(c, c->sources, r->name, NULL);
    }
}

/* ---- writing --------------------------------------------------------------------------------- */

static void write_name(struct buf *out, const struct item *it)
{
    if (it != NULL)
        buf_append(out, it->same->name.p, it->same->name.n);
    if (it != NULL && it->same->is_renamed)
        buf_printf(out, "-rfc%u", it->same->source->rfc);
    if (it != NULL && it->same->twin > 0)
        buf_printf(out, "-case%u", it->same->twin + 1);
}

/* Does the erratum redefine the rule `name`, or quote any copy of that rule? */
static bool corrects(const struct source *s, const struct rfc_erratum_place *p, struct slice name)
{
    for (const char *at = p->erratum->corrected; (at = find_word(at, name)) != NULL; at += name.n)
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
            may_work(c, s->rules.count + strlen(p->erratum->corrected)) && corrects(s, p, r->name))
            buf_printf(c->out, "; verified erratum %u concerns the next rule, and is not applied\n",
                       p->erratum->id);
    if (r->has_list)
        buf_append_str(c->out, "; the next rule has a list with \"#\", which is written out\n");
    write_name(c->out, it);
    if (!r->adds && it->import != NULL) {
        buf_append_str(c->out, " = ");
        write_name(c->out, it->import);
    }
    for (const char *rest = is_of(it, r) ? body_of(s, r) : ""; *rest != '\0';) {
        buf_append(c->out, rest, strcspn(rest, (char[]){GRAMMAR_MARK, '\0'}));
        const struct slice name = next_name(&rest);
        write_name(c->out, name.n > 0 ? resolve(c, s, name, r) : NULL);
    }
    if (r->rest != NULL) {
        buf_append_str(c->out, "\n; this line follows in the text, and is left out: ");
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
        if (!is_same_name(s, r->name, it->name) ||
            (s != c->sources && s->preferred != NULL && !is_within(r, s->preferred)))
            continue;
        if (r->adds && !r->is_broken) {
            write_rule(c, it, r);
        } else if ((r->is_broken || it->rule == NULL || r->sum != it->rule->sum) &&
                   (told == NULL || told->section != r->section)) {
            buf_printf(c->out, "; %.*s has %s in ", (int)r->name.n, r->name.p,
                       r->is_broken ? "a rule that does not parse" : "another rule");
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
        if (user->same == it && may_work(c, user->source->rules.count))
            write_namesakes(c, user);
}

/* Lists the requested rules that are not in the result, since they may not be ABNF. */
static void list_left_out(struct collection *c, struct rfc_grammar *g)
{
    const struct grammar_rules *all = &c->sources->rules;
    const bool is_named = g->rule != NULL && g->rule[0] != '\0';
    size_t count = c->item_count; /* listed names are stored past item_count, to avoid duplicates */
    for (const struct grammar_rule *r = all->at; r != all->end && may_work(c, count); r++) {
        bool is_new = is_named ? slice_equal_nocase(r->name, slice_of(g->rule))
                               : g->within == NULL || is_within(r, g->within);
        for (const struct item *it = c->items; is_new && it < c->items + count; it++)
            is_new = it->source != c->sources || !slice_equal_nocase(it->name, r->name);
        if (is_new && count < ITEMS_MAX)
            c->items[count++] = (struct item){c->sources, .name = r->name};
        if (is_new)
            buf_printf(&g->left_out, "%s%.*s",
                       g->left_out.len > 0 ? ", " : "left out, as perhaps no ABNF: ",
                       (int)r->name.n, r->name.p);
    }
    buf_append_char(&g->left_out, '\0');
    c->err = c->err != DI_OK ? c->err : buf_status(&g->left_out);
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
                buf_printf(c->out, "; %.*s is from RFC %u, judging by a citation\n",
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
        for (size_t i = 0; i <= s->rules.count && may_work(c, c->item_count); i++)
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
    prepare(c, c->sources);
    add_roots(c, g);
    close_over(c);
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
