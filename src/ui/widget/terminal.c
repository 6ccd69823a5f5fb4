/*
 * Takes over the terminal and restores it: on exit, for a shell or pager, and after a crash. UI
 * thread only, except that the crash handler runs in the thread that crashed.
 *
 * curses has its own descriptor, which points to the null device unless the UI is shown. So curses
 * can neither disturb a shell nor block on an abandoned terminal.
 */
#include "p2pdi/ui/widget/terminal.h"

#include "keyboard.h"
#include "p2pdi/common/base/array.h"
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

/* Bracketed paste, xterm's mode 2004: the terminal sends a marker before and after pasted text. */
#define PASTE_MARKS_ON "\033[?2004h"
#define PASTE_MARKS_OFF "\033[?2004l"

#define WATCHDOG_TIMEOUT_S 1 /* timeout for a stalled terminal after a terminating signal */
#define RESTORE_TRIES 10
#define RESTORE_PAUSE_MS 20

enum terminal_state {
    TERMINAL_SHOWN,
    TERMINAL_SUSPENDED,  /* from terminal_release until terminal_reacquire */
    TERMINAL_BACKGROUND, /* another job has the terminal */
    TERMINAL_ABANDONED,  /* the terminal stalled or the process is exiting; final state */
};

struct control_sequence {
    char bytes[256];
    size_t len;
};

static const int crash_signals[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGQUIT};
#define CRASH_SIGNALS ARRAY_COUNT(crash_signals)

/* curses installs its own handlers for these signals, so ours are restored afterwards. */
static const int curses_signals[] = {SIGINT, SIGTERM, SIGTSTP, SIGWINCH};
#define CURSES_SIGNALS ARRAY_COUNT(curses_signals)

static struct {
    SCREEN *screen;
    WINDOW *input; /* a pad, because reading a key from a window redraws it */
    FILE *in, *out;
    int out_fd;
    int curses_fd; /* a duplicate of out_fd or of null_fd */
    int null_fd;
    const char *type;
    locale_t locale, saved_locale;
    /* Used by the crash handler; set before the handler is installed. */
    struct termios saved_termios;
    int saved_flags;
    struct control_sequence restore_sequence;
    struct control_sequence
        reenter_sequence; /* enters the alternate screen, even if it is already active */
    struct control_sequence *capture_target; /* the sequence that the tputs callback appends to */
    bool is_ansi;                            /* the terminal ignores unknown control sequences */
    /* Where terminal_show_frame puts the cursor. */
    bool cursor_shown;
    int cursor_y, cursor_x;
    _Atomic(bool) needs_restore; /* there is a terminal to restore */
    _Atomic(enum terminal_state) state;
    _Atomic(bool) is_exiting;
    struct sigaction old[CRASH_SIGNALS];
    /* SIGTSTP's action, saved while terminal_release has reset it to the default. */
    struct sigaction saved_sigtstp;
    stack_t saved_stack;
} self;

bool terminal_is_in_background(int fd)
{
    const pid_t group = tcgetpgrp(fd);

    /*
     * If the shell has exited and the terminal is gone, a background job remains in the background.
     */
    if (group < 0)
        return self.state == TERMINAL_BACKGROUND;
    return group != getpgrp();
}

static void set_state(enum terminal_state state)
{
    enum terminal_state old = self.state;

    if (old != TERMINAL_ABANDONED && atomic_compare_exchange_strong(&self.state, &old, state) &&
        state == TERMINAL_SHOWN)
        (void)system_replace_fd(self.out_fd, self.curses_fd);
    if (self.state != TERMINAL_SHOWN) /* recheck: terminal_restore may have raced with us */
        (void)system_replace_fd(self.null_fd, self.curses_fd);
}

/*
 * Sends the restore sequence. If the output queue is full, discards it to make room, so that a
 * stalled terminal is restored once it resumes reading.
 */
static void send_restore_bytes(void)
{
    (void)fcntl(self.out_fd, F_SETFL, self.saved_flags | O_NONBLOCK);
    for (int i = 0; i < RESTORE_TRIES; i++) {
        if (write(self.out_fd, self.restore_sequence.bytes, self.restore_sequence.len) ==
            (ssize_t)self.restore_sequence.len)
            break;
        (void)tcflush(self.out_fd, TCOFLUSH);
        (void)poll(NULL, 0, RESTORE_PAUSE_MS); /* another thread may be in a write */
    }
    (void)fcntl(self.out_fd, F_SETFL, self.saved_flags);
}

void terminal_restore(void)
{
    /*
     * terminal_end accesses `state` and `needs_restore` in the opposite order, so at least one
     * thread sees the other's change.
     */
    const enum terminal_state old = atomic_exchange(&self.state, TERMINAL_ABANDONED);

    if (!atomic_load(&self.needs_restore))
        return;
    (void)system_replace_fd(self.null_fd, self.curses_fd);
    if (old == TERMINAL_BACKGROUND || terminal_is_in_background(self.out_fd))
        return;
    send_restore_bytes();
    tcsetattr(self.out_fd, TCSANOW, &self.saved_termios);
}

/* Runs on the UI thread, since the others block SIGALRM, and so interrupts a blocked write. */
static void on_alarm(int sig)
{
    const int errnum = errno;

    (void)sig;
    terminal_restore();
    errno = errnum;
}

void terminal_arm_watchdog(void)
{
    struct sigaction sa = {.sa_handler = on_alarm};

    self.is_exiting = true;
    if (!atomic_load(&self.needs_restore))
        return;
    sigemptyset(&sa.sa_mask);
    sigaction(SIGALRM, &sa, NULL);
    alarm(WATCHDOG_TIMEOUT_S);
}

static void on_crash(int sig)
{
    terminal_restore();

    /* The previous handler (the default, or a sanitiser's) terminates the process. */
    for (size_t i = 0; i < CRASH_SIGNALS; i++)
        if (crash_signals[i] == sig)
            sigaction(sig, &self.old[i], NULL);
    raise(sig);
}

void terminal_send_control(const char *bytes)
{
    if (self.is_ansi)
        (void)!write(self.curses_fd, bytes, strlen(bytes));
}

/*
 * Enables keypad mode and bracketed paste. curses would enable keypad mode only on its first read,
 * too late for the first key, which would arrive with an unknown code.
 */
static void send_modes(void)
{
    keypad(self.input, TRUE);
    terminal_send_control(PASTE_MARKS_ON);
}

static int capture_char(int c)
{
    if (self.capture_target->len < sizeof(self.capture_target->bytes))
        self.capture_target->bytes[self.capture_target->len++] = (char)c;
    return c;
}

static void capture_capability(const char *bytes)
{
    if (terminal_type_has_capability(bytes))
        tputs(bytes, 1, capture_char);
}

static void capture_restore_sequences(void)
{
    self.restore_sequence.len = self.reenter_sequence.len = 0;
    self.capture_target = &self.reenter_sequence;
    capture_capability(exit_ca_mode); /* exit first: entering twice loses the saved cursor */
    capture_capability(enter_ca_mode);
    self.capture_target = &self.restore_sequence;
    capture_capability(keypad_local);
    capture_capability(exit_attribute_mode);
    capture_capability(cursor_normal);
    capture_capability(exit_ca_mode);
    /* Turn off both kinds of mouse reporting. Terminals without them ignore this. */
    if (terminal_type_has_capability(key_mouse))
        capture_capability("\033[?1006;1000l");
    if (self.is_ansi)
        capture_capability(PASTE_MARKS_OFF);
    capture_char('\r');
    capture_char('\n');
}

static void install_crash_handlers(void)
{
    static char stack[(size_t)32 << 10];
    struct sigaction sa = {.sa_handler = on_crash, .sa_flags = SA_ONSTACK};
    stack_t alternate = {.ss_sp = stack, .ss_size = sizeof(stack)};

    /*
     * The handler needs an alternate stack in case of a stack overflow. Other threads set up their
     * own.
     */
    if (sigaltstack(NULL, &self.saved_stack) == 0 && (self.saved_stack.ss_flags & SS_DISABLE) != 0)
        sigaltstack(&alternate, NULL);
    atomic_store(&self.needs_restore, true);
    sigemptyset(&sa.sa_mask);
    for (size_t i = 0; i < CRASH_SIGNALS; i++)
        sigaction(crash_signals[i], &sa, &self.old[i]);
    if (self.is_exiting)
        terminal_arm_watchdog();
}

static void remove_crash_handlers(void)
{
    atomic_store(&self.needs_restore, false);
    if (self.is_exiting)
        alarm(0);
    for (size_t i = 0; i < CRASH_SIGNALS; i++)
        sigaction(crash_signals[i], &self.old[i], NULL);
    if ((self.saved_stack.ss_flags & SS_DISABLE) != 0)
        sigaltstack(&self.saved_stack, NULL);
}

/*
 * If a pager touches the terminal from the background, the kernel stops its whole job with these
 * signals. They stay blocked after the UI exits, so that `stty tostop` cannot block the final
 * output.
 */
static void block_tty_stop_signals(void)
{
    sigset_t stops;

    sigemptyset(&stops);
    sigaddset(&stops, SIGTTIN);
    sigaddset(&stops, SIGTTOU);
    pthread_sigmask(SIG_BLOCK, &stops, NULL);
}

static void use_locale(void)
{
    /* Change only this thread's locale; other threads keep the C locale. */
    self.locale = terminal_type_new_locale();
    if (self.locale != (locale_t)0)
        self.saved_locale = uselocale(self.locale);
}

static void drop_locale(void)
{
    if (self.locale != (locale_t)0) {
        uselocale(self.saved_locale);
        freelocale(self.locale);
        self.locale = (locale_t)0;
    }
}

static void init_styles_and_glyphs(void)
{
    const char *no_color = getenv("NO_COLOR");
    bool colours = has_colors() && (no_color == NULL || no_color[0] == '\0');
    /* The Linux console has letters and lines, but its font has only 256 or 512 glyphs. */
    bool console = strcmp(self.type, "linux") == 0;

    cells_start(colours, terminal_has_utf8(), !console);
}

static bool read_size(struct winsize *ws)
{
    return ioctl(self.out_fd, TIOCGWINSZ, ws) == 0 && ws->ws_row > 0 && ws->ws_col > 0;
}

/* Makes curses use LINES and COLUMNS, which may be stale, only if the terminal reports no size. */
static void choose_size_source(void)
{
    const bool has_size = read_size(&(struct winsize){0});

    use_env(!has_size);
    use_tioctl(has_size);
}

enum di_err terminal_start(int in_fd, int out_fd, char why[DI_WHY_SIZE])
{
    struct sigaction saved_actions[CURSES_SIGNALS];

    if (!terminal_is_usable(in_fd, out_fd, why))
        return DI_INVALID;
    self.in = fdopen(fcntl(in_fd, F_DUPFD_CLOEXEC, 0), "r");
    self.out = fdopen(fcntl(out_fd, F_DUPFD_CLOEXEC, 0), "w");
    self.out_fd = out_fd;
    self.null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (self.in == NULL || self.out == NULL || self.null_fd < 0 ||
        tcgetattr(out_fd, &self.saved_termios) != 0)
        goto fail_files;
    self.curses_fd = fileno(self.out);
    self.saved_flags = fcntl(out_fd, F_GETFL);
    self.type = terminal_type_load(out_fd);
    if (self.type == NULL)
        goto fail_files;
    self.is_ansi = strncmp(cursor_address, "\033[", 2) == 0;
    capture_restore_sequences();
    del_curterm(cur_term);
    set_state(TERMINAL_SHOWN);
    install_crash_handlers();
    use_locale();
    choose_size_source();

    for (size_t i = 0; i < CURSES_SIGNALS; i++)
        sigaction(curses_signals[i], NULL, &saved_actions[i]);
    self.screen = newterm(self.type, self.out, self.in);
    for (size_t i = 0; i < CURSES_SIGNALS; i++)
        sigaction(curses_signals[i], &saved_actions[i], NULL);
    if (self.screen == NULL)
        goto fail_locale;
    self.input = newpad(1, 1);
    if (self.input == NULL)
        goto fail_screen;

    raw(); /* ^C and ^Z arrive as keys */
    noecho();
    nonl();
    def_prog_mode();
    block_tty_stop_signals();
    keyboard_start(self.input, self.in);
    leaveok(stdscr, FALSE);
    init_styles_and_glyphs();
    curs_set(0);
    /*
     * After newterm, curses 6.4 flushes on every cursor movement, causing dozens of writes per
     * frame. Releasing and reacquiring the terminal stops that.
     */
    terminal_release();
    terminal_reacquire();
    return DI_OK;

fail_screen:
    endwin();
    delscreen(self.screen);
    self.screen = NULL;
fail_locale:
    drop_locale();
    remove_crash_handlers();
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
        terminal_release();
    terminal_set_mouse(false);
    curs_set(1);
    /* Clear the last line: without an alternate screen, later output continues there. */
    move(LINES - 1, 0);
    clrtoeol();
    refresh();
    terminal_release();
    remove_crash_handlers();
    delwin(self.input);
    delscreen(self.screen);
    fclose(self.in);
    if (self.state !=
        TERMINAL_ABANDONED) { /* else terminal_restore may still use these descriptors */
        fclose(self.out);
        close(self.null_fd);
    }
    drop_locale();
    self.screen = NULL;
}

void terminal_release(void)
{
    if (self.state != TERMINAL_SHOWN)
        return;
    /* After SIGSTOP, the shell has taken the terminal already. */
    if (terminal_is_in_background(self.out_fd))
        set_state(TERMINAL_BACKGROUND);
    terminal_send_control(PASTE_MARKS_OFF);
    endwin();
    if (self.state == TERMINAL_SHOWN)
        set_state(TERMINAL_SUSPENDED);
    sigaction(SIGTSTP, &(struct sigaction){.sa_handler = SIG_DFL}, &self.saved_sigtstp);
}

void terminal_reacquire(void)
{
    set_state(terminal_is_in_background(self.out_fd) ? TERMINAL_BACKGROUND : TERMINAL_SHOWN);
    if (self.state != TERMINAL_SHOWN)
        return;
    /*
     * Write before restoring the modes: on Linux, tcsetattr cannot be interrupted while another
     * program's write is blocked.
     */
    send_modes();
    reset_prog_mode();
    sigaction(SIGTSTP, &self.saved_sigtstp, NULL);
    terminal_update_size();
    clearok(curscr, TRUE);
}

bool terminal_is_owned(void)
{
    return self.state == TERMINAL_SHOWN && !terminal_is_in_background(self.out_fd);
}

const char *terminal_type(void)
{
    return self.type;
}

void terminal_update_size(void)
{
    struct winsize ws;

    if (read_size(&ws) && (ws.ws_row != LINES || ws.ws_col != COLS))
        resizeterm(ws.ws_row, ws.ws_col);
}

void terminal_repaint(void)
{
    if (isendwin()) /* the next terminal_show_frame sends everything anyway */
        return;
    (void)!write(self.curses_fd, self.reenter_sequence.bytes, self.reenter_sequence.len);
    send_modes();
    keyboard_reenable_mouse();
    curs_set(1); /* force a resend: a new window shows its cursor */
    clearok(curscr, TRUE);
}

struct rect terminal_begin_frame(void)
{
    erase();
    self.cursor_shown = false;
    return (struct rect){0, 0, LINES, COLS};
}

int terminal_width(void)
{
    return COLS;
}

void terminal_beep(void)
{
    beep();
}

void terminal_show_frame(void)
{
    curs_set(self.cursor_shown);
    if (self.cursor_shown)
        move(self.cursor_y, self.cursor_x);
    wnoutrefresh(stdscr);
    doupdate();
}

void terminal_set_cursor(int y, int x)
{
    self.cursor_shown = true;
    self.cursor_y = DI_MIN(y, LINES - 1);
    self.cursor_x = DI_MIN(x, COLS - 1);
}

void terminal_show_wait_message(const char *message)
{
    char text[256];

    if (!terminal_is_owned())
        return;
    snprintf(text, sizeof(text), "%s; press Esc to stop", message);
    draw_at_bottom(LINES, COLS, STYLE_BUSY, text);
    terminal_show_frame();
}

bool terminal_is_wait_cancelled(void)
{
    uint32_t ch = 0;
    int key = 0;

    if (!terminal_is_owned())
        return false;
    do
        key = terminal_read_key(&ch);
    while (key >= 0 && key != KEY_ESC && key != 'q' && key != KEY_CTRL('c'));
    return key != -1;
}
