/* See vt.h. One thread. */
#include "../support/test.h"

#include "../support/reserved_port.h"
#include "vt.h"

#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/text_file.h"

#define PATIENCE_US (60 * CLOCK_US_PER_S)
#define STANDSTILL_US (10 * CLOCK_US_PER_S)

static int on_property(VTermProp prop, VTermValue *value, void *user)
{
    struct vt *v = user;

    if (prop == VTERM_PROP_ALTSCREEN)
        v->alternate = value->boolean;
    if (prop == VTERM_PROP_CURSORVISIBLE)
        v->cursor_hidden = !value->boolean;
    return 1;
}

static int on_bell(void *user)
{
    ((struct vt *)user)->bells++;
    return 1;
}

static const VTermScreenCallbacks callbacks = {.settermprop = on_property, .bell = on_bell};

int vt_terminal(int rows, int cols, int *slave)
{
    struct winsize size = {.ws_row = (unsigned short)rows, .ws_col = (unsigned short)cols};
    int master = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);

    if (master < 0) {
        print_message("no pseudo-terminal is to be had: mount devpts on /dev/pts\n");
        skip();
    }
    assert_int_equal(grantpt(master), 0);
    assert_int_equal(unlockpt(master), 0);
    *slave = open(ptsname(master), O_RDWR | O_NOCTTY | O_CLOEXEC);
    assert_true(*slave >= 0);
    assert_int_equal(ioctl(master, TIOCSWINSZ, &size), 0);
    return master;
}

static void open_terminal(struct vt *v, int rows, int cols)
{
    *v = (struct vt){.rows = rows, .cols = cols};
    v->master = vt_terminal(rows, cols, &v->slave);
    assert_int_equal(tcgetattr(v->slave, &v->before), 0);
    v->term = vterm_new(rows, cols);
    vterm_set_utf8(v->term, 1);
    v->screen = vterm_obtain_screen(v->term);
    vterm_screen_enable_altscreen(v->screen, 1);
    vterm_screen_set_callbacks(v->screen, &callbacks, v);
    vterm_screen_reset(v->screen, 1);
    v->wake = eventfd(0, EFD_NONBLOCK);
    v->shared =
        mmap(NULL, sizeof(*v->shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(v->shared != MAP_FAILED);
}

/* In the child: makes the terminal that of its session. */
static void become_foreground(struct vt *v)
{
    static const int caught[] = {SIGSEGV, SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGINT, SIGQUIT};

    /* cmocka and sanitizers have handlers of their own. A background job ignores the last two. */
    for (size_t i = 0; i < sizeof(caught) / sizeof(caught[0]); i++)
        signal(caught[i], SIG_DFL);
    signal(SIGHUP, SIG_IGN);
    close(v->master);
    prctl(PR_SET_PDEATHSIG, SIGKILL); /* if the test fails */
    setsid();
    ioctl(v->slave, TIOCSCTTY, 0);
    dup2(v->slave, STDIN_FILENO);
    dup2(v->slave, STDOUT_FILENO);
}

void vt_start(struct vt *v, enum model_scene scene, int rows, int cols, const char *term,
              const char *locale, const char *extra)
{
    char why[256] = "";

    open_terminal(v, rows, cols);
    v->has_stopped_clock = true;
    atomic_store(&v->shared->now_us, MODEL_NOW_US);
    atomic_store(&v->shared->scene, (int)scene);
    fflush(NULL); /* otherwise the child's exit writes it again */
    v->child = fork();
    assert_true(v->child >= 0);
    if (v->child > 0)
        return;

    become_foreground(v);
    setenv("TERM", term, 1);
    setenv("LC_ALL", locale, 1);
    setenv("TZ", "UTC", 1);
    unsetenv("NO_COLOR");
    unsetenv("LINES");
    unsetenv("COLUMNS");
    if (extra != NULL)
        putenv(strdup(extra));

    enum di_err err = model_run(v->shared, scene, v->wake, why);

    if (err != DI_OK) {
        fprintf(stdout, "%s\n", why);
        fflush(stdout);
    }
    exit((int)err); /* not _exit: leaks are looked for, and coverage kept */
}

static bool is_drawn(struct vt *v, void *arg)
{
    char row[VT_LINE];

    (void)arg;
    vt_row(v, 0, row);
    return v->alternate && row[0] != '\0';
}

void vt_open(struct vt *v, enum model_scene scene, int rows, int cols, const char *extra)
{
    vt_start(v, scene, rows, cols, "xterm-256color", "C.UTF-8", extra);
    vt_wait_for(v, "a first screen", is_drawn, NULL);
}

void vt_start_program(struct vt *v, const char *const argv[], int rows, int cols, const char *term)
{
    open_terminal(v, rows, cols);
    v->real = true;
    v->child = fork();
    assert_true(v->child >= 0);
    if (v->child > 0)
        return;
    become_foreground(v);
    setenv("TERM", term, 1);
    setenv("LC_ALL", "C.UTF-8", 1);
    setenv("TZ", "UTC", 1);
    setenv("P2PDI_WORKERS", "4", 1); /* stored screens show it, and its default follows the cores */
    execv(argv[0], (char *const *)(uintptr_t)argv);
    _exit(127);
}

static void tell(struct vt *v)
{
    uint64_t one = 1;

    assert_int_equal(write(v->wake, &one, sizeof(one)), sizeof(one));
}

void vt_stop(struct vt *v)
{
    if (!v->ended) {
        atomic_store(&v->shared->stop, true);
        tell(v);
        vt_wait_end(v);
    }
    if (v->port != 0)
        port_reserve(v->port);
    vterm_free(v->term);
    v->screen = NULL; /* no sanitizer sees into libvterm */
    munmap(v->shared, sizeof(*v->shared));
    close(v->wake);
    if (v->slave >= 0)
        close(v->slave);
    if (v->master >= 0)
        close(v->master);
}

void vt_write(struct vt *v, const char *keys, size_t len)
{
    while (len > 0) {
        ssize_t n = write(v->master, keys, len);

        assert_true(n > 0);
        keys += n;
        len -= (size_t)n;
    }
}

/* A person pauses after Esc. A NUL does the same for the program, also on a busy machine. */
void vt_send(struct vt *v, const char *keys)
{
    for (const char *at = keys; (at = strchr(at, '\033')) != NULL; at++) {
        if (at[1] != '[' && at[1] != 'O') {
            vt_write(v, keys, (size_t)(at - keys));
            vt_write(v, ESC, sizeof(ESC));
            keys = at + 1;
        }
    }
    vt_write(v, keys, strlen(keys));
}

void vt_resize(struct vt *v, int rows, int cols)
{
    struct winsize size = {.ws_row = (unsigned short)rows, .ws_col = (unsigned short)cols};

    v->rows = rows;
    v->cols = cols;
    vterm_set_size(v->term, rows, cols);
    assert_int_equal(ioctl(v->master, TIOCSWINSZ, &size), 0);
}

void vt_scene(struct vt *v, enum model_scene scene)
{
    atomic_store(&v->shared->scene, (int)scene);
    tell(v);
}

void vt_tick(struct vt *v, int64_t us)
{
    atomic_fetch_add(&v->shared->now_us, us);
    tell(v);
}

bool vt_read(struct vt *v, int ms)
{
    struct pollfd fd = {.fd = v->master, .events = POLLIN};
    char bytes[4096];

    if (poll(&fd, 1, ms) <= 0)
        return false;

    ssize_t n = read(v->master, bytes, sizeof(bytes));

    if (n <= 0)
        return false;
    v->bytes += (size_t)n;
    vterm_input_write(v->term, bytes, (size_t)n);
    vterm_screen_flush_damage(v->screen);
    return true;
}

VTermScreenCell vt_cell(struct vt *v, int row, int col)
{
    VTermScreenCell cell = {0};

    vterm_screen_get_cell(v->screen, (VTermPos){.row = row, .col = col}, &cell);
    return cell;
}

void vt_row(struct vt *v, int row, char out[VT_LINE])
{
    size_t n = 0;

    for (int col = 0; col < v->cols && n < VT_LINE - 32; col++) {
        VTermScreenCell cell = vt_cell(v, row, col);

        if (cell.chars[0] == (uint32_t)-1)
            continue; /* the right half of a wide one */
        if (cell.chars[0] == 0)
            out[n++] = ' ';
        for (size_t i = 0; i < VTERM_MAX_CHARS_PER_CELL && cell.chars[i] != 0; i++)
            n += text_encode_utf8(out + n, cell.chars[i]);
    }
    while (n > 0 && out[n - 1] == ' ')
        n--;
    out[n] = '\0';
}

int vt_find(struct vt *v, const char *text)
{
    char row[VT_LINE];

    for (int y = 0; y < v->rows; y++) {
        vt_row(v, y, row);
        if (strstr(row, text) != NULL)
            return y;
    }
    return -1;
}

void vt_print(struct vt *v)
{
    char row[VT_LINE];

    for (int y = 0; y < v->rows; y++) {
        vt_row(v, y, row);
        print_message("|%s\n", row);
    }
}

void vt_check(struct vt *v, bool is_true, const char *condition)
{
    if (is_true)
        return;
    vt_print(v);
    fail_msg("not true of this screen: %s", condition);
}

/* Does a thread of the child run, or wait for a processor? */
static bool is_at_work(const struct vt *v)
{
    char pattern[64], text[128];
    glob_t threads = {0};
    bool works = false;

    snprintf(pattern, sizeof(pattern), "/proc/%d/task/*/stat", (int)v->child);
    (void)glob(pattern, 0, NULL, &threads);
    for (size_t i = 0; i < threads.gl_pathc && !works; i++) {
        FILE *f = fopen(threads.gl_pathv[i], "r");

        if (f == NULL)
            continue;
        works = fgets(text, sizeof(text), f) != NULL && strstr(text, ") R ") != NULL;
        fclose(f);
    }
    globfree(&threads);
    return works;
}

bool vt_comes(struct vt *v, bool (*condition)(struct vt *v, void *arg), void *arg)
{
    int64_t until = clock_mono_us() + PATIENCE_US;
    int64_t drawn_us = clock_mono_us();

    while (!condition(v, arg)) {
        if (clock_mono_us() > until)
            return false;
        if (vt_read(v, 20))
            drawn_us = clock_mono_us();
        else if (v->has_stopped_clock && clock_mono_us() - drawn_us > STANDSTILL_US &&
                 !is_at_work(v))
            return condition(v, arg);
    }
    return true;
}

void vt_wait_for(struct vt *v, const char *what, bool (*condition)(struct vt *v, void *arg),
                 void *arg)
{
    if (vt_comes(v, condition, arg))
        return;
    vt_print(v);
    fail_msg("waited in vain: %s", what);
}

static bool has_text(struct vt *v, void *arg)
{
    return vt_find(v, arg) >= 0;
}

static bool lacks_text(struct vt *v, void *arg)
{
    return vt_find(v, arg) < 0;
}

void vt_wait(struct vt *v, const char *text)
{
    vt_wait_for(v, text, has_text, (void *)(uintptr_t)text);
}

void vt_wait_gone(struct vt *v, const char *text)
{
    vt_wait_for(v, text, lacks_text, (void *)(uintptr_t)text);
}

static bool has_command(struct vt *v, void *arg)
{
    size_t n = atomic_load(&v->shared->command_count);

    for (size_t i = 0; i < n; i++)
        if (strcmp(v->shared->commands[i], arg) == 0)
            return true;
    return false;
}

static void wait_command(struct vt *v, const char *line)
{
    vt_wait_for(v, line, has_command, (void *)(uintptr_t)line);
}

static bool has_ended(struct vt *v, void *arg)
{
    (void)arg;
    if (!v->ended && waitpid(v->child, &v->status, WNOHANG) == v->child)
        v->ended = true;
    return v->ended;
}

void vt_freeze(const struct vt *v)
{
    int status = 0;

    assert_int_equal(kill(v->child, SIGSTOP), 0);
    assert_int_equal(waitpid(v->child, &status, WUNTRACED), v->child);
    assert_true(WIFSTOPPED(status));
}

int vt_wait_end(struct vt *v)
{
    v->has_stopped_clock = false; /* the child may end after a timeout on the real clock */
    vt_wait_for(v, "the end of the child", has_ended, NULL);
    while (vt_read(v, 0))
        ;
    return v->status;
}

static bool has_reversed(struct vt *v, void *arg)
{
    char text[VT_LINE];
    size_t n = 0;

    for (int y = 0; y < v->rows; y++)
        for (int x = 0; x < v->cols && n < VT_LINE - 32; x++) {
            VTermScreenCell cell = vt_cell(v, y, x);

            if (cell.attrs.reverse && cell.chars[0] != (uint32_t)-1)
                n += text_encode_utf8(text + n, cell.chars[0] == 0 ? ' ' : cell.chars[0]);
        }
    text[n] = '\0';
    return strstr(text, arg) != NULL;
}

void vt_wait_reversed(struct vt *v, const char *text)
{
    vt_wait_for(v, text, has_reversed, (void *)(uintptr_t)text);
}

void vt_settle(struct vt *v, int ms)
{
    int64_t until_us = clock_mono_us() + PATIENCE_US;

    while (vt_read(v, ms) || is_at_work(v) || vt_read(v, 1))
        assert_true(clock_mono_us() < until_us);
}

/* ---- plays ----------------------------------------------------------------------------------- */

const int vt_sizes[3][2] = {{24, 80}, {30, 100}, {50, 160}};

void vt_play(struct vt *v, const struct vt_step *steps)
{
    static void (*const waits[])(struct vt *v, const char *text) = {
        [SHOWS] = vt_wait,     [HIDES] = vt_wait_gone,   [SELECTS] = vt_wait_reversed,
        [RUNS] = wait_command, [DRAWS] = vt_wait_stored,
    };

    for (const struct vt_step *s = steps; s->keys != NULL || s->text != NULL; s++) {
        if (s->action >= SECONDS_LATER(0))
            vt_tick(v, (s->action - SECONDS_LATER(0)) * CLOCK_US_PER_S);
        else if (s->action >= SCENE_IS(0))
            vt_scene(v, (enum model_scene)(s->action - SCENE_IS(0)));
        else if (s->action >= FETCH_IS(0))
            atomic_store(&v->shared->fetch, s->action - FETCH_IS(0));
        if (s->keys != NULL)
            vt_send(v, s->keys);
        if (s->text != NULL)
            waits[s->then](v, s->text);
    }
}

static void play_at(const struct vt_play *p, int rows, int cols)
{
    struct vt v;

    vt_open(&v, p->scene, rows, cols, p->extra);
    vt_play(&v, p->steps);
    vt_stop(&v);
}

static void play(void **state)
{
    const struct vt_play *p = *state;

    if (p->rows != 0)
        play_at(p, p->rows, p->cols);
    for (size_t i = 0; i < sizeof(vt_sizes) / sizeof(vt_sizes[0]) && p->rows == 0; i++)
        play_at(p, vt_sizes[i][0], vt_sizes[i][1]);
}

void vt_add_plays(const struct vt_play *plays, size_t count)
{
    struct test *tests = calloc(count, sizeof(*tests));

    for (size_t i = 0; tests != NULL && i < count; i++) {
        tests[i] = (struct test){
            {plays[i].name, play, NULL, NULL, (void *)(uintptr_t)&plays[i]}, (int)i, NULL};
        test_add(&tests[i]);
    }
}
