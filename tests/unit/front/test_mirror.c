/* A board in another process follows the first one, and bad messages do no harm. */

#include "../../support/test.h"

#include <string.h>

#include "p2pdi/common/base/random.h"
#include "p2pdi/front/dashboard/snapshot_codec.h"

#define STEPS 600

static void set_text(struct shared_text **to, struct prng *r)
{
    char text[24];
    size_t n = prng_below(r, sizeof(text));

    memset(text, 'a' + (int)prng_below(r, 26), n);
    shared_text_unref(*to);
    *to = prng_below(r, 5) == 0 ? NULL : shared_text_new((struct slice){text, n});
}

static void change_record(struct snap_record *row, struct prng *r)
{
    row->peer_id = (uint32_t)prng_below(r, 1000000);
    row->is_active = prng_below(r, 2) == 1;
    set_text(&row->name, r);
    set_text(&row->os, r);
}

/* Does to the board what writers do. */
static void change(struct snap_builder *b, struct prng *r)
{
    struct rows *records = &b->content.records;
    size_t n = prng_below(r, 700);

    switch (prng_below(r, 7)) {
    case 0:
        for (; n > 0; n--)
            change_record(rows_append(records), r);
        break;
    case 1:
        for (; n > 0 && records->count > 0; n--)
            assert_true(rows_remove(records, prng_below(r, records->count)));
        break;
    case 2:
        for (n /= 100; n > 0 && records->count > 0; n--)
            change_record(rows_edit(records, prng_below(r, records->count)), r);
        break;
    case 3:
        if (n < 100)
            rows_clear(records);
        break;
    case 4:
        for (; n > 0; n--)
            snap_builder_log(b, SNAP_INFO, (int64_t)n, SLICE("a line"));
        break;
    case 5:
        set_text(&b->content.rs.store_description, r);
        b->content.peer.held_count = n;
        snap_builder_mark_changed(b);
        break;
    default:
        rows_drop_front(records, n);
    }
}

static void assert_same(const struct snap_content *a, const struct snap_content *b)
{
    assert_int_equal(a->peer.held_count, b->peer.held_count);
    assert_string_equal(shared_text_str(a->rs.store_description),
                        shared_text_str(b->rs.store_description));
    assert_int_equal(a->records.first_row_number, b->records.first_row_number);
    assert_int_equal(a->records.count, b->records.count);
    for (size_t i = 0; i < a->records.count; i++) {
        const struct snap_record *x = rows_at(&a->records, i), *y = rows_at(&b->records, i);

        assert_int_equal(x->peer_id, y->peer_id);
        assert_int_equal(x->is_active, y->is_active);
        assert_string_equal(shared_text_str(x->name), shared_text_str(y->name));
        assert_string_equal(shared_text_str(x->os), shared_text_str(y->os));
    }
    assert_int_equal(a->log.first_row_number, b->log.first_row_number);
    assert_int_equal(a->log.count, b->log.count);
    for (size_t i = 0; i < a->log.count; i++)
        assert_int_equal(((const struct snap_log_line *)rows_at(&a->log, i))->time_s,
                         ((const struct snap_log_line *)rows_at(&b->log, i))->time_s);
}

static enum di_err read_all(struct snap_builder *b, const struct buf *message)
{
    return snapshot_codec_read(b, (struct slice){buf_bytes(message), message->len});
}

TEST(the_copy_follows_every_change)
{
    struct prng r;
    struct snap_builder here, there;
    struct snapshot *before = NULL;
    struct buf message;

    prng_seed(&r, 20);
    snap_builder_init(&here);
    snap_builder_init(&there);
    buf_init(&message, SIZE_MAX);
    for (int i = 0; i < STEPS; i++) {
        change(&here, &r);
        if (prng_below(&r, 3) == 0)
            continue;
        struct snapshot *s = snap_builder_snapshot(&here);

        assert_non_null(s);
        buf_clear(&message);
        snapshot_codec_write(&message, before, s);
        assert_int_equal(read_all(&there, &message), DI_OK);
        assert_same(&s->content, &there.content);
        snapshot_unref(before);
        before = s;
    }
    snapshot_unref(before);
    buf_fini(&message);
    snap_builder_fini(&here);
    snap_builder_fini(&there);
}

TEST(only_what_changed_is_sent)
{
    struct snap_builder b;
    struct prng r;
    struct buf message;

    prng_seed(&r, 1);
    snap_builder_init(&b);
    buf_init(&message, SIZE_MAX);
    for (int i = 0; i < 100000; i++)
        change_record(rows_append(&b.content.records), &r);
    struct snapshot *first = snap_builder_snapshot(&b);
    change_record(rows_edit(&b.content.records, 5000), &r);
    change_record(rows_append(&b.content.records), &r);
    struct snapshot *second = snap_builder_snapshot(&b);
    snapshot_codec_write(&message, first, second);
    assert_in_range(message.len, 1, 300 * (sizeof(struct snap_record) + 60));
    snapshot_unref(first);
    snapshot_unref(second);
    buf_fini(&message);
    snap_builder_fini(&b);
}

/* The sanitizers notice if a value that arrived leads astray. */
TEST(a_damaged_message_is_refused_or_harmless)
{
    struct prng r;
    struct snap_builder b;
    struct buf good;
    size_t refused = 0;

    prng_seed(&r, 4);
    snap_builder_init(&b);
    buf_init(&good, SIZE_MAX);
    for (int i = 0; i < 300; i++)
        change_record(rows_append(&b.content.records), &r);
    snap_builder_log(&b, SNAP_WARN, 1, SLICE("a line"));
    struct snapshot *s = snap_builder_snapshot(&b);
    snapshot_codec_write(&good, NULL, s);
    snapshot_unref(s);
    for (int i = 0; i < 2000; i++) {
        struct snap_builder copy;
        struct buf bad;

        snap_builder_init(&copy);
        buf_init(&bad, SIZE_MAX);
        buf_append(&bad, buf_bytes(&good), good.len - prng_below(&r, 2) * prng_below(&r, good.len));
        for (size_t n = prng_below(&r, 4); n > 0; n--)
            bad.data[bad.start + prng_below(&r, bad.len)] = (char)prng_below(&r, 256);
        enum di_err err = read_all(&copy, &bad);
        refused += err != DI_OK;
        for (size_t k = 0; err == DI_OK && k < copy.content.log.count; k++)
            assert_in_range(((const struct snap_log_line *)rows_at(&copy.content.log, k))->level, 0,
                            SNAP_DEBUG);
        buf_fini(&bad);
        snap_builder_fini(&copy);
    }
    assert_in_range(refused, 900, 1999);
    buf_fini(&good);
    snap_builder_fini(&b);
}

TEST(texts_cannot_command_the_terminal)
{
    struct snap_builder b, copy;
    struct buf message;

    snap_builder_init(&b);
    snap_builder_init(&copy);
    buf_init(&message, SIZE_MAX);
    b.content.rs.store_description = shared_text_new(SLICE("a\033[2Jb"));
    struct snapshot *s = snap_builder_snapshot(&b);
    snapshot_codec_write(&message, NULL, s);
    assert_int_equal(read_all(&copy, &message), DI_OK);
    assert_string_equal(shared_text_str(copy.content.rs.store_description), "a [2Jb");
    snapshot_unref(s);
    buf_fini(&message);
    snap_builder_fini(&b);
    snap_builder_fini(&copy);
}
