/*
 * What a connection has to send: its order, partial sends at every byte, and giving back what was
 * borrowed.
 */
#include "../../../src/common/server/output.h"
#include "../../support/test.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

/* ld: -Wl,--wrap=sendmsg */

/* The other end takes room bytes, then says once that it is full, or that it is broken. */
static struct {
    char got[100];
    size_t len, room, calls;
    bool full, broken, more;
} sink;
static struct net_link door;

ssize_t __wrap_sendmsg(int fd, const struct msghdr *m, int flags);
ssize_t __wrap_sendmsg(int fd, const struct msghdr *m, int flags)
{
    size_t left = sink.room, before = sink.len;

    (void)fd;
    sink.calls++;
    sink.more = (flags & MSG_MORE) != 0;
    if (sink.broken || sink.full) {
        errno = sink.broken ? ECONNRESET : EAGAIN;
        sink.full = false;
        return -1;
    }
    for (size_t i = 0; i < (size_t)m->msg_iovlen && left > 0; i++) {
        size_t n = m->msg_iov[i].iov_len < left ? m->msg_iov[i].iov_len : left;

        assert_true(n > 0 && sink.len + n <= sizeof(sink.got));
        memcpy(sink.got + sink.len, m->msg_iov[i].iov_base, n);
        sink.len += n;
        left -= n;
    }
    sink.full = left == 0;
    return (ssize_t)(sink.len - before);
}

static bool read_text(void *arg, uint64_t offset, void *out, size_t len)
{
    const char *text = arg;

    if (offset + len > strlen(text))
        return false;
    memcpy(out, text + offset, len);
    return true;
}

static char released[8];

static void release(void *arg)
{
    released[strlen(released)] = *(const char *)arg;
}

static char shared[] = "shared, ", empty[] = "empty", to_read[] = "r read, ";
static const char all[] = "taken, shared, read, end";

/* One piece of each kind; together they are the text above. */
static void fill(struct server_output *o)
{
    struct buf b;

    memset(released, 0, sizeof(released));
    buf_init(&b, 100);
    buf_append_str(&b, "-taken, ");
    buf_consume(&b, 1);
    server_output_add_buf(o, &b);
    server_output_add_shared(o, &(struct server_shared_bytes){shared, 8, release, shared});
    server_output_add_shared(o, &(struct server_shared_bytes){empty, 0, release, empty});
    server_output_add(
        o, &(struct server_piece){
               .read = read_text, .offset = 2, .len = 6, .release = release, .arg = to_read});
    server_output_add_shared(o, &(struct server_shared_bytes){"end", 3, NULL, NULL});
    assert_int_equal(o->unsent_bytes, strlen(all));
}

TEST(pieces_arrive_in_order_whatever_the_socket_takes)
{
    for (size_t room = 1; room <= sizeof(all); room++) {
        struct server_output o = {0};
        uint64_t sent = 0;
        enum net_io result;

        memset(&sink, 0, sizeof(sink));
        sink.room = room;
        fill(&o);
        while ((result = server_output_send(&o, &door, UINT64_MAX, &sent)) == NET_IO_WANTS_WRITE)
            assert_int_equal(sent, sink.len);
        assert_int_equal(result, NET_IO_DONE);
        assert_int_equal(sent, strlen(all));
        assert_string_equal(sink.got, all);
        assert_string_equal(released, "esr");
        assert_true(server_output_is_empty(&o));
    }
}

TEST(not_a_byte_more_is_sent_than_allowed)
{
    for (uint64_t max = 1; max < sizeof(all); max++) {
        struct server_output o = {0};

        memset(&sink, 0, sizeof(sink));
        sink.room = SIZE_MAX;
        fill(&o);
        while (!server_output_is_empty(&o)) {
            uint64_t sent = 0, due = o.unsent_bytes < max ? o.unsent_bytes : max;

            assert_int_equal(server_output_send(&o, &door, max, &sent), NET_IO_DONE);
            assert_int_equal(sent, due);
            assert_false(sink.more); /* the rest does not follow at once */
        }
        assert_string_equal(sink.got, all);
        assert_string_equal(released, "esr");
    }
}

TEST(all_kinds_of_pieces_leave_in_one_call)
{
    struct server_output o = {0};
    uint64_t sent = 0;

    memset(&sink, 0, sizeof(sink));
    sink.room = SIZE_MAX;
    fill(&o);
    o.unsent_bytes -= o.pieces[--o.count].len; /* what is read ends a call */
    assert_int_equal(server_output_send(&o, &door, UINT64_MAX, &sent), NET_IO_DONE);
    assert_int_equal(sink.calls, 1);
    assert_false(sink.more);
}

/* What is before it may be the answer to another request. */
TEST(everything_before_an_unreadable_piece_is_sent)
{
    struct server_output o = {0};
    uint64_t sent = 0;

    memset(&sink, 0, sizeof(sink));
    sink.room = SIZE_MAX;
    fill(&o);
    server_output_add(&o, &(struct server_piece){.read = read_text, .len = 100, .arg = shared});
    assert_int_equal(server_output_send(&o, &door, UINT64_MAX, &sent), NET_IO_ENDED);
    assert_string_equal(sink.got, all);
    server_output_fini(&o);
}

TEST(a_broken_connection_or_buffer_ends_the_output)
{
    struct server_output o = {0};
    struct buf b;
    uint64_t sent = 0;

    memset(&sink, 0, sizeof(sink));
    sink.broken = true;
    fill(&o);
    assert_int_equal(server_output_send(&o, &door, UINT64_MAX, &sent), NET_IO_BROKEN);
    server_output_fini(&o);
    assert_string_equal(released, "esr");

    buf_init(&b, 3);
    buf_append_str(&b, "four");
    server_output_add_buf(&o, &b);
    assert_false(server_output_is_empty(&o));
    assert_int_equal(server_output_send(&o, &door, UINT64_MAX, &sent), NET_IO_BROKEN);
    assert_int_equal(sink.calls, 1);
}
