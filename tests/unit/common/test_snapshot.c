/* Snapshots that share chunks of rows with a writer. */

#include "../../support/test.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "p2pdi/common/base/random.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/stats/snapshot.h"

static void fill(struct rows *r, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct snap_record *row = rows_append(r);
        char name[16];

        assert_non_null(row);
        snprintf(name, sizeof(name), "n%u", i);
        row->peer_id = i;
        row->name = shared_text_new(slice_of(name));
    }
}

static const struct snap_record *at(const struct rows *r, size_t i)
{
    return rows_at(r, i);
}

TEST(a_snapshot_keeps_what_it_saw)
{
    struct rows writer, seen;

    rows_init(&writer, &snap_record_type);
    fill(&writer, 1000);
    assert_int_equal(rows_snapshot(&writer, &seen), DI_OK);
    for (size_t i = 0; i < 1000; i += 7) {
        struct snap_record *row = rows_edit(&writer, i);

        row->peer_id += 5000;
        shared_text_unref(row->name);
        row->name = shared_text_new(SLICE("other"));
    }
    fill(&writer, 300);
    assert_true(rows_remove(&writer, 3));
    assert_int_equal(seen.count, 1000);
    for (size_t i = 0; i < 1000; i++) {
        char name[16];

        snprintf(name, sizeof(name), "n%zu", i);
        assert_int_equal(at(&seen, i)->peer_id, i);
        assert_string_equal(shared_text_str(at(&seen, i)->name), name);
    }
    assert_int_equal(at(&writer, 7)->peer_id, 5007);
    rows_fini(&writer);
    assert_string_equal(shared_text_str(at(&seen, 999)->name), "n999");
    rows_fini(&seen);
}

TEST(only_what_changes_is_cloned)
{
    struct rows writer, seen;

    rows_init(&writer, &snap_record_type);
    fill(&writer, 1000);
    assert_int_equal(rows_snapshot(&writer, &seen), DI_OK);
    assert_non_null(rows_edit(&writer, 300));
    assert_ptr_equal(writer.chunks[0], seen.chunks[0]);
    assert_ptr_not_equal(writer.chunks[1], seen.chunks[1]);
    assert_ptr_equal(writer.chunks[2], seen.chunks[2]);

    /* Once more: it is the writer's alone already. */
    struct rows_chunk *own = writer.chunks[1];

    assert_non_null(rows_edit(&writer, 301));
    assert_ptr_equal(writer.chunks[1], own);
    rows_fini(&writer);
    rows_fini(&seen);
}

TEST(dropping_at_the_front_keeps_the_numbers)
{
    struct rows r;

    rows_init(&r, &snap_record_type);
    fill(&r, 1000);
    rows_drop_front(&r, 500);
    assert_in_range(r.count, 500, 500 + ROWS_PER_CHUNK);
    for (size_t i = 0; i < r.count; i++)
        assert_int_equal(at(&r, i)->peer_id, r.first_row_number + i);
    rows_clear(&r);
    assert_int_equal(r.first_row_number, 1000);
    rows_fini(&r);
}

/* Appends, edits, removals and snapshots, compared with an array. */
TEST(random_changes_agree_with_an_array)
{
    uint32_t model[3000], kept[3000];
    size_t count = 0, kept_count = 0;
    struct rows r, seen = {0};
    struct prng prng;

    prng_seed(&prng, 17);
    rows_init(&r, &snap_record_type);
    for (uint32_t step = 0; step < 20000; step++) {
        uint64_t dice = prng_below(&prng, 100);

        if (dice < 50 && count < 3000) {
            ((struct snap_record *)rows_append(&r))->peer_id = step;
            model[count++] = step;
        } else if (dice < 70 && count > 0) {
            size_t i = (size_t)prng_below(&prng, count);

            ((struct snap_record *)rows_edit(&r, i))->peer_id = step;
            model[i] = step;
        } else if (dice < 98 && count > 0) {
            size_t i = (size_t)prng_below(&prng, count);

            assert_true(rows_remove(&r, i));
            model[i] = model[--count];
        } else if (dice >= 98) {
            for (size_t i = 0; i < kept_count; i++)
                assert_int_equal(at(&seen, i)->peer_id, kept[i]);
            if (seen.type != NULL)
                rows_fini(&seen);
            assert_int_equal(rows_snapshot(&r, &seen), DI_OK);
            memcpy(kept, model, count * sizeof(model[0]));
            kept_count = count;
        }
        assert_int_equal(r.count, count);
    }
    for (size_t i = 0; i < count; i++)
        assert_int_equal(at(&r, i)->peer_id, model[i]);
    rows_fini(&r);
    rows_fini(&seen);
}

/* A reader frees snapshots while the writer goes on: for ThreadSanitizer and the leak check. */
struct shared {
    struct lock lock;
    struct snap_builder board; /* guarded by lock */
    _Atomic(bool) stop;
};

static void read_snapshots(void *arg)
{
    struct shared *s = arg;

    while (!atomic_load(&s->stop)) {
        lock_acquire(&s->lock);
        struct snapshot *seen = snap_builder_snapshot(&s->board);
        lock_release(&s->lock);
        uint64_t sum = 0;

        for (size_t i = 0; i < seen->content.records.count; i++)
            sum += at(&seen->content.records, i)->peer_id +
                   strlen(shared_text_str(at(&seen->content.records, i)->name));
        assert_true(sum < UINT64_MAX);
        snapshot_unref(seen);
    }
}

TEST(reader_and_writer_share)
{
    struct shared s = {.stop = false};
    struct thread reader;

    lock_init(&s.lock);
    snap_builder_init(&s.board);
    fill(&s.board.content.records, 2000);
    assert_int_equal(thread_start(&reader, "reader", read_snapshots, &s), DI_OK);
    for (uint32_t i = 0; i < 3000; i++) {
        lock_acquire(&s.lock);
        struct snap_record *row = rows_edit(&s.board.content.records, i * 37 % 2000);

        shared_text_unref(row->name);
        row->name = shared_text_new(SLICE("new"));
        snap_builder_log(&s.board, SNAP_INFO, i, SLICE("a line \033[1m"));
        lock_release(&s.lock);
    }
    atomic_store(&s.stop, true);
    thread_join(&reader);
    assert_in_range(s.board.content.log.count, SNAP_LOG_MAX, SNAP_LOG_MAX + ROWS_PER_CHUNK);
    assert_string_equal(
        shared_text_str(((const struct snap_log_line *)rows_at(&s.board.content.log, 0))->text),
        "a line  [1m");
    snap_builder_fini(&s.board);
    lock_fini(&s.lock);
}

TEST(a_version_changes_with_every_change)
{
    struct snap_builder b;

    snap_builder_init(&b);
    struct snapshot *one = snap_builder_snapshot(&b), *two = snap_builder_snapshot(&b);

    assert_int_equal(one->version, two->version);
    snapshot_unref(two);
    snap_builder_mark_changed(&b);
    two = snap_builder_snapshot(&b);
    assert_int_not_equal(one->version, two->version);
    snapshot_unref(one);
    snapshot_unref(two);
    snapshot_unref(NULL);
    snap_builder_fini(&b);
}

TEST(a_flood_pushes_no_warning_out_of_the_log)
{
    struct snap_builder b;
    int64_t before_s = -1;
    int warnings = 0;

    snap_builder_init(&b);
    for (int i = 0; i < 10000; i++)
        snap_builder_log(&b, i % 100 == 0 ? SNAP_WARN : SNAP_MESSAGE, i, SLICE("a line"));
    assert_true(b.content.log.count < SNAP_LOG_MAX + ROWS_PER_CHUNK);
    for (size_t i = 0; i < b.content.log.count; i++) {
        const struct snap_log_line *line = rows_at(&b.content.log, i);

        assert_true(line->time_s > before_s);
        before_s = line->time_s;
        if (line->level == SNAP_WARN)
            warnings++;
    }
    assert_int_equal(warnings, 100);
    snap_builder_fini(&b);
}
