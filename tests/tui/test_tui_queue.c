/*
 * Random keys at a real dashboard, while its holders stop, leave, die and return. In the end all is
 * here that was asked for and not cancelled, and nothing that was never asked for. With an even SEED
 * the dashboard also quits or is killed, and starts again. D also has to bring the index and the errata,
 * and to repair a cut copy, while a holder is still away.
 */
#include "../support/test.h"

#include "programs.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/random.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define HOLDERS 3
#define RFCS 18
#define FIRST 90001
#define CUT 90099
#define STEPS 40
#define NO_FILTER "2\\\025" ENTER
#define ABSENCE_STEPS 12 /* at most, so that the server takes no holder for dead */

static struct vt rs, v, librarian; /* that one has index, errata and all of CUT, and stays */
static struct holder {
    struct vt vt;
    int signal; /* that it got; 0: it runs */
    int back_at;
} holders[HOLDERS];
static struct prng prng;
static bool is_due[RFCS], was_asked[RFCS], is_paused, is_rest_due, was_rest_asked;
static int here_at_start;

static int draw(int below)
{
    return (int)prng_below(&prng, (uint64_t)below);
}

static bool holds(int h, int i)
{
    return i % HOLDERS == h || i % 7 == 0;
}

static bool is_here(int i)
{
    char path[400];

    snprintf(path, sizeof(path), "%s/mine/rfc%d.txt", getenv("DIR"), FIRST + i);
    return access(path, F_OK) == 0;
}

static int count_here(void)
{
    int count = 0;

    for (int i = 0; i < RFCS; i++)
        if (is_here(i))
            count++;
    return count;
}

/* ---- the screen ------------------------------------------------------------------------------ */

static bool shows(const char *sign, int i)
{
    char row[32];

    snprintf(row, sizeof(row), "%s %d", sign, FIRST + i);
    return vt_find(&v, row) >= 0;
}

static bool is_listed(int i)
{
    return shows("○", i) || shows("◐", i) || shows("●", i);
}

/* Does the index have the RFCs of all holders that run, and none that only those have who left? */
static bool follows_holders(struct vt *screen, void *arg)
{
    (void)screen, (void)arg;
    for (int i = 0; i < RFCS; i++) {
        bool must = false, may = is_here(i);

        for (int h = 0; h < HOLDERS; h++) {
            must = must || (holds(h, i) && holders[h].signal == 0);
            may = may || (holds(h, i) && holders[h].signal != SIGTERM);
        }
        if (is_listed(i) ? !may : must)
            return false;
    }
    return true;
}

static bool wants_all_that_is_due(struct vt *screen, void *arg)
{
    (void)screen, (void)arg;
    for (int i = 0; i < RFCS; i++)
        if (is_due[i] && shows("○", i))
            return false;
    return true;
}

static bool is_in_reader(struct vt *screen, void *arg)
{
    (void)arg;
    return vt_find(screen, "RFC index") < 0;
}

/* Presses the keys, and waits until the dashboard has read them. */
static void press(const char *keys)
{
    vt_send(&v, keys);
    vt_send(&v, ":marker");
    vt_wait(&v, ":marker");
    vt_send(&v, ESC);
    vt_wait_gone(&v, ":marker");
}

static void pass_time(int ms)
{
    for (const int64_t end_us = clock_mono_us() + ms * CLOCK_US_PER_MS; clock_mono_us() < end_us;) {
        (void)vt_read(&v, 20);
        (void)vt_read(&rs, 0);
    }
}

/* ---- the programs ---------------------------------------------------------------------------- */

static void start_holder(int h)
{
    const char name[] = {'h', (char)('0' + h), '\0'};

    program_peer(&holders[h].vt, 24, 80, name,
                 "--up 20k --compress never --search=no --batch 2>&1");
    vt_send(&holders[h].vt, "wait rfcs 8; register\n");
    vt_wait(&holders[h].vt, "registered");
}

static void end(struct vt *program, int signal)
{
    if (signal == SIGSTOP) {
        vt_freeze(program);
        return;
    }
    assert_int_equal(kill(program->child, signal), 0);
    vt_stop(program);
}

static void bring_back(int h)
{
    if (holders[h].signal == SIGSTOP)
        assert_int_equal(kill(holders[h].vt.child, SIGCONT), 0);
    else if (holders[h].signal != 0)
        start_holder(h);
    holders[h].signal = 0;
}

static void speed_up(int h)
{
    bring_back(h);
    vt_send(&holders[h].vt, "limit up off\n");
}

static void start_dashboard(void)
{
    here_at_start = count_here();
    is_paused = false;
    program_peer(&v, 80, 100, "mine", "--search=no");
    vt_wait(&v, "RFC index");
    press(NO_FILTER);
}

/* ---- the steps ------------------------------------------------------------------------------- */

static void press_on_rfc(char key, int i)
{
    char keys[32];

    if (!is_listed(i))
        return;
    snprintf(keys, sizeof(keys), "2\\%d" ENTER, FIRST + i);
    press(keys);
    vt_send(&v, (char[]){key, '\0'});
    if (key == '\r') {
        vt_wait_for(&v, "the reader", is_in_reader, NULL);
        vt_send(&v, "q");
    }
    press(NO_FILTER);
    is_due[i] = key != 'x';
    was_asked[i] = was_asked[i] || is_due[i];
}

static void press_for_all(char key)
{
    for (int i = 0; i < RFCS; i++) {
        is_due[i] = key == 'D' && (is_due[i] || is_listed(i));
        was_asked[i] = was_asked[i] || key == 'D';
    }
    is_rest_due = key == 'D';
    was_rest_asked = was_rest_asked || is_rest_due;
    press((char[]){key, '\0'});
    /* Another thread fills the queue, and does not take the RFCs of a holder that has left by then. */
    vt_wait_for(&v, "the queued RFCs", wants_all_that_is_due, NULL);
}

static void toggle_pause(void)
{
    is_paused = !is_paused;
    press("P");
    (is_paused ? vt_wait : vt_wait_gone)(&v, "downloads paused  ↓");
}

static void take_step(int step, char kind)
{
    static const int signals[] = {SIGSTOP, SIGTERM, SIGKILL};
    const int i = draw(RFCS);
    struct holder *h = &holders[i % HOLDERS];

    print_message("%d: %c %d\n", step, kind, FIRST + i);
    if (kind == 'd' || kind == 'x' || kind == 'r') {
        press_on_rfc((char)(kind == 'r' ? '\r' : kind), i);
    } else if (kind == 'D' || kind == 'X') {
        press_for_all(kind);
    } else if (kind == 'P') {
        toggle_pause();
    } else if (kind == 'l') {
        press(draw(2) == 0 ? ":limit down 6k" ENTER : ":limit down off" ENTER);
    } else if (kind == 'h' && h->signal == 0) {
        h->signal = signals[draw(3)];
        h->back_at = step + 1 + draw(ABSENCE_STEPS);
        print_message("   holder %d gets signal %d until %d\n", i % HOLDERS, h->signal, h->back_at);
        end(&h->vt, h->signal);
        /* Otherwise a row could vanish under the next key, after its holder has returned. */
        vt_wait_for(&v, "the RFCs of the holders", follows_holders, NULL);
    } else if (kind == 'q') {
        if (draw(2) == 0)
            program_quit(&v);
        else
            end(&v, SIGKILL);
        start_dashboard();
    }
}

static bool has_same_bytes(const char *holder, int rfc)
{
    char file[32];

    snprintf(file, sizeof(file), "rfc%d.txt", rfc);
    return program_same_file(holder, "mine", file);
}

static bool has_the_rest(struct vt *screen, void *arg)
{
    (void)screen, (void)arg;
    return has_same_bytes("librarian", CUT) &&
           program_same_file("librarian", "mine", ".p2pdi/rfc-index.txt") &&
           program_same_file("librarian", "mine", ".p2pdi/errata.json");
}

static bool has_all_that_is_due(struct vt *screen, void *arg)
{
    (void)screen, (void)arg;
    for (int i = 0; i < RFCS; i++)
        if (is_due[i] && !is_here(i))
            return false;
    return true;
}

static bool counts_the_files(struct vt *screen, void *arg)
{
    char index[64], transfers[64];

    (void)arg;
    snprintf(index, sizeof(index), "(%d known, %d here)", RFCS + 1, count_here() + 1);
    snprintf(transfers, sizeof(transfers), "Transfers  %d done ─", count_here() - here_at_start);
    return vt_find(screen, index) >= 0 && vt_find(screen, transfers) >= 0;
}

TEST(what_was_asked_for_arrives)
{
    static const char kinds[] = "ddddddddrrrxxxPPlhhhhhDXqq";
    const char *given = getenv("SEED");
    const uint64_t seed = given != NULL ? strtoull(given, NULL, 10) : 1;

    prng_seed(&prng, seed);
    program_rs(&rs);
    for (int h = 0; h < HOLDERS; h++) {
        for (int i = 0; i < RFCS; i++) /* the long ones do not end while their holders are slow */
            if (holds(h, i))
                program_document((char[]){'h', (char)('0' + h), '\0'}, FIRST + i, "A Wish",
                                 "It comes.", i % 2 == 0 ? 400 : 20000);
        start_holder(h);
    }
    program_document("librarian", CUT, "A Whole Text", "It goes on.", 200);
    program_cut_copy("librarian", "mine", CUT);
    program_companions("librarian");
    program_peer(&librarian, 24, 80, "librarian", "--search=no -c 'wait rfcs 1; hold' 2>&1");
    vt_wait(&librarian, "registered");
    start_dashboard();
    for (int step = 0; step < STEPS; step++) {
        const char kind = kinds[draw((int)strcspn(kinds, seed % 2 == 0 ? "" : "q"))];

        for (int h = 0; h < HOLDERS; h++)
            if (step >= holders[h].back_at)
                bring_back(h);
        vt_wait_for(&v, "the RFCs of the holders", follows_holders, NULL);
        if (kind != 'D' || seed % 3 == 0) /* after D, no RFC is left that was never asked for */
            take_step(step, kind);
        pass_time(draw(3) == 0 ? draw(1500) : 0);
    }
    bring_back(0);
    vt_wait_for(&v, "the RFCs of the holders", follows_holders, NULL);
    if (seed % 3 != 2 && !is_rest_due)
        press_for_all('D');
    holders[0].signal = SIGTERM;
    end(&holders[0].vt, SIGTERM);
    for (int h = 1; h < HOLDERS; h++)
        speed_up(h);
    press(":limit down off; resume" ENTER);
    if (is_rest_due)
        vt_wait_for(&v, "index, errata and the whole text", has_the_rest, NULL);
    speed_up(0);
    vt_wait_for(&v, "all that was asked for", has_all_that_is_due, NULL);
    vt_wait_for(&v, "counts that agree with the files", counts_the_files, NULL);
    program_quit(&v);
    for (int i = 0; i < RFCS; i++)
        assert_true(!is_here(i) ||
                    (was_asked[i] &&
                     has_same_bytes((char[]){'h', (char)('0' + i % HOLDERS), '\0'}, FIRST + i)));
    assert_true(was_rest_asked || !program_same_file("librarian", "mine", ".p2pdi/rfc-index.txt"));
    end(&librarian, SIGTERM);
    for (int h = 0; h < HOLDERS; h++)
        end(&holders[h].vt, SIGTERM);
    program_quit(&rs);
}

TEST_GROUP(programs_prepare, NULL)
