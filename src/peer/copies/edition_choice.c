/*
 * Chooses between our copy of an RFC and other peers' editions, by their flaws and by majority
 * vote, and stores the winner. Runs on the caller's thread.
 */
#include "edition_choice.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/library/store/bit_rot.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/peer/catalog/select.h"
#include "p2pdi/peer/discover/neighbours.h"

#include <stdlib.h>
#include <string.h>

/* ---- the candidates -------------------------------------------------------------------------- */

/*
 * A peer on another machine may happen to have the same port and edition. Mistaking it for the
 * process that shares our library is harmless: either way, one vote for our edition is omitted.
 */
bool edition_choice_is_same_library(const struct peer_env *env, const struct holding *h,
                                    const struct sha256 *own, bool *seen)
{
    if (*seen || h->holder.port != env->cfg.same_library_port || !sha256_equal(&h->sha256, own))
        return false;
    *seen = true;
    return true;
}

static int compare_by_edition(const void *a, const void *b)
{
    const struct holding *x = a, *y = b;
    int order = memcmp(&x->sha256, &y->sha256, sizeof(x->sha256));
    if (order != 0)
        return order;
    if (x->size_bytes == y->size_bytes)
        return 0;
    return x->size_bytes < y->size_bytes ? -1 : 1;
}

static void add_offers(struct edition_choice *t, const struct peer_env *env, struct holding *offers,
                       size_t count)
{
    struct edition_candidate *own = &t->candidates[0], other = {0};
    bool has_twin = false;

    if (count > 0)
        qsort(offers, count, sizeof(*offers), compare_by_edition);
    for (const struct holding *h = offers; h < offers + count; h++) {
        if (sha256_equal(&h->sha256, &own->sha256)) {
            if (!edition_choice_is_same_library(env, h, &own->sha256, &has_twin))
                candidate_add_holder(own, &h->holder);
            continue;
        }
        other.size_bytes = h->size_bytes;
        other.sha256 = h->sha256;
        candidate_add_holder(&other, &h->holder);
        const bool is_last_of_edition =
            h + 1 == offers + count || compare_by_edition(h, h + 1) != 0;
        if (is_last_of_edition) {
            t->candidate_count = candidates_add(t->candidates, t->candidate_count, &other);
            other = (struct edition_candidate){0};
        }
    }
}

/*
 * Returns the index of the edition with the cached hash, or 0. If more of the other peers hold our
 * present bytes, the cache is wrong rather than the file.
 */
static size_t find_original(const struct edition_choice *t, const struct bit_rot *rot)
{
    for (size_t i = 1; i < t->candidate_count; i++) {
        const struct edition_candidate *c = &t->candidates[i];
        if (sha256_equal(&c->sha256, &rot->cached_sha256) &&
            c->holder_count >= t->candidates[0].holder_count + rot->cached_offer_count)
            return i;
    }
    return 0;
}

enum di_err edition_choice_init(struct edition_choice *t, struct peer_env *env,
                                const struct copies_deps *parts, uint32_t rfc,
                                struct rot_check *rot)
{
    const struct library_doc *doc = library_get_for_owner(env->library, rfc, LIBRARY_TXT);
    struct holding *offers = NULL;
    struct bit_rot damage = {0};
    size_t count = 0;

    *t = (struct edition_choice){.rfc = rfc};
    if (doc == NULL)
        return DI_OK;
    t->candidates[t->candidate_count++] =
        (struct edition_candidate){.size_bytes = doc->size_bytes, .sha256 = doc->sha256};
    t->is_withheld = doc->is_withheld;
    const bool has_rotted = rot != NULL && bit_rot_check_doc(rot, doc, &damage);
    library_doc_unref(doc);
    enum di_err err = select_offers(
        parts->catalog, &(struct rfc_numbers){.items = &rfc, .count = 1}, &offers, &count);
    if (err == DI_OK)
        add_offers(t, env, offers, neighbours_filter_offers(parts->neighbours, offers, count));
    if (has_rotted)
        t->original_index = find_original(t, &damage);
    free(offers);
    return err;
}

void edition_choice_fini(struct edition_choice *t)
{
    for (size_t i = 0; i < t->candidate_count; i++)
        buf_fini(&t->texts[i].body);
}

/* ---- choosing the winner --------------------------------------------------------------------- */

/* Loads and analyses the text of one candidate. If that fails, the candidate cannot win. */
static bool examine_candidate(struct edition_choice *t, struct peer_env *env,
                              const struct copies_deps *parts, size_t which)
{
    struct edition_candidate *c = &t->candidates[which];
    struct fetched_text *text = &t->texts[which];
    const enum di_err err = which == 0 ? texts_read_own(env, t->rfc, c, &text->body)
                                       : texts_fetch(env, parts, t->rfc, c, text);

    if (err == DI_OK) {
        verdict_examine_rfc(t->rfc, t->candidates, t->candidate_count, which,
                            buf_slice(&text->body));
        return true;
    }
    c->holder_count = 0;
    t->is_undecided = true;
    t->failed_index = which;
    t->err = err;
    return false;
}

static size_t find_winner(struct edition_choice *t, struct peer_env *env,
                          const struct copies_deps *parts,
                          size_t (*choose)(const struct edition_candidate *all, size_t count))
{
    size_t chosen = 0;

    while ((chosen = choose(t->candidates, t->candidate_count)) != 0 &&
           !t->texts[chosen].has_arrived)
        (void)examine_candidate(t, env, parts, chosen);
    return chosen;
}

void edition_choice_run(struct edition_choice *t, struct peer_env *env,
                        const struct copies_deps *parts, bool may_lose_content)
{
    if (t->candidates[0].size_bytes <= VERDICT_TEXT_MAX && !examine_candidate(t, env, parts, 0))
        return;
    if (t->original_index != 0 && examine_candidate(t, env, parts, t->original_index)) {
        t->candidates[0].has_bit_rot = true;
        t->winner_index = t->original_index;
        return;
    }
    t->winner_index = find_winner(t, env, parts, verdict_choose);
    if (t->candidates[0].evidence.flaw == FLAW_NONE)
        return;
    const size_t lossless = find_winner(t, env, parts, verdict_choose_lossless);
    const bool is_outvoted = lossless == 0 || t->candidates[t->winner_index].holder_count >
                                                  t->candidates[lossless].holder_count;
    if (!may_lose_content || !is_outvoted)
        t->winner_index = lossless;
}

/* ---- replacing ------------------------------------------------------------------------------- */

/* Lets edition_choice_replace wait until the library's thread has published the new copy. */
struct pending_replacement {
    const struct edition_choice *choice;
    struct peer_env *env;

    struct lock lock; /* guards has_ended and err */
    struct cond ended;
    bool has_ended;
    enum di_err err;
};

static void on_published(void *arg, enum di_err err, const char *backup_path)
{
    struct pending_replacement *r = arg;
    const struct edition_choice *t = r->choice;

    if (err == DI_OK)
        emit(r->env, (struct peer_event){.kind = PEER_EV_REPLACED,
                                         .rfc = t->rfc,
                                         .addr = t->texts[t->winner_index].from,
                                         .flaw = t->candidates[0].evidence.flaw,
                                         .what = backup_path});
    lock_acquire(&r->lock);
    r->err = err;
    r->has_ended = true;
    cond_signal(&r->ended);
    lock_release(&r->lock);
}

static enum di_err write_partial_file(const struct edition_choice *t, struct library *lib,
                                      struct library_part **out)
{
    const struct edition_candidate *c = &t->candidates[t->winner_index];
    uint64_t have = 0;

    enum di_err err = library_part_open(lib, t->rfc, &c->sha256, c->size_bytes, out, &have);
    if (err != DI_OK)
        return err;
    if (have > 0)
        err = library_part_reset(*out);
    if (err == DI_OK)
        err = library_part_append(*out, buf_bytes(&t->texts[t->winner_index].body),
                                  (size_t)c->size_bytes);
    if (err == DI_OK)
        err = library_part_verify(*out);
    library_part_set_date(*out, t->texts[t->winner_index].date_s);
    if (err != DI_OK)
        library_part_discard(*out);
    return err;
}

enum di_err edition_choice_replace(const struct edition_choice *t, struct peer_env *env,
                                   const struct copies_deps *parts)
{
    struct pending_replacement r = {.choice = t, .env = env};
    struct library_part *part = NULL;
    char title[RFC_TITLE_SIZE];

    enum di_err err = write_partial_file(t, env->library, &part);
    if (err != DI_OK)
        return err;
    select_copy_title(parts->catalog, t->rfc, &t->candidates[t->winner_index].sha256, title);
    lock_init(&r.lock);
    cond_init(&r.ended);
    library_publish(env->library, part, title, on_published, &r);
    lock_acquire(&r.lock);
    while (!r.has_ended)
        cond_wait(&r.ended, &r.lock);
    lock_release(&r.lock);
    cond_fini(&r.ended);
    lock_fini(&r.lock);
    return r.err;
}
