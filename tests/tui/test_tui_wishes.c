/* Random keys at a real peer. In the end its files, its screen and the user's wishes agree. */
#include "../support/test.h"

#include "programs.h"

#include "p2pdi/common/base/random.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define HOLDERS 3
#define RFCS 12
#define FIRST 90001
#define LINES 30000 /* while the holders are slow, none comes to its end */
#define KEYS 150

static struct vt rs, holders[HOLDERS], v;

struct wishes {
    bool wanted[RFCS];
    bool is_paused;
};

static void start_holders(void)
{
    for (int h = 0; h < HOLDERS; h++) {
        const char name[] = {'h', (char)('0' + h), '\0'};

        for (int i = 0; i < RFCS; i++)
            if (i % HOLDERS == h || i % 4 == 0)
                program_document(name, FIRST + i, "A Wish", "It is long.", LINES);
        program_peer(&holders[h], 24, 80, name, "--up 4k --search=no --batch 2>&1");
        vt_send(&holders[h], "wait rfcs 6; register\n");
        vt_wait(&holders[h], "registered");
    }
}

static void press(struct wishes *w, char key, int row)
{
    vt_send(&v, "g");
    for (int i = 0; i < row; i++)
        vt_send(&v, "j");
    vt_send(&v, (char[]){key, '\0'});
    for (int i = 0; i < RFCS; i++)
        if (key == 'D' || key == 'X' || (key != 'P' && i == row))
            w->wanted[i] = key == 'd' || key == 'D';
    if (key == 'P') {
        w->is_paused = !w->is_paused;
        /* This is in the header. The log may still show the answer to an earlier P. */
        (w->is_paused ? vt_wait : vt_wait_gone)(&v, "downloads paused  ↓");
    }
    for (int i = 0; i < row / 2; i++) /* some keys come at once, and others during a transfer */
        (void)vt_read(&v, 10);
}

static bool shows_wishes_as_held(struct vt *screen, void *arg)
{
    const struct wishes *w = arg;
    char row[32];

    for (int i = 0; i < RFCS; i++) {
        snprintf(row, sizeof(row), "%s %d", w->wanted[i] ? "●" : "○", FIRST + i);
        if (vt_find(screen, row) < 0)
            return false;
    }
    return true;
}

TEST(files_and_screen_follow_random_keys)
{
    static const char keys[] = "ddddddddxxxxxxPPPDX";
    const char *seed = getenv("SEED");
    struct wishes w = {0};
    struct prng prng;
    char path[400];

    prng_seed(&prng, seed != NULL ? strtoull(seed, NULL, 10) : 1);
    print_message("SEED=%s\n", seed != NULL ? seed : "1");
    program_rs(&rs);
    start_holders();
    program_peer(&v, 60, 100, "mine", "--search=no");
    vt_wait_for(&v, "all RFCs", shows_wishes_as_held, &w);
    for (int i = 0; i < KEYS; i++) {
        const char key =
            keys[prng_below(&prng, i < KEYS - 20 ? sizeof(keys) - 1 : strcspn(keys, "D"))];

        press(&w, key, (int)prng_below(&prng, RFCS));
    }
    press(&w, 'd', 0);
    press(&w, 'x', 1);
    do /* the answer to this key shows that all others were read */
        press(&w, 'P', 0);
    while (w.is_paused);
    for (int h = 0; h < HOLDERS; h++)
        vt_send(&holders[h], "limit up off\n");
    vt_wait_for(&v, "the wanted RFCs, and no others", shows_wishes_as_held, &w);
    vt_send(&v, "X");
    vt_wait(&v, "nothing to cancel: no download");
    program_quit(&v);
    for (int i = 0; i < RFCS; i++) {
        snprintf(path, sizeof(path), "%s/mine/rfc%d.txt", getenv("DIR"), FIRST + i);
        assert_int_equal(access(path, F_OK) == 0, w.wanted[i]);
    }
    for (int h = 0; h < HOLDERS; h++) {
        vt_send(&holders[h], "quit\n");
        vt_stop(&holders[h]);
    }
    program_quit(&rs);
}

TEST_GROUP(programs_prepare, NULL)
