/* Builds the URL of the web pages, and starts the user's browser. Main thread. */
#include "p2pdi/front/setup/browser.h"

#include "p2pdi/front/console/input.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/program.h"
#include "p2pdi/common/net/multicast.h"
#include "p2pdi/common/service/gate.h"
#include "p2pdi/common/system/host.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#define ARGS_MAX 32
#define BROWSER_COMMAND_MAX 16384
#define POLL_INTERVAL_US (20 * CLOCK_US_PER_MS)

bool browser_base_url(const struct addr *listen_addr, bool for_team,
                      char out[BROWSER_BASE_URL_SIZE])
{
    const bool is_local = gate_web_access() == GATE_WEB_LOCAL, is_any = addr_is_any(listen_addr);
    char text[ADDR_TEXT_SIZE];
    struct addr at = *listen_addr;

    if (gate_web_access() == GATE_WEB_OFF ||
        (is_local && !is_any && !addr_is_loopback(listen_addr)))
        return false;
    if (is_any && (is_local || !for_team || !net_own_address(&at)))
        at = addr_ipv4(127, 0, 0, 1, 0);
    at.port = listen_addr->port;
    addr_format(&at, text);
    snprintf(out, BROWSER_BASE_URL_SIZE, "http://%s", text);
    return true;
}

/*
 * Returns the length of the path of an existing file at the start of the text, or 0. The path may
 * contain spaces.
 */
static size_t leading_path_length(const char *text)
{
    char path[PATH_MAX];
    struct stat st;

    for (size_t n = strcspn(text, ":"); memchr(text, '/', n) != NULL; n--)
        if (strchr(" :", text[n]) != NULL &&
            snprintf(path, sizeof(path), "%.*s", (int)n, text) < (int)sizeof(path) &&
            stat(path, &st) == 0 && S_ISREG(st.st_mode))
            return n;
    return 0;
}

/*
 * Splits the first of the colon-separated commands into NUL-terminated words, and returns the end
 * of that command. Quotes or a backslash escape a space or colon. The address replaces "%s", or
 * else becomes the last word.
 */
static const char *split_command(const char *p, const char *address, struct buf *out)
{
    const size_t path_len = leading_path_length(p);
    bool has_address = false, is_in_word = path_len > 0;
    char quote = '\0';

    buf_append(out, p, path_len);
    for (p += path_len; *p != '\0' && (*p != ':' || quote != '\0'); p++) {
        const bool is_gap = quote == '\0' && (*p == ' ' || *p == '\t');

        if (is_gap) {
            if (is_in_word)
                buf_append_char(out, '\0');
        } else if (*p == quote) {
            quote = '\0';
        } else if (quote == '\0' && (*p == '"' || *p == '\'') && strchr(p + 1, *p) != NULL) {
            quote = *p;
        } else if (*p == '\\' && quote != '\'' && strspn(p + 1, " :\"'") > 0) {
            buf_append_char(out, *++p);
        } else if (*p == '%' && p[1] == 's') {
            buf_append_str(out, address);
            has_address = true;
            p++;
        } else {
            buf_append_char(out, *p);
        }
        is_in_word = !is_gap;
    }
    if (is_in_word)
        buf_append_char(out, '\0');
    if (!has_address)
        buf_append(out, address, strlen(address) + 1);
    return p;
}

static bool is_env_set(const char *variable)
{
    const char *value = getenv(variable);
    return value != NULL && *value != '\0';
}

/*
 * Runs a browser and waits for it. A graphical browser gets its own session, so that it survives
 * Ctrl-C. A text browser stays in our session, because it needs the terminal.
 */
static bool run_browser(const char *const argv[])
{
    const struct program_options setup = {.has_own_session = is_env_set("DISPLAY") ||
                                                             is_env_set("WAYLAND_DISPLAY")};
    pid_t pid = 0, ended = 0;
    int status = 0;

    if (program_start(argv, &setup, &pid) != 0)
        return false;
    while ((ended = waitpid(pid, &status, WNOHANG)) == 0)
        if (input_sleep(POLL_INTERVAL_US) == INPUT_SIGNAL)
            return true;
    return ended == pid && WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

/* Runs the first command, and advances *commands past it. */
static bool run_command(const char **commands, const char *address)
{
    const char *argv[ARGS_MAX + 1] = {0};
    struct buf words;
    size_t at = 0;

    buf_init(&words, BROWSER_COMMAND_MAX);
    *commands = split_command(*commands, address, &words);
    for (size_t i = 0; buf_status(&words) == DI_OK && i < ARGS_MAX && at < words.len; i++) {
        argv[i] = buf_bytes(&words) + at;
        at += strlen(argv[i]) + 1;
    }
    const bool is_shown = argv[0] != NULL && at == words.len && run_browser(argv);
    buf_fini(&words);
    return is_shown;
}

/* Tries each command of a colon-separated list, as man(1) does with $BROWSER. */
static bool try_commands(const char *commands, const char *address)
{
    if (commands == NULL)
        return false;
    for (;;) {
        commands += strspn(commands, ": \t");
        if (*commands == '\0')
            return false;
        if (run_command(&commands, address))
            return true;
    }
}

/*
 * wslview and rundll32.exe are fallbacks for WSL, where explorer.exe cannot open a URL with a query
 * string.
 */
bool browser_open(const char *address)
{
    return try_commands(getenv("BROWSER"), address) ||
           try_commands(HOST_OPENER ":wslview:rundll32.exe url.dll,FileProtocolHandler", address);
}
