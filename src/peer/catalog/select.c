/*
 * Finds the documents that a request selects, and the peers that offer them. Also implements arrays
 * of RFC numbers. Any thread.
 */
#include "p2pdi/peer/catalog/select.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/wire/message.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/catalog/range_index.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BATCH_SIZE ((size_t)256)
#define SHORT_RANGE_MAX 256

void numbers_add(struct rfc_numbers *s, uint32_t n)
{
    if (s->err != DI_OK)
        return;
    if (ARRAY_ROOM(s->items, s->count, s->cap))
        s->items[s->count++] = n;
    else
        s->err = DI_NOMEM;
}

int numbers_compare(const void *a, const void *b)
{
    const uint32_t *x = a, *y = b;
    if (*x == *y)
        return 0;
    return *x < *y ? -1 : 1;
}

enum di_err numbers_sort(struct rfc_numbers *s)
{
    size_t kept = 0;
    if (s->count > 0)
        qsort(s->items, s->count, sizeof(*s->items), numbers_compare);
    for (size_t i = 0; i < s->count; i++)
        if (kept == 0 || s->items[kept - 1] != s->items[i])
            s->items[kept++] = s->items[i];
    s->count = kept;
    return s->err;
}

enum di_err numbers_copy_sorted(const struct rfc_numbers *s, struct rfc_numbers *out)
{
    for (size_t i = 0; i < s->count; i++)
        numbers_add(out, s->items[i]);
    return numbers_sort(out);
}

bool numbers_contains(const struct rfc_numbers *sorted, uint32_t n)
{
    return sorted->count > 0 &&
           bsearch(&n, sorted->items, sorted->count, sizeof(n), numbers_compare) != NULL;
}

void numbers_remove(struct rfc_numbers *s, const struct rfc_numbers *excluded)
{
    size_t kept = 0;
    for (size_t i = 0; i < s->count; i++)
        if (!numbers_contains(excluded, s->items[i]))
            s->items[kept++] = s->items[i];
    s->count = kept;
}

size_t numbers_ranges(const struct rfc_numbers *sorted, struct rfc_range *out, size_t max)
{
    size_t count = 0;
    uint32_t first = 0;
    for (size_t i = 0; i < sorted->count; i++) {
        const bool begins_range = i == 0 || sorted->items[i] != sorted->items[i - 1] + 1;
        if (begins_range) {
            first = sorted->items[i];
            count++;
        }
        if (count <= max)
            out[count - 1] = (struct rfc_range){first, sorted->items[i]};
    }
    return count;
}

void numbers_fini(struct rfc_numbers *s)
{
    free(s->items);
    *s = (struct rfc_numbers){0};
}

/* ---- documents ------------------------------------------------------------------------------- */

static bool ends_with(const struct rfc_numbers *s, uint32_t n)
{
    return s->count > 0 && s->items[s->count - 1] == n;
}

/* The state of an index walk that collects the missing RFCs in a range. */
struct range_walk {
    struct rfc_numbers *numbers; /* the result; NULL if the walk only counts */
    uint32_t first, last;
    const struct addr *only_holder; /* count only what this holder offers; NULL: any holder */
    uint32_t last_own_rfc;  /* the last local RFC visited; our row precedes other holders' rows */
    uint32_t last_seen_rfc; /* the RFC of the last accepted row, so that each RFC counts once */
    uint32_t known_count;   /* number of RFCs in the range that we hold, or that are offered */
};

static bool collect_missing_row(void *arg, const struct rfc_entry *e)
{
    struct range_walk *s = arg;
    if (e->rfc > s->last)
        return false;
    const bool is_holder_allowed = s->only_holder == NULL || addr_equal(s->only_holder, &e->holder);
    if (e->is_own)
        s->last_own_rfc = e->rfc;
    else if (!is_holder_allowed || !trust_allows(e->rfc, &e->sha256))
        return true;
    if (e->rfc < s->first)
        return true;
    if (e->rfc != s->last_seen_rfc)
        s->known_count++;
    s->last_seen_rfc = e->rfc;
    if (s->numbers == NULL)
        return true;
    if (e->rfc != s->last_own_rfc && !ends_with(s->numbers, e->rfc))
        numbers_add(s->numbers, e->rfc);
    return s->numbers->err == DI_OK;
}

/*
 * Visits the rows in the range. The numbers of a short range are looked up one by one, because a
 * request may list thousands of them, and a walk always starts at the first row of the index.
 */
static void walk_range(struct catalog *c, struct range_walk *s)
{
    if (s->last - s->first >= SHORT_RANGE_MAX) {
        catalog_walk(c, RFC_SCOPE_ALL, NULL, collect_missing_row, s);
        return;
    }
    for (uint32_t rfc = s->first; rfc <= s->last; rfc++)
        catalog_walk_rfc(c, rfc, collect_missing_row, s);
}

enum di_err select_offered_missing(struct catalog *c, uint32_t first, uint32_t last,
                                   const struct addr *from, struct rfc_numbers *out)
{
    struct range_walk s = {.numbers = out, .first = first, .last = last, .only_holder = from};
    walk_range(c, &s);
    return out->err;
}

static bool collect_offered_row(void *arg, const struct rfc_entry *e)
{
    struct rfc_numbers *numbers = arg;
    if (!e->is_own && !ends_with(numbers, e->rfc) && trust_allows(e->rfc, &e->sha256))
        numbers_add(numbers, e->rfc);
    return numbers->err == DI_OK;
}

enum di_err select_offered(struct catalog *c, struct rfc_numbers *out)
{
    catalog_walk(c, RFC_SCOPE_ALL, NULL, collect_offered_row, out);
    return out->err;
}

bool select_is_available(struct catalog *c, uint32_t rfc)
{
    struct range_walk s = {.first = rfc, .last = rfc};
    catalog_walk_rfc(c, rfc, collect_missing_row, &s);
    return s.known_count > 0;
}

bool select_request_includes(const struct get_request *request, uint32_t rfc)
{
    for (size_t i = 0; i < request->range_count; i++)
        if (rfc >= request->ranges[i].first && rfc <= request->ranges[i].last)
            return true;
    return request->wants_all;
}

bool select_request_names(const struct get_request *request, uint32_t rfc)
{
    for (size_t i = 0; i < request->range_count; i++)
        if (request->ranges[i].first == rfc && request->ranges[i].last == rfc)
            return true;
    return false;
}

struct held_walk {
    const struct get_request *request;
    struct range_index ranges;
    struct rfc_numbers *numbers;
};

static bool collect_held(void *arg, const struct rfc_entry *e)
{
    const struct held_walk *h = arg;
    if (e->format == 0 && (h->request->wants_all || range_index_has(&h->ranges, e->rfc)))
        numbers_add(h->numbers, e->rfc);
    return true;
}

void select_held(struct catalog *c, const struct get_request *request, struct rfc_numbers *out)
{
    struct held_walk h = {.request = request, .numbers = out};
    range_index_init(&h.ranges, request->ranges, request->range_count);
    catalog_walk(c, RFC_SCOPE_OWN, NULL, collect_held, &h);
    range_index_fini(&h.ranges);
}

bool select_is_rfc_set_final(struct catalog *c, const struct get_request *request)
{
    if (request->wants_all)
        return false;
    for (size_t i = 0; i < request->range_count; i++) {
        struct range_walk s = {.first = request->ranges[i].first,
                               .last = request->ranges[i].last,
                               .only_holder = request->has_from ? &request->from : NULL};
        if (s.first == s.last)
            continue;
        walk_range(c, &s);
        if (s.known_count != s.last - s.first + 1)
            return false;
    }
    return true;
}

enum di_err select_wanted(struct catalog *c, const struct get_request *request, bool known_only,
                          struct rfc_numbers *out)
{
    const struct addr *from = request->has_from ? &request->from : NULL;
    if (request->wants_all)
        return select_offered_missing(c, 1, WIRE_RFC_MAX, from, out);
    for (size_t i = 0; i < request->range_count && out->err == DI_OK; i++) {
        const struct rfc_range *r = &request->ranges[i];
        if (known_only || r->first != r->last)
            out->err = select_offered_missing(c, r->first, r->last, from, out);
        else if (!catalog_is_held(c, r->first) && trust_allows(r->first, NULL))
            numbers_add(out, r->first);
    }
    return out->err;
}

struct untrusted_walk {
    const struct get_request *request;
    struct range_index ranges;
    struct rfc_numbers *numbers;
    /* The last visited RFC that we hold, or that has a trusted edition on offer. */
    uint32_t last_allowed_rfc;
};

static bool collect_untrusted(void *arg, const struct rfc_entry *e)
{
    struct untrusted_walk *r = arg;
    if (e->rfc == r->last_allowed_rfc)
        return true;

    struct rfc_numbers *to = r->numbers;
    const bool is_added = ends_with(to, e->rfc);
    const bool is_wanted_text =
        e->format == 0 && (r->request->wants_all || range_index_has(&r->ranges, e->rfc));
    const bool is_other_holder =
        !e->is_own && r->request->has_from && !addr_equal(&e->holder, &r->request->from);
    if (!is_wanted_text || is_other_holder)
        return true;
    if (e->is_own || trust_allows(e->rfc, &e->sha256)) {
        r->last_allowed_rfc = e->rfc;
        if (is_added)
            to->count--;
    } else if (!is_added) {
        numbers_add(to, e->rfc);
    }
    return true;
}

void select_untrusted(struct catalog *c, const struct get_request *request, struct rfc_numbers *out)
{
    struct untrusted_walk r = {.request = request, .numbers = out};
    range_index_init(&r.ranges, request->ranges, request->range_count);
    catalog_walk(c, RFC_SCOPE_ALL, NULL, collect_untrusted, &r);
    range_index_fini(&r.ranges);
}

bool select_may_skip_by_summary(void)
{
    return !trust_is_on();
}

struct title_search {
    const struct sha256 *edition;
    char *title;
};

static bool copy_title(void *arg, const struct rfc_entry *e)
{
    const struct title_search *s = arg;
    /*
     * Skip rows without a size: they come from other implementations, whose titles are unreliable.
     */
    if (e->size_bytes == 0 || !sha256_equal(&e->sha256, s->edition))
        return true;
    return text_sanitise(s->title, RFC_TITLE_SIZE, slice_of(e->title)) == 0;
}

void select_copy_title(struct catalog *c, uint32_t rfc, const struct sha256 *edition,
                       char out[RFC_TITLE_SIZE])
{
    char placeholder[sizeof "RFC 4294967295"];
    (void)snprintf(placeholder, sizeof placeholder, "RFC %" PRIu32, rfc);
    out[0] = '\0';
    if (!trust_is_on())
        catalog_walk_rfc(c, rfc, copy_title, &(struct title_search){edition, out});
    if (strcmp(out, placeholder) == 0)
        out[0] = '\0';
}

bool select_accepts_unlisted(void)
{
    return trust_is_on() && !trust_is_strict();
}

void select_missing_in_signed_list(struct catalog *c, const struct get_request *request,
                                   struct rfc_numbers *out)
{
    if (!trust_is_on())
        return;
    struct sums *list = trust_current_list();
    if (list == NULL)
        return;
    struct range_index ranges;
    range_index_init(&ranges, request->ranges, request->range_count);
    for (size_t i = 0; i < list->count; i++) {
        const uint32_t file = list->entries[i].file_number;
        if (file < SUMS_COMPANION(0) && (request->wants_all || range_index_has(&ranges, file)) &&
            !catalog_is_held(c, file))
            numbers_add(out, file);
    }
    range_index_fini(&ranges);
    sums_unref(list);
}

/* ---- offers ---------------------------------------------------------------------------------- */

struct holding holding_from_entry(const struct rfc_entry *e)
{
    return (struct holding){
        .rfc = e->rfc, .holder = e->holder, .size_bytes = e->size_bytes, .sha256 = e->sha256};
}

bool numbers_next_batch(const struct rfc_numbers *all, struct rfc_numbers *batch)
{
    const size_t done =
        batch->items != NULL ? (size_t)(batch->items - all->items) + batch->count : 0;
    if (done == all->count)
        return false;
    *batch = (struct rfc_numbers){.items = all->items + done,
                                  .count = DI_MIN(all->count - done, BATCH_SIZE)};
    return true;
}

struct offer_list {
    struct holding *offers;
    size_t count, cap;
    enum di_err err;
};

static bool collect_offer(void *arg, const struct rfc_entry *e)
{
    struct offer_list *c = arg;
    if (e->is_own || !trust_allows(e->rfc, &e->sha256))
        return true;
    if (!ARRAY_ROOM(c->offers, c->count, c->cap)) {
        c->err = DI_NOMEM;
        return false;
    }
    c->offers[c->count++] = holding_from_entry(e);
    return true;
}

bool select_is_refused(const struct rfc_entry *e)
{
    return !e->is_own && !trust_allows(e->rfc, &e->sha256);
}

enum di_err select_offers(struct catalog *c, const struct rfc_numbers *rfcs, struct holding **out,
                          size_t *count)
{
    struct offer_list found = {0};
    for (size_t i = 0; i < rfcs->count; i++)
        catalog_walk_rfc(c, rfcs->items[i], collect_offer, &found);
    if (found.err != DI_OK) {
        free(found.offers);
        return found.err;
    }
    *out = found.offers;
    *count = found.count;
    return DI_OK;
}
