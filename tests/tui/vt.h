/* A terminal for tests: libvterm reads a real pseudo-terminal, on which a child draws its screen.
 */
#ifndef TESTS_TUI_VT_H
#define TESTS_TUI_VT_H

#include "model.h"

#include <stddef.h>
#include <sys/types.h>
#include <termios.h>
#include <vterm.h>

#define VT_LINE 2048

struct vt {
    int master, slave, wake;
    pid_t child;
    int status; /* of the child, once it ended */
    bool ended;
    bool real;              /* the program, not the model */
    bool has_stopped_clock; /* the screen cannot change merely because time passes */
    int rows, cols;
    uint16_t port; /* where the program listens, if the test knows; vt_stop reserves it */
    VTerm *term;
    VTermScreen *screen;
    struct model_shared *shared;
    size_t bytes;          /* that the child wrote */
    size_t bells;          /* how often it rang */
    struct termios before; /* of the terminal, before the child */
    bool alternate, cursor_hidden;
};

/* Opens a pseudo-terminal and returns its master. Skips the test if there is none. */
int vt_terminal(int rows, int cols, int *slave);
/* Starts a screen in a child. term: its TERM; locale: its LC_ALL; extra: "NAME=value" or NULL. */
void vt_start(struct vt *v, enum model_scene scene, int rows, int cols, const char *term,
              const char *locale, const char *extra);
/* The same in an ordinary terminal. Waits until the screen is drawn. */
void vt_open(struct vt *v, enum model_scene scene, int rows, int cols, const char *extra);
/* Starts any program instead. argv as for execv. */
void vt_start_program(struct vt *v, const char *const argv[], int rows, int cols, const char *term);
void vt_stop(struct vt *v);
/* Sends SIGSTOP, and waits for all threads. On a busy machine they go on answering for a moment. */
void vt_freeze(const struct vt *v);

/* Keys as xterm sends them. */
#define UP "\033OA"
#define DOWN "\033OB"
#define RIGHT "\033OC"
#define LEFT "\033OD"
#define SHIFT_UP "\033[1;2A"
#define SHIFT_DOWN "\033[1;2B"
#define HOME "\033OH"
#define END "\033OF"
#define PAGE_UP "\033[5~"
#define PAGE_DOWN "\033[6~"
#define SHIFT_TAB "\033[Z"
#define ESC "\033"
#define ENTER "\r"
#define BACKSPACE "\177"
/* The mouse: a press and a release, the wheel. Column and row count from 1. */
#define CLICK(x, y) "\033[<0;" #x ";" #y "M\033[<0;" #x ";" #y "m"
#define WHEEL_UP "\033[<64;5;15M"
#define WHEEL_DOWN "\033[<65;5;15M"

void vt_send(struct vt *v, const char *keys);
/* Sends just these bytes. */
void vt_write(struct vt *v, const char *keys, size_t len);
void vt_resize(struct vt *v, int rows, int cols);
/* Shows another scene. */
void vt_scene(struct vt *v, enum model_scene scene);
void vt_tick(struct vt *v, int64_t us);
/* Reads what the child wrote, waiting for at most ms. false: nothing came. */
bool vt_read(struct vt *v, int ms);

/* Writes a row as UTF-8 without the blanks at its end. */
void vt_row(struct vt *v, int row, char out[VT_LINE]);
/* Finds the row with a text; -1: there is none. */
int vt_find(struct vt *v, const char *text);
/*
 * Writes the cell of a table's row, without the spaces around it, from the column with this
 * heading. false: the pane shows no such heading above that row.
 */
bool vt_table_cell(struct vt *v, int row, const char *heading, char out[VT_LINE]);
/* Waits until a row that contains `in_row` has exactly this text in the column with this heading. */
void vt_wait_cell(struct vt *v, const char *in_row, const char *heading, const char *text);
/* Checks something about the screen as it is. If that is false, prints the screen and fails the test. */
#define vt_assert(v, condition) vt_check(v, condition, #condition)
void vt_check(struct vt *v, bool is_true, const char *condition);
/* Wait until the text is (not) on the screen. After a minute they print it and fail the test. */
void vt_wait(struct vt *v, const char *text);
void vt_wait_gone(struct vt *v, const char *text);
/*
 * Reads for up to a minute, until condition(arg) holds. false: it never did. Gives up sooner if the
 * child's clock is stopped, and the child has neither drawn nor worked for ten seconds.
 */
bool vt_comes(struct vt *v, bool (*condition)(struct vt *v, void *arg), void *arg);
/* Waits for it, or prints the screen and fails the test. */
void vt_wait_for(struct vt *v, const char *what, bool (*condition)(struct vt *v, void *arg),
                 void *arg);
/* Waits until the child has ended. Returns its status, as waitpid does. */
int vt_wait_end(struct vt *v);
/* Waits for a text in reverse: the selected row. */
void vt_wait_reversed(struct vt *v, const char *text);
VTermScreenCell vt_cell(struct vt *v, int row, int col);
void vt_print(struct vt *v);
/* Reads until nothing has come for ms, and the child rests. */
void vt_settle(struct vt *v, int ms);
/*
 * Waits until the whole screen is the one that tests/tui/golden has under that name, for this size
 * and test program (see stored.c). With UPDATE in the environment it is stored anew.
 */
void vt_wait_stored(struct vt *v, const char *name);

/* ---- plays: keys, and what they do ----------------------------------------------------------- */

enum vt_then {
    SHOWS,   /* the text is on the screen */
    HIDES,   /* the text is not on the screen */
    SELECTS, /* the text is in reverse, as the selected row is */
    RUNS,    /* the screen was given that command */
    DRAWS    /* the whole screen is the stored one of that name */
};

/* What may happen before the keys of a step, instead of its action. */
#define FETCH_IS(fetch) (1000 + (fetch)) /* an enum model_fetch */
#define SCENE_IS(scene) (2000 + (scene))
#define SECONDS_LATER(n) (3000 + (n))

struct vt_step {
    int action;       /* the first key's enum key_action, if the test counts them */
    const char *keys; /* NULL: none */
    enum vt_then then;
    const char *text; /* waits for it; NULL: does not wait */
};

/* Carries out the steps up to a zeroed one. */
void vt_play(struct vt *v, const struct vt_step *steps);

struct vt_play {
    const char *name;
    const struct vt_step *steps;
    enum model_scene scene;
    int rows, cols; /* 0: at each of vt_sizes */
    const char *extra;
};
#define PLAY(steps, scene, rows, cols) {#steps, steps, scene, rows, cols, NULL}
#define PLAY_AT_EACH_SIZE(steps, scene) {#steps, steps, scene, 0, 0, NULL}

/* The sizes at which whole screens are compared: rows and columns. */
extern const int vt_sizes[3][2];
/* Adds a test for each play. */
void vt_add_plays(const struct vt_play *plays, size_t count);

#endif
