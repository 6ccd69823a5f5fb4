/*
 * Compares rows of dashboards byte by byte, so that a new field is covered without a change here.
 * Only the scene's script calls this.
 */
#include "compare.h"

#include "p2pdi/rs/rs.h"

#include <stdio.h>
#include <string.h>

/* Only gcc can find padding. With other compilers, only the texts of rows are compared. */
#if __has_builtin(__builtin_clear_padding)
#define KEEP_FIELDS(row) __builtin_clear_padding(row)
#else
#define KEEP_FIELDS(row) memset(row, 0, sizeof(*(row)))
#endif

#define RETURN_IF_TYPE(name)                                                                       \
    if (type == &name##_type) {                                                                    \
        struct name row;                                                                           \
        memset(&row, 1, sizeof(row));                                                              \
        KEEP_FIELDS(&row);                                                                         \
        return ((const unsigned char *)&row)[at] != 0;                                             \
    }

static bool is_frozen;

typeof(task_yield) real_yield __asm__("__real_task_yield");
typeof(task_yield) yield_unless_frozen __asm__("__wrap_task_yield");

void yield_unless_frozen(void)
{
    if (!is_frozen)
        real_yield();
}

void compare_frozen(void (*run)(void))
{
    while (w.ready_count > 0) /* a task that is ready to run may hold a lock */
        scene_sleep(10);
    is_frozen = true;
    run();
    is_frozen = false;
}

bool compare_is_value(const struct rows_type *type, size_t at)
{
    for (size_t i = 0; i < type->text_count; i++)
        if (at >= type->text_offsets[i] && at < type->text_offsets[i] + sizeof(void *))
            return false;
    RETURN_IF_TYPE(snap_peer)
    RETURN_IF_TYPE(snap_rfc)
    RETURN_IF_TYPE(snap_transfer)
    RETURN_IF_TYPE(snap_upload)
    RETURN_IF_TYPE(snap_record)
    scene_expect(false, "a known type of rows", __FILE__, __LINE__);
    return false;
}

void compare_row(const char *table, const struct rows_type *type, const void *updated,
                 const void *fresh)
{
    const unsigned char *a = updated, *b = fresh;
    char what[120];

    for (size_t at = 0; at < type->row_size; at++) {
        if (a[at] == b[at] || !compare_is_value(type, at))
            continue;
        (void)snprintf(what, sizeof(what), "byte %zu of a row of %s (gdb: ptype /o)", at, table);
        EXPECT(seeded_same_number(what, a[at], b[at]));
    }
    for (size_t i = 0; i < type->text_count; i++) {
        struct buf text, fresh_text;

        buf_init(&text, SIZE_MAX);
        buf_init(&fresh_text, SIZE_MAX);
        buf_append_str(&text, shared_text_str(row_text(type, updated, i)));
        buf_append_str(&fresh_text, shared_text_str(row_text(type, fresh, i)));
        EXPECT(seeded_same_lines(table, &text, &fresh_text));
    }
}

/* ---- the server's dashboard ------------------------------------------------------------------ */

static void ignore_change(void *arg)
{
    (void)arg;
}

static void start_server(void *arg)
{
    const struct rs_config cfg = {.listen_addr = scene_addr(SERVER),
                                  .state_dir = "/state",
                                  .worker_count = 2,
                                  .on_change = ignore_change};
    char why[DI_WHY_SIZE];

    (void)arg;
    EXPECT(rs_start(&cfg, &task_proc()->rs, why) == DI_OK);
    snapshot_unref(rs_snapshot(task_proc()->rs));
}

void compare_start_server(void)
{
    scene_run_on(SERVER, start_server, NULL);
}

static const struct snap_record *find_record(const struct rows *records, uint32_t peer)
{
    size_t i = 0;

    while (i < records->count && ((const struct snap_record *)rows_at(records, i))->peer_id != peer)
        i++;
    EXPECT(i < records->count);
    return rows_at(records, i);
}

static void compare_records(void)
{
    struct rs *rs = task_proc()->rs;
    struct snapshot *updated = must(rs_snapshot(rs));

    rs_stop_snapshots(rs);
    struct snapshot *fresh = must(rs_snapshot(rs));
    const struct rows *records = &fresh->content.records;
    int64_t active = 0;

    EXPECT(seeded_same_number("the number of records", (int64_t)updated->content.records.count,
                              (int64_t)records->count));
    for (size_t i = 0; i < records->count; i++) {
        const struct snap_record *plain = rows_at(records, i);
        const struct snap_record *shown = find_record(&updated->content.records, plain->peer_id);

        compare_row("records", &snap_record_type, shown, plain);
        if (plain->is_active)
            active++;
    }
    EXPECT(seeded_same_number("active", (int64_t)updated->content.rs.active_peer_count, active));
    EXPECT(seeded_same_number("known", (int64_t)updated->content.rs.known_peer_count,
                              (int64_t)records->count));
    snapshot_unref(updated);
    snapshot_unref(fresh);
}

static void freeze_and_compare(void *arg)
{
    (void)arg;
    compare_frozen(compare_records);
}

void compare_server_dashboard(void)
{
    scene_run_on(SERVER, freeze_and_compare, NULL);
}
