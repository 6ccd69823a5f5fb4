#include "search_help.h"

#include "../support/test.h"

#include "p2pdi/common/state/state.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

int shelf_setup(void **state)
{
    struct shelf *s = calloc(1, sizeof *s);
    const char *tmp = getenv("TMPDIR");
    assert_non_null(s);
    (void)snprintf(s->root, sizeof s->root, "%s/shelf-XXXXXX", tmp != NULL ? tmp : "/tmp");
    assert_non_null(mkdtemp(s->root));
    (void)snprintf(s->library, sizeof s->library, "%s/rfcs", s->root);
    (void)snprintf(s->state, sizeof s->state, "%s/state", s->root);
    s->place = (struct search_context){.state_dir = s->state, .library_dir = s->library};
    *state = s;
    return mkdir(s->library, 0700);
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *where)
{
    (void)st, (void)type, (void)where;
    return remove(path);
}

int shelf_teardown(void **state)
{
    struct shelf *s = *state;
    int failed = nftw(s->root, remove_one, 8, FTW_DEPTH | FTW_PHYS);
    free(s);
    return failed;
}

void shelf_write(const struct shelf *s, const char *name, const char *text)
{
    char path[400];
    (void)snprintf(path, sizeof path, "%s/%s", s->library, name);
    if (text == NULL) {
        assert_int_equal(remove(path), 0);
        return;
    }
    FILE *f = fopen(path, "w");
    assert_true(f != NULL && fputs(text, f) >= 0 && fclose(f) == 0);
}

void shelf_rfc(const struct shelf *s, unsigned rfc, const char *title, const char *more,
               const char *body)
{
    char name[32], *text = NULL;
    (void)snprintf(name, sizeof name, "rfc%u.txt", rfc);
    assert_true(asprintf(&text,
                         "Network Working Group                                        A. Bird\n"
                         "Request for Comments: %-8u                                  Loft\n"
                         "Category: Informational                                    June 2001\n"
                         "%s\n\n\n                    %s\n\nAbstract\n\n   A memo.\n\n%s",
                         rfc, more, title, body) > 0);
    shelf_write(s, name, text);
    free(text);
}

void shelf_damage(const struct shelf *s, const char *name, long from)
{
    char dir[STATE_PATH_SIZE], path[STATE_PATH_SIZE + 32];
    struct stat st;
    assert_int_equal(state_library_directory(s->state, s->library, dir), DI_OK);
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    assert_int_equal(stat(path, &st), 0);
    FILE *f = fopen(path, "r+");
    assert_true(f != NULL && fseek(f, from, SEEK_SET) == 0);
    for (long at = from; at < st.st_size; at++)
        (void)fputc('x', f);
    assert_int_equal(fclose(f), 0);
}

void assert_numbers(struct number_set *set, const char *expected)
{
    struct buf text;
    buf_init(&text, 1000);
    number_set_format(set, &text);
    buf_append_char(&text, '\0');
    assert_string_equal(buf_bytes(&text), expected);
    buf_fini(&text);
    number_set_fini(set);
}
