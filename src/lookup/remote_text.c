/* Downloads a text from other peers into memory, to show it without storing it. Any thread. */
#include "lookup_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/rfc/metadata/verdict.h"

/*
 * Groups the offers by edition, and returns the number of candidates. all[0] is a dummy for the
 * local copy, which does not exist.
 */
static size_t list_editions(const struct wire_index_row *offers, size_t count,
                            struct edition_candidate all[VERDICT_CANDIDATES_MAX])
{
    size_t editions = 1;
    all[0] = (struct edition_candidate){.evidence.flaw = FLAW_NO_TEXT};
    for (const struct wire_index_row *o = offers; o < offers + count; o++) {
        struct edition_candidate other = {.size_bytes = o->size_bytes, .sha256 = o->sha256},
                                 *c = all + 1;
        while (c < all + editions &&
               (!sha256_equal(&c->sha256, &o->sha256) || c->size_bytes != o->size_bytes))
            c++;
        candidate_add_holder(c < all + editions ? c : &other, &o->holder);
        if (other.holder_count > 0 && o->size_bytes <= LOOKUP_BORROW_MAX && lookup_allows_offer(o))
            editions = candidates_add(all, editions, &other);
    }
    return editions;
}

/* Tries each holder in turn. All but the last get half the remaining time, in case they stall. */
static enum di_err try_holders(struct oneshot *client, uint32_t rfc,
                               const struct edition_candidate *c, int64_t deadline_us,
                               struct buf *out)
{
    size_t count = c->holder_count < CANDIDATE_ADDRS_MAX ? c->holder_count : CANDIDATE_ADDRS_MAX;
    enum di_err err = DI_NOT_FOUND;
    for (size_t i = 0; i < count && err != DI_OK && err != DI_CANCELLED; i++) {
        int64_t until_us = i + 1 < count ? (clock_mono_us() + deadline_us) / 2 : deadline_us;
        buf_init(out, (size_t)c->size_bytes);
        err = oneshot_get_document(client, &c->holder_addrs[i], rfc, until_us, out);
        if (err == DI_OK && !candidate_has_text(c, buf_slice(out)))
            err = DI_MISMATCH;
        if (err != DI_OK)
            buf_fini(out);
    }
    return err;
}

/* Takes the edition from the cache, or else downloads it and adds it to the cache. */
static enum di_err get_edition(struct oneshot *client, struct lookup_cache *cache, uint32_t rfc,
                               const struct edition_candidate *c, int64_t deadline_us,
                               struct buf *out)
{
    buf_init(out, (size_t)c->size_bytes);
    if (lookup_cache_get(cache, &c->sha256, out) && candidate_has_text(c, buf_slice(out)))
        return DI_OK;
    buf_fini(out);
    const enum di_err err = try_holders(client, rfc, c, deadline_us, out);
    if (err == DI_OK)
        lookup_cache_put(cache, &c->sha256, out);
    return err;
}

enum di_err remote_text_fetch(struct oneshot *client, struct lookup_cache *cache,
                              const struct wire_index_row *offers, size_t count,
                              int64_t deadline_us, struct buf *out)
{
    struct edition_candidate all[VERDICT_CANDIDATES_MAX];
    struct buf texts[VERDICT_CANDIDATES_MAX] = {0};
    bool has_arrived[VERDICT_CANDIDATES_MAX] = {false};
    size_t editions = list_editions(offers, count, all), chosen = 0;
    enum di_err err = DI_NOT_FOUND;
    while ((chosen = verdict_choose(all, editions)) != 0 && !has_arrived[chosen]) {
        err = get_edition(client, cache, offers->rfc, &all[chosen], deadline_us, &texts[chosen]);
        has_arrived[chosen] = err == DI_OK;
        if (err == DI_OK)
            verdict_examine_rfc(offers->rfc, all, editions, chosen, buf_slice(&texts[chosen]));
        else
            all[chosen].holder_count = 0;
    }
    if (chosen != 0)
        buf_append(out, buf_bytes(&texts[chosen]), texts[chosen].len);
    for (size_t i = 0; i < editions; i++)
        buf_fini(&texts[i]);
    if (chosen != 0)
        return buf_status(out);
    return err == DI_OK ? DI_NOT_FOUND : err;
}
