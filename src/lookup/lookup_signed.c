/*
 * Applies the signed list to texts of other peers, and gets the signed files that this machine lacks
 * (docs/SECURITY.md). Run by the thread that asks, which waits for the threads "ask N".
 */
#include "lookup_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/library/fs/beneath.h"

#include <fcntl.h>
#include <unistd.h>

/* ---- texts ----------------------------------------------------------------------------------- */

enum lookup_listing lookup_listing_of(uint32_t rfc)
{
    if (!trust_is_on())
        return LOOKUP_NOT_TRUSTING;
    if (trust_serial() == 0)
        return LOOKUP_NO_LIST;
    return trust_allows(rfc, NULL) ? LOOKUP_ALLOWED : LOOKUP_NOT_ALLOWED;
}

bool lookup_allows(const struct wire_index_row *offer)
{
    return trust_allows(offer->rfc, &offer->sha256);
}

/* ---- the list -------------------------------------------------------------------------------- */

static void get_list(struct oneshot *asker, const struct addr *peer)
{
    struct buf list;
    buf_init(&list, SUMS_MAX);
    if (oneshot_companion(asker, peer, SUMS_FILE,
                          clock_mono_us() + timeout_scaled(WAIT_SIGNED_LIST), &list) == DI_OK)
        (void)trust_receive(buf_slice(&list));
    buf_fini(&list);
}

bool lookup_allows_after_asking(struct oneshot *asker, const struct wire_index_row *offer)
{
    if (!lookup_allows(offer))
        get_list(asker, &offer->holder);
    return lookup_allows(offer);
}

struct signed_request {
    struct lookup_round round;
    struct remote_peers *others;
    enum companion file; /* the file to download */
    const char *dir;     /* the directory in which the file is stored */
};

static bool is_worth_asking(const struct remote_peer *p)
{
    return p->state != OTHER_SILENT && p->state != OTHER_UNABLE;
}

static void ask_for_list(void *arg, size_t i)
{
    struct signed_request *r = arg;
    struct remote_peer *p = &r->others->at[i];
    struct sha256 signer;
    uint64_t serial = 0;
    struct buf field;
    if (!is_worth_asking(p))
        return;
    buf_init(&field, WIRE_HEAD_MAX);
    const enum di_err err = oneshot_companions_field(
        r->round.asker, &p->addr, clock_mono_us() + timeout_scaled(WAIT_VERDICT), &field);
    if (err == DI_TIMEOUT || err == DI_CANCELLED)
        remote_peers_note_result(r->others, p, err);
    if (err == DI_OK && sums_find_item(buf_slice(&field), &serial, &signer) &&
        trust_has_signer(&signer) && serial > trust_serial())
        get_list(r->round.asker, &p->addr);
    if (err == DI_OK && trust_serial() != 0)
        fanout_enough(&r->round.asking);
    buf_fini(&field);
}

void lookup_fetch_list(struct lookup *c, enum lookup_need need)
{
    struct signed_request r = {.others = lookup_others(c, need)};
    if (r.others == NULL)
        return;
    r.round.asking = (struct fanout){.count = r.others->count, .query = ask_for_list};
    (void)!lookup_run_round(c, &r.round); /* the answer itself reports a missing signed list */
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
    if (dir_fd >= 0) { /* if storing fails, the facts come from the peers, marked as unchecked */
        (void)!beneath_store(dir_fd, dir_fd, companion_name(r->file), bytes, &id);
        (void)close(dir_fd);
    }
    return true;
}

/* Asks one peer after another, so that the file comes only once. */
static void ask_for_file(void *arg, size_t unused)
{
    const struct signed_request *r = arg;
    const struct remote_peers *o = r->others;
    bool has_come = false;
    (void)unused;
    for (const struct remote_peer *p = o->at; p < o->at + o->count && !has_come; p++) {
        struct buf file;
        buf_init(&file, (size_t)companion_max_bytes(r->file));
        has_come = is_worth_asking(p) &&
                   oneshot_companion(r->round.asker, &p->addr, companion_name(r->file),
                                     clock_mono_us() + timeout_scaled(WAIT_FILE), &file) == DI_OK &&
                   store_if_signed(r, buf_slice(&file));
        buf_fini(&file);
    }
}

static bool is_lacking(struct lookup *c, enum cards_part part, enum companion file)
{
    struct lookup_library *l = &c->libraries[LOOKUP_SIGNED];
    if (trust_check(SUMS_COMPANION(file), NULL) != TRUST_OK)
        return false;
    return state_make_path(c->signed_dir) == DI_OK && access(c->signed_dir, W_OK) == 0 &&
           lookup_open_cards(c, l, part) == DI_OK && l->from.cards != NULL &&
           !cards_are_signed(l->from.cards, part);
}

static void fetch_file(struct lookup *c, enum cards_part part, enum companion file)
{
    struct signed_request r = {.others = c->others, .file = file, .dir = c->signed_dir};
    if (c->others == NULL || !is_lacking(c, part, file))
        return;
    lookup_step(c, "downloading the signed titles and errata (they will be cached)");
    r.round.asking = (struct fanout){.count = 1, .query = ask_for_file};
    (void)!lookup_run_round(c, &r.round);
    lookup_close_files(&c->libraries[LOOKUP_SIGNED]);
}

bool lookup_fetch_signed(struct lookup *c, unsigned parts)
{
    const unsigned lacking = (parts | CARDS_INDEX) & ~c->asked_signed;
    if (c->libraries[LOOKUP_SIGNED].place.library == NULL)
        return false;
    if (c->asked_signed == 0)
        lookup_fetch_list(c, c->has_texts ? LOOKUP_MAY_ADD : LOOKUP_NEEDED);
    c->asked_signed |= lacking;
    if (lacking & CARDS_INDEX)
        fetch_file(c, CARDS_INDEX, COMPANION_INDEX);
    if (lacking & CARDS_ERRATA)
        fetch_file(c, CARDS_ERRATA, COMPANION_ERRATA);
    return cards_have_index(c->signed_dir);
}
