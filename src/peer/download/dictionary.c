/* See dictionary.h. */
#include "dictionary.h"

#include "p2pdi/library/store/compressed.h"

/* Between two downloads of a dictionary, so that a holder with useless ones wastes little. */
#define GAP_US (60 * CLOCK_US_PER_S)
/* Other holders may wait for this thread. A dictionary that takes longer is given up for an hour. */
#define FETCH_US (30 * CLOCK_US_PER_S)
#define LONG_GAP_US (3600 * CLOCK_US_PER_S)

/* A reference to the one that a new session begins with; may be NULL. */
static struct compressed *get_current(const struct session *s)
{
    struct compressed *d = compressed_dictionary(s->owner->with.compressed, DICTIONARY_RECEIVED);
    return d != NULL ? d : compressed_dictionary(s->owner->with.compressed, DICTIONARY_OWN);
}

static bool is_current(const struct session *s, const struct sha256 *name)
{
    struct compressed *d = get_current(s);
    const bool is_it = d != NULL && sha256_equal(name, compressed_name(d));
    compressed_unref(d);
    return is_it;
}

void dictionary_begin(struct session *s)
{
    s->dictionary = get_current(s);
}

void dictionary_name(const struct session *s, struct wire_request *q)
{
    q->has_dictionary = s->dictionary != NULL;
    if (q->has_dictionary)
        q->dictionary = *compressed_name(s->dictionary);
    if (q->has_dictionary || s->pending >= COMPRESSED_DICTIONARY_FROM)
        q->accept |= WIRE_DICTIONARY;
}

void dictionary_on_offer(struct session *s, const struct sha256 *name)
{
    if (s->changes_dictionary ||
        (s->dictionary != NULL && sha256_equal(name, compressed_name(s->dictionary))))
        return;
    struct downloads *d = s->owner;
    const int64_t now_us = clock_mono_us();
    s->offered = *name;
    s->changes_dictionary = is_current(s, name);
    lock_acquire(&d->lock);
    if (!s->changes_dictionary && now_us >= d->next_dictionary_us &&
        s->pending >= COMPRESSED_DICTIONARY_FROM) {
        d->next_dictionary_us = now_us + GAP_US;
        s->changes_dictionary = true;
    }
    lock_release(&d->lock);
}

enum di_err dictionary_fetch(struct session *s)
{
    struct downloads *d = s->owner;
    char hex[SHA256_HEX_SIZE];
    struct sha256 name;
    struct buf bytes;
    if (is_current(s, &s->offered))
        return DI_OK;
    const int64_t now_us = clock_mono_us();
    sha256_format(&s->offered, hex);
    buf_init(&bytes, COMPRESSED_DICTIONARY_MAX);
    enum di_err err = client_companion(s->client, hex, true, now_us + SESSION_SILENCE_US,
                                       now_us + FETCH_US, &bytes);
    const struct slice text = {buf_bytes(&bytes), bytes.len};
    sha256_of(text.p, text.n, &name);
    if (err == DI_OK && sha256_equal(&name, &s->offered))
        compressed_set_dictionary(d->with.compressed, DICTIONARY_RECEIVED,
                                  compressed_copy(&name, text));
    buf_fini(&bytes);
    if (err == DI_TIMEOUT) {
        lock_acquire(&d->lock);
        d->next_dictionary_us = now_us + LONG_GAP_US;
        lock_release(&d->lock);
    }
    return err == DI_NOT_FOUND || err == DI_REMOTE ? DI_OK : err;
}
