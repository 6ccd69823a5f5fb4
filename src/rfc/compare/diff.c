/*
 * Chooses which sections to compare, and orders the items of a diff. Pure.
 *
 * A *pair* has two sides. The old side is a section without its subsections. The later side
 * consists of its successors, plus any of their subsections that do not replace another old
 * section.
 */
#include "diff_impl.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/cite/draft.h"
#include "p2pdi/rfc/cite/location.h"
#include "p2pdi/rfc/compare/change_list.h"
#include "p2pdi/rfc/text/anchor.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WORK_MAX INT64_C(1000000000) /* word comparisons per diff: about two seconds */
#define WORK_PER_BYTE 64 /* work charged per byte of compared text; limits the result to 16 MB */
/*
 * Changed words are marked only if this fraction of the shorter text is unchanged. Otherwise the
 * marks are hard to read.
 */
#define UNCHANGED_SHARE_MIN 0.4

#define FAIL(d, ...) (void)snprintf((d)->out->failure, sizeof((d)->out->failure), __VA_ARGS__)

static void add_note(struct diff *d, const char *sentence)
{
    struct rfc_diff_item *item = diff_add_item(d, RFC_DIFF_NOTE, NULL);

    SET_SUMMARY(item, "%s", sentence);
}

/* ---- the texts ------------------------------------------------------------------------------- */

static void add_text(struct diff *d, struct rfc_text *text)
{
    struct diff_text *t = &d->texts[d->text_count++];

    *t = (struct diff_text){.text = text};
    d->err = diff_find_parts(t);
}

static void drop_last_text(struct diff *d)
{
    struct diff_text *t = &d->texts[--d->text_count];

    if (d->text_count > 0)
        rfc_text_free(t->text);
    free(t->continues_paragraph);
    free(t->parts);
}

/* Reads a later RFC into d->texts. Returns whether the text was added. */
static bool load_later_text(struct diff *d, uint32_t rfc, rfc_read_fn *read, void *arg)
{
    struct rfc_text *text = NULL;

    if (d->err == DI_OK && d->text_count < DIFF_TEXTS_MAX)
        d->err = rfc_findings_load_text(rfc, read, arg, d->texts[0].text->cancel, &text);
    if (text != NULL)
        add_text(d, text);
    return text != NULL;
}

/* Returns the first part after `p` and its subsections. */
static struct diff_part *subtree_end(struct diff_part *p)
{
    struct diff_part *end = p + 1;

    while (end < p->owner->parts_end && end->section->line < p->section->end)
        end++;
    return end;
}

/* ---- a pair ---------------------------------------------------------------------------------- */

struct section_pair {
    struct rfc_diff_item item; /* the diff item that describes this pair */
    struct buf texts[2];       /* the old text and the later text */
    uint64_t heading_hashes[2], drawing_hashes[2];
};

static struct section_pair begin_pair(struct diff *d)
{
    struct section_pair p = {.item.change_type = ""};

    d->pair_id++;
    d->pair_rule_count = 0;
    buf_init(&p.texts[0], SIZE_MAX / 2);
    buf_init(&p.texts[1], SIZE_MAX / 2);
    return p;
}

/*
 * Adds a section to the pair, with those of its subsections before `end` that are not the successor
 * of another old section.
 */
static void add_section_to_pair(struct diff *d, struct section_pair *p, struct diff_part *first,
                                const struct diff_part *end)
{
    const struct rfc_finding location = rfc_finding_make(first->owner->text, first->section, 0, 0);
    const size_t side = first->owner == d->texts ? 0 : 1, len = p->texts[side].len;

    if (side == 0)
        p->item.old_location = location;
    else
        p->item.later_locations[p->item.later_count++] = location;
    p->heading_hashes[side] += first->heading_hash;
    for (struct diff_part *at = first; at < end;) {
        if (at->pair_id == d->pair_id) {
            at++;
        } else if (at > first && at->predecessor_count > 0) {
            at = subtree_end(at);
        } else {
            diff_append_part(&p->texts[side], at, at > first);
            p->drawing_hashes[side] += at->drawings_hash;
            at->pair_id = d->pair_id;
            for (size_t i = 0; i < at->rule_count; i++)
                d->pair_rules[d->pair_rule_count++] = (uint16_t)(at->first_rule + i);
            at++;
        }
    }
    d->work_left -= ((int64_t)(p->texts[side].len - len) + (end - first)) * WORK_PER_BYTE;
}

static void end_pair(struct diff *d, struct section_pair *p)
{
    for (size_t i = 0; i < 2; i++) {
        if (buf_status(&p->texts[i]) != DI_OK)
            d->err = DI_NOMEM;
        buf_fini(&p->texts[i]);
    }
}

/* Sets the item's change type and summary. Returns whether the marked-up text is worth showing. */
static bool classify_change(struct section_pair *p, struct diff_word_counts w)
{
    struct rfc_diff_item *head = &p->item;
    const bool has_same_words =
        w.unchanged_count == w.before_count && w.unchanged_count == w.after_count;
    const size_t shorter = DI_MIN(w.before_count, w.after_count);
    const bool is_similar =
        !w.is_too_long && (double)w.unchanged_count >= UNCHANGED_SHARE_MIN * (double)shorter;

    head->change_type = "changed";
    if (head->later_count == 0) {
        head->change_type = "unknown";
        SET_SUMMARY(head, "no known successor");
    } else if (w.is_too_long) {
        SET_SUMMARY(head, "too long to compare: the limit is %d words on each side",
                    DIFF_WORDS_MAX);
    } else if (has_same_words && p->drawing_hashes[0] != p->drawing_hashes[1]) {
        SET_SUMMARY(head, "diagram alignment only");
        return false;
    } else if (has_same_words && p->heading_hashes[0] != p->heading_hashes[1]) {
        SET_SUMMARY(head, "heading only");
    } else if (has_same_words) {
        head->change_type = "same";
    } else if (w.before_count == 0) {
        SET_SUMMARY(head, "%zu word%s added", w.after_count, w.after_count == 1 ? "" : "s");
    } else if (is_similar) {
        SET_SUMMARY(head, "%zu of %zu words removed, %zu added", w.before_count - w.unchanged_count,
                    w.before_count, w.after_count - w.unchanged_count);
    } else {
        SET_SUMMARY(head, "rewritten");
    }
    return is_similar && head->later_count > 0;
}

static struct rfc_diff_item *add_pair_item(struct diff *d, enum rfc_diff_kind kind,
                                           struct section_pair *p, struct buf *text)
{
    struct rfc_diff_item *item = diff_add_item(d, kind, text);

    p->item.kind = kind;
    p->item.text = item->text;
    *item = p->item;
    return item;
}

static void add_overview_row(struct diff *d, struct section_pair *p)
{
    struct buf counts;
    const size_t len = strlen(p->item.summary);

    buf_init(&counts, sizeof(p->item.summary));
    if (diff_compare_requirements(d, false, &counts))
        (void)snprintf(p->item.summary + len, sizeof(p->item.summary) - len, "%srequirements: %.*s",
                       len > 0 ? "; " : "", (int)counts.len, buf_bytes(&counts));
    (void)add_pair_item(d, RFC_DIFF_ROW, p, NULL);
    buf_fini(&counts);
}

static void add_both_texts(struct diff *d, struct section_pair *p)
{
    if (p->texts[0].len > 0)
        diff_add_item(d, RFC_DIFF_TEXT, &p->texts[0])->old_location = p->item.old_location;
    if (p->texts[1].len > 0) {
        struct rfc_diff_item *item = diff_add_item(d, RFC_DIFF_TEXT, &p->texts[1]);

        memcpy(item->later_locations, p->item.later_locations, sizeof(item->later_locations));
        item->later_count = p->item.later_count;
    }
}

static void add_requirements(struct diff *d)
{
    const size_t note = d->out->count;
    struct buf counts;

    add_note(d, "");
    buf_init(&counts, sizeof(d->dummy_item.summary));
    (void)diff_compare_requirements(d, true, &counts);
    if (d->err == DI_OK && counts.len > 0)
        SET_SUMMARY(&d->out->items[note], "Requirements: %.*s.", (int)counts.len,
                    buf_bytes(&counts));
    else if (d->err == DI_OK)
        d->out->count--;
    buf_fini(&counts);
}

static void compare_pair(struct diff *d, struct section_pair *p, bool is_row)
{
    struct buf marked;

    buf_init(&marked, SIZE_MAX / 2);

    const bool is_marked =
        classify_change(p, diff_words(d, buf_slice(&p->texts[0]), buf_slice(&p->texts[1]),
                                      is_row ? NULL : &marked));

    if (is_row) {
        add_overview_row(d, p);
    } else {
        (void)add_pair_item(d, RFC_DIFF_SECTION, p, is_marked ? &marked : NULL);
        if (!is_marked)
            add_both_texts(d, p);
        add_requirements(d);
    }
    buf_fini(&marked);
    end_pair(d, p);
}

/* ---- the complete diff ----------------------------------------------------------------------- */

static bool can_continue_diff(struct diff *d)
{
    if (d->err == DI_OK && rfc_text_is_cancelled(d->texts[0].text, 0))
        d->err = DI_CANCELLED;
    return d->err == DI_OK && d->work_left > 0;
}

static bool is_table_of_contents(const struct diff_part *p)
{
    return p->section->number[0] == '\0' && p->end_line > p->section->line &&
           p->owner->text->lines[p->end_line - 1].part == RFC_PART_CONTENTS;
}

/* Compares the old sections [first, end). A section is "same" only if its subsections are, too. */
static void compare_sections(struct diff *d, struct diff_part *first, const struct diff_part *end,
                             bool are_rows)
{
    struct diff_part *old = first;

    for (; old < end && can_continue_diff(d); old++) {
        if (are_rows && is_table_of_contents(old))
            continue;
        struct section_pair p = begin_pair(d);

        add_section_to_pair(d, &p, old, old + 1);
        for (size_t i = 0; i < old->successor_count; i++) {
            struct diff_part *later = old->successors[i];
            /*
             * If old sections share a successor, do not compare an empty one with the successor's
             * body.
             */
            const bool skips_text = old->body_hash == 0 && later->has_predecessor_body;

            add_section_to_pair(d, &p, later, skips_text ? later : subtree_end(later));
        }
        old->item_index = d->out->count;
        compare_pair(d, &p, are_rows);
    }
    for (size_t differing = SIZE_MAX; d->err == DI_OK && old > first;) {
        old--;
        if (are_rows && is_table_of_contents(old))
            continue;
        struct rfc_diff_item *head = &d->out->items[old->item_index];

        if (strcmp(head->change_type, "same") != 0) {
            differing = old->section->line;
        } else if (differing < old->section->end) {
            head->change_type = "changed";
            SET_SUMMARY(head, "subsections only");
        }
    }
}

/* Adds a row for each later section without a predecessor. Requirements are not counted twice. */
static void add_new_sections(struct diff *d)
{
    const size_t note = d->out->count;

    add_note(d, "The following sections have no known predecessor. They may contain text from "
                "other sections or RFCs.");
    for (struct diff_text *t = d->texts + 1; t < d->texts + d->text_count; t++)
        for (struct diff_part *at = t->parts; at < t->parts_end && can_continue_diff(d); at++)
            if (at->predecessor_count == 0 && !is_table_of_contents(at)) {
                struct section_pair p = begin_pair(d);

                p.item.change_type = "new";
                add_section_to_pair(d, &p, at, at->pair_id == 0 ? at + 1 : at);
                add_overview_row(d, &p);
                end_pair(d, &p);
            }
    if (d->err == DI_OK && d->out->count == note + 1)
        d->out->count--;
}

/*
 * Adds the authors' list of changes. Returns false if the RFC has no such list with a grade of at
 * least `min_grade`.
 */
static bool add_change_list(struct diff *d, const struct diff_text *t,
                            enum rfc_change_list_match min_grade, bool has_text)
{
    const struct rfc_text *later = t->text;
    struct rfc_change_search best = {.old_rfc = d->texts[0].text->rfc, .own_rfc = later->rfc};
    struct buf text;

    for (size_t i = 0; i < later->section_count; i++)
        rfc_change_list_keep_best(&best, i, later->sections[i].title);
    if (best.grade < min_grade)
        return false;
    buf_init(&text, SIZE_MAX / 2);
    for (struct diff_part *first = &t->parts[best.section_index + 1], *end = subtree_end(first),
                          *p = first;
         p < end && has_text; p++)
        diff_append_part(&text, p, p > first);

    struct rfc_diff_item *item = diff_add_item(d, RFC_DIFF_CHANGES, &text);

    item->later_locations[item->later_count++] =
        rfc_finding_make(later, &later->sections[best.section_index], 0, 0);
    SET_SUMMARY(item, "the authors' own list of changes, which is authoritative");
    return true;
}

/*
 * Adds the authors' lists of changes. If a replacing RFC is itself obsolete, it is loaded only to
 * extract that list.
 */
static void add_change_lists(struct diff *d, const struct rfc_relatives *replacers, bool has_text,
                             rfc_read_fn *read, void *arg)
{
    bool has_any = false;

    for (size_t i = 0; i < replacers->count && read != NULL; i++)
        if (diff_find_later_text(d, replacers->rfcs[i]) == NULL &&
            load_later_text(d, replacers->rfcs[i], read, arg)) {
            if (d->err == DI_OK &&
                add_change_list(d, &d->texts[d->text_count - 1], RFC_CHANGES_FROM_VERSION, true)) {
                struct rfc_diff_item *note = diff_add_item(d, RFC_DIFF_NOTE, NULL);

                SET_SUMMARY(note,
                            "RFC %u is also obsolete. Run a diff on that RFC to see later changes.",
                            replacers->rfcs[i]);
                has_any = true;
            }
            drop_last_text(d);
        }
    for (size_t i = 1; i < d->text_count && d->err == DI_OK; i++) {
        const bool is_direct = rfc_relatives_has(replacers, d->texts[i].text->rfc);

        has_any |= add_change_list(
            d, &d->texts[i], is_direct ? RFC_CHANGES_FROM_VERSION : RFC_CHANGES_POSSIBLE, has_text);
    }
    if (!has_any && has_text)
        add_note(d, "p2pdi did not find a list of changes written by the authors.");
}

static void add_legend(struct diff *d)
{
    struct rfc_diff_item *note = diff_add_item(d, RFC_DIFF_NOTE, NULL);

    SET_SUMMARY(
        note,
        "%s are matched by comparing their text, so some matches may be wrong. A requirement shown "
        "as removed may "
        "still exist with different wording.",
        d->has_explicit_sections ? "Requirements" : "Sections and requirements");
    if (d->old_rule_count == 0 && d->rule_count > 0)
        add_note(d, "The older RFC has no uppercase key words such as MUST, so every requirement "
                    "is counted as added, even if the rule is not new.");
}

/*
 * Returns false if the anchor is not in the text. Sets *out to NULL for "Top" or an empty anchor.
 */
static bool find_section(struct diff *d, const struct rfc_text *t, const char *anchor,
                         const struct rfc_section **out)
{
    *out = rfc_anchor_is_range(t, anchor) ? NULL : rfc_anchor_find(t, anchor);
    if (*out != NULL || anchor[0] == '\0' || slice_equal_nocase(slice_of(anchor), SLICE(DIFF_TOP)))
        return true;
    if (rfc_location_is_section_list(anchor))
        FAIL(d, "'%.48s' is not a single section", anchor);
    else
        FAIL(d, "%s has no section %.48s", rfc_name(t->rfc).text, anchor);
    return false;
}

static void compare_named_sections(struct diff *d, struct diff_part *old, const char *anchor)
{
    const struct rfc_section *other = NULL;

    if (!find_section(d, d->texts[1].text, anchor, &other))
        return;
    add_legend(d);

    struct diff_part *later = diff_part_for_section(&d->texts[1], other);
    struct section_pair p = begin_pair(d);

    add_section_to_pair(d, &p, old, subtree_end(old));
    add_section_to_pair(d, &p, later, subtree_end(later));
    compare_pair(d, &p, false);
}

/*
 * Validates the request. If there is nothing to compare, records a failure or a note and returns
 * false.
 */
static bool check_request(struct diff *d, const struct rfc_diff_request *q,
                          const struct rfc_text *old, const struct rfc_notes *notes)
{
    if (q->anchor[0] == '\0' && q->against_anchor[0] != '\0') {
        FAIL(d, "specify a section of %s as well", rfc_name(old->rfc).text);
    } else if (q->against_rfc == old->rfc && q->against_anchor[0] == '\0') {
        FAIL(d, "cannot compare RFC %u with itself; specify a different RFC or two sections",
             old->rfc);
    } else if (q->against_rfc == 0 && notes->current_replacements.count == 0) {
        struct rfc_diff_item *note = diff_add_item(d, RFC_DIFF_NOTE, NULL);
        const char *hint = "";

        if (notes->updated_by.count > 0)
            hint = " It has been updated by other RFCs, though. View a section to find its "
                   "updates, then specify the two sections to compare.";
        SET_SUMMARY(note, "RFC %u is not %sobsolete, so there is nothing to compare it with.%s",
                    old->rfc, notes->has_index ? "" : "known to be ", hint);
    }
    return d->out->failure[0] == '\0' && d->out->count == 0;
}

enum di_err rfc_diff_make(const struct rfc_diff_request *q, const struct rfc_text *old,
                          const struct rfc_notes *notes, const struct rfc_relatives *replacers,
                          rfc_read_fn *read, void *arg, struct rfc_diff *out)
{
    const struct rfc_relatives named = {{q->against_rfc}, 1};
    const struct rfc_relatives *later = q->against_rfc != 0 ? &named : &notes->current_replacements;
    const bool is_overview = q->anchor[0] == '\0';
    struct rfc_text own = *old;
    struct diff d = {
        .out = out, .work_left = WORK_MAX, .has_explicit_sections = q->against_anchor[0] != '\0'};
    const struct rfc_section *section = NULL;

    if (!find_section(&d, old, q->anchor, &section) || !check_request(&d, q, old, notes))
        return d.err;
    add_text(&d, &own);
    for (size_t i = 0; i < later->count; i++)
        (void)load_later_text(&d, later->rfcs[i], read, arg);
    diff_load_requirements(&d);
    out->is_text_missing = d.text_count == 1;
    if (out->is_text_missing) {
        FAIL(&d, "the text of RFC %u is not available", later->rfcs[0]);
    } else if (d.err == DI_OK && d.has_explicit_sections) {
        compare_named_sections(&d, diff_part_for_section(d.texts, section), q->against_anchor);
    } else if (d.err == DI_OK) {
        struct diff_part *first = diff_part_for_section(d.texts, section);

        diff_find_successors(&d, d.text_count > later->count);
        add_change_lists(&d, replacers, is_overview,
                         is_overview && q->against_rfc == 0 ? read : NULL, arg);
        add_legend(&d);
        compare_sections(&d, first, is_overview ? d.texts->parts_end : subtree_end(first),
                         is_overview);
        if (is_overview)
            add_new_sections(&d);
    }
    if (d.work_left <= 0)
        add_note(&d, "The comparison stops here because the RFCs are too large to compare in full. "
                     "The limits are 16 MB of text, 8000 requirements and one billion word pairs.");
    diff_free_requirements(&d);
    while (d.text_count > 0)
        drop_last_text(&d);
    return d.err;
}
