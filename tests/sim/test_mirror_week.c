/*
 * A mirror follows a holder that gains an RFC each day, and is no busier after a week than after a
 * day. One of the holder's files is rotten until the week ends. In virtual time (scene.h).
 */
/* ld: @tests/sim/world.ld */
#include "../support/test.h"

#include "scene.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define RFCS 200
#define SIZE 100 /* bytes of an RFC */
#define DAYS 7
#define ROTTEN_RFC 7

static void count_document(void *count, const char *name, struct inode *file)
{
    char text[SIZE];

    if (strncmp(name, "rfc", 3) != 0)
        return;
    EXPECT(inode_read(file, text, SIZE, 0) == SIZE && memcmp(text, scene_text(SIZE), SIZE) == 0);
    ++*(int *)count;
}

static int count_mirrored(void)
{
    int count = 0;

    disk_walk(w.host[PEER].disk, "/lib", count_document, &count);
    return count;
}

static void give_holder(int rfc)
{
    char path[32];

    (void)snprintf(path, sizeof(path), "/lib/rfc%d.txt", rfc);
    disk_put(w.host[HOLDER].disk, path, scene_text(SIZE), SIZE);
    scene_notify(HOLDER);
}

/* The world's limit on steps, which ends a busy loop, applies to each hour. */
static void pass_hours(int hours)
{
    for (int i = 0; i < hours; i++) {
        w.result->steps = 0;
        scene_sleep(HOUR);
    }
}

/* Lets the day pass, and returns the bytes that all machines receive after its first hour. */
static int64_t idle_bytes_of_day(void)
{
    pass_hours(1);
    const int64_t since_us = w.now_us;

    pass_hours(23);
    return scene_bytes(SERVER, since_us) + scene_bytes(HOLDER, since_us) +
           scene_bytes(PEER, since_us);
}

/* Returns the idle traffic of the last day, in thousandths of that of the second. */
static int64_t week(int unused)
{
    const struct peer_config plain = {.compress = PEER_COMPRESS_NEVER};
    int64_t bytes[DAYS + 1];

    (void)unused;
    scene_start_server();
    scene_put_rfcs(HOLDER, RFCS, SIZE);
    (void)scene_join(HOLDER, plain);
    disk_damage(w.host[HOLDER].disk, ROTTEN_RFC, DAMAGE_ROTTEN);
    EXPECT(peer_sync(scene_join(PEER, plain)) == DI_OK);
    for (int day = 1; day <= DAYS; day++) {
        give_holder(RFCS + day);
        bytes[day] = idle_bytes_of_day();
        EXPECT(count_mirrored() == RFCS + day - 1);
    }
    give_holder(ROTTEN_RFC);
    pass_hours(2);
    EXPECT(count_mirrored() == RFCS + DAYS);
    return 1000 * bytes[DAYS] / bytes[2];
}

/* Which polls fall into a day varies, and so does its traffic by a few thousandths. */
TEST(a_mirror_keeps_up_for_a_week_and_stays_quiet)
{
    test_needs_linux("the kernel that the world simulates");
    assert_in_range(scene_play(week, 0, 1), 1, 1005);
}

/* What runs at the end of a program must not write to the world's disks. */
int main(void)
{
    const int failed = test_run();

    (void)fflush(stdout);
    _exit(failed);
}
