/* Output while nobody reads it, or somebody reads slowly. Standard output is a pipe here. */
#include "../../support/test.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <signal.h>

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/clock.h"

#define PATIENCE_S 300 /* then a test that hangs is ended */
#define LINE_BYTES ((size_t)100)

static int read_fd, saved_fd;
static struct events e;
static struct thread helper;
static size_t lines; /* that were read; the helper's until it is joined */
static bool in_order;

static int start(void **state)
{
    int fds[2];

    (void)state;
    alarm(PATIENCE_S);
    assert_int_equal(pipe(fds), 0);
    fflush(NULL);
    saved_fd = dup(STDOUT_FILENO);
    assert_true(saved_fd >= 0);
    assert_int_equal(dup2(fds[1], STDOUT_FILENO), STDOUT_FILENO);
    close(fds[1]);
    read_fd = fds[0];
    lines = 0;
    in_order = true;
    events_init(&e, 0);
    events_configure(&e, true, EVENTS_QUIET);
    return 0;
}

static void put_back(void)
{
    fflush(NULL);
    (void)dup2(saved_fd, STDOUT_FILENO);
    close(saved_fd);
    alarm(0);
}

/* Prints lines that begin with their number. */
static void say(size_t first, size_t count)
{
    struct buf text;

    buf_init(&text, EVENTS_RESULT_MAX);
    for (size_t i = 0; i < count; i++)
        buf_printf(&text, "%08zu %*s\n", first + i, (int)LINE_BYTES - 10, "");
    assert_int_equal(buf_status(&text), DI_OK);
    events_print_result(&e, &text);
    buf_fini(&text);
}

/* Reads to the end, little at a time. */
static void read_lines(void *arg)
{
    char line[LINE_BYTES];
    size_t have = 0;

    (void)arg;
    for (;;) {
        ssize_t n = read(read_fd, line + have, sizeof(line) - have);
        if (n <= 0)
            return;
        have += (size_t)n;
        if (have < sizeof(line))
            continue;
        line[8] = '\0';
        in_order = in_order && line[LINE_BYTES - 1] == '\n' && strtoul(line, NULL, 10) == lines;
        lines++;
        have = 0;
    }
}

/* It may wait a little for others, but needs none of them. */
TEST_WITH(a_single_line_comes_out, start, NULL)
{
    struct peer_event done = {.kind = PEER_EV_DONE};
    char byte;

    events_on_peer_event(&e, &done);
    ssize_t n = read(read_fd, &byte, 1);
    bool good = events_fini(&e);
    put_back();
    close(read_fd);
    assert_true(n == 1 && good);
}

TEST_WITH(a_pipe_that_nobody_reads_blocks_no_thread, start, NULL)
{
    struct peer_event left = {.kind = PEER_EV_LEFT};

    for (int i = 0; i < 10000; i++)
        events_on_peer_event(&e, &left);
    close(read_fd);
    bool good = events_fini(&e);
    put_back();
    assert_true(good);
}

TEST_WITH(a_slow_reader_gets_everything_in_order, start, NULL)
{
    const size_t many = 2 * EVENT_WRITER_MAX / LINE_BYTES;

    assert_int_equal(thread_start(&helper, "reader", read_lines, NULL), DI_OK);
    for (size_t i = 0; i < many; i++)
        say(i, 1);
    say(many, many); /* larger than the queue */
    say(2 * many, 1);
    bool good = events_fini(&e);
    put_back();
    thread_join(&helper);
    close(read_fd);
    assert_true(good);
    assert_int_equal(lines, 2 * many + 1);
    assert_true(in_order);
}

static _Atomic(size_t) said;

static void say_for_ever(void *arg)
{
    (void)arg;
    for (size_t i = 0; signals_exit_code() == 0; i++) {
        say(i, 1);
        said = i + 1;
    }
    say(0, 1);
}

/* After this every thread that prints must wait. */
static void wait_until_full(void)
{
    int64_t deadline_us = clock_mono_us() + 60 * CLOCK_US_PER_S;
    size_t bytes = 0;

    while (bytes + LINE_BYTES <= EVENT_WRITER_MAX && clock_mono_us() < deadline_us) {
        (void)poll(NULL, 0, 1);
        lock_acquire(&e.writer.lock);
        bytes = e.writer.queued_bytes;
        lock_release(&e.writer.lock);
    }
    assert_true(bytes + LINE_BYTES > EVENT_WRITER_MAX);
}

/* More than the queue holds. */
static void say_much(void *arg)
{
    (void)arg;
    for (said = 0; said < EVENT_WRITER_MAX / LINE_BYTES * 5 / 4; said++)
        say(said, 1);
}

TEST_WITH(a_slow_reader_makes_room_piece_by_piece, start, NULL)
{
    const size_t all = EVENT_WRITER_MAX / LINE_BYTES * 5 / 4;
    int64_t deadline_us = clock_mono_us() + PATIENCE_S * CLOCK_US_PER_S;
    char block[LINE_BYTES * 100];
    struct thread speaker;

    assert_int_equal(thread_start(&speaker, "speaker", say_much, NULL), DI_OK);
    wait_until_full();
    for (size_t bytes = 0; bytes < EVENT_WRITER_MAX / 2;) {
        ssize_t n = read(read_fd, block, sizeof(block));
        assert_true(n > 0);
        bytes += (size_t)n;
    }
    while (said < all && clock_mono_us() < deadline_us)
        clock_retry_sleep();
    bool made_room = said == all;
    assert_int_equal(thread_start(&helper, "reader", read_lines, NULL), DI_OK);
    thread_join(&speaker);
    bool good = events_fini(&e);
    put_back();
    thread_join(&helper);
    close(read_fd);
    assert_true(made_room && good);
}

/* Nobody ever reads, so a program that waits does not end. The last test: the signal comes once. */
TEST_WITH(a_program_that_must_end_does_not_wait_for_a_reader, start, NULL)
{
    assert_int_equal(signals_start(), DI_OK);
    assert_int_equal(thread_start(&helper, "speaker", say_for_ever, NULL), DI_OK);
    wait_until_full();
    assert_in_range(said * LINE_BYTES, EVENT_WRITER_MAX / 2, 2 * EVENT_WRITER_MAX);
    assert_int_equal(kill(getpid(), SIGTERM), 0);
    thread_join(&helper);
    bool good = events_fini(&e);
    signals_stop();
    put_back();
    close(read_fd);
    assert_true(good);
}

int main(void)
{
    (void)signal(SIGPIPE, SIG_IGN);
    return test_run();
}
