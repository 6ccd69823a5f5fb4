/* The addresses of the pages, and the user's browser. Main thread. */
#include "p2pdi/front/setup/browser.h"

#include "p2pdi/front/console/input.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/program.h"
#include "p2pdi/common/net/group.h"
#include "p2pdi/common/service/gate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#define WORDS_MAX 32
#define BROWSER_WORDS_MAX 16384
#define LOOK_US (20 * CLOCK_US_PER_MS)

bool browser_site(const struct addr *listens, bool for_team, char out[BROWSER_SITE_SIZE])
{
    const bool is_local = gate_web() == GATE_WEB_LOCAL, is_any = addr_is_any(listens);
    char text[ADDR_TEXT_SIZE];
    struct addr at = *listens;

    if (gate_web() == GATE_WEB_OFF || (is_local && !is_any && !addr_is_loopback(listens)))
        return false;
    if (is_any && (is_local || !for_team || !net_own_address(&at)))
        at = addr_ipv4(127, 0, 0, 1, 0);
    at.port = listens->port;
    addr_format(&at, text);
    snprintf(out, BROWSER_SITE_SIZE, "http://%s", text);
    return true;
}

/* Appends the words of a command, each with a NUL. The address stands for "%s", or comes last. */
static void split_command(struct slice command, const char *address, struct buf *out)
{
    bool has_address = false;

    while (command.p != NULL) {
        const struct slice word = slice_split(command, ' ', &command);
        for (size_t i = 0; i < word.n; i++) {
            if (word.p[i] == '%' && i + 1 < word.n && word.p[i + 1] == 's') {
                buf_append_str(out, address);
                has_address = true;
                i++;
            } else {
                buf_append_char(out, word.p[i]);
            }
        }
        if (word.n > 0)
            buf_append_char(out, '\0');
    }
    if (!has_address)
        buf_append(out, address, strlen(address) + 1);
}

static bool is_set(const char *variable)
{
    const char *value = getenv(variable);
    return value != NULL && *value != '\0';
}

/* A browser in a window outlives our Ctrl-C. One in the terminal needs that terminal. */
static bool run(const char *const argv[])
{
    const struct program_setup setup = {.own_session =
                                            is_set("DISPLAY") || is_set("WAYLAND_DISPLAY")};
    pid_t pid = 0, ended = 0;
    int status = 0;

    if (program_start(argv, &setup, &pid) != 0)
        return false;
    while ((ended = waitpid(pid, &status, WNOHANG)) == 0)
        if (input_sleep(LOOK_US) == INPUT_SIGNAL)
            return true;
    return ended == pid && WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

static bool run_command(struct slice command, const char *address)
{
    const char *argv[WORDS_MAX + 1] = {0};
    struct buf words;
    size_t at = 0;

    buf_init(&words, BROWSER_WORDS_MAX);
    split_command(command, address, &words);
    for (size_t i = 0; buf_status(&words) == DI_OK && i < WORDS_MAX && at < words.len; i++) {
        argv[i] = buf_bytes(&words) + at;
        at += strlen(argv[i]) + 1;
    }
    const bool is_shown = argv[0] != NULL && at == words.len && run(argv);
    buf_fini(&words);
    return is_shown;
}

bool browser_show(const char *address)
{
    const char *commands = getenv("BROWSER"); /* between colons, as man(1) takes them */
    struct slice rest = slice_of(commands != NULL ? commands : "");

    while (rest.p != NULL) {
        const struct slice command = slice_trim(slice_split(rest, ':', &rest));
        if (command.n > 0 && run_command(command, address))
            return true;
    }
    return run_command(SLICE("xdg-open"), address);
}
