/*
 * The whole of p2pdi inside a test program, so that the test can hold it in a state. The test may
 * stop its clock, close a port as a firewall does, or hold back the end of downloads.
 * Such a test is linked with the flags in steered.ld, and its main calls steered_main.
 */
#ifndef TESTS_TUI_STEERED_H
#define TESTS_TUI_STEERED_H

#include <stdatomic.h>
#include <stdint.h>

#define STEERED_SCREENS 4
#define SLICE_MS 40 /* so often a thread that waits looks at the stopped clock */
#define SLICE_US (SLICE_MS * CLOCK_US_PER_MS)

/* Declares the two sides of a function that the linker replaces. */
#define WRAP(name)                                                                                 \
    typeof(name) real_##name __asm__("__real_" #name);                                             \
    typeof(name) steered_##name __asm__("__wrap_" #name)

/* The test and all its programs share this. */
struct steering {
    _Atomic(int64_t) now_us;       /* of the stopped clock; 0: the real clock runs */
    _Atomic(int64_t) wall_ahead_s; /* so far the time of day is ahead of now_us */
    _Atomic(int) closed_port;      /* connections to it are refused */
    _Atomic(int64_t) disk_busy_us; /* see DISK in stage.h */
    _Atomic(bool) is_disk_full;    /* see FULL_DISK in stage.h */
    _Atomic(int) downloads;        /* how many have got their last byte */
    _Atomic(int) downloads_max;    /* later ones do not end until this rises */
    /* Counts the snapshots of the dashboard that has this index in $STEERED_SCREEN. */
    _Atomic(unsigned) looks[STEERED_SCREENS];
};

extern struct steering *steering;

/* Runs the tests, with this program as $P2PDI. When they start it, it is p2pdi. */
int steered_main(int argc, char **argv);
/* Lets so many downloads end, counted over all programs from now on. */
void steered_hold_after(int downloads);

#endif
