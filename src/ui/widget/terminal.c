/*
 * Takes the terminal and gives it back: at the end, for a shell or pager, and after a crash. The
 * crash handler runs in the thread that crashed. It uses only write and tcsetattr, with bytes saved
 * before.
 */
#include "p2pdi/ui/widget/terminal.h"

#include "keyboard.h"
#include "p2pdi/common/system/system.h"
#include "p2pdi/ui/widget/keys.h"

#include <fcntl.h>
#include <langinfo.h>
#include <locale.h>
#include <ncurses.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <term.h>
#include <termios.h>
#include <unistd.h>

/* Bracketed paste, xterm's mode 2004: the terminal puts a mark before and behind pasted text. */
#define PASTE_MARKS_ON "\033[?2004h"
#define PASTE_MARKS_OFF "\033[?2004l"

static const int crash_signals[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGQUIT};
#define CRASH_SIGNALS (sizeof(crash_signals) / sizeof(crash_signals[0]))

/* curses installs handlers of its own for these signals. Ours are put back. */
static const int curses_signals[] = {SIGINT, SIGTERM, SIGTSTP, SIGWINCH};
#define CURSES_SIGNALS (sizeof(curses_signals) / sizeof(curses_signals[0]))

static struct {
    SCREEN *screen;
    WINDOW *input; /* a pad, because reading a key from a window redraws it */
    FILE *in, *out;
    int out_fd;
    int curses_fd; /* curses writes here; a duplicate of out_fd */
    int null_fd;   /* and here, once another thread has restored the terminal */
    locale_t locale, locale_before;
    /* For the crash handler; set before it is installed. */
    struct termios before;
    char restore[256];
    size_t restore_len;
    bool is_ansi; /* it ignores modes that it does not know */
    /* Where screen_show puts the cursor. */
    bool cursor_shown;
    int cursor_y, cursor_x;
    _Atomic(bool) taken; /* there is a terminal to restore */
    /* Stays true: the process is about to end. The descriptors used for that stay open. */
    _Atomic(bool) restoring;
    struct sigaction old[CRASH_SIGNALS];
    struct sigaction on_suspend; /* while the terminal is left, SIGTSTP has its default action */
    stack_t stack_before;
} self;

void screen_restore(void)
{
    /* screen_end uses these flags in the opposite order, so at least one thread sees the other. */
    atomic_store(&self.restoring, true);
    if (!atomic_load(&self.taken))
        return;
    /* The screen's thread may be drawing, or taking the terminal back after SIGCONT. */
    (void)system_replace_fd(self.null_fd, self.curses_fd);

    const char *p = self.restore;
    size_t left = self.restore_len;

    while (left > 0) {
        ssize_t n = write(self.out_fd, p, left);

        if (n <= 0)
            break;
        p += n;
        left -= (size_t)n;
    }
    tcsetattr(self.out_fd, TCSANOW, &self.before);
}

static void on_crash(int sig)
{
    screen_restore();

    /* The handler from before (the default, or a sanitizer's) ends the process. */
    for (size_t i = 0; i < CRASH_SIGNALS; i++)
        if (crash_signals[i] == sig)
            sigaction(sig, &self.old[i], NULL);
    raise(sig);
}

void screen_send(const char *bytes)
{
    if (self.is_ansi)
        (void)!write(self.curses_fd, bytes, strlen(bytes));
}

/*
 * curses itself switches the keypad on only when it reads, which is after the first key has come. In
 * the other mode that key has a code that curses does not know.
 */
static void enter_mode(void)
{
    reset_prog_mode();
    sigaction(SIGTSTP, &self.on_suspend, NULL);
    keypad(self.input, TRUE);
    screen_send(PASTE_MARKS_ON);
}

static int save_char(int c)
{
    if (self.restore_len < sizeof(self.restore))
        self.restore[self.restore_len++] = (char)c;
    return c;
}

/* terminfo has NULL or -1 for what the terminal cannot do. */
static bool has(const char *capability)
{
    return capability != NULL && (intptr_t)capability != -1;
}

static void save_capability(const char *bytes)
{
    if (has(bytes))
        tputs(bytes, 1, save_char);
}

static void save_restore_bytes(void)
{
    self.restore_len = 0;
    save_capability(keypad_local);
    save_capability(exit_attribute_mode);
    save_capability(cursor_normal);
    save_capability(exit_ca_mode);
    /* Turns both kinds of mouse reports off. Terminals without them ignore it. */
    if (has(key_mouse))
        save_capability("\033[?1006;1000l");
    if (self.is_ansi)
        save_capability(PASTE_MARKS_OFF);
    save_char('\r');
    save_char('\n');
}

static void catch_crashes(void)
{
    static char stack[(size_t)32 << 10];
    struct sigaction sa = {.sa_handler = on_crash, .sa_flags = SA_ONSTACK};
    stack_t alternate = {.ss_sp = stack, .ss_size = sizeof(stack)};

    /* The handler needs another stack if this one is used up. Other threads bring their own. */
    if (sigaltstack(NULL, &self.stack_before) == 0 &&
        (self.stack_before.ss_flags & SS_DISABLE) != 0)
        sigaltstack(&alternate, NULL);
    atomic_store(&self.taken, true);
    sigemptyset(&sa.sa_mask);
    for (size_t i = 0; i < CRASH_SIGNALS; i++)
        sigaction(crash_signals[i], &sa, &self.old[i]);
}

static void release_crashes(void)
{
    atomic_store(&self.taken, false);
    for (size_t i = 0; i < CRASH_SIGNALS; i++)
        sigaction(crash_signals[i], &self.old[i], NULL);
    if ((self.stack_before.ss_flags & SS_DISABLE) != 0)
        sigaltstack(&self.stack_before, NULL);
}

bool screen_is_usable(int in_fd, int out_fd, char why[DI_WHY_SIZE])
{
    const char *term = getenv("TERM");
    int err;

    if (!isatty(in_fd) || !isatty(out_fd)) {
        snprintf(why, DI_WHY_SIZE, "this is not a terminal");
        return false;
    }
    if (term == NULL || term[0] == '\0') {
        snprintf(why, DI_WHY_SIZE, "TERM is not set; try TERM=xterm");
        return false;
    }
    if (setupterm(term, out_fd, &err) != OK) {
        snprintf(why, DI_WHY_SIZE, "the terminal '%.60s' (TERM) is not known here; try TERM=xterm",
                 term);
        return false;
    }

    bool can = has(cursor_address);

    del_curterm(cur_term);
    if (!can)
        snprintf(why, DI_WHY_SIZE,
                 "the terminal '%.60s' (TERM) cannot move its cursor; try TERM=xterm", term);
    return can;
}

static void use_locale(void)
{
    /* For this thread alone: functions in other threads keep the C locale. */
    self.locale = newlocale(LC_CTYPE_MASK, "", (locale_t)0);
    if (self.locale != (locale_t)0)
        self.locale_before = uselocale(self.locale);
}

static void drop_locale(void)
{
    if (self.locale != (locale_t)0) {
        uselocale(self.locale_before);
        freelocale(self.locale);
        self.locale = (locale_t)0;
    }
}

static void start_cells(void)
{
    const char *no_color = getenv("NO_COLOR"), *term = getenv("TERM");
    bool colours = has_colors() && (no_color == NULL || no_color[0] == '\0');
    bool utf8 = strcmp(nl_langinfo(CODESET), "UTF-8") == 0;
    /* The console of Linux has letters and lines, but its font ends at 256 or 512 signs. */
    bool console = term != NULL && strcmp(term, "linux") == 0;

    cells_start(colours, utf8, !console);
}

enum di_err screen_start(int in_fd, int out_fd, char why[DI_WHY_SIZE])
{
    struct sigaction kept[CURSES_SIGNALS];

    if (!screen_is_usable(in_fd, out_fd, why))
        return DI_INVALID;
    self.in = fdopen(fcntl(in_fd, F_DUPFD_CLOEXEC, 0), "r");
    self.out = fdopen(fcntl(out_fd, F_DUPFD_CLOEXEC, 0), "w");
    self.out_fd = out_fd;
    self.null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (self.in == NULL || self.out == NULL || self.null_fd < 0 ||
        tcgetattr(out_fd, &self.before) != 0)
        goto fail_files;
    self.curses_fd = fileno(self.out);
    use_locale();

    for (size_t i = 0; i < CURSES_SIGNALS; i++)
        sigaction(curses_signals[i], NULL, &kept[i]);
    self.screen = newterm(NULL, self.out, self.in);
    for (size_t i = 0; i < CURSES_SIGNALS; i++)
        sigaction(curses_signals[i], &kept[i], NULL);
    if (self.screen == NULL)
        goto fail_locale;
    self.input = newpad(1, 1);
    if (self.input == NULL)
        goto fail_screen;

    self.is_ansi = strncmp(cursor_address, "\033[", 2) == 0;
    save_restore_bytes();
    catch_crashes();
    raw(); /* ^C and ^Z come as keys */
    noecho();
    nonl();
    keyboard_start(self.input, self.in);
    leaveok(stdscr, FALSE);
    start_cells();
    curs_set(0);
    /*
     * After newterm, curses 6.4 flushes with each movement of the cursor: dozens of writes a frame.
     * After leaving and coming back it does not.
     */
    screen_leave();
    enter_mode();
    return DI_OK;

fail_screen:
    endwin();
    delscreen(self.screen);
    self.screen = NULL;
fail_locale:
    drop_locale();
fail_files:
    if (self.in != NULL)
        fclose(self.in);
    if (self.out != NULL)
        fclose(self.out);
    if (self.null_fd >= 0)
        close(self.null_fd);
    snprintf(why, DI_WHY_SIZE, "the terminal could not be set up");
    return DI_INVALID;
}

void screen_end(void)
{
    screen_set_mouse(false);
    curs_set(1);
    /* A terminal without a second screen goes on writing in the last line. */
    move(LINES - 1, 0);
    clrtoeol();
    refresh();
    screen_leave();
    release_crashes();
    delwin(self.input);
    delscreen(self.screen);
    fclose(self.in);
    if (!atomic_load(&self.restoring)) {
        fclose(self.out);
        close(self.null_fd);
    }
    drop_locale();
    self.screen = NULL;
}

void screen_leave(void)
{
    screen_send(PASTE_MARKS_OFF);
    def_prog_mode();
    endwin();
    sigaction(SIGTSTP, &(struct sigaction){.sa_handler = SIG_DFL}, &self.on_suspend);
}

void screen_return(void)
{
    enter_mode();
    screen_fit();
    screen_repaint();
}

void screen_fit(void)
{
    struct winsize ws;

    if (ioctl(self.out_fd, TIOCGWINSZ, &ws) == 0 && ws.ws_row > 0 && ws.ws_col > 0 &&
        (ws.ws_row != LINES || ws.ws_col != COLS))
        resizeterm(ws.ws_row, ws.ws_col);
}

void screen_repaint(void)
{
    clearok(curscr, TRUE);
}

struct rect screen_begin(void)
{
    erase();
    self.cursor_shown = false;
    return (struct rect){0, 0, LINES, COLS};
}

int screen_width(void)
{
    return COLS;
}

void screen_ring(void)
{
    beep();
}

void screen_show(void)
{
    curs_set(self.cursor_shown);
    if (self.cursor_shown)
        move(self.cursor_y, self.cursor_x);
    wnoutrefresh(stdscr);
    doupdate();
}

void screen_cursor(int y, int x)
{
    self.cursor_shown = true;
    self.cursor_y = y < LINES ? y : LINES - 1;
    self.cursor_x = x < COLS ? x : COLS - 1;
}

void screen_tell_wait(const char *sentence)
{
    char text[256];

    snprintf(text, sizeof(text), "%s; Esc stops", sentence);
    draw_at_bottom(LINES, COLS, STYLE_BUSY, text);
    screen_show();
}

bool screen_ends_wait(void)
{
    uint32_t ch = 0;
    int key = 0;

    do
        key = screen_key(&ch);
    while (key >= 0 && key != KEY_ESC && key != 'q' && key != KEY_CTRL('c'));
    return key != -1;
}
