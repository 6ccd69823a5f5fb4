/*
 * Takes the terminal and gives it back: at the end, for a shell or pager, and after a crash. In the
 * thread of tui_run; the crash handler runs in the thread that crashed.
 *
 * curses has a descriptor of its own. It points to the null device unless the screen is shown, so
 * curses can neither disturb a shell nor wait for a terminal that was given up.
 */
#include "p2pdi/ui/widget/terminal.h"

#include "keyboard.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/system/system.h"
#include "p2pdi/ui/widget/keys.h"
#include "terminal_type.h"

#include <errno.h>
#include <fcntl.h>
#include <ncurses.h>
#include <poll.h>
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

#define END_WAIT_S 1 /* the wait for a stalled terminal, after a signal to end the program */
#define RESTORE_TRIES 10
#define RESTORE_PAUSE_MS 20

enum screen_state {
    SCREEN_SHOWN,
    SCREEN_LENT,       /* from terminal_leave until terminal_return */
    SCREEN_BACKGROUND, /* another job has the terminal */
    SCREEN_GIVEN_UP,   /* the terminal has stalled, or the process is about to end; final */
};

struct sequence {
    char bytes[256];
    size_t len;
};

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
    int curses_fd; /* a duplicate of out_fd or of null_fd */
    int null_fd;
    const char *type;
    locale_t locale, locale_before;
    /* For the crash handler; set before it is installed. */
    struct termios before;
    int flags_before;
    struct sequence restore;
    struct sequence renew; /* enters the alternate screen, also if the terminal is in it already */
    struct sequence *saving; /* the sequence to which the callback of tputs appends */
    bool is_ansi;            /* the terminal ignores control sequences that it does not know */
    /* Where terminal_show puts the cursor. */
    bool cursor_shown;
    int cursor_y, cursor_x;
    _Atomic(bool) taken; /* there is a terminal to restore */
    _Atomic(enum screen_state) state;
    _Atomic(bool) ends_soon;
    struct sigaction old[CRASH_SIGNALS];
    /* The saved action; between terminal_leave and terminal_return, SIGTSTP has its default action. */
    struct sigaction on_suspend;
    stack_t stack_before;
} self;

bool terminal_is_in_background(int fd)
{
    const pid_t group = tcgetpgrp(fd);

    /* A job stays in the background when its shell ends and the terminal goes. */
    if (group < 0)
        return self.state == SCREEN_BACKGROUND;
    return group != getpgrp();
}

static void set_state(enum screen_state state)
{
    enum screen_state old = self.state;

    if (old != SCREEN_GIVEN_UP && atomic_compare_exchange_strong(&self.state, &old, state) &&
        state == SCREEN_SHOWN)
        (void)system_replace_fd(self.out_fd, self.curses_fd);
    if (self.state != SCREEN_SHOWN) /* terminal_restore may have run just now */
        (void)system_replace_fd(self.null_fd, self.curses_fd);
}

/* Drops unread output if there is no room. So a stalled terminal is restored once it reads again. */
static void send_restore_bytes(void)
{
    (void)fcntl(self.out_fd, F_SETFL, self.flags_before | O_NONBLOCK);
    for (int i = 0; i < RESTORE_TRIES; i++) {
        if (write(self.out_fd, self.restore.bytes, self.restore.len) == (ssize_t)self.restore.len)
            break;
        (void)tcflush(self.out_fd, TCOFLUSH);
        (void)poll(NULL, 0, RESTORE_PAUSE_MS); /* another thread may be in a write */
    }
    (void)fcntl(self.out_fd, F_SETFL, self.flags_before);
}

void terminal_restore(void)
{
    /* terminal_end uses `state` and `taken` in the opposite order, so one thread sees the other. */
    const enum screen_state old = atomic_exchange(&self.state, SCREEN_GIVEN_UP);

    if (!atomic_load(&self.taken))
        return;
    (void)system_replace_fd(self.null_fd, self.curses_fd);
    if (old == SCREEN_BACKGROUND || terminal_is_in_background(self.out_fd))
        return;
    send_restore_bytes();
    tcsetattr(self.out_fd, TCSANOW, &self.before);
}

/* Runs in the screen's thread, since the others block the signal. So it interrupts a stuck write. */
static void on_alarm(int sig)
{
    const int errnum = errno;

    (void)sig;
    terminal_restore();
    errno = errnum;
}

void terminal_end_soon(void)
{
    struct sigaction sa = {.sa_handler = on_alarm};

    self.ends_soon = true;
    if (!atomic_load(&self.taken))
        return;
    sigemptyset(&sa.sa_mask);
    sigaction(SIGALRM, &sa, NULL);
    alarm(END_WAIT_S);
}

static void on_crash(int sig)
{
    terminal_restore();

    /* The handler from before (the default, or a sanitizer's) ends the process. */
    for (size_t i = 0; i < CRASH_SIGNALS; i++)
        if (crash_signals[i] == sig)
            sigaction(sig, &self.old[i], NULL);
    raise(sig);
}

void terminal_send(const char *bytes)
{
    if (self.is_ansi)
        (void)!write(self.curses_fd, bytes, strlen(bytes));
}

/*
 * curses itself switches the keypad on only when it reads, which is after the first key has come. In
 * the other mode that key has a code that curses does not know.
 */
static void send_modes(void)
{
    keypad(self.input, TRUE);
    terminal_send(PASTE_MARKS_ON);
}

static int save_char(int c)
{
    if (self.saving->len < sizeof(self.saving->bytes))
        self.saving->bytes[self.saving->len++] = (char)c;
    return c;
}

static void save_capability(const char *bytes)
{
    if (terminal_type_has(bytes))
        tputs(bytes, 1, save_char);
}

static void save_sequences(void)
{
    self.restore.len = self.renew.len = 0;
    self.saving = &self.renew;
    save_capability(exit_ca_mode); /* entering twice would lose the shell's cursor */
    save_capability(enter_ca_mode);
    self.saving = &self.restore;
    save_capability(keypad_local);
    save_capability(exit_attribute_mode);
    save_capability(cursor_normal);
    save_capability(exit_ca_mode);
    /* Turns both kinds of mouse reports off. Terminals without them ignore it. */
    if (terminal_type_has(key_mouse))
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
    if (self.ends_soon)
        terminal_end_soon();
}

static void release_crashes(void)
{
    atomic_store(&self.taken, false);
    if (self.ends_soon)
        alarm(0);
    for (size_t i = 0; i < CRASH_SIGNALS; i++)
        sigaction(crash_signals[i], &self.old[i], NULL);
    if ((self.stack_before.ss_flags & SS_DISABLE) != 0)
        sigaltstack(&self.stack_before, NULL);
}

/*
 * If a pager touches the terminal from the background, the system stops its whole job with these
 * signals. They stay blocked after the screen's end, so that `stty tostop` cannot stop the last lines.
 */
static void block_terminal_stops(void)
{
    sigset_t stops;

    sigemptyset(&stops);
    sigaddset(&stops, SIGTTIN);
    sigaddset(&stops, SIGTTOU);
    pthread_sigmask(SIG_BLOCK, &stops, NULL);
}

static void use_locale(void)
{
    /* For this thread alone: functions in other threads keep the C locale. */
    self.locale = terminal_type_new_locale();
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
    const char *no_color = getenv("NO_COLOR");
    bool colours = has_colors() && (no_color == NULL || no_color[0] == '\0');
    /* The console of Linux has letters and lines, but its font ends at 256 or 512 signs. */
    bool console = strcmp(self.type, "linux") == 0;

    cells_start(colours, terminal_has_utf8(), !console);
}

enum di_err terminal_start(int in_fd, int out_fd, char why[DI_WHY_SIZE])
{
    struct sigaction kept[CURSES_SIGNALS];

    if (!terminal_is_usable(in_fd, out_fd, why))
        return DI_INVALID;
    self.in = fdopen(fcntl(in_fd, F_DUPFD_CLOEXEC, 0), "r");
    self.out = fdopen(fcntl(out_fd, F_DUPFD_CLOEXEC, 0), "w");
    self.out_fd = out_fd;
    self.null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (self.in == NULL || self.out == NULL || self.null_fd < 0 ||
        tcgetattr(out_fd, &self.before) != 0)
        goto fail_files;
    self.curses_fd = fileno(self.out);
    self.flags_before = fcntl(out_fd, F_GETFL);
    self.type = terminal_type_load(out_fd);
    if (self.type == NULL)
        goto fail_files;
    self.is_ansi = strncmp(cursor_address, "\033[", 2) == 0;
    save_sequences();
    del_curterm(cur_term);
    set_state(SCREEN_SHOWN);
    catch_crashes();
    use_locale();

    for (size_t i = 0; i < CURSES_SIGNALS; i++)
        sigaction(curses_signals[i], NULL, &kept[i]);
    self.screen = newterm(self.type, self.out, self.in);
    for (size_t i = 0; i < CURSES_SIGNALS; i++)
        sigaction(curses_signals[i], &kept[i], NULL);
    if (self.screen == NULL)
        goto fail_locale;
    self.input = newpad(1, 1);
    if (self.input == NULL)
        goto fail_screen;

    raw(); /* ^C and ^Z come as keys */
    noecho();
    nonl();
    def_prog_mode();
    block_terminal_stops();
    keyboard_start(self.input, self.in);
    leaveok(stdscr, FALSE);
    start_cells();
    curs_set(0);
    /*
     * After newterm, curses 6.4 flushes with each movement of the cursor: dozens of writes a frame.
     * After leaving and coming back it does not.
     */
    terminal_leave();
    terminal_return();
    return DI_OK;

fail_screen:
    endwin();
    delscreen(self.screen);
    self.screen = NULL;
fail_locale:
    drop_locale();
    release_crashes();
fail_files:
    if (self.in != NULL)
        fclose(self.in);
    if (self.out != NULL)
        fclose(self.out);
    if (self.null_fd >= 0)
        close(self.null_fd);
    snprintf(why, DI_WHY_SIZE, "cannot initialise the terminal");
    return DI_INVALID;
}

void terminal_end(void)
{
    if (terminal_is_in_background(self.out_fd))
        terminal_leave();
    terminal_set_mouse(false);
    curs_set(1);
    /* Without an alternate screen, later output continues in the last line. */
    move(LINES - 1, 0);
    clrtoeol();
    refresh();
    terminal_leave();
    release_crashes();
    delwin(self.input);
    delscreen(self.screen);
    fclose(self.in);
    if (self.state != SCREEN_GIVEN_UP) { /* else terminal_restore may still use these descriptors */
        fclose(self.out);
        close(self.null_fd);
    }
    drop_locale();
    self.screen = NULL;
}

void terminal_leave(void)
{
    if (self.state != SCREEN_SHOWN)
        return;
    /* After SIGSTOP, the shell has taken the terminal already. */
    if (terminal_is_in_background(self.out_fd))
        set_state(SCREEN_BACKGROUND);
    terminal_send(PASTE_MARKS_OFF);
    endwin();
    if (self.state == SCREEN_SHOWN)
        set_state(SCREEN_LENT);
    sigaction(SIGTSTP, &(struct sigaction){.sa_handler = SIG_DFL}, &self.on_suspend);
}

void terminal_return(void)
{
    set_state(terminal_is_in_background(self.out_fd) ? SCREEN_BACKGROUND : SCREEN_SHOWN);
    if (self.state != SCREEN_SHOWN)
        return;
    /* Writes first: if another program's write is stuck, no signal ends Linux's wait in tcsetattr. */
    send_modes();
    reset_prog_mode();
    sigaction(SIGTSTP, &self.on_suspend, NULL);
    terminal_fit();
    clearok(curscr, TRUE);
}

bool terminal_is_shown(void)
{
    return self.state == SCREEN_SHOWN && !terminal_is_in_background(self.out_fd);
}

const char *terminal_type(void)
{
    return self.type;
}

void terminal_fit(void)
{
    struct winsize ws;

    if (ioctl(self.out_fd, TIOCGWINSZ, &ws) == 0 && ws.ws_row > 0 && ws.ws_col > 0 &&
        (ws.ws_row != LINES || ws.ws_col != COLS))
        resizeterm(ws.ws_row, ws.ws_col);
}

void terminal_repaint(void)
{
    if (isendwin()) /* the next terminal_show sends everything anyway */
        return;
    (void)!write(self.curses_fd, self.renew.bytes, self.renew.len);
    send_modes();
    keyboard_renew_mouse();
    curs_set(1); /* a new window shows its cursor, and curses sends only changes */
    clearok(curscr, TRUE);
}

struct rect terminal_begin(void)
{
    erase();
    self.cursor_shown = false;
    return (struct rect){0, 0, LINES, COLS};
}

int terminal_width(void)
{
    return COLS;
}

void terminal_ring(void)
{
    beep();
}

void terminal_show(void)
{
    curs_set(self.cursor_shown);
    if (self.cursor_shown)
        move(self.cursor_y, self.cursor_x);
    wnoutrefresh(stdscr);
    doupdate();
}

void terminal_cursor(int y, int x)
{
    self.cursor_shown = true;
    self.cursor_y = DI_MIN(y, LINES - 1);
    self.cursor_x = DI_MIN(x, COLS - 1);
}

void terminal_tell_wait(const char *sentence)
{
    char text[256];

    if (!terminal_is_shown())
        return;
    snprintf(text, sizeof(text), "%s; press Esc to stop", sentence);
    draw_at_bottom(LINES, COLS, STYLE_BUSY, text);
    terminal_show();
}

bool terminal_ends_wait(void)
{
    uint32_t ch = 0;
    int key = 0;

    if (!terminal_is_shown())
        return false;
    do
        key = terminal_key(&ch);
    while (key >= 0 && key != KEY_ESC && key != 'q' && key != KEY_CTRL('c'));
    return key != -1;
}
