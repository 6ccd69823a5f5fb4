/*
 * Applies the signed list to texts from other peers, and fetches the signed files that this machine
 * does not have (docs/SECURITY.md). Runs on the calling thread, which waits for the threads "fanout
 * N".
 */
#include "lookup_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/library/fs/beneath.h"

#include <fcntl.h>
#include <unistd.h>

/* ---- texts ----------------------------------------------------------------------------------- */

enum lookup_list_status lookup_signed_status(uint32_t rfc)
{
    if (!trust_is_on())
        return LOOKUP_NOT_TRUSTING;
    if (trust_serial() == 0)
        return LOOKUP_NO_LIST;
    return trust_allows(rfc, NULL) ? LOOKUP_ALLOWED : LOOKUP_NOT_ALLOWED;
}

bool lookup_allows_offer(const struct wire_index_row *offer)
{
    return trust_allows(offer->rfc, &offer->sha256);
}

/* ---- the list -------------------------------------------------------------------------------- */

static void download_signed_list(struct oneshot *client, const struct addr *peer)
{
    struct buf list;
    buf_init(&list, SUMS_MAX);
    if (oneshot_get_companion(client, peer, SUMS_FILE,
                              clock_mono_us() + timeout_scaled(WAIT_SIGNED_LIST), &list) == DI_OK)
        (void)trust_receive(buf_slice(&list));
    buf_fini(&list);
}

bool lookup_allows_after_refresh(struct oneshot *client, const struct wire_index_row *offer)
{
    if (!lookup_allows_offer(offer))
        download_signed_list(client, &offer->holder);
    return lookup_allows_offer(offer);
}

struct signed_request {
    struct lookup_round round;
    struct remote_peers *peers;
    enum companion file;
    const char *dir; /* the directory in which the file is stored */
};

static bool is_worth_asking(const struct remote_peer *p)
{
    return p->state != REMOTE_SILENT && p->state != REMOTE_INCAPABLE;
}

static void request_signed_list(void *arg, size_t i)
{
    struct signed_request *r = arg;
    struct remote_peer *p = &r->peers->items[i];
    struct sha256 signer;
    uint64_t serial = 0;
    struct buf field;
    if (!is_worth_asking(p))
        return;
    buf_init(&field, WIRE_HEAD_MAX);
    const enum di_err err = oneshot_get_companions_field(
        r->round.client, &p->addr, clock_mono_us() + timeout_scaled(WAIT_VERDICT), &field);
    if (err == DI_TIMEOUT || err == DI_CANCELLED)
        remote_peers_record_result(r->peers, p, err);
    if (err == DI_OK && sums_parse_field(buf_slice(&field), &serial, &signer) &&
        trust_has_signer(&signer) && serial > trust_serial())
        download_signed_list(r->round.client, &p->addr);
    if (err == DI_OK && trust_serial() != 0)
        fanout_mark_enough(&r->round.fanout);
    buf_fini(&field);
}

void lookup_fetch_signed_list(struct lookup *c, enum lookup_need need)
{
    struct signed_request r = {.peers = lookup_get_peers(c, need)};
    if (r.peers == NULL)
        return;
    r.round.fanout = (struct fanout){.count = r.peers->count, .query = request_signed_list};
    (void)lookup_run_round(c, &r.round); /* the result's gaps report a missing signed list */
}

/* ---- rfc-index.txt and errata.json ----------------------------------------------------------- */

static bool store_if_signed(const struct signed_request *r, struct slice bytes)
{
    struct sha256 digest;
    struct file_id id;
    sha256_of(bytes.p, bytes.n, &digest);
    if (trust_check(SUMS_COMPANION(r->file), &digest) != TRUST_OK)
        return false;
    const int dir_fd = open(r->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir_fd >= 0) { /* if storing fails, peers supply the metadata, marked as unchecked */
        (void)beneath_write_atomic(dir_fd, dir_fd, companion_name(r->file), bytes, &id);
        (void)close(dir_fd);
    }
    return true;
}

/* Tries one peer at a time, so that the file is downloaded only once. */
static void request_file(void *arg, size_t unused)
{
    const struct signed_request *r = arg;
    const struct remote_peers *o = r->peers;
    bool has_arrived = false;
    (void)unused;
    for (const struct remote_peer *p = o->items; p < o->items + o->count && !has_arrived; p++) {
        struct buf file;
        buf_init(&file, (size_t)companion_max_bytes(r->file));
        has_arrived =
            is_worth_asking(p) &&
            oneshot_get_companion(r->round.client, &p->addr, companion_name(r->file),
                                  clock_mono_us() + timeout_scaled(WAIT_FILE), &file) == DI_OK &&
            store_if_signed(r, buf_slice(&file));
        buf_fini(&file);
    }
}

static bool needs_download(struct lookup *c, enum cards_part part, enum companion file)
{
    struct lookup_library *l = &c->libraries[LOOKUP_SIGNED];
    if (trust_check(SUMS_COMPANION(file), NULL) != TRUST_OK)
        return false;
    return state_make_path(c->signed_dir) == DI_OK && access(c->signed_dir, W_OK) == 0 &&
           lookup_open_cards(c, l, part) == DI_OK && l->sources.cards != NULL &&
           !cards_are_signed(l->sources.cards, part);
}

static void fetch_file(struct lookup *c, enum cards_part part, enum companion file)
{
    struct signed_request r = {.peers = c->remote, .file = file, .dir = c->signed_dir};
    if (c->remote == NULL || !needs_download(c, part, file))
        return;
    lookup_begin_step(c, "downloading the signed titles and errata (they will be cached)");
    r.round.fanout = (struct fanout){.count = 1, .query = request_file};
    (void)lookup_run_round(c, &r.round);
    lookup_close_files(&c->libraries[LOOKUP_SIGNED]);
}

bool lookup_fetch_signed_metadata(struct lookup *c, unsigned parts)
{
    const unsigned missing = (parts | CARDS_INDEX) & ~c->requested_signed_parts;
    if (c->libraries[LOOKUP_SIGNED].context.library_dir == NULL)
        return false;
    if (c->requested_signed_parts == 0)
        lookup_fetch_signed_list(c, c->has_texts ? LOOKUP_PEERS_OPTIONAL : LOOKUP_PEERS_REQUIRED);
    c->requested_signed_parts |= missing;
    if (missing & CARDS_INDEX)
        fetch_file(c, CARDS_INDEX, COMPANION_INDEX);
    if (missing & CARDS_ERRATA)
        fetch_file(c, CARDS_ERRATA, COMPANION_ERRATA);
    return cards_dir_has_rfc_index(c->signed_dir);
}
