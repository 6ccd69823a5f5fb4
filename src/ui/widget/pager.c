/* See pager.h. The pager reads the text from a file without a name, and keys from the terminal. */
#include "p2pdi/ui/widget/pager.h"

#include "p2pdi/common/base/program.h"
#include "p2pdi/common/system/system.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Returns a file without a name with the text, to be read from its start; NULL: no memory. */
static FILE *text_file(const struct rfc_text *t)
{
    FILE *f = system_scratch_file();

    for (size_t i = 0; f != NULL && i < t->count; i++)
        fprintf(f, "%s\n", t->lines[i].text);
    if (f != NULL && fseek(f, 0, SEEK_SET) == 0 && !ferror(f))
        return f;
    if (f != NULL)
        fclose(f);
    return NULL;
}

/* Is it one command that takes "+LINE"? Another pager might take that for a file. */
static bool takes_line(const char *pager)
{
    struct slice name = {pager, strcspn(pager, " ")};

    for (struct slice rest = name; rest.n > 0;)
        name = slice_split(rest, '/', &rest);
    return strpbrk(pager, "|;&#\n") == NULL &&
           (slice_equal(name, SLICE("less")) || slice_equal(name, SLICE("more")) ||
            slice_equal(name, SLICE("most")));
}

enum di_err pager_run(const struct rfc_text *t, size_t line, bool (*should_stop)(void *arg),
                      void *arg)
{
    const char *pager = getenv("PAGER");
    FILE *text = text_file(t);
    char command[1024];
    pid_t pid;

    if (text == NULL)
        return DI_IO;
    if (pager == NULL || pager[0] == '\0') {
        snprintf(command, sizeof(command), "less +%zu 2>/dev/null || more +%zu", line + 1,
                 line + 1);
        pager = command;
    } else if (takes_line(pager) && (size_t)snprintf(command, sizeof(command), "%s +%zu", pager,
                                                     line + 1) < sizeof(command)) {
        pager = command;
    }

    const char *argv[] = {"/bin/sh", "-c", pager, NULL};
    bool started =
        program_start(argv, &(struct program_setup){.input_fd = fileno(text)}, &pid) == 0;

    fclose(text);
    if (!started)
        return DI_IO;

    const int code = program_wait(pid, should_stop, arg);

    return code >= 0 && code != 127 ? DI_OK : DI_IO;
}
