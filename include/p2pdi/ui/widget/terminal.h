/* Takes the terminal and gives it back, after a crash too; reads keys. In the thread of tui_run. */
#ifndef P2PDI_WIDGET_TERMINAL_H
#define P2PDI_WIDGET_TERMINAL_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/ui/widget/cells.h"

#include <stdint.h>

/*
 * Restores the terminal before the process ends while tui_run runs. Does nothing otherwise. What
 * the screen writes after that is dropped. Any thread or signal handler may call it. It does not wait
 * for a stalled terminal, and leaves the terminal alone in the background.
 */
void terminal_restore(void);
/* Sets an alarm that calls terminal_restore if the screen has not ended in a second. Any thread. */
void terminal_end_soon(void);

/*
 * Can tui_run use this terminal? If not, `why` gets the reason. If so, `why` is empty, or says that
 * an unknown TERM counts as xterm. Do not call this while the screen runs.
 */
bool terminal_is_usable(int in_fd, int out_fd, char why[DI_WHY_SIZE]);
/*
 * Should a command that can also print plain text use the screen? TERM=unknown says that the terminal
 * may understand nothing else. Do not call this while the screen runs.
 */
bool terminal_is_preferred(int in_fd, int out_fd);
/* Does the screen write UTF-8? */
bool terminal_has_utf8(void);
/* Does another job have the terminal, as after `bg`? */
bool terminal_is_in_background(int fd);

/* Takes the terminal. Fills `why` as terminal_is_usable does. DI_INVALID: the terminal is unusable. */
enum di_err terminal_start(int in_fd, int out_fd, char why[DI_WHY_SIZE]) DI_MUST_CHECK;
void terminal_end(void);
/* Gives the terminal to a shell or a pager, and takes it back unless in the background. */
void terminal_leave(void);
void terminal_return(void);
/* May the screen draw and read keys? */
bool terminal_is_shown(void);
/* Returns the name of the terminal's description: TERM, or what stands in for it. */
const char *terminal_type(void);
/* Asks the terminal for its size. */
void terminal_fit(void);
/*
 * Sends the terminal modes again, and makes the next terminal_show send every cell. A newly attached
 * window needs both.
 */
void terminal_repaint(void);
/* Begins a drawing: blanks the screen, hides the cursor and returns the size. */
struct rect terminal_begin(void);
void terminal_show(void);
int terminal_width(void);
void terminal_ring(void);
/* Sends a control sequence, if this terminal ignores those that it does not know. */
void terminal_send(const char *bytes);
/* Turns the mouse on or off. Returns whether it is on. */
bool terminal_set_mouse(bool on);
/* Shows the cursor there, with the next terminal_show. The last call counts. */
void terminal_cursor(int y, int x);

/*
 * Returns the next key: a code of curses or an ASCII character; KEY_CHARACTER for any other one.
 * *ch gets the character. -1: no key is waiting. -2: the terminal is gone.
 */
#define KEY_CHARACTER 0x200000
#define KEY_PASTE_BEGIN 0x7000 /* the marks around pasted text; curses keeps codes in a short */
#define KEY_PASTE_END 0x7001
#define KEY_MOUSE_PRESS 0x7002
#define KEY_WORD_LEFT 0x7003
#define KEY_WORD_RIGHT 0x7004
#define KEY_WORD_ERASE 0x7005  /* deletes the word before the cursor */
#define KEY_WORD_DELETE 0x7006 /* deletes the word after the cursor */
int terminal_key(uint32_t *ch);
/*
 * Returns the next key while the user edits a line. Terminals send Alt as Esc before the key. So an Esc
 * that arrives together with b, f, d, Left, Right, Backspace or Delete gives one of the KEY_WORD_ codes.
 */
int terminal_line_key(uint32_t *ch);

/* The sequences that mean a key, whatever TERM says. Each list ends with NULL, the table with key 0. */
struct key_forms {
    int key;
    const char *forms[8];
};
extern const struct key_forms screen_key_forms[];

enum { MOUSE_LEFT = 0, MOUSE_WHEEL_UP = 64, MOUSE_WHEEL_DOWN = 65 }; /* xterm's numbers */
struct mouse_press {
    int button; /* MOUSE_LEFT, MOUSE_WHEEL_UP or MOUSE_WHEEL_DOWN */
    int y, x;
};
/* Returns the button and the position of the last KEY_MOUSE_PRESS. */
struct mouse_press terminal_mouse_press(void);

/* Tells the user why a callback of tui_run blocks. The next drawing removes the sentence. */
void terminal_tell_wait(const char *sentence);
/*
 * Has the user pressed Esc, q or ^C, or is the terminal gone? Drops other keys. For blocking
 * callbacks.
 */
bool terminal_ends_wait(void);

#endif
