/* The steps of a play that set up machines, and that let them fail. One thread. */
#include "play.h"

#include "p2pdi/common/base/number_set.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/rs/rs.h"

#include "../../src/library/store/names.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SECOND_SERVER 7
#define SCATTERED_RFCS 300
#define SCATTERED_FIRST 100000
#define CROWD_PEERS 70 /* the scheduler keeps fewer offers of an RFC */
#define CROWD_FIRST_PORT 5000
#define GET_RFC "GET RFC "
#define LAST_MODIFIED "Last-Modified: Sat, 01 Jan 2000 00:00:00 GMT\r\n"

static const char *options; /* of the program that starts */
static struct state_dir states[HOSTS_MAX];
static struct sock *played_ports[HOSTS_MAX];

static bool is_server(const struct host *h)
{
    return h->at == SERVER || h->at == SECOND_SERVER;
}

/* Reads the first word of the text, such as "1-3,7". */
static struct number_set numbers_in(const char *text)
{
    struct number_set rfcs = {0};

    EXPECT(number_set_parse(&rfcs, (struct slice){text, strcspn(text, " ")}));
    return rfcs;
}

/* ---- libraries ------------------------------------------------------------------------------- */

/* The file is a day old, since a peer does not trust one that has just been written. */
static void put_file(struct host *h, const char *path, const char *bytes, size_t size)
{
    h->wall_offset_s -= DAY / SECOND;
    disk_put(h->disk, path, bytes, size);
    h->wall_offset_s += DAY / SECOND;
}

static void has(struct host *h, const char *text)
{
    const struct number_set rfcs = numbers_in(text);
    const size_t full_size = scene_has(text, "large") ? PLAY_LARGE_BYTES : PLAY_RFC_BYTES;
    const size_t size = scene_has(text, "cut") ? full_size / 2 + 3 : full_size;
    char *bytes = must(strdup(scene_text(size))), path[32];

    if (scene_has(text, "other"))
        bytes[0] = 'S';
    for (size_t i = 0; i < rfcs.count; i++) {
        (void)snprintf(path, sizeof(path), "/lib/rfc%u.txt", rfcs.numbers[i]);
        put_file(h, path, bytes, size);
    }
    free(bytes);
    if (h->proc != NULL)
        fds_notify(h->proc);
}

static void scatters(struct host *h, const char *text)
{
    const long step = strtol(text, NULL, 10);
    char path[40];

    for (long i = 0; i < SCATTERED_RFCS; i++) {
        (void)snprintf(path, sizeof(path), "/lib/rfc%ld.txt", SCATTERED_FIRST + i * step);
        put_file(h, path, "text\n", strlen("text\n"));
    }
}

static const char rfc_index[] = "(CREATED ON: 01/02/2020.)\n\n"
                                "1 Fish. A. Pike. May 2019. (Format: TXT) (Status: UNKNOWN)\n\n";

static void has_index(struct host *h, const char *text)
{
    (void)text;
    put_file(h, "/lib/rfc-index.txt", rfc_index, strlen(rfc_index));
}

static void loses(struct host *h, const char *text)
{
    (void)h;
    EXPECT(file_unlink(text) == 0);
}

static void damages(struct host *h, const char *text)
{
    const struct number_set rfcs = numbers_in(text);
    enum damage damage = DAMAGE_NONE;

    if (scene_has(text, "rotten"))
        damage = DAMAGE_ROTTEN;
    else if (scene_has(text, "unreadable"))
        damage = DAMAGE_UNREADABLE;
    else if (scene_has(text, "unwritable"))
        damage = DAMAGE_UNWRITABLE;
    else
        EXPECT(scene_has(text, "sound"));
    for (size_t i = 0; i < rfcs.count; i++)
        disk_damage(h->disk, rfcs.numbers[i], damage);
}

static void locks(struct host *h, const char *text)
{
    EXPECT(inode_lock(must(file_open(text, O_RDONLY, 0)), h));
}

static void locks_part(struct host *h, const char *text)
{
    char name[NAME_PART_SIZE], path[128];
    struct sha256 edition;

    sha256_of(scene_text(PLAY_RFC_BYTES), PLAY_RFC_BYTES, &edition);
    name_format_part((uint32_t)strtoul(text, NULL, 10), &edition, name);
    (void)snprintf(path, sizeof(path), "/lib/%s", name);
    disk_put(h->disk, path, scene_text(1), 1);
    locks(h, path);
}

static void trust(struct host *h, const char *text)
{
    struct sums_entry entries[RFCS_MAX];
    struct sums list = {.serial = WALL_S, .entries = entries};
    struct buf body;

    (void)h;
    trust_init(&(struct trust_config){.signers.count = 1,
                                      .should_accept_unlisted = scene_has(text, "unlisted")});
    if (text[0] == '\0')
        return;
    const struct number_set rfcs = numbers_in(text);

    EXPECT(rfcs.count < RFCS_MAX);
    for (; list.count < rfcs.count; list.count++) {
        entries[list.count].file_number = rfcs.numbers[list.count];
        sha256_of(scene_text(PLAY_RFC_BYTES), PLAY_RFC_BYTES, &entries[list.count].sha256);
    }
    if (scene_has(text, "index")) {
        EXPECT(companion_parse_edition(COMPANION_INDEX, slice_of(rfc_index), WALL_S,
                                       &list.editions[COMPANION_INDEX]) == NULL);
        entries[list.count].file_number = SUMS_COMPANION(COMPANION_INDEX);
        sha256_of(rfc_index, strlen(rfc_index), &entries[list.count++].sha256);
    }
    buf_init(&body, SUMS_MAX);
    buf_append_str(&body, SSHSIG_END);
    sums_format(&list, &body);
    EXPECT(trust_receive(buf_slice(&body)) == NULL);
}

/* ---- programs -------------------------------------------------------------------------------- */

static void start_server(void *proc)
{
    struct proc *p = proc;
    const struct rs_config cfg = {
        .listen_addr = scene_addr((int)p->host->at), .state_dir = "/state", .worker_count = 2};
    char why[DI_WHY_SIZE];

    EXPECT(rs_start(&cfg, &p->rs, why) == DI_OK);
}

static void start_peer(void *proc)
{
    struct proc *p = proc;
    struct peer_config cfg = {.listen_addr = scene_addr((int)p->host->at),
                              .library = "/lib",
                              .state_dir = &states[p->host->at],
                              .state_root = "/state",
                              .compress = PEER_COMPRESS_NEVER,
                              .may_tunnel = true,
                              .is_manual = scene_has(options, "manual"),
                              .allows_tunnels = scene_has(options, "tunnel"),
                              .is_download_only = scene_has(options, "taker"),
                              .up_rate = scene_has(options, "slow") ? PLAY_RFC_BYTES / 5 : 0,
                              .on_event = play_on_event};
    char why[DI_WHY_SIZE];

    if (scene_has(options, "S") || !scene_has(options, "T"))
        cfg.rs[cfg.rs_count++] = scene_addr(SERVER);
    if (scene_has(options, "T"))
        cfg.rs[cfg.rs_count++] = scene_addr(SECOND_SERVER);
    if (scene_has(options, "stateless"))
        cfg.state_root = NULL;
    if (scene_has(options, "moved"))
        cfg.listen_addr.port++;
    EXPECT(state_dir_open("/state", "peer", &states[p->host->at], why) == DI_OK);
    EXPECT(peer_start(&cfg, &p->peer, why) == DI_OK);
    EXPECT(scene_has(options, "unscanned") || peer_wait_scanned(p->peer) == DI_OK);
    EXPECT(p->host->at == PEER || peer_register(p->peer, MINUTE) == DI_OK);
}

/* The world drops what a crashed process sends, but a real system ends its connections. */
static void end_connections(const struct host *h)
{
    for (struct sock *s = w.socks; s != NULL; s = s->next) {
        if (s->host == h && s->other != NULL) {
            s->other->got_fin = true;
            sock_wake(s->other);
        }
    }
}

static void starts(struct host *h, const char *text)
{
    EXPECT(h->proc == NULL);
    if (played_ports[h->at] != NULL) {
        end_connections(h);
        sock_close(played_ports[h->at]);
    }
    played_ports[h->at] = NULL;
    h->proc = must(malloc(sizeof(*h->proc)));
    *h->proc = (struct proc){.host = h, .disk = h->disk};
    options = text;
    task_join(task_start(h->proc, "main", is_server(h) ? start_server : start_peer, h->proc));
}

static void serves(struct host *h, const char *text)
{
    has(h, text);
    starts(h, text);
    scene_sleep(6 * SECOND); /* it has its tether, and has told its server what it holds */
}

static void stops(struct host *h, const char *text)
{
    (void)text;
    if (is_server(h)) {
        rs_stop(h->proc->rs);
    } else {
        peer_cancel(h->proc->peer);
        if (h->at == PEER)
            play_await_commands();
        peer_stop(h->proc->peer);
        state_dir_close(&states[h->at]);
    }
    h->proc = NULL;
}

static void dies(struct host *h, const char *text)
{
    (void)text;
    end_connections(h);
    world_crash(h->proc, false);
}

static void hangs(struct host *h, const char *text)
{
    dies(h, text);
    played_ports[h->at] = scene_listen((int)h->at, NULL);
}

static const char *answers[HOSTS_MAX];

static void repeat_answer(void *sock)
{
    struct sock *s = sock;

    for (const char *request = scene_receive(s); request[0] != '\0'; request = scene_receive(s)) {
        if (scene_has(request, "PROBE")) /* it stands in for a peer, and is no stranger */
            scene_send(s, OK "Cookie-Tag: yes\r\n\r\n");
        scene_send(s, "%s", answers[s->host->at]);
    }
}

static void play_peer(struct host *h, const char *status, const char *body)
{
    char *answer = NULL;

    EXPECT(asprintf(&answer, "P2P-DI/1.0 %s\r\nContent-Length: %zu\r\n\r\n%s", status, strlen(body),
                    body) > 0);
    answers[h->at] = answer;
    played_ports[h->at] = scene_listen((int)h->at, repeat_answer);
    if (states[h->at].path[0] == '\0') /* else it takes the place of a real peer that has died */
        (void)scene_register((int)h->at, "");
}

static void answers_with(struct host *h, const char *text)
{
    play_peer(h, text, "");
}

static void offers(struct host *h, const char *text)
{
    char rows[256];

    (void)snprintf(rows, sizeof(rows),
                   "RFC\tTitle\tHostname\tPort\tTTL\tSize\tSHA-256\n%u\tFish\t10.0.0.%"
                   "u\t4000\t7200\t%d\t%064d\n",
                   numbers_in(text).numbers[0], h->at + 1,
                   scene_has(text, "huge") ? 1 << 30 : PLAY_RFC_BYTES, 1);
    play_peer(h, "200 OK", rows);
}

/* Sends an index of the RFCs from 1 to `count` in their usual edition. */
static void send_index(struct sock *s, uint32_t count)
{
    struct wire_index_row row = {
        .ttl_s = RFC_TTL_S, .holder = s->local, .size_bytes = PLAY_RFC_BYTES};
    struct buf rows;

    sha256_of(scene_text(PLAY_RFC_BYTES), PLAY_RFC_BYTES, &row.sha256);
    buf_init(&rows, SIZE_MAX);
    wire_index_header_format(&rows);
    for (row.rfc = 1; row.rfc <= count; row.rfc++)
        wire_index_row_format(&rows, &row);
    scene_send(s, OK "Content-Length: %zu\r\n\r\n%.*s", rows.len, (int)rows.len, buf_bytes(&rows));
    buf_fini(&rows);
}

static void offer_and_refuse(void *sock)
{
    struct sock *s = sock;

    for (const char *request = scene_receive(s); request[0] != '\0'; request = scene_receive(s)) {
        if (scene_has(request, "RFC-Index"))
            send_index(s, 1);
        else
            scene_send(s, "P2P-DI/1.0 %s\r\nContent-Length: 0\r\n\r\n", answers[s->host->at]);
    }
}

static void crowds(struct host *h, const char *text)
{
    const bool is_silent = strcmp(text, "silent") == 0;

    answers[h->at] = text;
    for (uint16_t port = CROWD_FIRST_PORT; port < CROWD_FIRST_PORT + CROWD_PEERS; port++) {
        (void)scene_listen_at((int)h->at, port, is_silent ? NULL : offer_and_refuse);
        EXPECT(scene_has(scene_ask((int)h->at, SERVER, "REGISTER" V1 "Port: %d\r\n", port), OK));
    }
}

/* Is one of the requests in `text` for an RFC with an even number? */
static bool requests_even_rfc(const char *text)
{
    for (const char *at = strstr(text, GET_RFC); at != NULL; at = strstr(at + 1, GET_RFC))
        if (strtoul(at + strlen(GET_RFC), NULL, 10) % 2 == 0)
            return true;
    return false;
}

/* Acts like a holder that resets the connection, which discards the responses still in transit. */
static void serve_odd_rfcs(void *sock)
{
    struct sock *s = sock;
    struct sha256 edition;
    char hash[SHA256_HEX_SIZE];

    sha256_of(scene_text(PLAY_RFC_BYTES), PLAY_RFC_BYTES, &edition);
    sha256_format(&edition, hash);
    for (const char *request = scene_receive(s); request[0] != '\0'; request = scene_receive(s)) {
        char later[4096] = "";

        scene_sleep(MS);
        (void)sock_recv(s, later, sizeof(later) - 1, true);
        if (requests_even_rfc(request) || requests_even_rfc(later))
            break;
        if (scene_has(request, "RFC-Index"))
            send_index(s, (uint32_t)strtoul(answers[s->host->at], NULL, 10));
        else
            scene_send(s, OK LAST_MODIFIED "SHA-256: %s\r\nContent-Length: %d\r\n\r\n%s", hash,
                       PLAY_RFC_BYTES, scene_text(PLAY_RFC_BYTES));
    }
    sock_close(s);
}

static void hangs_up(struct host *h, const char *text)
{
    answers[h->at] = text;
    (void)scene_listen((int)h->at, serve_odd_rfcs);
    (void)scene_register((int)h->at, "");
}

static void claims(struct host *h, const char *text)
{
    h->is_firewalled = true;
    (void)scene_ask((int)h->at, SERVER, "KEEP-ALIVE" V1 "Cookie: %s\r\nHolds: %s\r\n",
                    scene_register((int)h->at, ""), text);
}

/* ---- the network ----------------------------------------------------------------------------- */

static void is(struct host *h, const char *text)
{
    const bool is_offline = strcmp(text, "offline") == 0;

    h->is_firewalled = strcmp(text, "firewalled") == 0;
    w.cut[SERVER][h->at] = w.cut[h->at][SERVER] = is_offline;
    w.cut[PEER][h->at] = w.cut[h->at][PEER] = is_offline || strcmp(text, "isolated") == 0;
    EXPECT(h->is_firewalled || w.cut[PEER][h->at] || strcmp(text, "open") == 0);
}

static void delay(struct host *h, const char *text)
{
    const int64_t us = (int64_t)(strtod(text, NULL) * SECOND);

    if (h->at == PEER)
        w.delay_us = us;
    else
        h->line.delay_us = us;
}

const struct play_verb play_machine_verbs[] = {
    {"has", has},               /* these RFCs; "large"; "cut": half of each; "other" edition */
    {"scatters", scatters},     /* has 300 RFCs from 100000 on, which lie so far apart */
    {"has-index", has_index},   /* rfc-index.txt */
    {"loses", loses},           /* that file */
    {"makes", damages},         /* these RFCs "rotten", "unreadable", "unwritable" or "sound" */
    {"locks", locks},           /* that file, as another process would */
    {"locks-part", locks_part}, /* as another process would that downloads that RFC */
    /* All peers trust a list of these RFCs, or lack a list. Further words: "index", "unlisted". */
    {"trust", trust},
    /*
     * Each peer but the user's registers. "T", "ST": its servers, if not S. "slow": an RFC takes five
     * seconds. "moved": at another port. "taker": it only downloads. Also "tunnel", "manual",
     * "stateless" and "unscanned".
     */
    {"starts", starts},
    {"serves", serves},        /* has, and starts */
    {"stops", stops},          /* in the regular way */
    {"dies", dies},            /* its port refuses connections */
    {"hangs", hangs},          /* its port accepts connections, and answers nothing */
    {"answers", answers_with}, /* a played peer gives that status to each request */
    {"offers", offers}, /* a played peer lists an unknown edition of that RFC; "huge": of 1 GiB */
    {"crowds",
     crowds}, /* 70 played peers list RFC 1, and refuse it with that status; or "silent" */
    {"claims", claims}, /* a played peer behind a firewall sends that value of Holds */
    /* A played peer lists so many RFCs, and hangs up as soon as an even number is requested. */
    {"hangs-up", hangs_up},
    /* "open", "firewalled", "isolated" from the user's peer, or "offline": also isolated from S */
    {"is", is},
    {"delay", delay}, /* of each packet, in seconds; with a machine: a further delay on its line */
    {NULL, NULL},
};
