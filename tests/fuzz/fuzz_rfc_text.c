/*
 * Reads arbitrary bytes as an RFC, and their end as an erratum and an anchor. Lines are clean, and whatever is
 * found lies within the text and in its order.
 */
#include "p2pdi/rfc/extract/requirements.h"
#include "p2pdi/rfc/notes/errata_place.h"
#include "p2pdi/rfc/text/anchor.h"
#include "p2pdi/rfc/text/blocks.h"
#include "p2pdi/rfc/text/phrase.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define CHECK(good) ((good) ? (void)0 : abort())

static void check_clean(const char *s)
{
    char clean[2 * RFC_LINE_SIZE];

    text_sanitise(clean, sizeof(clean), slice_of(s));
    CHECK(strcmp(clean, s) == 0);
}

static void check_lines(const struct rfc_text *t)
{
    for (size_t i = 0; i < t->count; i++) {
        CHECK(strlen(t->lines[i].text) == t->lines[i].len);
        check_clean(t->lines[i].text);
    }
}

static void check_links(const struct rfc_text *t)
{
    for (size_t i = 0; i < t->link_count; i++) {
        const struct rfc_link *l = &t->links[i];

        CHECK(l->line < t->count && l->from < l->to && l->to <= t->lines[l->line].len);
        CHECK(i == 0 || l[-1].line < l->line || (l[-1].line == l->line && l[-1].to <= l->from));
        CHECK(l->target_line < t->count);
    }
}

static void check_blocks(const struct rfc_text *t)
{
    struct rfc_block *blocks;
    size_t count, line = 0, headings = 0;

    if (rfc_blocks_find(t, &blocks, &count) != DI_OK)
        return;
    for (size_t i = 0; i < count; line = blocks[i++].end) {
        CHECK(line <= blocks[i].line && blocks[i].line < blocks[i].end);
        for (; line < blocks[i].line; line++)
            CHECK(t->lines[line].len == 0);
        headings += blocks[i].kind == RFC_BLOCK_HEADING;
    }
    CHECK(line == t->count && headings == t->section_count);
    free(blocks);
}

static void check_anchors(const struct rfc_text *t)
{
    struct rfc_block *blocks = NULL;
    struct rfc_anchors all = {0};
    struct rfc_section found;
    size_t count = 0;

    if (rfc_blocks_find(t, &blocks, &count) == DI_OK &&
        rfc_anchors_list(t, blocks, count, &all) == DI_OK) {
        for (const struct rfc_anchor *a = all.items; a < all.items + all.count; a++) {
            CHECK(a->line < t->count && a->line <= a->end && a->end <= t->count);
            CHECK(a == all.items || a[-1].line <= a->line);
        }
        CHECK(all.count == 0 || rfc_anchor_find_lines(t, all.items[all.count - 1].id, &found));
    }
    free(all.items);
    free(blocks);
}

static void check_requirement(void *arg, const struct rfc_requirement *r)
{
    char clean[4 * RFC_LINE_SIZE];

    (void)arg;
    text_sanitise(clean, sizeof(clean), slice_of(r->text));
    CHECK(strcmp(clean, r->text) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char title[RFC_TITLE_SIZE], end[64] = "";
    struct rfc_erratum erratum = {
        .section = end, .original_text = end, .corrected_text = end, .notes = end};
    struct rfc_notes notes = {.errata = &erratum, .errata_count = 1};
    size_t n = size < sizeof(end) ? size : sizeof(end) - 1;
    struct rfc_erratum_place *place;
    struct rfc_phrase p;
    struct rfc_header_fields head;
    struct rfc_text *t;

    if (rfc_text_new(1, (struct slice){(const char *)data, size}, &t) != DI_OK)
        return 0;
    check_lines(t);
    for (size_t i = 0; i < t->section_count; i++) {
        const struct rfc_section *s = &t->sections[i];

        CHECK(s->line + s->heading_lines <= s->end && s->end <= t->count);
        CHECK(s->number[0] == '\0' || rfc_text_find_section(t, s->number) == s);
        check_clean(s->title);
    }
    for (size_t i = 0; i < t->reference_count && i < 8; i++)
        if (rfc_text_reference_title(t, t->references[i].rfc, title))
            check_clean(title);
    check_links(t);
    check_blocks(t);
    check_anchors(t);
    rfc_text_parse_header(t, &head);
    check_clean(head.authors);
    if (n > 0)
        memcpy(end, data + size - n, n);
    if (rfc_errata_place(t, &erratum, 1, &place) == DI_OK)
        CHECK(place->line <= place->end && place->end <= place->insert_before &&
              place->insert_before <= t->count);
    free(place);
    (void)rfc_anchor_find(t, end);
    if (rfc_phrase_find_hit(t, 0, t->count, slice_of(end), &p))
        CHECK(p.line <= p.last_line && p.last_line < t->count && p.to <= t->lines[p.last_line].len);
    (void)!rfc_requirements_find(t, NULL, &notes, check_requirement, NULL);
    if (rfc_notes_insert(t, &notes, RFC_NOTES_VERIFIED) == DI_OK) {
        check_lines(t);
        check_links(t);
    }
    rfc_text_free(t);
    return 0;
}
