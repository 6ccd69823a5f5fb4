/* Plays the rounds of a comparison test, and loses packets for it. One thread. */
#include "compare.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define RETRANSMIT_US (200 * MS)

static void (*script)(void);
static void (*scene_tap)(const struct sock *from, int kind, const void *bytes, size_t len);
static int packets_left; /* until one is lost, which counts, too */

static int64_t run_script(int variant)
{
    (void)variant;
    script();
    return 0;
}

static bool play_round(void)
{
    return scene_play(run_script, 0, 1) >= 0;
}

void compare_rounds(unsigned rounds, void (*scene)(void), const char *file)
{
    test_needs_linux("the kernel that the world simulates");
    script = scene;
    seeded_rounds(rounds, play_round, file);
}

void compare_main(void)
{
    const int failed = test_run();

    (void)fflush(stdout);
    _exit(failed); /* exit handlers must not write to the world's disks */
}

static void count_packet(const struct sock *from, int kind, const void *bytes, size_t len)
{
    scene_tap(from, kind, bytes, len);
    if ((from->host->at != PEER && host_of(&from->remote)->at != PEER) || --packets_left != 0)
        return;
    /* The world shows a tap the bytes inside the segment that it is about to queue. */
    const char *start = (const char *)bytes - offsetof(struct segment, bytes);
    struct segment *lost = NULL;
    const bool is_first = kind == SEG_SYN || kind == SEG_ACCEPTED;

    memcpy(&lost, &start, sizeof(start)); /* the segment itself is not constant */
    world_tell("that packet is lost");
    lost->due_us += is_first ? SECOND : RETRANSMIT_US + 2 * sock_delay_us(from);
}

void compare_lose_packet(int nth)
{
    if (scene_tap == NULL) {
        scene_tap = w.tap;
        w.tap = count_packet;
    }
    packets_left = nth;
}
