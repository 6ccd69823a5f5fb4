/*
 * Limits the time and the traffic of `get all` between complete peers, in virtual time (scene.h).
 * This covers what test_networks leaves out: ranges, indexes, relays and companions.
 * TELL=words plays only the scenes with these words in their names, and prints their traffic.
 */
/* ld: @tests/sim/world.ld */
#include "../support/test.h"

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/thread.h"

#include "scene.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define K INT64_C(1000)
#define HOLDERS_MAX 6
#define NO_HOST (-1)
#define GIVE_UP_S 1000

struct holder {
    int64_t up;   /* its --up; 0: there is no such holder */
    int delay_ms; /* one way. All but the first holder get 5 ms more, so the first responds first. */
    /* Seconds after the downloads start; 0: there is no such event. */
    int starts_s, cut_s, leaves_s;
};

/* clang-format off */
#define UP(kilobytes) {.up = (kilobytes) * K}
#define ERRATA .rfcs = 1, .rfc_bytes = K, .errata = 600

/* The limits hold for the seeds from 1 to 20. */
static const struct scene {
    const char *name;
    double max_s;
    double max_traffic;   /* the bytes that a receiver gets, per missing byte */
    int rfcs, local_rfcs; /* the holders have so many RFCs, and each receiver has the first few */
    size_t rfc_bytes;     /* 0: sizes like those of real RFCs */
    int errata;           /* entries of errata.json, each of about 1 kB */
    int receivers;        /* 0: one */
    int64_t line;         /* bytes/s of the receiver's line; with several receivers, of all lines */
    int64_t down;         /* the receivers' --down */
    bool compresses;
    bool has_gaps;        /* each holder is missing a third of the RFCs */
    struct holder holders[HOLDERS_MAX];
} scenes[] = {
    {"rfc-large-4",         2.3,  1.20, .rfcs = 1, .rfc_bytes = 1500 * K, .holders = {UP(200), UP(200), UP(200), UP(200)}},
    {"rfc-large-slow",      1.5,  1.10, .rfcs = 1, .rfc_bytes = 600 * K, .holders = {UP(10), UP(500)}},
    {"rfc-large-late",     13.0,  1.10, .rfcs = 1, .rfc_bytes = 600 * K, .holders = {UP(10), {.up = 500 * K, .starts_s = 3}}},
    {"rfc-3-holders",       2.7,  1.10, .rfcs = 30, .holders = {UP(200), UP(200), UP(200)}},
    {"rfc-slow-first",      2.0,  1.10, .rfcs = 30, .holders = {UP(5), UP(400), UP(400)}},
    {"rfc-near-far",        3.2,  1.10, .rfcs = 30, .holders = {UP(400), {.up = 400 * K, .delay_ms = 150}}},
    {"rfc-holder-cut",      3.5,  1.15, .rfcs = 30, .holders = {{.up = 200 * K, .cut_s = 1}, UP(200), UP(200)}},
    {"rfc-gaps-cut",        4.3,  1.15, .rfcs = 30, .has_gaps = true, .holders = {{.up = 200 * K, .cut_s = 1}, UP(200), UP(200)}},
    {"rfc-gaps-3-cut",      5.6,  1.20, .rfcs = 60, .has_gaps = true, .holders = {{.up = 200 * K, .cut_s = 1}, {.up = 200 * K, .cut_s = 1}, {.up = 200 * K, .cut_s = 1}, UP(200), UP(200), UP(200)}},
    {"rfc-gaps-slow",       2.2,  1.10, .rfcs = 30, .has_gaps = true, .holders = {UP(5), UP(400), UP(400)}},
    {"index-equal",         0.3, 24,    .rfcs = 400, .local_rfcs = 399, .rfc_bytes = 100, .line = 20 * K, .holders = {UP(5000), UP(5000), UP(5000), UP(5000)}},
    {"index-slow",          1.0,  4.55, .rfcs = 400, .rfc_bytes = 100, .holders = {UP(1), UP(1), UP(5000)}},
    {"class-11",            9.2,  0.60, .rfcs = 60, .rfc_bytes = 10 * K, .errata = 200, .receivers = 11, .line = 125 * K, .compresses = true, .holders = {UP(5000)}},
    {"class-2-holders",    25.0,  0.85, ERRATA, .receivers = 10, .line = 60 * K, .compresses = true, .holders = {UP(5000), UP(5000)}},
    {"errata-alone",       94.0,  1.10, ERRATA, .holders = {UP(7)}},
    {"errata-slow-fast",    2.5,  1.10, ERRATA, .holders = {UP(7), UP(5000)}},
    {"errata-5-slow",      22.0,  1.35, ERRATA, .holders = {UP(7), UP(7), UP(7), UP(7), UP(7), UP(5000)}},
    {"errata-far-fast",     9.4,  1.15, ERRATA, .holders = {UP(7), {.up = 5000 * K, .delay_ms = 300}}},
    {"errata-4-times",     25.0,  1.35, ERRATA, .holders = {UP(7), UP(28)}},
    {"errata-2.5-times",   94.0,  1.20, ERRATA, .holders = {UP(7), UP(18)}},
    {"errata-all-slow",    94.0,  1.15, ERRATA, .holders = {UP(7), UP(7), UP(7)}},
    {"errata-thin-line",   48.0,  2.25, ERRATA, .line = 30 * K, .holders = {UP(5000), UP(5000), UP(5000), UP(5000), UP(5000), UP(5000)}},
    {"errata-down",        22.0,  1.10, ERRATA, .down = 30 * K, .holders = {UP(5000), UP(5000), UP(5000)}},
    {"errata-rival-cut",   94.0,  2.05, ERRATA, .holders = {UP(7), {.up = 28 * K, .cut_s = 18}}},
    {"errata-long-trial", 331.0,  2.15, ERRATA, .holders = {UP(2), {.up = 8 * K, .cut_s = 70}}},
    {"errata-rival-gone",  94.0,  1.10, ERRATA, .holders = {UP(7), {.up = 7 * K, .leaves_s = 3}}},
    {"errata-rival-mute",  94.0,  1.10, ERRATA, .holders = {UP(7), {.up = 7 * K, .cut_s = 3}}},
    {"errata-first-cut",   38.0,  1.55, ERRATA, .holders = {{.up = 30 * K, .cut_s = 5}, UP(30)}},
    {"errata-late-fast",   13.0,  1.20, ERRATA, .holders = {UP(7), {.up = 5000 * K, .starts_s = 3}}},
};
/* clang-format on */

/* ---- libraries ------------------------------------------------------------------------------- */

/* Appends letters that compress to about half their size. */
static void append_letters(struct buf *b, struct prng *prng, size_t count)
{
    for (size_t i = 0; i < count; i++)
        buf_append_char(b, (char)('a' + prng_below(prng, 16)));
}

/* Moves the buffer's contents to a file on the host, if there is one. Returns their size. */
static size_t put_file(int host, const char *path, struct buf *b)
{
    const size_t len = b->len;

    if (host != NO_HOST)
        disk_put(w.host[host].disk, path, buf_bytes(b), len);
    buf_clear(b);
    return len;
}

/* Puts the first RFCs and errata into a library, and returns their size. NO_HOST only counts. */
static size_t fill_library(int host, const struct scene *s, int rfcs, int errata)
{
    struct prng prng;
    struct buf b;
    char path[32];
    size_t bytes = 0;

    prng_seed(&prng, 7);
    buf_init(&b, SIZE_MAX);
    for (int rfc = 1; rfc <= rfcs; rfc++) {
        const size_t root = (size_t)prng_below(&prng, 380);
        const size_t size = s->rfc_bytes != 0 ? s->rfc_bytes : 8000 + root * root;
        const bool is_gap = s->has_gaps && (rfc + host) % 3 == 0;

        while (b.len < size) {
            append_letters(&b, &prng, 49);
            buf_append_char(&b, '\n');
        }
        (void)snprintf(path, sizeof(path), "/lib/rfc%d.txt", rfc);
        bytes += put_file(is_gap ? NO_HOST : host, path, &b);
    }
    for (int id = 1; id <= errata; id++) {
        buf_printf(&b, "%c{\"errata_id\":\"%d\",\"doc-id\":\"RFC1\",", id == 1 ? '[' : ',', id);
        buf_append_str(&b, "\"update_date\":\"2020-01-02 10:00:00\",\"notes\":\"");
        append_letters(&b, &prng, 920);
        buf_append_str(&b, id == errata ? "\"}]" : "\"}");
    }
    if (errata > 0)
        bytes += put_file(host, "/lib/errata.json", &b);
    buf_fini(&b);
    return bytes;
}

static void count_file(void *count, const char *name, struct inode *file)
{
    (void)file;
    if (fnmatch("rfc*.txt", name, 0) == 0 || fnmatch("errata.json", name, 0) == 0)
        ++*(int *)count;
}

static int count_files(int host)
{
    int count = 0;

    disk_walk(w.host[host].disk, "/lib", count_file, &count);
    return count;
}

/* ---- machines -------------------------------------------------------------------------------- */

/* The receivers are the hosts from PEER on, and the holders follow them. */
static int count_receivers(const struct scene *s)
{
    return DI_MAX(s->receivers, 1);
}

static int count_holders(const struct scene *s)
{
    int count = 0;

    while (count < HOLDERS_MAX && s->holders[count].up != 0)
        count++;
    return count;
}

static void build_machines(const struct scene *s)
{
    int host = PEER;

    for (int i = 0; i < count_receivers(s); i++, host++) {
        (void)fill_library(host, s, s->local_rfcs, 0);
        w.host[host].line = (struct host_line){.delay_us = MS, .rate = s->line};
    }
    for (int i = 0; i < count_holders(s); i++, host++) {
        (void)fill_library(host, s, s->rfcs, s->errata);
        w.host[host].line.delay_us = (s->holders[i].delay_ms + (i > 0 ? 5 : 0)) * MS;
        w.host[host].line.rate = s->receivers > 1 ? s->line : 0;
    }
    scene_sleep(10 * SECOND); /* a peer does not trust a file that has just been written */
}

static struct peer *join(const struct scene *s, int host, struct peer_config cfg)
{
    cfg.compress = s->compresses ? PEER_COMPRESS_ALWAYS : PEER_COMPRESS_NEVER;
    return scene_join(host, cfg);
}

/* Starts, cuts off or stops the holders whose time has come. */
static void change_holders(const struct scene *s, int second)
{
    for (int i = 0; i < count_holders(s); i++) {
        const struct holder *h = &s->holders[i];
        const int host = PEER + count_receivers(s) + i;

        if (h->starts_s == second)
            (void)join(s, host, (struct peer_config){.up_rate = (uint64_t)h->up});
        if (second > 0 && h->cut_s == second)
            w.cut[PEER][host] = w.cut[host][PEER] = true;
        if (second > 0 && h->leaves_s == second)
            scene_stop_peer(host);
    }
}

/* ---- downloads ------------------------------------------------------------------------------- */

struct receiver {
    struct peer *peer;
    struct thread thread;
};

static int finished;   /* receivers */
static int64_t end_us; /* when the last of them finished */

static void run_get(void *arg)
{
    const struct receiver *r = arg;
    struct peer_result result;

    EXPECT(peer_get(r->peer, &(struct get_request){.wants_all = true, .origin = GET_SCRIPT},
                    &result) == DI_OK);
    EXPECT(result.done_count > 0 && result.failed_count == 0 && result.missing_companion_mask == 0);
    finished++;
    end_us = w.now_us;
}

static void start_get(void *arg)
{
    struct receiver *r = arg;

    EXPECT(thread_start(&r->thread, "get", run_get, r) == DI_OK);
}

/* Returns the bytes that the average receiver has got since then, per missing byte. */
static double measure_traffic(const struct scene *s, int64_t start_us)
{
    const size_t missing_bytes =
        fill_library(NO_HOST, s, s->rfcs, s->errata) - fill_library(NO_HOST, s, s->local_rfcs, 0);
    int64_t bytes = 0;

    for (int i = 0; i < count_receivers(s); i++)
        bytes += scene_bytes(PEER + i, start_us);
    return (double)bytes / count_receivers(s) / (double)missing_bytes;
}

static int64_t play(int variant)
{
    static struct receiver receivers[HOSTS_MAX];
    const struct scene *s = &scenes[variant];

    build_machines(s);
    scene_start_server();
    change_holders(s, 0);
    for (int i = 0; i < count_receivers(s); i++)
        receivers[i].peer = join(s, PEER + i, (struct peer_config){.down_rate = (uint64_t)s->down});
    const int64_t start_us = w.now_us;

    for (int i = 0; i < count_receivers(s); i++)
        scene_run_on(PEER + i, start_get, &receivers[i]);
    for (int second = 1; finished < count_receivers(s); second++) {
        EXPECT(second < GIVE_UP_S);
        scene_sleep(DI_MAX(start_us + second * SECOND - w.now_us, 1));
        change_holders(s, second);
    }
    const double took_s = (double)(end_us - start_us) / SECOND;
    const double traffic = measure_traffic(s, start_us);

    printf("%-18s %6.2f s, %.2f bytes per missing byte\n", s->name, took_s, traffic);
    EXPECT(took_s <= s->max_s);
    EXPECT(traffic <= s->max_traffic);
    for (int i = 0; i < count_receivers(s); i++)
        EXPECT(count_files(PEER + i) == s->rfcs + (s->errata > 0 ? 1 : 0));
    return end_us - start_us;
}

TEST(each_scene_keeps_its_limits)
{
    const char *words = getenv("TELL");
    int failures = 0;

    test_needs_linux("the kernel that the world simulates");
    scene_set_hosts(HOSTS_MAX);
    for (int i = 0; i < (int)(sizeof(scenes) / sizeof(scenes[0])); i++) {
        if ((words == NULL || scene_has(scenes[i].name, words)) && scene_play(play, i, 1) < 0) {
            printf("ERROR: the scene %s has failed\n", scenes[i].name);
            failures++;
        }
    }
    assert_int_equal(failures, 0);
}

int main(void)
{
    const int failed = test_run();

    (void)fflush(stdout);
    _exit(failed); /* what runs at the end of a program must not write to the world's disks */
}
