/*
 * What the screen shows in tests. The data are the same each time, and the clock stands still
 * unless the test moves it. Runs in the child of vt_start, which shares memory with the test.
 */
#ifndef TESTS_TUI_MODEL_H
#define TESTS_TUI_MODEL_H

#include "p2pdi/ui/tui/tui.h"

#include <stdatomic.h>

#define MODEL_WALL_S INT64_C(1790000000) /* 2026-09-21 14:13:20 UTC */
#define MODEL_NOW_US INT64_C(1000000000) /* where the clock starts */
#define MODEL_COMMANDS 32
#define MODEL_OVERFLOW (-1)       /* the stack of the screen's thread is used up */
#define MODEL_OTHER_OVERFLOW (-2) /* that of another one */

enum model_scene {
    SCENE_PEER,           /* transfers under way */
    SCENE_IDLE,           /* the same, all done a minute ago */
    SCENE_SENDING,        /* as SCENE_IDLE, but others download */
    SCENE_SENT,           /* as SCENE_SENDING, but the uploads have just ended */
    SCENE_ONLY_SENDS,     /* as SCENE_SENDING, but without downloads */
    SCENE_EMPTY,          /* no other peers */
    SCENE_ONLY_DOWNLOADS, /* as SCENE_IDLE, but not registered */
    SCENE_HOSTILE,        /* titles that could break the screen */
    SCENE_MOVED,          /* as SCENE_PEER; more peers, more bytes, a line of log */
    SCENE_MUCH,           /* 9,534 documents that others have */
    SCENE_LARGE,          /* as SCENE_PEER; the last three RFCs have 100 MB and a byte */
    SCENE_PAUSED,         /* as SCENE_PEER, but paused, and each download is back in the queue */
    SCENE_CANCELLED,      /* a run of 63 s with 27 cancelled downloads; a companion is uploaded */
    SCENE_EXPIRED,      /* as SCENE_PEER, but the server is down and the registration has expired */
    SCENE_HOLDER_BACK,  /* as SCENE_PEER; peer 7 is sending, but its last index query has failed */
    SCENE_OUTSIDE,      /* the public view of a remote peer that knows nothing */
    SCENE_OUTSIDE_MUCH, /* the public view of SCENE_PEER */
    SCENE_RS,
    SCENE_RS_MANY,  /* 100,000 records */
    SCENE_DEMO,     /* 30 peers, the second of three runs */
    SCENE_DEMO_END, /* the comparison */
    SCENE_NOTHING   /* no snapshot, as if memory had run out */
};

/* What becomes of documents that are fetched. */
enum model_fetch { FETCH_LOOKS, FETCH_COMES, FETCH_FAILS, FETCH_IS_HERE };

/* Shared by the test and its child. */
struct model_shared {
    _Atomic(int64_t) now_us;
    _Atomic(int) scene;
    _Atomic(bool) stop;
    _Atomic(int) crash;          /* a signal to raise with the next snapshot, or MODEL_*OVERFLOW */
    _Atomic(uint32_t) snapshots; /* how often they were asked for */
    _Atomic(size_t) command_count;
    char commands[MODEL_COMMANDS][256];
    _Atomic(uint32_t) removed; /* this RFC is not here */
    _Atomic(int) fetch;        /* an enum model_fetch */
    _Atomic(int64_t) late_us;  /* delays the end of the scene's downloads */
};

/* Fills b with a scene. */
void model_fill(struct snap_builder *b, enum model_scene scene, int64_t now_us);
/* Runs the screen of a scene, as the child. Returns what tui_run returns. */
enum di_err model_run(struct model_shared *shared, enum model_scene scene, int wake_fd,
                      char why[256]);

#endif
