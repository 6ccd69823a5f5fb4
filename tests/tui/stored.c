/*
 * Whole screens, stored in tests/tui/golden/PROGRAM-COLSxROWS. A screen is stored as the rows in
 * which it differs from an earlier one of the file, so that a change of the dashboard shows once:
 *
 *     == marked, from start
 *     5|│ ●*  8587 Algorithm Implementation
 *     7-9|                                     three rows alike
 *     25|cursor in line 5
 *
 * One thread.
 */
#include "../support/test.h"

#include "vt.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ROWS_MAX 101 /* and the line about the cursor */
#define SCREENS_MAX 100
#define FROM ", from "

/* Rows count from 1. NULL: blank. */
struct screen {
    char name[80];
    const char *row[ROWS_MAX + 1];
};

/* A stored file. What it holds in memory is never freed. */
static struct album {
    char path[256];
    struct screen *screens;
    size_t count;
} albums[8];

static const char *row_of(const struct screen *s, int y)
{
    return s == NULL || s->row[y] == NULL ? "" : s->row[y];
}

static const struct screen *find(const struct album *a, const char *name, size_t len)
{
    for (size_t i = 0; i < a->count; i++)
        if (strlen(a->screens[i].name) == len && memcmp(a->screens[i].name, name, len) == 0)
            return &a->screens[i];
    return NULL;
}

static struct screen *add(struct album *a, const char *name, const struct screen *base)
{
    struct screen *s = &a->screens[a->count++];

    assert_true(a->count <= SCREENS_MAX);
    if (base != NULL)
        *s = *base;
    assert_true(snprintf(s->name, sizeof(s->name), "%s", name) < (int)sizeof(s->name));
    return s;
}

static void read_screen(struct album *a, char *line)
{
    char *from = strstr(line, FROM);
    const struct screen *base = NULL;

    if (from != NULL) {
        *from = '\0';
        from += strlen(FROM);
        base = find(a, from, strlen(from));
        assert_non_null(base);
    }
    add(a, line + 3, base);
}

static void load(struct album *a)
{
    FILE *f = fopen(a->path, "r");
    char line[VT_LINE], *text;

    if (f == NULL)
        fail_msg("%s is missing: run the test with UPDATE=1", a->path);
    while (fgets(line, sizeof(line), f) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        if (strncmp(line, "== ", 3) == 0) {
            read_screen(a, line);
            continue;
        }
        long first = strtol(line, &text, 10);
        long last = *text == '-' ? strtol(text + 1, &text, 10) : first;

        assert_true(a->count > 0 && first > 0 && last <= ROWS_MAX && *text == '|');
        text = strdup(text + 1);
        for (long y = first; y <= last; y++)
            a->screens[a->count - 1].row[y] = text;
    }
    fclose(f);
}

static struct album *open_album(const struct vt *v, bool updates)
{
    struct album *a = albums;
    char path[sizeof(a->path)];

    snprintf(path, sizeof(path), "tests/tui/golden/%s-%dx%d",
             program_invocation_short_name + strlen("test_tui_"), v->cols, v->rows);
    while (a->screens != NULL && strcmp(a->path, path) != 0)
        assert_true(++a < albums + sizeof(albums) / sizeof(albums[0]));
    if (a->screens != NULL)
        return a;
    memcpy(a->path, path, sizeof(path));
    a->screens = calloc(SCREENS_MAX, sizeof(*a->screens));
    assert_non_null(a->screens);
    if (updates)
        (void)unlink(path);
    else
        load(a);
    return a;
}

/* ---- the screen as it is --------------------------------------------------------------------- */

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

/*
 * Makes a row of the real program the same each time: the name of this machine becomes HOST, and
 * each digit of an address, time or date a #.
 */
static void mask(char row[VT_LINE])
{
    char copy[VT_LINE], name[68] = " ", *host = NULL;

    if (gethostname(name + 1, sizeof(name) - 3) == 0)
        host = strstr(row, strcat(name, " "));
    if (host != NULL) {
        snprintf(copy, sizeof(copy), "%s", host + strlen(name));
        snprintf(host, (size_t)(row + VT_LINE - host), " HOST %s", copy);
    }
    for (char *at = row; *at != '\0'; at += strspn(at, " ")) {
        char *end = at + strcspn(at, " "), *sign = at;

        do
            sign += 1 + strcspn(sign + 1, ":- ");
        while (sign < end && !(is_digit(sign[-1]) && is_digit(sign[1])));
        for (; at < end; at++)
            if (sign < end && is_digit(*at))
                *at = '#';
    }
}

static void read_row(struct vt *v, int y, char out[VT_LINE])
{
    VTermPos at;

    vterm_state_get_cursorpos(vterm_obtain_state(v->term), &at);
    if (y <= v->rows)
        vt_row(v, y - 1, out);
    else if (v->cursor_hidden)
        snprintf(out, VT_LINE, "no cursor");
    else
        snprintf(out, VT_LINE, "cursor in line %d", at.row + 1);
    if (v->real)
        mask(out);
}

static bool is_stored(struct vt *v, void *arg)
{
    char row[VT_LINE];

    for (int y = 1; y <= v->rows + 1; y++) {
        read_row(v, y, row);
        if (strcmp(row, row_of(arg, y)) != 0)
            return false;
    }
    return true;
}

/* Writes the rows in which two screens differ, unless f is NULL. Returns how many lines it takes. */
static int write_changes(FILE *f, const struct screen *base, const struct screen *s, int rows)
{
    int lines = 0;

    for (int y = 1, last; y <= rows; y = last + 1) {
        last = y;
        if (strcmp(row_of(base, y), row_of(s, y)) == 0)
            continue;
        while (last < rows && strcmp(row_of(s, y), row_of(s, last + 1)) == 0)
            last++;
        lines++;
        if (f != NULL && last > y)
            fprintf(f, "%d-%d|%s\n", y, last, row_of(s, y));
        else if (f != NULL)
            fprintf(f, "%d|%s\n", y, row_of(s, y));
    }
    return lines;
}

static void store(struct vt *v, struct album *a, const char *name)
{
    struct screen *s = add(a, name, NULL);
    const struct screen *base = NULL;
    FILE *f = fopen(a->path, "a");

    assert_non_null(f);
    vt_settle(v, 500);
    for (int y = 1; y <= v->rows + 1; y++) {
        char row[VT_LINE];

        read_row(v, y, row);
        s->row[y] = strdup(row);
    }
    for (const struct screen *other = a->screens; other < s; other++)
        if (write_changes(NULL, other, s, v->rows + 1) < write_changes(NULL, base, s, v->rows + 1))
            base = other;
    fprintf(f, "== %s%s%s\n", name, base == NULL ? "" : FROM, base == NULL ? "" : base->name);
    write_changes(f, base, s, v->rows + 1);
    fclose(f);
}

void vt_wait_stored(struct vt *v, const char *name)
{
    bool updates = getenv("UPDATE") != NULL;
    struct album *a = open_album(v, updates);
    const struct screen *s = find(a, name, strlen(name));

    if (updates && s == NULL) {
        store(v, a, name);
        return;
    }
    if (s == NULL)
        fail_msg("%s has no \"%s\": run the test with UPDATE=1", a->path, name);
    if (vt_comes(v, is_stored, (void *)(uintptr_t)s))
        return;
    for (int y = 1; y <= v->rows + 1; y++) {
        char row[VT_LINE];

        read_row(v, y, row);
        if (strcmp(row, row_of(s, y)) != 0)
            print_message("%3d  is |%s\n  stored |%s\n", y, row, row_of(s, y));
    }
    fail_msg("the screen is not \"%s\" of %s; if it is right, run the test with UPDATE=1", name,
             a->path);
}
