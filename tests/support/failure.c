/* Says where and why a test has failed. The test's thread. */
#include "test.h"

#include "p2pdi/common/base/err.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define PATIENCE_US INT64_C(120000000)

/* ---- comparing ------------------------------------------------------------------------------- */

static const char *const error_names[] = {
#define X(NAME, text) "DI_" #NAME,
    DI_ERR_MAP(X)
#undef X
};

static bool is_error(intmax_t number)
{
    return number >= 0 && (size_t)number < sizeof(error_names) / sizeof(error_names[0]);
}

void test_same_number(intmax_t got, intmax_t wanted, const char *got_text, const char *wanted_text,
                      const char *file, int line)
{
    if (got == wanted)
        return;
    if (is_error(got) && is_error(wanted) && strcmp(wanted_text, error_names[wanted]) == 0)
        print_error("ERROR: %s is %s (%s), not %s\n", got_text, error_names[got],
                    di_err_text((enum di_err)got), wanted_text);
    else
        print_error("ERROR: %s is %" PRIdMAX ", not %" PRIdMAX " (%s)\n", got_text, got, wanted,
                    wanted_text);
    _fail(file, line);
}

/* ---- waiting --------------------------------------------------------------------------------- */

/* Some tests stop the program's clock, so this reads the system's. */
static int64_t now_us(void)
{
    struct timespec now = {0};

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

int64_t test_deadline_us(void)
{
    return now_us() + PATIENCE_US;
}

void test_nap_until(int64_t deadline_us, const char *condition, const char *file, int line)
{
    if (now_us() > deadline_us) {
        print_error("ERROR: waited in vain for %s\n", condition);
        _fail(file, line);
    }
    (void)nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
}

void test_await_post(sem_t *semaphore)
{
    const struct timespec deadline = {.tv_sec = time(NULL) + PATIENCE_US / 1000000};

    while (sem_timedwait(semaphore, &deadline) != 0)
        if (errno != EINTR)
            fail_msg("waited in vain for a semaphore");
}

/* ---- the callers ----------------------------------------------------------------------------- */

#ifdef __GLIBC__
#include <execinfo.h>

#define FRAMES_MAX 32

static pid_t test_pid; /* a child that is expected to abort prints nothing */

static void on_abort(int number)
{
    void *frames[FRAMES_MAX];

    /* NOLINTBEGIN(bugprone-signal-handler,cert-sig30-c): safe once backtrace has been called */
    if (getpid() == test_pid) {
        (void)!write(STDERR_FILENO, "\n", 1); /* cmocka does not end its last line */
        backtrace_symbols_fd(frames, backtrace(frames, FRAMES_MAX), STDERR_FILENO);
    }
    /* NOLINTEND(bugprone-signal-handler,cert-sig30-c) */
    (void)raise(number);
}

void test_trace_aborts(void)
{
    const struct sigaction once = {.sa_handler = on_abort, .sa_flags = (int)SA_RESETHAND};
    void *frame = NULL;

    (void)backtrace(&frame, 1); /* the first call loads a library */
    test_pid = getpid();
    (void)sigaction(SIGABRT, &once, NULL);
}
#else
void test_trace_aborts(void)
{
}
#endif
