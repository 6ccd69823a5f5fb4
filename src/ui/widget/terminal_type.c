/*
 * Chooses the terminfo entry and the locale of the terminal. Over ssh, the environment often names
 * entries and locales that exist only on the client. UI thread only.
 */
#include "terminal_type.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/ui/widget/terminal.h"

#include <langinfo.h>
#include <ncurses.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <term.h>
#include <unistd.h>

static const char *getenv_or_empty(const char *name)
{
    const char *value = getenv(name);

    return value != NULL ? value : "";
}

const char *terminal_type_load(int fd)
{
    /* Nearly all terminals are xterm-compatible. contrib/bundle.c supplies xterm-256color. */
    const char *const names[] = {getenv_or_empty("TERM"), "xterm", "xterm-256color"};
    int err = 0;

    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        if (setupterm(names[i], fd, &err) == OK)
            return names[i];
        if (err == 1 || strcmp(names[i], "dumb") == 0) /* err 1: a hardcopy terminal */
            break;
    }
    return NULL;
}

bool terminal_type_has_capability(const char *capability)
{
    return capability != NULL && (intptr_t)capability != -1;
}

bool terminal_is_usable(int in_fd, int out_fd, char why[DI_WHY_SIZE])
{
    const char *term = getenv_or_empty("TERM");

    if (!isatty(in_fd) || !isatty(out_fd)) {
        snprintf(why, DI_WHY_SIZE, "standard input or output is not a terminal");
        return false;
    }
    if (term[0] == '\0') {
        snprintf(why, DI_WHY_SIZE, "TERM is not set; try TERM=xterm");
        return false;
    }
    const char *name = terminal_type_load(out_fd);

    if (name == NULL) {
        snprintf(why, DI_WHY_SIZE, "unknown terminal type '%.60s' in TERM; try TERM=xterm", term);
        return false;
    }
    const bool has_cursor_addressing = terminal_type_has_capability(cursor_address);

    del_curterm(cur_term);
    why[0] = '\0';
    if (!has_cursor_addressing)
        snprintf(why, DI_WHY_SIZE,
                 "terminal type '%.60s' in TERM does not support cursor movement; try TERM=xterm",
                 term);
    else if (strcmp(name, term) != 0)
        snprintf(why, DI_WHY_SIZE, "unknown terminal type TERM=%.60s; using %s instead", term,
                 name);
    return has_cursor_addressing;
}

bool terminal_prefers_full_screen(int in_fd, int out_fd)
{
    char why[DI_WHY_SIZE];

    return strcmp(getenv_or_empty("TERM"), "unknown") != 0 &&
           terminal_is_usable(in_fd, out_fd, why);
}

static bool locale_names_utf8(void)
{
    const char *name = getenv_or_empty("LC_ALL");

    if (name[0] == '\0')
        name = getenv_or_empty("LC_CTYPE");
    if (name[0] == '\0')
        name = getenv_or_empty("LANG");
    return strcasestr(name, "UTF-8") != NULL || strcasestr(name, "utf8") != NULL;
}

locale_t terminal_type_new_locale(void)
{
    static const char *const names[] = {"", "C.UTF-8", "en_US.UTF-8"};

    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        locale_t locale = newlocale(LC_CTYPE_MASK, names[i], (locale_t)0);

        if (locale != (locale_t)0 || !locale_names_utf8())
            return locale;
    }
    return (locale_t)0;
}

bool terminal_has_utf8(void)
{
    locale_t locale = terminal_type_new_locale();

    if (locale == (locale_t)0)
        return false;
    locale_t before = uselocale(locale);
    const bool is_utf8 = strcmp(nl_langinfo(CODESET), "UTF-8") == 0;

    uselocale(before);
    freelocale(locale);
    return is_utf8;
}
