/* See dictionary.h. */
#include "dictionary.h"

#include "p2pdi/library/store/compressed.h"

/* The largest dictionary has paid for itself after about half as many RFCs. */
#define PENDING_MIN 256
/* So holders that offer useless dictionaries, or do not deliver them, cost little. */
#define GAP_US (60 * CLOCK_US_PER_S)

static struct compressed *find(const struct session *s, const struct sha256 *name)
{
    return compressed_dictionary(s->owner->with.compressed, DICTIONARY_RECEIVED, name);
}

void dictionary_begin(struct session *s)
{
    s->dictionary = find(s, NULL);
}

void dictionary_name(const struct session *s, struct wire_request *q)
{
    q->has_dictionary = s->dictionary != NULL;
    if (q->has_dictionary)
        q->dictionary = *compressed_name(s->dictionary);
    if (q->has_dictionary || s->pending >= PENDING_MIN)
        q->accept |= WIRE_DICTIONARY;
}

void dictionary_on_offer(struct session *s, const struct sha256 *name)
{
    if (s->changes_dictionary ||
        (s->dictionary != NULL && sha256_equal(name, compressed_name(s->dictionary))))
        return;
    struct downloads *d = s->owner;
    struct compressed *here = find(s, name);
    const int64_t now_us = clock_mono_us();
    s->offered = *name;
    s->changes_dictionary = here != NULL;
    compressed_unref(here);
    lock_acquire(&d->lock);
    if (!s->changes_dictionary && now_us >= d->next_dictionary_us && s->pending >= PENDING_MIN) {
        d->next_dictionary_us = now_us + GAP_US;
        s->changes_dictionary = true;
    }
    lock_release(&d->lock);
}

static enum di_err download(struct session *s)
{
    char hex[SHA256_HEX_SIZE];
    struct sha256 name;
    struct buf bytes;
    sha256_format(&s->offered, hex);
    buf_init(&bytes, COMPRESSED_DICTIONARY_MAX);
    enum di_err err =
        client_companion(s->client, hex, true, clock_mono_us() + SESSION_SILENCE_US, &bytes);
    if (err == DI_OK) {
        sha256_of(buf_bytes(&bytes), bytes.len, &name);
        compressed_set_dictionary(
            s->owner->with.compressed, DICTIONARY_RECEIVED,
            compressed_copy(&name, (struct slice){buf_bytes(&bytes), bytes.len}));
    }
    buf_fini(&bytes);
    return err == DI_NOT_FOUND || err == DI_REMOTE ? DI_OK : err;
}

enum di_err dictionary_change(struct session *s)
{
    compressed_unref(s->dictionary);
    s->changes_dictionary = false;
    s->dictionary = find(s, &s->offered);
    if (s->dictionary != NULL)
        return DI_OK;
    enum di_err err = download(s);
    s->dictionary = find(s, &s->offered);
    return err;
}
