/*
 * Reads and writes the dashboards' settings. The file is replaced atomically, so that no reader
 * sees a partial file. Any thread.
 */
#include "p2pdi/common/state/dashboard_file.h"

#include "sync.h"

#include "p2pdi/common/base/text_file.h"
#include "p2pdi/common/state/state.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FILE_BYTES_MAX ((size_t)64 << 10)
#define FIRST_LINE "# p2pdi dashboard settings. This file is written automatically.\n"

static bool parse_line(struct slice line, struct slice *name, struct slice *value)
{
    const char *gap = memmem(line.p, line.n, " = ", 3);

    if (gap == NULL || gap == line.p)
        return false;
    *name = (struct slice){line.p, (size_t)(gap - line.p)};
    *value = (struct slice){gap + 3, line.n - name->n - 3};
    return true;
}

bool dashboard_file_next_setting(struct slice *text, struct slice *name, struct slice *value)
{
    while (text->p != NULL && text->n > 0) {
        struct slice rest, line = slice_split(*text, '\n', &rest);
        bool is_setting = line.n > 0 && line.p[0] != '#';

        if (is_setting && !parse_line(line, name, value))
            return false; /* leave *text at the malformed line */
        *text = rest;
        if (is_setting)
            return true;
    }
    return false;
}

/* Is the text complete and well formed? A power cut may have truncated the file. */
static bool is_complete(struct slice text)
{
    struct slice name, value;

    if (text.n == 0 || text.p[text.n - 1] != '\n')
        return false;
    while (dashboard_file_next_setting(&text, &name, &value))
        continue;
    return text.n == 0;
}

static enum di_err settings_path(const char *root, char out[STATE_PATH_SIZE])
{
    int n = snprintf(out, STATE_PATH_SIZE, "%s/screen", root);

    return n < 0 || n >= STATE_PATH_SIZE ? DI_LIMIT : DI_OK;
}

enum di_err dashboard_file_read(const char *root, char **text)
{
    char path[STATE_PATH_SIZE];
    size_t size = 0;
    enum di_err err = settings_path(root, path);

    *text = NULL;
    if (err == DI_OK)
        err = text_file_read_bytes(path, FILE_BYTES_MAX, text, &size);
    if (err == DI_INVALID || err == DI_LIMIT ||
        (err == DI_OK && (strlen(*text) != size || !is_complete(slice_of(*text)))))
        err = DI_CORRUPT;
    if (err != DI_OK) {
        free(*text);
        *text = NULL;
    }
    return err;
}

enum di_err dashboard_file_set(const char *root, const char *name, const char *value)
{
    char path[STATE_PATH_SIZE], temp_path[STATE_PATH_SIZE + 32], *old = NULL;
    struct slice rest, key, set;
    struct buf text;
    enum di_err err = settings_path(root, path);

    if (err != DI_OK)
        return err;
    err = dashboard_file_read(root, &old); /* an unreadable file is replaced */
    rest = slice_of(err == DI_OK ? old : "");
    buf_init(&text, FILE_BYTES_MAX);
    buf_append_str(&text, FIRST_LINE);
    while (dashboard_file_next_setting(&rest, &key, &set))
        if (!slice_equal(key, slice_of(name)))
            buf_printf(&text, "%.*s = %.*s\n", (int)key.n, key.p, (int)set.n, set.p);
    if (value[0] != '\0')
        buf_printf(&text, "%s = %s\n", name, value);
    err = buf_status(&text);
    /* Include the PID, so that concurrent writers use different temporary files. */
    snprintf(temp_path, sizeof(temp_path), "%s.%ld", path, (long)getpid());
    if (err == DI_OK) /* these settings are not worth an fsync */
        err = sync_replace_file(path, temp_path, buf_slice(&text), false);
    buf_fini(&text);
    free(old);
    return err;
}
