/* Takes over the terminal and restores it, even after a crash; reads keys. UI thread only. */
#ifndef P2PDI_WIDGET_TERMINAL_H
#define P2PDI_WIDGET_TERMINAL_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/ui/widget/cells.h"

#include <stdint.h>

/*
 * Restores the terminal if the process is about to exit while tui_run is running; otherwise does
 * nothing. Later output from the UI is discarded. Safe in any thread or signal handler. Does not
 * wait for a stalled terminal, and leaves the terminal alone in the background.
 */
void terminal_restore(void);
/*
 * Sets an alarm that calls terminal_restore if the UI has not exited within a second. Any thread.
 */
void terminal_arm_watchdog(void);

/*
 * Can tui_run use this terminal? If not, `why` is set to the reason. If so, `why` is empty, or
 * notes that an unknown TERM is treated as xterm. Do not call this while the UI is running.
 */
bool terminal_is_usable(int in_fd, int out_fd, char why[DI_WHY_SIZE]);
/*
 * Should a command that can also print plain text use the full-screen UI? Not with TERM=unknown,
 * since such a terminal may support only plain text. Do not call this while the UI is running.
 */
bool terminal_prefers_full_screen(int in_fd, int out_fd);
/* Does the UI write UTF-8? */
bool terminal_has_utf8(void);
/* Does another job have the terminal, as after `bg`? */
bool terminal_is_in_background(int fd);

/*
 * Takes over the terminal. Sets `why` as terminal_is_usable does. Returns DI_INVALID if it is
 * unusable.
 */
enum di_err terminal_start(int in_fd, int out_fd, char why[DI_WHY_SIZE]);
void terminal_end(void);
/* Release the terminal to a shell or pager, and reacquire it (unless in the background). */
void terminal_release(void);
void terminal_reacquire(void);
/* May the UI draw and read keys? */
bool terminal_is_owned(void);
/* Returns the name of the terminfo entry in use: TERM, or its fallback. */
const char *terminal_type(void);
/* Queries the terminal's size, and resizes curses to match. */
void terminal_update_size(void);
/*
 * Resends the terminal modes, and makes the next terminal_show_frame redraw every cell. A newly
 * attached terminal window needs both.
 */
void terminal_repaint(void);
/* Begins a frame: clears the screen, hides the cursor and returns the size. */
struct rect terminal_begin_frame(void);
void terminal_show_frame(void);
int terminal_width(void);
void terminal_beep(void);
/* Sends a control sequence, but only if this terminal ignores unknown ones. */
void terminal_send_control(const char *bytes);
/* Turns the mouse on or off. Returns whether it is on. */
bool terminal_set_mouse(bool on);
/* Sets the cursor position for the next terminal_show_frame. The last call wins. */
void terminal_set_cursor(int y, int x);

#define KEY_CHARACTER 0x200000
#define KEY_PASTE_BEGIN 0x7000 /* bracketed paste markers; curses stores codes in a short */
#define KEY_PASTE_END 0x7001
#define KEY_MOUSE_PRESS 0x7002
#define KEY_WORD_LEFT 0x7003
#define KEY_WORD_RIGHT 0x7004
#define KEY_WORD_ERASE 0x7005  /* deletes the word before the cursor */
#define KEY_WORD_DELETE 0x7006 /* deletes the word after the cursor */
/*
 * Returns the next key: a curses key code, an ASCII character, or KEY_CHARACTER for any other
 * character. Stores the character in *ch. Returns -1 if no key is pending, or -2 if the terminal is
 * gone.
 */
int terminal_read_key(uint32_t *ch);
/*
 * Like terminal_read_key, for line editing. Terminals send Alt as an Esc prefix, so Esc followed at
 * once by b, f, d, Left, Right, Backspace or Delete is returned as a KEY_WORD_ code.
 */
int terminal_read_editing_key(uint32_t *ch);

/*
 * The escape sequences for each key, regardless of TERM. Each list is NULL-terminated; the table
 * ends with key 0.
 */
struct key_sequences {
    int key;
    const char *sequences[8];
};
extern const struct key_sequences terminal_key_sequences[];

enum { MOUSE_LEFT = 0, MOUSE_WHEEL_UP = 64, MOUSE_WHEEL_DOWN = 65 }; /* xterm button codes */
struct mouse_press {
    int button; /* MOUSE_LEFT, MOUSE_WHEEL_UP or MOUSE_WHEEL_DOWN */
    int y, x;
};
/* Returns the button and the position of the last KEY_MOUSE_PRESS. */
struct mouse_press terminal_mouse_press(void);

/* Shows why a callback of tui_run is blocking. The next redraw removes the message. */
void terminal_show_wait_message(const char *message);
/*
 * Has the user pressed Esc, q or ^C, or is the terminal gone? Blocking callbacks poll this; it
 * discards other keys.
 */
bool terminal_is_wait_cancelled(void);

#endif
