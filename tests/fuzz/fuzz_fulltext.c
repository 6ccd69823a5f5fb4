/*
 * Indexes a text, searches it, and reads the lines of context. The first line of the input is the
 * query, and the rest is the text. No text makes the index fail, and what a result shows is clean.
 */
#include "p2pdi/lookup/fulltext/fulltext.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define RFC 7
#define PATH_SIZE 512

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must(bool holds)
{
    if (!holds)
        abort();
}

static void check_clean(const char *s)
{
    char clean[RFC_LINE_SIZE];

    must(text_sanitise(clean, sizeof(clean), slice_of(s)) == strlen(s) && strcmp(clean, s) == 0);
}

static void search(struct fulltext *f, struct slice typed)
{
    struct search_hit hit = {.rfc = RFC}, *hits[] = {&hit};
    struct scores scores = {0};
    struct search_query query;

    if (query_parse(typed, &query) != DI_OK)
        return;
    fulltext_scores(f, &query, SCORES_RFCS | SCORES_SPELLINGS, &scores);
    fulltext_locate_sections(f, &query, &scores, hits, 1);
    for (size_t i = 0; i < hit.section_count; i++) {
        check_clean(hit.sections[i].number);
        check_clean(hit.sections[i].title);
        check_clean(hit.sections[i].snippet);
        for (size_t k = 0; k < hit.sections[i].quote_count; k++)
            check_clean(hit.sections[i].quotes[k].text);
    }
    scores_fini(&scores);
}

static void index_and_search(const struct search_context *place, struct slice typed)
{
    struct cards *cards = NULL;
    struct fulltext *f = NULL;

    must(cards_open(place, CARDS_ALL, &cards) == DI_OK && fulltext_open(cards, &f) == DI_OK);
    must(fulltext_update(f, &(struct fulltext_callbacks){0}) == DI_OK && fulltext_is_complete(f));
    search(f, typed);
    must(fulltext_status(f) == DI_OK);
    fulltext_close(f);
    cards_close(cards);
}

static int remove_file(const char *path, const struct stat *st, int kind, struct FTW *where)
{
    (void)st;
    (void)kind;
    (void)where;
    return remove(path);
}

/* Each input gets a library and a state of its own, so that a failure can be repeated. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice text, typed = slice_split((struct slice){(const char *)data, size}, '\n', &text);
    char root[PATH_SIZE / 2], library[PATH_SIZE], state[PATH_SIZE], path[PATH_SIZE];
    const char *tmp = getenv("TMPDIR");

    (void)snprintf(root, sizeof(root), "%s/fuzz-XXXXXX", tmp != NULL ? tmp : "/tmp");
    must(mkdtemp(root) != NULL);
    (void)snprintf(library, sizeof(library), "%s/library", root);
    (void)snprintf(state, sizeof(state), "%s/state", root);
    (void)snprintf(path, sizeof(path), "%s/library/rfc%d.txt", root, RFC);
    must(mkdir(library, 0700) == 0);

    FILE *file = fopen(path, "we");

    must(file != NULL && (text.n == 0 || fwrite(text.p, text.n, 1, file) == 1) &&
         fclose(file) == 0);
    index_and_search(&(struct search_context){.state_dir = state, .library_dir = library}, typed);
    must(nftw(root, remove_file, 8, FTW_DEPTH | FTW_PHYS) == 0);
    return 0;
}
