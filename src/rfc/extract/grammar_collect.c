/*
 * Collects an ABNF grammar. Pure. Looks for each name's rule in the same RFC, then among the core
 * rules, then in an RFC that is cited nearby. The result has one namespace, so colliding names get
 * a suffix.
 */
#include "grammar_collect.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>
#include <string.h>

#define CORE_SECTION "B.1"
#define IMPORTS_MAX 8      /* the longest chain of imports from RFC to RFC */
#define NEAR_LINES 8       /* maximum lines between a name and the citation of its RFC */
#define NEARBY_RFCS_MAX 4  /* how many nearby cited RFCs are searched for a name */
#define WORK_MAX 400000000 /* maximum rules, items and bytes examined for one grammar */

/* ---- texts ----------------------------------------------------------------------------------- */

bool grammar_charge_work(struct grammar_collection *c, size_t steps)
{
    if (c->err != DI_OK)
        return false;
    c->work_done += steps;
    if (c->work_done > WORK_MAX)
        c->err = DI_LIMIT;
    return c->err == DI_OK;
}

void grammar_prepare_source(struct grammar_collection *c, struct grammar_source *s)
{
    c->err = grammar_rules_find(s->text, &s->rules);
    if (c->err == DI_OK)
        c->err =
            rfc_errata_place(s->text, s->notes->errata, s->notes->errata_count, &s->errata_places);
    if (s->rfc == CORE_RFC &&
        s->preferred_section == NULL) /* the rules outside B.1 are only examples */
        s->preferred_section = rfc_text_find_section(s->text, CORE_SECTION);
}

static struct grammar_source *open_source(struct grammar_collection *c, uint32_t rfc)
{
    struct grammar_source *s = c->sources;
    while (s < c->sources + c->source_count && s->rfc != rfc)
        s++;
    if (s == c->sources + SOURCES_MAX || c->err != DI_OK)
        return NULL;
    if (s == c->sources + c->source_count) {
        c->source_count++;
        c->err = c->open_rfc(c->arg, rfc, &s->own_text, &s->own_notes);
        s->rfc = rfc;
        s->text = s->own_text;
        s->notes = &s->own_notes;
        if (c->err == DI_OK && s->text != NULL)
            grammar_prepare_source(c, s);
    }
    return s;
}

bool grammar_rule_in_section(const struct grammar_rule *r, const struct rfc_section *s)
{
    return s != NULL && r->line >= s->line && r->line < s->end;
}

struct slice grammar_next_name(const char **rest)
{
    const char *mark = strchr(*rest, GRAMMAR_NAME_MARK);
    const struct slice name = grammar_scan_name(mark != NULL ? mark + 1 : *rest + strlen(*rest));
    *rest = name.p + name.n;
    return name;
}

const char *grammar_rule_body(const struct grammar_source *s, const struct grammar_rule *r)
{
    return buf_bytes(&s->rules.bodies) + r->body_offset;
}

bool grammar_is_same_name(const struct grammar_source *s, struct slice a, struct slice b)
{
    bool is_same = slice_equal_nocase(a, b);
    for (size_t i = 0; i < CASE_VARIANTS_MAX && s->case_variants[i].n > 0 && is_same; i++)
        is_same = slice_equal(a, s->case_variants[i]) == slice_equal(b, s->case_variants[i]);
    return is_same;
}

static bool rule_defines(const struct grammar_source *s, const struct grammar_rule *r,
                         struct slice name)
{
    return !r->is_extension && !r->is_broken && grammar_is_same_name(s, r->name, name);
}

/*
 * Returns the first rule that refers to a name, or NULL. Skips rules with "::=", which may be
 * ASN.1.
 */
static const struct grammar_rule *
find_referring_rule(struct grammar_collection *c, const struct grammar_source *s, struct slice name)
{
    for (const struct grammar_rule *r = s->rules.items;
         r != s->rules.end && grammar_charge_work(c, r->body_len); r++)
        for (const char *rest = grammar_rule_body(s, r); !r->is_broken && *rest != '\0';)
            if (slice_equal_nocase(grammar_next_name(&rest), name) &&
                strstr(r->name.p, "::=") == NULL)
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
        return r->section_rule_count;
    const char *a = r->section->number, *b = user->section->number;
    const size_t n = strcspn(a, ".");
    return r->section_rule_count +
           (n == strcspn(b, ".") && strncmp(a, b, n) == 0 ? SIZE_MAX / 2 : 0);
}

/*
 * Returns the definition of `name` that the rule `user` refers to. If `user` is NULL, the first
 * rule that uses the name is assumed.
 */
static const struct grammar_rule *find_rule(struct grammar_collection *c,
                                            const struct grammar_source *s, struct slice name,
                                            const struct grammar_rule *user)
{
    const struct grammar_rule *best = NULL;
    if (s == NULL || !grammar_charge_work(c, 2 * s->rules.count))
        return NULL;
    for (const struct grammar_rule *r = s->rules.items; r != s->rules.end; r++) {
        if (!rule_defines(s, r, name))
            continue;
        if (grammar_rule_in_section(r, s->preferred_section))
            return r;
        if (best != NULL && user == NULL)
            user = find_referring_rule(c, s, name);
        if (best == NULL || rank_rule(r, user) > rank_rule(best, user))
            best = r;
    }
    return best;
}

static struct grammar_source *find_core_rule_source(struct grammar_collection *c, struct slice name)
{
    struct grammar_source *s = open_source(c, CORE_RFC);
    const struct grammar_rule *r = find_rule(c, s, name, NULL);
    return r != NULL && grammar_rule_in_section(r, s->preferred_section) ? s : NULL;
}

const char *grammar_find_word(const char *text, struct slice word)
{
    for (struct slice at = {text, 0}; *at.p != '\0'; at.p += at.n > 0 ? at.n : 1)
        if (slice_equal_nocase(at = grammar_scan_name(at.p), word))
            return at.p;
    return NULL;
}

struct nearby_rfc {
    uint32_t rfc; /* 0 if the slot is free */
    size_t distance;
};

/* Inserts an RFC into a list that is sorted by distance and has each RFC once. The last slot is spare. */
static void insert_nearby_rfc(struct nearby_rfc near[NEARBY_RFCS_MAX + 1], uint32_t rfc,
                              size_t distance)
{
    size_t k = 0;
    while (k < NEARBY_RFCS_MAX && near[k].rfc != rfc)
        k++;
    if (k < NEARBY_RFCS_MAX && near[k].distance <= distance)
        return;
    for (; k > 0 && (near[k - 1].rfc == 0 || near[k - 1].distance > distance); k--)
        near[k] = near[k - 1];
    near[k] = (struct nearby_rfc){rfc, distance};
}

/*
 * Adds the RFCs cited near a word to `near`. At equal distance, a citation after the word is
 * preferred, as in "x is defined in [1]".
 */
static void add_nearby_rfcs(struct grammar_collection *c, const struct grammar_source *s,
                            size_t line, const char *word,
                            struct nearby_rfc near[NEARBY_RFCS_MAX + 1])
{
    const struct rfc_text *t = s->text;
    const size_t first = line > NEAR_LINES ? line - NEAR_LINES : 0;
    for (size_t i = first; i <= line + NEAR_LINES && i < t->count; i++) {
        size_t count = 0;
        const struct rfc_link *links = rfc_text_line_links(t, i, &count);
        for (size_t k = 0; grammar_charge_work(c, 1) && k < count; k++) {
            const struct rfc_link *l = &links[k];
            const bool is_other_rfc = l->rfc != 0 && l->rfc != s->rfc && l->rfc != CORE_RFC;
            const bool follows = i > line || (i == line && t->lines[i].text + l->from > word);
            if (is_other_rfc && t->lines[i].part == RFC_PART_BODY)
                insert_nearby_rfc(near, l->rfc, follows ? 2 * (i - line) : 2 * (line - i) + 1);
        }
    }
}

/* Returns an RFC that defines `name`, among those cited nearest to `word`, or NULL. */
static struct grammar_source *find_cited_source(struct grammar_collection *c,
                                                const struct grammar_source *s, struct slice word,
                                                struct slice name)
{
    const struct rfc_text *t = s->text;
    struct nearby_rfc near[NEARBY_RFCS_MAX + 1] = {0};
    for (size_t i = 0; i < t->count && grammar_charge_work(c, t->lines[i].len + 1U); i++) {
        const char *at = grammar_find_word(t->lines[i].text, word);
        if (at != NULL)
            add_nearby_rfcs(c, s, i, at, near);
    }
    for (size_t k = 0; k < NEARBY_RFCS_MAX && near[k].rfc != 0; k++)
        if (find_rule(c, open_source(c, near[k].rfc), name, NULL) != NULL)
            return open_source(c, near[k].rfc);
    return NULL;
}

/* ---- names ----------------------------------------------------------------------------------- */

/*
 * Finds the RFC from which an item is imported, or NULL. Sets *name to the rule's name in that RFC.
 */
static struct grammar_source *find_import_source(struct grammar_collection *c,
                                                 const struct grammar_item *it, struct slice *name)
{
    /* Words that occur in sentences such as "Terminals that are not defined here are from [1]". */
    static const char *const general[] = {"ABNF", "BNF", "terminals", "non-terminals", "syntax"};
    const struct grammar_rule *r = it->rule;
    struct grammar_source *s = NULL;
    if (r == NULL) {
        if ((s = find_core_rule_source(c, *name)) == NULL)
            s = find_cited_source(c, it->source, *name, *name);
        for (size_t i = 0; s == NULL && i < ARRAY_COUNT(general); i++)
            s = find_cited_source(c, it->source, slice_of(general[i]), *name);
        return s;
    }
    if (r->prose_value.n == 0 || grammar_find_word(r->prose_value.p, SLICE("except")) != NULL)
        return NULL;
    for (size_t i = r->line, count = 0; i < r->end_line && s == NULL; i++) {
        const struct rfc_link *links = rfc_text_line_links(it->source->text, i, &count);
        for (size_t k = 0; k < count && s == NULL; k++)
            s = links[k].rfc != 0 ? open_source(c, links[k].rfc) : NULL;
    }
    if (find_rule(c, s, grammar_scan_name(r->prose_value.p), NULL) !=
        NULL) /* as in "<host, see [URI]>" */
        *name = grammar_scan_name(r->prose_value.p);
    return find_rule(c, s, *name, NULL) != NULL ? s : NULL;
}

/*
 * Records the spellings that differ from a rule's name only in case, and that have their own rule
 * in this or a cited RFC.
 */
static void find_case_variants(struct grammar_collection *c, struct grammar_source *s)
{
    struct slice *twin = s->case_variants;
    s->has_scanned_case_variants = true;
    for (const struct grammar_rule *r = s->rules.items;
         r != s->rules.end && twin < s->case_variants + CASE_VARIANTS_MAX &&
         grammar_charge_work(c, s->rules.count);
         r++) {
        for (const struct grammar_rule *before = s->rules.items; before != r; before++)
            if (rule_defines(s, before, r->name) && rule_defines(s, r, before->name) &&
                before->body_hash != r->body_hash && !slice_equal(before->name, r->name))
                *twin = r->name;
        for (const char *rest = grammar_rule_body(s, r);
             twin->n == 0 && !r->is_broken && *rest != '\0';) {
            const struct slice used = grammar_next_name(&rest);
            if (rule_defines(s, r, used) && !slice_equal(used, r->name) &&
                find_import_source(c, &(struct grammar_item){.source = s},
                                   &(struct slice){used.p, used.n}) != NULL)
                *twin = used;
        }
        if (twin->n > 0)
            twin++;
    }
}

/* Returns the first rule identical to it->best_copy, since the RFC explains the rule there. */
static const struct grammar_rule *first_identical_rule(const struct grammar_item *it)
{
    if (it->best_copy == NULL ||
        grammar_rule_in_section(it->best_copy, it->source->preferred_section))
        return it->best_copy;
    for (const struct grammar_rule *r = it->source->rules.items; r != it->best_copy; r++)
        if (r->body_hash == it->best_copy->body_hash && rule_defines(it->source, r, it->name))
            return r;
    return it->best_copy;
}

struct grammar_item *grammar_resolve_name(struct grammar_collection *c, struct grammar_source *s,
                                          struct slice name, const struct grammar_rule *user)
{
    struct grammar_item *it = c->items;
    if (!s->has_scanned_case_variants)
        find_case_variants(c, s);
    if (!grammar_charge_work(c, c->item_count == ITEMS_MAX ? WORK_MAX : 2 * c->item_count))
        return NULL;
    for (; it < c->items + c->item_count; it++)
        if (it->source == s && grammar_is_same_name(s, it->name, name))
            return it;
    c->item_count++;
    *it = (struct grammar_item){s, name, .best_copy = find_rule(c, s, name, user)};
    it->rule = first_identical_rule(it);

    struct grammar_source *from =
        c->import_depth < IMPORTS_MAX ? find_import_source(c, it, &name) : NULL;
    if (from != NULL) {
        c->import_depth++;
        struct grammar_item *import = grammar_resolve_name(c, from, name, NULL);
        c->import_depth--;
        /* An import without `canonical` is still being resolved: the imports form a cycle. */
        if (import != NULL && import->canonical != NULL)
            it->imported_item = import;
    }
    it->canonical = it;
    if (it->imported_item != NULL && slice_equal_nocase(name, it->name))
        it->canonical = it->imported_item->canonical;
    if (it->rule != NULL)
        it->name = it->rule->name;
    return it;
}

bool grammar_rule_defines_item(const struct grammar_item *it, const struct grammar_rule *r)
{
    if (r->is_extension)
        return !r->is_broken && grammar_is_same_name(it->source, r->name, it->name);
    return r == it->rule && it->imported_item == NULL;
}

void grammar_add_referenced_rules(struct grammar_collection *c)
{
    for (struct grammar_item *it = c->items;
         it < c->items + c->item_count && grammar_charge_work(c, it->source->rules.count); it++) {
        for (const struct grammar_rule *r = it->source->rules.items; r != it->source->rules.end;
             r++)
            for (const char *rest =
                     grammar_rule_defines_item(it, r) ? grammar_rule_body(it->source, r) : "";
                 *rest != '\0';) {
                const struct slice name = grammar_next_name(&rest);
                if (name.n > 0)
                    (void)grammar_resolve_name(c, it->source, name,
                                               r->is_extension ? r : it->best_copy);
            }
    }
    for (struct grammar_item *it = c->items; it < c->items + c->item_count; it++)
        for (const struct grammar_item *other = c->items; other < c->items + c->item_count; other++)
            if (other->canonical == other && slice_equal_nocase(other->name, it->name)) {
                it->is_renamed |= other->source < it->source;
                if (other->source == it->source && other < it)
                    it->case_variant_index++;
            }
}

/*
 * Is r a real rule? A formula or a sentence may parse as one, but has no literal and few known rule
 * names.
 */
static bool is_genuine_rule(struct grammar_collection *c, const struct grammar_rule *r)
{
    const char *rest = grammar_rule_body(c->sources, r);
    size_t known = 0, all = 0;
    for (struct slice name; !r->has_literal && (name = grammar_next_name(&rest)).n > 0; all++)
        if (!slice_equal_nocase(name, r->name) && (find_rule(c, c->sources, name, NULL) != NULL ||
                                                   find_core_rule_source(c, name) != NULL))
            known++;
    if (r->prose_value.n > 0) /* a prose value needs a citation: "<host, see [URI]>" */
        (void)rfc_text_line_links(c->sources->text, r->line, &known);
    return r->has_literal || r->has_abnf_syntax || r->is_extension || 3 * known > all;
}

static bool has_word(const struct rfc_text *t, struct slice word)
{
    for (size_t i = 0; i < t->count; i++)
        if (grammar_find_word(t->lines[i].text, word) != NULL)
            return true;
    return false;
}

/*
 * Does the text have a real grammar? Programs, ASN.1 and CDDL have lines that parse as ABNF by
 * chance.
 */
static bool has_grammar(const struct grammar_source *s)
{
    const bool has_cddl = has_word(s->text, SLICE("CDDL"));
    for (const struct grammar_rule *r = s->rules.items; r != s->rules.end; r++)
        if (r->has_abnf_syntax && !r->is_broken && strstr(r->name.p, "::=") == NULL && !has_cddl &&
            (strpbrk(grammar_rule_body(s, r), "/*[%") != NULL ||
             strstr(grammar_rule_body(s, r), "\" \"") != NULL))
            return true;
    return has_word(s->text, SLICE("ABNF")) || has_word(s->text, SLICE("BNF"));
}

void grammar_add_requested_rules(struct grammar_collection *c, const struct rfc_grammar *g)
{
    const struct rfc_text *t = c->sources->text;
    if (g->rule_name != NULL && g->rule_name[0] != '\0') {
        const struct grammar_item *it =
            has_word(t, slice_of(g->rule_name))
                ? grammar_resolve_name(c, c->sources, slice_of(g->rule_name), NULL)
                : NULL;
        bool is_found = it != NULL && (it->rule != NULL || it->imported_item != NULL);
        for (const struct grammar_rule *r = c->sources->rules.items; r != c->sources->rules.end;
             r++)
            is_found |= it != NULL && grammar_rule_defines_item(it, r);
        if (!is_found)
            c->item_count = 0;
    } else if (has_grammar(c->sources)) {
        for (const struct grammar_rule *r = c->sources->rules.items; r != c->sources->rules.end;
             r++)
            if ((g->section == NULL || grammar_rule_in_section(r, g->section)) && !r->is_broken &&
                is_genuine_rule(c, r))
                (void)grammar_resolve_name(c, c->sources, r->name, NULL);
    }
}
