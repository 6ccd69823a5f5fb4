/*
 * Prints what the module rfc finds in texts, a row with tabs for each thing. bench_texts.py runs it.
 *
 *     tool_texts sections|references|links|blocks|head|requirements|nothing LIBRARY RFC...
 *     tool_texts errata LIBRARY ERRATA.json
 */
#include "p2pdi/rfc/extract/requirements.h"
#include "p2pdi/rfc/notes/errata_place.h"
#include "p2pdi/rfc/text/blocks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define FILE_MAX (64 << 20)

static const char *library;

/* The bytes are valid until the next call with that buffer. p is NULL if there is no such file. */
static struct slice read_file(const char *path, char *buffer)
{
    FILE *f = fopen(path, "re");
    struct slice bytes = {NULL, 0};

    if (f != NULL) {
        bytes = (struct slice){buffer, fread(buffer, 1, FILE_MAX, f)};
        fclose(f);
    }
    return bytes;
}

static struct rfc_text *read_rfc(uint32_t rfc)
{
    static char buffer[FILE_MAX];
    struct rfc_text *t = NULL;
    char path[4096];

    snprintf(path, sizeof(path), "%s/rfc%u.txt", library, rfc);

    struct slice bytes = read_file(path, buffer);

    if (bytes.p != NULL && rfc_text_new(rfc, bytes, &t) != DI_OK)
        abort();
    return t;
}

static void print_sections(const struct rfc_text *t)
{
    for (const struct rfc_section *s = t->sections; s != NULL && s < t->sections + t->section_count;
         s++)
        printf("%u\t%s\t%u\t%d\t%s\n", t->rfc, s->number, t->lines[s->line].source_line,
               rfc_text_find_section(t, s->number) == s, s->title);
}

static void print_references(const struct rfc_text *t)
{
    for (size_t i = 0; i < t->reference_count; i++)
        printf("%u\t%u\t%c\t%s\n", t->rfc, t->references[i].rfc, "uni"[t->references[i].kind],
               t->references[i].label);
}

static void print_links(const struct rfc_text *t)
{
    for (const struct rfc_link *l = t->links; l != NULL && l < t->links + t->link_count; l++)
        printf("%u\t%c\t%u\t%s\t%u\t%.*s\n", t->rfc, "cs"[l->kind], l->rfc, l->section,
               t->lines[l->line].source_line, l->to - l->from, t->lines[l->line].text + l->from);
}

/* Prints each line with the kind of its block and its part. */
static void print_blocks(const struct rfc_text *t)
{
    struct rfc_block *blocks;
    size_t count;

    if (rfc_blocks_find(t, &blocks, &count) != DI_OK)
        abort();
    for (const struct rfc_block *b = blocks; b != NULL && b < blocks + count; b++)
        for (size_t i = b->line; i < b->end; i++)
            printf("%u\t%c%c\t%s\n", t->rfc, (i == b->line ? "SPHA" : "spha")[b->kind],
                   "bhatxcr"[t->lines[i].part], t->lines[i].text);
    free(blocks);
}

static void print_head(const struct rfc_text *t)
{
    struct rfc_header_fields h;

    rfc_text_parse_header(t, &h);
    printf("%u\t%d\t%d\t%s\t%s\t", t->rfc, h.year, h.month, h.category, h.authors);
    for (size_t i = 0; i < h.obsoletes_count; i++)
        printf("%u ", h.obsoletes[i]);
    putchar('\t');
    for (size_t i = 0; i < h.updates_count; i++)
        printf("%u ", h.updates[i]);
    putchar('\n');
}

static void print_requirement(void *arg, const struct rfc_requirement *r)
{
    (void)arg;
    printf("%u\t%s\t%s\t%s\n", r->rfc, r->section == NULL ? "" : r->section->number, r->level,
           r->text);
}

static void print_requirements(const struct rfc_text *t)
{
    if (rfc_requirements_find(t, NULL, &(struct rfc_notes){0}, print_requirement, NULL) != DI_OK)
        abort();
}

static void print_nothing(const struct rfc_text *t)
{
    (void)t;
}

static bool print_erratum(void *ctx, const struct rfc_erratum *e)
{
    struct rfc_text *t = e->state == RFC_ERRATUM_VERIFIED ? read_rfc(e->rfc) : NULL;
    struct rfc_erratum_place *places = NULL;
    enum rfc_placement best = RFC_PLACED_AT_TOP;

    (void)ctx;
    if (t != NULL && rfc_errata_place(t, e, 1, &places) == DI_OK) {
        for (const struct rfc_erratum_place *p = places; p->erratum != NULL; p++)
            if (p->placement > best)
                best = p->placement;
        printf("%u\t%u\t%s\n", e->rfc, e->id, (const char *[]){"top", "section", "text"}[best]);
    }
    free(places);
    rfc_text_free(t);
    return true;
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*print)(const struct rfc_text *t);
    } modes[] = {{"sections", print_sections},
                 {"references", print_references},
                 {"links", print_links},
                 {"blocks", print_blocks},
                 {"head", print_head},
                 {"nothing", print_nothing},
                 {"requirements", print_requirements}};
    static char json[FILE_MAX];

    if (argc < 4)
        return 2;
    library = argv[2];
    if (strcmp(argv[1], "errata") == 0) {
        (void)rfc_errata_read(read_file(argv[3], json), time(NULL), print_erratum, NULL);
        return 0;
    }
    for (size_t m = 0; m < sizeof(modes) / sizeof(modes[0]); m++)
        for (int i = 3; i < argc && strcmp(argv[1], modes[m].name) == 0; i++) {
            struct rfc_text *t = read_rfc((uint32_t)strtoul(argv[i], NULL, 10));

            if (t != NULL)
                modes[m].print(t);
            rfc_text_free(t);
        }
    return 0;
}
