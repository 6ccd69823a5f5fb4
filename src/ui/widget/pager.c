/* Runs the user's pager. The pager reads the text from an unnamed file, and keys from the terminal. */
#include "p2pdi/ui/widget/pager.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/program.h"
#include "p2pdi/common/system/system.h"
#include "p2pdi/ui/widget/terminal.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EXIT_TIMEOUT_US (500 * CLOCK_US_PER_MS)

struct pager {
    pid_t pid;
    bool (*should_stop)(void *arg);
    void *arg;
    int64_t kill_deadline_us; /* when to send SIGKILL; 0: not yet asked to exit */
};

/* Returns an unnamed temporary file with the text, rewound to its start; NULL on failure. */
static FILE *write_temp_file(const struct rfc_text *t)
{
    FILE *f = system_scratch_file();

    if (f == NULL)
        return NULL;
    for (size_t i = 0; i < t->count; i++)
        fprintf(f, "%s\n", t->lines[i].text);
    if (fseek(f, 0, SEEK_SET) == 0 && !ferror(f))
        return f;
    fclose(f);
    return NULL;
}

/* Is the pager a single command that understands "+LINE"? Others might take that for a file name. */
static bool accepts_line_argument(const char *pager)
{
    struct slice name = {pager, strcspn(pager, " ")};

    for (struct slice rest = name; rest.n > 0;)
        name = slice_split(rest, '/', &rest);
    return strpbrk(pager, "|;&#\n") == NULL &&
           (slice_equal(name, SLICE("less")) || slice_equal(name, SLICE("more")) ||
            slice_equal(name, SLICE("most")));
}

/*
 * Has the pager been stopped for using the terminal? The stop signal goes to the whole job, and
 * stays pending here because the UI thread blocks it.
 */
static bool is_stopped_by_terminal(void)
{
    sigset_t pending;

    return sigpending(&pending) == 0 &&
           (sigismember(&pending, SIGTTIN) == 1 || sigismember(&pending, SIGTTOU) == 1);
}

/* Monitors the running pager. Returns true if it should exit. */
static bool monitor_pager(void *arg)
{
    struct pager *p = arg;

    /*
     * Resume the pager here: this process never stopped, so `fg` sees a running job and sends no
     * SIGCONT.
     */
    if (is_stopped_by_terminal() && !terminal_is_in_background(STDOUT_FILENO))
        (void)kill(0, SIGCONT);
    if (!p->should_stop(p->arg))
        return false;
    if (p->kill_deadline_us == 0)
        p->kill_deadline_us = clock_mono_us() + EXIT_TIMEOUT_US;
    else if (clock_mono_us() >= p->kill_deadline_us) /* the pager is stuck on the terminal */
        (void)kill(p->pid, SIGKILL);
    return true;
}

enum di_err pager_run(const struct rfc_text *t, size_t line, bool (*should_stop)(void *arg),
                      void *arg)
{
    const char *pager = getenv("PAGER");
    FILE *text = write_temp_file(t);
    char command[1024], term[256];
    struct pager p = {.should_stop = should_stop, .arg = arg};

    if (text == NULL)
        return DI_IO;
    /* Use exec, so that signals reach the pager rather than the shell. */
    if (pager == NULL || pager[0] == '\0') {
        snprintf(command, sizeof(command),
                 "command -v less >/dev/null && exec less +%zu; exec more +%zu", line + 1,
                 line + 1);
        pager = command;
    } else if (accepts_line_argument(pager)) {
        const int len = snprintf(command, sizeof(command), "exec %s +%zu", pager, line + 1);

        if ((size_t)len < sizeof(command))
            pager = command;
    }

    snprintf(term, sizeof(term), "TERM=%s", terminal_type());
    const char *argv[] = {"/usr/bin/env", term, "/bin/sh", "-c", pager, NULL};
    bool started =
        program_start(argv, &(struct program_options){.input_fd = fileno(text)}, &p.pid) == 0;

    fclose(text);
    if (!started)
        return DI_IO;

    const int code = program_wait(p.pid, monitor_pager, &p);

    return code >= 0 && code != 127 ? DI_OK : DI_IO;
}
