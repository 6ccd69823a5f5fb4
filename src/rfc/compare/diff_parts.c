/* Divides the texts of a diff into parts, and finds the successors of the old ones. Pure. */
#include "diff_impl.h"

#include "p2pdi/rfc/notes/word_diff.h"
#include "p2pdi/rfc/text/scan_helpers.h"
#include "section_match.h"

#include <stdlib.h>
#include <string.h>

#define FNV_PRIME UINT64_C(0x100000001b3)

uint64_t diff_hash(uint64_t hash, struct slice text)
{
    for (size_t i = 0; i < text.n; i++)
        if ((uint8_t)text.p[i] > ' ')
            hash = (hash ^ (uint8_t)text.p[i]) * FNV_PRIME;
    return hash;
}

static void hash_part(struct diff_part *p)
{
    const struct rfc_section *s = p->section;

    for (size_t i = s->line; i < p->end_line; i++) {
        const struct rfc_line *l = &p->owner->text->lines[i];
        const char *at = line_after_indent(l), *body = at;

        if (i == s->line && s->body_offset > 0)
            body = l->text + s->body_offset;
        else if (i < s->line + s->heading_lines)
            body = l->text + l->len;
        if (i == s->line && s->number[0] != '\0') {
            at += scan_word(at, "Appendix ");
            at += scan_word(at, s->number);
            at += strspn(at, ".");
        }
        p->heading_hash =
            diff_hash(p->heading_hash, (struct slice){at, body > at ? (size_t)(body - at) : 0});
        p->body_hash = diff_hash(p->body_hash, slice_of(body));
        /*
         * In boxes and sequence diagrams the position of a "|" matters, so spaces are hashed too.
         */
        if (strchr(body, '|') != strrchr(body, '|') && (*body == '|' || l->text[l->len - 1] == '|'))
            p->drawings_hash += word_diff_hash_word(slice_of(body));
    }
}

enum di_err diff_find_parts(struct diff_text *t)
{
    const struct rfc_text *text = t->text;

    t->parts = t->parts_end = calloc(text->section_count + 1, sizeof(*t->parts));
    if (t->parts == NULL)
        return DI_NOMEM;
    t->top_section = (struct rfc_section){.title = DIFF_TOP};
    for (size_t i = 0; i <= text->section_count; i++) {
        const struct rfc_section *section = i > 0 ? &text->sections[i - 1] : &t->top_section;
        const size_t end = i < text->section_count ? text->sections[i].line : text->count;

        *t->parts_end = (struct diff_part){.owner = t, .section = section, .end_line = end};
        hash_part(t->parts_end++);
    }
    return diff_find_paragraphs(t);
}

struct diff_part *diff_part_for_section(const struct diff_text *t, const struct rfc_section *s)
{
    return s != NULL ? &t->parts[s - t->text->sections + 1] : t->parts;
}

struct diff_text *diff_find_later_text(struct diff *d, uint32_t rfc)
{
    for (size_t i = 1; i < d->text_count; i++)
        if (d->texts[i].text->rfc == rfc)
            return &d->texts[i];
    return NULL;
}

static bool comes_after(const struct diff_part *a, const struct diff_part *b)
{
    if (a->owner != b->owner)
        return a->owner > b->owner;
    return a > b;
}

static void add_successor(struct diff_part *old, struct diff_part *later)
{
    struct diff_part **at = &old->successors[old->successor_count++];

    for (; at > old->successors && comes_after(at[-1], later); at--)
        *at = at[-1];
    *at = later;
    later->predecessor_count++;
    later->is_exact_copy |= old->body_hash != 0 && old->body_hash == later->body_hash;
    later->has_predecessor_body |= old->body_hash != 0;
}

enum match_criterion { TRAIT_NUMBER = 1, TRAIT_HEADING = 2, TRAIT_BODY = 4 };

static bool parts_match(unsigned traits, const struct diff_part *old, const struct diff_part *later)
{
    if ((traits & TRAIT_BODY) != 0 && later->body_hash != old->body_hash)
        return false;
    if ((traits & TRAIT_HEADING) != 0 && later->heading_hash != old->heading_hash)
        return false;
    if ((traits & TRAIT_NUMBER) != 0)
        return strcmp(later->section->number, old->section->number) == 0;
    return later->body_hash != 0;
}

/*
 * Pairs up unpaired old and later parts that are equal in `traits`. Parts without body text are
 * paired only if `traits` includes TRAIT_NUMBER.
 */
static void pair_identical_parts(struct diff *d, unsigned traits)
{
    for (struct diff_part *old = d->texts->parts; old < d->texts->parts_end; old++)
        for (const struct diff_text *t = d->texts + 1; t < d->texts + d->text_count; t++)
            for (struct diff_part *p = t->parts; p < t->parts_end && old->successor_count == 0; p++)
                if (p->predecessor_count == 0 && parts_match(traits, old, p))
                    add_successor(old, p);
}

static void pair_similar_parts(struct diff *d, bool has_all_texts)
{
    struct section_match *m = section_match_new(d->texts[0].text->rfc);
    struct rfc_notes found = {0};
    enum di_err err = m == NULL ? DI_NOMEM : DI_OK;
    bool is_unpaired = false;

    for (size_t i = 0; i < d->text_count && err == DI_OK; i++)
        err = section_match_add(m, d->texts[i].text);
    if (err == DI_OK)
        err = section_match_find(m, has_all_texts, &found);
    section_match_free(m);
    d->err = err == DI_LIMIT ? DI_OK : err;
    for (size_t i = 0; i < found.finding_count; i++) {
        const struct rfc_finding *f = &found.findings[i];
        const struct diff_text *t = diff_find_later_text(d, f->rfc);
        struct diff_part *old = &d->texts->parts[f->old_section + 1];
        struct diff_part *later =
            diff_part_for_section(t, rfc_text_find_section(t->text, f->section));

        if (f->rank == 0)
            is_unpaired = old->successor_count == 0;
        if (is_unpaired && !later->is_exact_copy)
            add_successor(old, later);
    }
    rfc_notes_fini(&found);
}

void diff_find_successors(struct diff *d, bool has_all_texts)
{
    pair_identical_parts(d, TRAIT_NUMBER | TRAIT_HEADING | TRAIT_BODY);
    pair_identical_parts(d, TRAIT_HEADING | TRAIT_BODY);
    pair_similar_parts(d, has_all_texts);
    pair_identical_parts(d, TRAIT_NUMBER | TRAIT_HEADING);
    pair_identical_parts(d, TRAIT_BODY);
}
