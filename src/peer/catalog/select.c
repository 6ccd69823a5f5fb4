/*
 * Finds the documents that a get asks for, and the peers that offer them. Also keeps lists of RFC
 * numbers. Any thread.
 */
#include "p2pdi/peer/catalog/select.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/wire/message.h"
#include "p2pdi/library/companion/trust.h"
#include "p2pdi/peer/catalog/catalog.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BATCH ((size_t)256)

void numbers_add(struct numbers *s, uint32_t n)
{
    if (s->err != DI_OK)
        return;
    if (ARRAY_ROOM(s->n, s->count, s->cap))
        s->n[s->count++] = n;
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

enum di_err numbers_sort(struct numbers *s)
{
    size_t kept = 0;
    if (s->count > 0)
        qsort(s->n, s->count, sizeof(*s->n), numbers_compare);
    for (size_t i = 0; i < s->count; i++)
        if (kept == 0 || s->n[kept - 1] != s->n[i])
            s->n[kept++] = s->n[i];
    s->count = kept;
    return s->err;
}

enum di_err numbers_sorted(const struct numbers *s, struct numbers *out)
{
    for (size_t i = 0; i < s->count; i++)
        numbers_add(out, s->n[i]);
    return numbers_sort(out);
}

bool numbers_have(const struct numbers *sorted, uint32_t n)
{
    return sorted->count > 0 &&
           bsearch(&n, sorted->n, sorted->count, sizeof(n), numbers_compare) != NULL;
}

void numbers_remove(struct numbers *s, const struct numbers *those)
{
    size_t kept = 0;
    for (size_t i = 0; i < s->count; i++)
        if (!numbers_have(those, s->n[i]))
            s->n[kept++] = s->n[i];
    s->count = kept;
}

size_t numbers_ranges(const struct numbers *sorted, struct rfc_range *out, size_t max)
{
    size_t count = 0;
    uint32_t first = 0;
    for (size_t i = 0; i < sorted->count; i++) {
        const bool begins_range = i == 0 || sorted->n[i] != sorted->n[i - 1] + 1;
        if (begins_range) {
            first = sorted->n[i];
            count++;
        }
        if (count <= max)
            out[count - 1] = (struct rfc_range){first, sorted->n[i]};
    }
    return count;
}

void numbers_fini(struct numbers *s)
{
    free(s->n);
    *s = (struct numbers){0};
}

/* ---- documents ------------------------------------------------------------------------------- */

static bool ends_with(const struct numbers *s, uint32_t n)
{
    return s->count > 0 && s->n[s->count - 1] == n;
}

/* The state of a walk of the index that collects the RFCs of a range which this peer lacks. */
struct selection {
    struct numbers *numbers; /* gets the RFC numbers; NULL if the walk only counts */
    uint32_t first, last;
    const struct addr *from; /* count only what this holder offers; NULL: any holder */
    uint32_t own;  /* the last visited RFC that we hold; our row comes before other holders' rows */
    uint32_t seen; /* the RFC of the last accepted row, so that each RFC counts once */
    uint32_t known; /* number of RFCs in the range that we hold, or that are offered */
};

static bool select_row(void *arg, const struct rfc_entry *e)
{
    struct selection *s = arg;
    if (e->rfc > s->last)
        return false;
    const bool is_holder_allowed = s->from == NULL || addr_equal(s->from, &e->holder);
    if (e->own)
        s->own = e->rfc;
    else if (!is_holder_allowed || !trust_allows(e->rfc, &e->sha256))
        return true;
    if (e->rfc < s->first)
        return true;
    if (e->rfc != s->seen)
        s->known++;
    s->seen = e->rfc;
    if (s->numbers == NULL)
        return true;
    if (e->rfc != s->own && !ends_with(s->numbers, e->rfc))
        numbers_add(s->numbers, e->rfc);
    return s->numbers->err == DI_OK;
}

enum di_err select_known(struct catalog *c, uint32_t first, uint32_t last, const struct addr *from,
                         struct numbers *out)
{
    struct selection s = {.numbers = out, .first = first, .last = last, .from = from};
    catalog_walk(c, RFC_SCOPE_ALL, NULL, select_row, &s);
    return out->err;
}

bool select_can_have(struct catalog *c, uint32_t rfc)
{
    struct selection s = {.first = rfc, .last = rfc};
    catalog_find(c, rfc, select_row, &s);
    return s.known > 0;
}

bool select_includes(const struct get_request *what, uint32_t rfc)
{
    for (size_t i = 0; i < what->count; i++)
        if (rfc >= what->ranges[i].first && rfc <= what->ranges[i].last)
            return true;
    return what->all;
}

struct held {
    const struct get_request *what;
    struct numbers *numbers;
};

static bool hold_row(void *arg, const struct rfc_entry *e)
{
    const struct held *h = arg;
    if (e->format == 0 && select_includes(h->what, e->rfc))
        numbers_add(h->numbers, e->rfc);
    return true;
}

void select_held(struct catalog *c, const struct get_request *what, struct numbers *out)
{
    catalog_walk(c, RFC_SCOPE_OWN, NULL, hold_row, &(struct held){what, out});
}

bool select_is_final(struct catalog *c, const struct get_request *what)
{
    if (what->all)
        return false;
    for (size_t i = 0; i < what->count; i++) {
        struct selection s = {.first = what->ranges[i].first,
                              .last = what->ranges[i].last,
                              .from = what->has_from ? &what->from : NULL};
        if (s.first == s.last)
            continue;
        catalog_walk(c, RFC_SCOPE_ALL, NULL, select_row, &s);
        if (s.known != s.last - s.first + 1)
            return false;
    }
    return true;
}

enum di_err select_wanted(struct catalog *c, const struct get_request *what, bool known_only,
                          struct numbers *out)
{
    const struct addr *from = what->has_from ? &what->from : NULL;
    if (what->all)
        return select_known(c, 1, WIRE_RFC_MAX, from, out);
    for (size_t i = 0; i < what->count && out->err == DI_OK; i++) {
        const struct rfc_range *r = &what->ranges[i];
        if (known_only || r->first != r->last)
            select_known(c, r->first, r->last, from, out);
        else if (!catalog_has(c, r->first) && trust_allows(r->first, NULL))
            numbers_add(out, r->first);
    }
    return out->err;
}

struct untrusted {
    const struct get_request *what;
    struct numbers *numbers;
    /* The last visited RFC that we hold, or that has a trusted edition on offer. */
    uint32_t allowed;
};

static bool note_untrusted(void *arg, const struct rfc_entry *e)
{
    struct untrusted *r = arg;
    if (e->rfc == r->allowed)
        return true;

    struct numbers *to = r->numbers;
    const bool is_noted = ends_with(to, e->rfc);
    const bool is_wanted_text = e->format == 0 && select_includes(r->what, e->rfc);
    const bool is_other_holder =
        !e->own && r->what->has_from && !addr_equal(&e->holder, &r->what->from);
    if (!is_wanted_text || is_other_holder)
        return true;
    if (e->own || trust_allows(e->rfc, &e->sha256)) {
        r->allowed = e->rfc;
        if (is_noted)
            to->count--;
    } else if (!is_noted) {
        numbers_add(to, e->rfc);
    }
    return true;
}

void select_untrusted(struct catalog *c, const struct get_request *what, struct numbers *out)
{
    catalog_walk(c, RFC_SCOPE_ALL, NULL, note_untrusted, &(struct untrusted){what, out, 0});
}

bool select_believes_holds(void)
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
    /* A row without a size is from another program, whose titles may be arbitrary. */
    if (e->size_bytes == 0 || !sha256_equal(&e->sha256, s->edition))
        return true;
    return text_clean(s->title, RFC_TITLE_SIZE, slice_of(e->title)) == 0;
}

void select_title(struct catalog *c, uint32_t rfc, const struct sha256 *edition,
                  char out[RFC_TITLE_SIZE])
{
    char placeholder[sizeof "RFC 4294967295"];
    (void)snprintf(placeholder, sizeof placeholder, "RFC %" PRIu32, rfc);
    out[0] = '\0';
    if (!trust_is_on())
        catalog_find(c, rfc, copy_title, &(struct title_search){edition, out});
    if (strcmp(out, placeholder) == 0)
        out[0] = '\0';
}

bool select_takes_unlisted(void)
{
    return trust_is_on() && !trust_is_strict();
}

void select_listed(struct catalog *c, const struct get_request *what, struct numbers *out)
{
    if (!trust_is_on())
        return;
    struct sums *list = trust_list();
    if (list == NULL)
        return;
    for (size_t i = 0; i < list->count; i++) {
        const uint32_t file = list->entries[i].file;
        if (file < SUMS_COMPANION(0) && select_includes(what, file) && !catalog_has(c, file))
            numbers_add(out, file);
    }
    sums_unref(list);
}

/* ---- offers ---------------------------------------------------------------------------------- */

struct holding holding_of(const struct rfc_entry *e)
{
    return (struct holding){
        .rfc = e->rfc, .holder = e->holder, .size_bytes = e->size_bytes, .sha256 = e->sha256};
}

bool numbers_next_batch(const struct numbers *all, struct numbers *batch)
{
    const size_t done = batch->n != NULL ? (size_t)(batch->n - all->n) + batch->count : 0;
    if (done == all->count)
        return false;
    *batch = (struct numbers){.n = all->n + done, .count = DI_MIN(all->count - done, BATCH)};
    return true;
}

struct collection {
    struct holding *offers;
    size_t count, cap;
    enum di_err err;
};

static bool collect_row(void *arg, const struct rfc_entry *e)
{
    struct collection *c = arg;
    if (e->own || !trust_allows(e->rfc, &e->sha256))
        return true;
    if (!ARRAY_ROOM(c->offers, c->count, c->cap)) {
        c->err = DI_NOMEM;
        return false;
    }
    c->offers[c->count++] = holding_of(e);
    return true;
}

enum di_err select_offers(struct catalog *c, const struct numbers *of, struct holding **out,
                          size_t *count)
{
    struct collection found = {0};
    for (size_t i = 0; i < of->count; i++)
        catalog_find(c, of->n[i], collect_row, &found);
    if (found.err != DI_OK) {
        free(found.offers);
        return found.err;
    }
    *out = found.offers;
    *count = found.count;
    return DI_OK;
}
