/* The scenes of model.h: generated peers, documents, transfers and records. One thread. */
#include "model.h"

#include <stdio.h>
#include <stdlib.h>

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/random.h"

#define WALL_S MODEL_WALL_S

static const char *const titles[] = {
    "CCNx Messages in TLV Format",
    "Algorithm Implementation Requirements and Usage Guidance for DNSSEC",
    "Ethernet Traffic Parameters with Availability Information",
    "Mathematical Mesh 3.0 Part II: Uniform Data Fingerprint",
    "Session Initiation Protocol (SIP) Digest Access Authentication Scheme",
    "IANA Registration for the Cryptographic Algorithm Object Identifier Range",
    "The \"leaptofrogans\" URI Scheme",
    "OAuth 2.0 Device Authorization Grant",
};

/* text_sanitise leaves these as they are. */
static const char *const hostile[] = {
    "wide 漢字漢字漢字漢字漢字漢字漢字漢字漢字漢字漢字漢字漢字漢字漢字漢字漢字漢字",
    "combining e\xcc\x81\xcc\x82\xcc\x83\xcc\x84\xcc\x85\xcc\x86\xcc\x87\xcc\x88 end",
    "\xcc\x81\xcc\x81 starts with accents",
    "zero\xe2\x80\x8bwidth\xe2\x80\x8djoin \xef\xb8\x8f selector",
    "soft\xc2\xadhyphen and emoji 👩‍👩‍👧 family 🇩🇪 flag",
    "replacement \xef\xbf\xbd sign",
    "",
    "                                             far right",
};

static struct shared_text *text(const char *s)
{
    char clean[512];
    size_t n = text_sanitise(clean, sizeof(clean), slice_of(s));

    return shared_text_new((struct slice){clean, n});
}

/* The names of machines that are known; NULL: not of this one. */
static struct shared_text *name_of(uint32_t peer)
{
    return peer == 7 ? text("thinkpad") : peer == 15 ? text("lab-3.example.net") : NULL;
}

static void add_peer(struct snap_builder *b, uint32_t id, int64_t now_us)
{
    struct snap_peer *p = rows_append(&b->content.peers);

    *p = (struct snap_peer){
        .peer_id = id,
        .document_count = id == 7    ? 60
                          : id == 21 ? 0
                                     : 12,
        .registration_count = id % 5 + 1,
        .last_registered_s = WALL_S - 31 * (int64_t)id,
        .was_queried = id != 21,
        .has_failed = id == 12,
        .addr = addr_ipv4(192, 168, 1, (uint8_t)(40 + id), (uint16_t)(40000 + id)),
        .name = name_of(id),
        .reachable = id == 15 ? SNAP_REACHABLE_NO : SNAP_REACHABLE_YES,
        .expires_at_us = now_us + (7200 - 31 * (int64_t)id) * CLOCK_US_PER_S,
        .down_bps = id == 7 ? 3100000 : 0,
        .sent_bytes = id == 9 ? 4200000 : 0,
        .up_bps = id == 15 ? 72000 : 0,
        .download_count = id == 7   ? 36
                          : id == 9 ? 18
                                    : 0,
        .download_time_us = id == 7   ? 1178100
                            : id == 9 ? 579600
                                      : 0,
        .downloading_rfc = id == 7 ? 8628 : 0,
    };
}

static void add_rfc(struct snap_builder *b, uint32_t i, bool bad, bool is_large)
{
    struct snap_rfc *r = rows_append(&b->content.rfcs);
    bool two = i % 3 == 1;

    *r = (struct snap_rfc){
        .rfc = 8586 + i,
        .state = i < 41   ? SNAP_RFC_HELD
                 : i < 49 ? SNAP_RFC_WANTED
                          : SNAP_RFC_KNOWN,
        .size_bytes = 20000 + 1713 * i,
        .holder_count = two ? 2 : 1,
        .holder_ids = {7, two ? 9 : 0},
        .title = text(bad ? hostile[i % 8] : titles[i % 8]),
    };
    if (is_large && i >= 57)
        r->size_bytes = i < 59 ? 50000000 : 1;
}

static void add_transfer(struct snap_builder *b, uint32_t i, int64_t now_us, bool all_done,
                         uint64_t more, bool bad)
{
    struct snap_transfer *t = rows_append(&b->content.transfers);
    int64_t begin = now_us - (all_done ? 62 : 2) * CLOCK_US_PER_S;
    uint64_t size = 20000 + 1713 * i;

    *t = (struct snap_transfer){
        .rfc = 8586 + i,
        .from_peer_id = i % 3 == 1 ? 9 : 7,
        .addr = addr_ipv4(192, 168, 1, i % 3 == 1 ? 49 : 47, i % 3 == 1 ? 40009 : 40007),
        .title = text(bad ? hostile[i % 8] : titles[i % 8]),
        .sender_name = name_of(i % 3 == 1 ? 9 : 7),
        .state = SNAP_TRANSFER_DONE,
        .size_bytes = size,
        .received_bytes = size,
        .wire_bytes = size * 10 / 36,
        .start_us = begin + i * 30000,
        .bps = 20 * size,
    };
    t->end_us = t->start_us + 14000 + 700 * i;
    if (i >= 41 && !all_done) {
        t->state = i == 41  ? SNAP_TRANSFER_SAVING
                   : i < 49 ? SNAP_TRANSFER_ACTIVE
                   : i < 52 ? SNAP_TRANSFER_QUEUED
                            : SNAP_TRANSFER_FAILED;
        t->received_bytes = i < 48 ? size * (i - 40) / 10 + more : 0;
        t->wire_bytes = t->received_bytes * 10 / 36;
        t->bps = t->wire_bytes;
        t->is_awaiting_turn = i == 48;
        t->queue_position = i;
        t->wait_reason = i == 49 ? SNAP_WAIT_SILENT : i == 50 ? SNAP_WAIT_BUSY : SNAP_WAIT_TURN;
        t->silent_since_us = now_us - 12 * CLOCK_US_PER_S;
        t->start_us = i < 49 || i >= 52 ? now_us - 1000000 + 10000 * i : 0;
        t->end_us = i >= 52 ? t->start_us + 3000 : 0;
        t->failure_text = i >= 52 ? text("connection refused") : NULL;
        t->failure_keyword = i >= 52 ? text("refused") : NULL;
    }
    if (t->start_us != 0 && !t->is_awaiting_turn)
        t->elapsed_us = (t->end_us != 0 ? t->end_us : now_us) - t->start_us;
}

static void add_upload(struct snap_builder *b, uint32_t i)
{
    static const uint32_t ids[] = {15, 33, 0};
    struct snap_upload *u = rows_append(&b->content.uploads);

    *u = (struct snap_upload){
        .addr = addr_ipv4(192, 168, 1, (uint8_t)(40 + ids[i]), (uint16_t)(ids[i] + 40000)),
        .peer_id = ids[i],
        .client_name = name_of(ids[i]),
        .rfc = 8590 + i,
        .title = text(titles[(4 + i) % 8]),
        .document_count = 12 - i,
        .sent_bytes = 420000 / (i + 1),
        .bps = i == 1 ? 0 : 72000 / (i + 1),
        .start_us = MODEL_NOW_US - 9 * CLOCK_US_PER_S,
        .last_sent_us = MODEL_NOW_US - CLOCK_US_PER_S,
    };
    if (ids[i] == 0)
        u->addr.port = 0; /* a browser */
}

static void fill_peer(struct snap_builder *b, enum model_scene scene, int64_t now_us)
{
    static const uint32_t ids[] = {7, 9, 12, 15, 21, 33, 34, 35};
    struct snap_peer_status *s = &b->content.peer;
    bool moved = scene == SCENE_MOVED, only_downloads = scene == SCENE_ONLY_DOWNLOADS;
    bool done = scene == SCENE_IDLE || scene == SCENE_SENDING || scene == SCENE_SENT ||
                scene == SCENE_ONLY_SENDS || only_downloads || scene == SCENE_CANCELLED;

    *s = (struct snap_peer_status){
        .peer_id = scene == SCENE_EMPTY || only_downloads ? 0 : 12,
        .addr = addr_ipv4(192, 168, 1, 31, 40117),
        .rs_addr = addr_ipv4(192, 168, 1, 20, 65423),
        .is_registered = scene != SCENE_EMPTY && !only_downloads,
        .is_download_only = only_downloads,
        .reachable = SNAP_REACHABLE_YES,
        .expires_at_us = now_us + 7188 * CLOCK_US_PER_S,
        .load = {.workers = 4, .downloaders = 16, .up_limit_bps = 100000},
    };
    if (scene == SCENE_EMPTY || scene == SCENE_OUTSIDE)
        return;
    for (size_t i = 0; i < (moved ? 8U : 5U); i++)
        add_peer(b, ids[i], MODEL_NOW_US);
    for (uint32_t i = 0; i < (scene == SCENE_MUCH ? 9575U : 60U); i++)
        add_rfc(b, i, scene == SCENE_HOSTILE, scene == SCENE_LARGE);
    for (uint32_t i = 0; i < 54; i++)
        add_transfer(b, i, MODEL_NOW_US, done, moved ? 900 : 0, scene == SCENE_HOSTILE);
    for (uint32_t i = 0; i < 3 && scene != SCENE_IDLE; i++)
        add_upload(b, i);
    for (int i = 0; i < 90; i++) {
        snap_history_push(&s->down_history, (i * 37 % 100) * 31000);
        snap_history_push(&s->up_history,
                          scene == SCENE_IDLE && i == 89 ? 0 : (i * 17 % 60) * 9000);
    }
    s->is_sending = scene != SCENE_IDLE;
    s->load.connections = 5;
    s->load.workers_busy = s->is_sending ? 2 : 0;
    s->load.up_bps = s->is_sending ? 96000 : 0;
    s->load.downloaders_busy = done ? 0 : 2;
    s->load.down_bps = done ? 0 : 164000;
    s->known_count = 60;
    s->held_count = 41;
    s->active_count = done ? 0 : 8;
    s->queued_count = done ? 0 : 3;
    s->done_count = done ? 54 : 41;
    s->failed_count = done ? 0 : 2;
    s->job_start_us = MODEL_NOW_US - (done ? 62 : 2) * CLOCK_US_PER_S;
    s->job_end_us = done ? MODEL_NOW_US - 60 * CLOCK_US_PER_S : 0;
    s->download_time_sum_us = 1148000;
    s->job_bytes = 2700000;
    s->job_done_count = done ? 54 : 41;
    s->job_failed_count = done ? 0 : 2;
    s->job_total_count = 54;
    s->remaining_bytes = done ? 0 : 743000;
    s->down_bps = done ? 0 : 96000;
    snap_builder_log(b, SNAP_INFO, WALL_S, SLICE("registered as peer 12, TTL 7200"));
    snap_builder_log(b, SNAP_WARN, WALL_S + 1, SLICE("peer 15 is not reachable"));
    snap_builder_log(b, SNAP_ERROR, WALL_S + 2,
                     scene == SCENE_HOSTILE
                         ? SLICE("bad \033[2Jname\202\033]0;x\007 \xe2\x80\xae"
                                 "evil")
                         : SLICE("RFC 8638: connection refused by 192.168.1.55"));
    if (moved) {
        snap_builder_log(b, SNAP_WARN, WALL_S + 3, SLICE("three more peers"));
        snap_builder_log(b, SNAP_INFO, WALL_S + 3,
                         SLICE("RFC 8630 from 192.168.1.47: 95 kB in 1.0s"));
    }
}

static void pause_downloads(struct snap_content *c)
{
    for (size_t i = 0; i < c->transfers.count; i++) {
        struct snap_transfer *t = rows_edit(&c->transfers, i);

        if (t->state < SNAP_TRANSFER_FAILED) {
            t->state = SNAP_TRANSFER_QUEUED;
            t->queue_position =
                (uint32_t)(c->transfers.count - i); /* those with bytes are the last ones */
        }
    }
    c->peer.load.paused = 1;
}

/* Makes the changes by which a scene differs from the one that it is based on. */
static void vary_peer(struct snap_content *c, enum model_scene scene)
{
    struct snap_peer_status *s = &c->peer;

    s->is_remote_view = scene == SCENE_OUTSIDE || scene == SCENE_OUTSIDE_MUCH;
    if (scene == SCENE_PAUSED) {
        pause_downloads(c);
    } else if (scene == SCENE_CANCELLED) {
        struct snap_upload *u = rows_edit(&c->uploads, 0);

        shared_text_unref(u->title);
        u->title = text("errata.json");
        u->rfc = 0;
        s->job_cancelled_count = 27;
        s->job_start_us = s->job_end_us - 63 * CLOCK_US_PER_S;
    } else if (scene == SCENE_SENT) {
        for (size_t i = 0; i < c->uploads.count; i++)
            ((struct snap_upload *)rows_edit(&c->uploads, i))->bps = 0;
    } else if (scene == SCENE_ONLY_SENDS) {
        rows_clear(&c->transfers);
        s->done_count = 0;
    } else if (scene == SCENE_HOLDER_BACK) {
        ((struct snap_peer *)rows_edit(&c->peers, 0))->has_failed = true;
    } else if (scene == SCENE_EXPIRED) {
        s->is_registered = false;
        s->has_expired = s->is_rs_silent = true;
        s->rs_error = text("192.168.1.20:65423: connection refused");
        s->rs_hint = text("run `p2pdi rs` on that host, or choose another server with --rs");
    }
}

static void fill_rs(struct snap_builder *b, uint32_t count)
{
    static const char *const systems[] = {"Linux 6.1", "Windows 10", "Darwin 22", "FreeBSD 13"};
    struct snap_rs_status *s = &b->content.rs;
    struct shared_text *os[4];
    struct prng prng;

    prng_seed(&prng, 8609);
    for (size_t i = 0; i < 4; i++)
        os[i] = text(systems[i]);
    for (uint32_t i = 1; i <= count; i++) {
        struct snap_record *r = rows_append(&b->content.records);
        uint64_t dice = prng_next(&prng);
        char name[48];

        snprintf(name, sizeof(name), "host-%05u.lab.example.net", (unsigned)(dice >> 40) % 100000);
        *r = (struct snap_record){
            .peer_id = i,
            .registration_count = 1 + (uint32_t)(dice % 9),
            .addr = addr_ipv4(10, (uint8_t)(dice >> 8), (uint8_t)(dice >> 16), (uint8_t)i,
                              (uint16_t)(30000 + dice % 20000)),
            .is_active = dice % 5 != 0,
            .reachable = (enum snap_reachable)(dice % 3),
            .expires_at_us = MODEL_NOW_US + (int64_t)(dice % 7200) * CLOCK_US_PER_S,
            .last_registered_s = WALL_S - (int64_t)(dice % 86400),
            .name = text(name),
            .os = shared_text_ref(os[dice % 4]),
        };
        if (i == 4 &&
            !addr_parse(SLICE("[2001:db8:1234:5678:9abc:def0:1234:5678]:40004"), &r->addr))
            abort();
    }
    for (size_t i = 0; i < 4; i++)
        shared_text_unref(os[i]);
    for (uint32_t i = 0; i < 400; i++) {
        struct snap_request *r = rows_append(&b->content.requests);

        *r = (struct snap_request){.time_s = WALL_S - 400 + i,
                                   .peer_id = 1 + i % 20,
                                   .addr = addr_ipv4(10, 0, 0, (uint8_t)(1 + i % 20), 50000),
                                   .kind = (enum snap_request_kind)(i % 4),
                                   .status = i % 17 == 3 ? 403 : 200};
    }
    *s = (struct snap_rs_status){
        .addr = addr_ipv4(192, 168, 1, 20, 65423),
        .start_us = MODEL_NOW_US - 754 * CLOCK_US_PER_S,
        .active_peer_count = count * 4 / 5,
        .known_peer_count = count,
        .request_counts = {412, 6120, 3011, 77, 12, 0},
        .error_count = 9,
        .poll_count = 2900,
        .load = {.connections = 31, .workers = 4, .workers_busy = 1, .up_bps = 2400},
        .store_bytes = 1234567,
        .store_description = text("/var/lib/p2pdi/rs.db"),
    };
    for (int i = 0; i < SNAP_SAMPLES; i++) {
        for (int k = 0; k < SNAP_REQUEST_KINDS; k++)
            snap_history_push(&s->request_rates[k],
                              k == SNAP_REQUEST_OTHER ? 0 : i * (7 + k) % (20 + 9 * k));
        snap_history_push(&s->error_rate, i % 40 == 0);
    }
    for (int i = 0; i < 60; i++)
        snap_history_push(&s->registration_history, i * 5 % 13);
    snap_builder_log(b, SNAP_INFO, WALL_S, SLICE("listening on 192.168.1.20:65423"));
}

static void fill_demo(struct snap_builder *b, bool over)
{
    struct snap_demo *d = &b->content.demo;

    *d = (struct snap_demo){
        .is_running = !over,
        .task = EXPERIMENT_BEST,
        .run_number = 2,
        .run_count = 3,
        .peer_count = 30,
        .registered_count = 30,
        .files_per_peer = 29,
        .up_limit_bps = 2000000,
        .start_us = MODEL_NOW_US - 6 * CLOCK_US_PER_S,
        .activity = "downloading",
        .duration_us = {9000000},
    };
    for (size_t i = 0; i < d->peer_count; i++)
        d->peer[i] = (struct snap_demo_peer){.is_downloader = i > 0,
                                             .done_count = i,
                                             .down_bps = i * 50000,
                                             .up_bps = 2000000 / (i + 1),
                                             .end_us = i == 29 ? 5500000 : 0};
    for (uint32_t i = 0; i < 290; i++) {
        struct snap_transfer *t = rows_append(&b->content.transfers);

        *t = (struct snap_transfer){.from_peer_id = 1 + i % 3,
                                    .state = SNAP_TRANSFER_DONE,
                                    .end_us = d->start_us + (int64_t)i * 15000};
    }
    b->content.peer.job_start_us = d->start_us;
    if (over)
        d->comparison = shared_text_new(
            SLICE("What you saw:\n  Task 1 took 9.00s, because all peers waited for P0.\n"
                  "  Task 2 took 5.50s.\n\nWhat to try next:\n  p2pdi peer"));
    b->content.log.version++;
}

void model_fill(struct snap_builder *b, enum model_scene scene, int64_t now_us)
{
    if (scene == SCENE_DEMO || scene == SCENE_DEMO_END) {
        fill_demo(b, scene == SCENE_DEMO_END);
        return;
    }
    const char *many = getenv("MANY");

    if (scene == SCENE_RS || scene == SCENE_RS_MANY)
        fill_rs(b, scene == SCENE_RS ? 200
                   : many != NULL    ? (uint32_t)strtoul(many, NULL, 10)
                                     : 100000);
    else
        fill_peer(b, scene, now_us);
    vary_peer(&b->content, scene);
}
