/*
 * A whole swarm in one thread: the real RS and the real peers, as many as wanted, over a system
 * that is made up. Every call by which they reach threads, clocks, randomness, sockets and files is
 * replaced at link time (world_calls.c); what stands behind is virtual time, a scheduler that draws
 * who goes next, a network that delays, cuts and breaks, and disks that lose what was not synced.
 * One seed says all that happens.
 * Not simulated: inotify (a library scans its directory instead), corruption of more than one
 * peer's data, and real sleep (a machine only pauses its threads and clocks). After a restart of
 * the server during which the wall clock changed, TTLs are checked only for their range.
 */
#ifndef P2PDI_TESTS_SIM_WORLD_H
#define P2PDI_TESTS_SIM_WORLD_H

#include <stdint.h>

/*
 * X(enumerator, name, words of the invariant that it breaks): errors of the program that the world
 * can be told to have. In the order of the lines: a download is published whatever its digest; data
 * is not synced before the rename; the directory not after it; a registration is acknowledged before
 * it is on disk; a TTL is not clamped; a renewal revives who has left; cookies repeat; downloads are
 * not told of holders that left; a get is not told of what failed; a descriptor is not closed.
 */
#define WORLD_PLANT_MAP(X)                                                                         \
    X(UNVERIFIED, "unverified", "wrong hash")                                                      \
    X(UNSYNCED, "unsynced", "wrong hash")                                                          \
    X(DIRECTORY, "directory", "reported done and is not there")                                    \
    X(FORGETFUL, "forgetful", "forgotten")                                                         \
    X(TTL, "ttl", "its own parser refuses")                                                        \
    X(REVIVE, "revive", "came back")                                                               \
    X(COOKIE, "cookie", "handed out again")                                                        \
    X(STALE, "stale", "which left")                                                                \
    X(HANG, "hang", "does not come to its end")                                                    \
    X(LEAK, "leak", "left open")

/*
 * The same for the week. In the order of the lines: a peer is not told that its machine has moved or woken
 * up; the RS takes a copied machine for the one that moved; TTLs follow the wall clock; the RS's name is
 * looked up once.
 */
#define WEEK_PLANT_MAP(X)                                                                          \
    X(DEAF, "deaf", "is not listed")                                                               \
    X(TWINS, "twins", "is not listed")                                                             \
    X(CLOCK, "clock", "is not listed")                                                             \
    X(NAME, "name", "is not listed")

enum world_plant {
    PLANT_NONE,
#define X(name, word, breaks) PLANT_##name,
    WORLD_PLANT_MAP(X)
#undef X
        PLANT_COUNT,
#define X(name, word, breaks) PLANT_##name,
    WEEK_PLANT_MAP(X)
#undef X
        WEEK_PLANT_END
};

struct world_config {
    uint64_t seed;
    enum world_plant plant;
    bool is_week; /* the one of world_week.c */
    bool is_told; /* prints what happens */
    /* With is_week: starts a scene (scene.h) in its place, with empty disks and a steady network. */
    void (*begin_scene)(void);
    unsigned scene_hosts; /* 0: as many as in the week */
};

struct world_result {
    char broken[400]; /* the first invariant that did not hold; "" */
    uint64_t steps;   /* times that a thread went on */
    uint64_t digest;  /* of all that happened, in its order */
    double virtual_s;
    unsigned crashes, cuts, resets, halves, jumps, repeats, stops; /* faults */
    unsigned registered, done, failed, lost_writes;
};

/* false: an invariant was broken. One at a time. */
bool world_run(const struct world_config *cfg, struct world_result *out);

#endif
