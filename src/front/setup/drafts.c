/* See drafts.h. */
#include "p2pdi/front/setup/drafts.h"

#include "p2pdi/common/base/text_file.h"
#include "p2pdi/rfc/cite/draft.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DRAFT_BYTES_MAX ((size_t)16 << 20)

static bool looks_like_file(struct slice path)
{
    const struct slice ending = SLICE(".txt");

    return path.n > 0 && path.n < PATH_MAX && memmem(path.p, path.n, "://", 3) == NULL &&
           (memchr(path.p, '/', path.n) != NULL ||
            (path.n > ending.n &&
             slice_equal_nocase((struct slice){path.p + path.n - ending.n, ending.n}, ending)));
}

/* Returns the length of the path, or 0. A path may have a "#", so the longest one is tried first. */
static size_t find_path(const char *argument)
{
    char path[PATH_MAX];
    struct rfc_place place;

    if (rfc_place_parse(slice_of(argument), &place) == RFC_PLACE_SURE)
        return 0;
    for (size_t n = strlen(argument); n > 0; n--) {
        if ((argument[n] != '\0' && argument[n] != '#') ||
            !looks_like_file((struct slice){argument, n}))
            continue;
        memcpy(path, argument, n);
        path[n] = '\0';
        if (access(path, F_OK) == 0)
            return n;
    }
    return 0;
}

bool drafts_is_file(const char *argument)
{
    return find_path(argument) > 0;
}

enum cli_exit drafts_read(struct events *e, const char *argument, struct rfc_place *out)
{
    const size_t n = find_path(argument);
    char *path = strndup(argument, n), *text = NULL;
    const enum di_err err = path != NULL ? text_file_read(path, DRAFT_BYTES_MAX, &text) : DI_NOMEM;

    *out = (struct rfc_place){0};
    if (err == DI_OK && text[strspn(text, " \t\n")] != '\0') {
        out->rfc = draft_add(path, text);
        (void)text_clean(out->anchor, sizeof(out->anchor),
                         slice_of(argument + n + (argument[n] == '#')));
        return CLI_EXIT_OK;
    }
    free(path);
    free(text);
    return events_fail(e, CLI_EXIT_USAGE, "p2pdi read ./draft-x-04.txt",
                       err == DI_OK        ? "it is empty"
                       : err == DI_INVALID ? "it is no text file"
                       : err == DI_LIMIT   ? "it has more than 16 MiB"
                                           : di_err_text(err),
                       "cannot read %.*s", (int)n, argument);
}

const char *drafts_missing(struct slice argument)
{
    struct slice anchor;

    return looks_like_file(slice_split(argument, '#', &anchor)) ? ", and there is no such file"
                                                                : "";
}
