/* Each doubt about the amount is enough by itself to make the key `s` ask before it turns sync on. */
/* ld: -Wl,--wrap=model_fill */
#include "../support/test.h"

#include "vt.h"

static const struct doubt {
    size_t peer; /* the row that the next two are about */
    bool is_unasked, has_failed;
    size_t unshown_rfcs; /* the peer knows them, but the screen has no rows for them yet */
} *doubt;

typeof(model_fill) __real_model_fill, __wrap_model_fill;

/* Makes the scene one in which all is known, except for the doubt. */
void __wrap_model_fill(struct snap_builder *b, enum model_scene scene, int64_t now_us)
{
    struct snap_content *c = &b->content;

    __real_model_fill(b, scene, now_us);
    for (size_t i = 0; i < c->peers.count; i++) {
        struct snap_peer *p = rows_edit(&c->peers, i);

        p->was_queried = i != doubt->peer || !doubt->is_unasked;
        p->has_failed = i == doubt->peer && doubt->has_failed;
    }
    c->peer.known_count = c->rfcs.count + doubt->unshown_rfcs;
}

static void press_s(const struct doubt *d, enum vt_then then, const char *text)
{
    struct vt v;

    doubt = d;
    vt_open(&v, SCENE_IDLE, 24, 80, NULL);
    vt_play(&v, (struct vt_step[]){{0, "s", then, text}, {0}});
    vt_stop(&v);
}

TEST(s_does_not_ask_without_a_doubt)
{
    static const struct doubt none;

    press_s(&none, RUNS, "sync");
}

TEST(s_asks_for_each_doubt)
{
    static const struct doubt doubts[] = {
        {.peer = 0, .is_unasked = true},
        {.peer = 4, .is_unasked = true},
        {.peer = 0, .has_failed = true},
        {.peer = 4, .has_failed = true},
        {.unshown_rfcs = 1},
    };

    for (size_t i = 0; i < sizeof(doubts) / sizeof(doubts[0]); i++)
        press_s(&doubts[i], SHOWS, "the total size is not known");
}
