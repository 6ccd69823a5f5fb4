/*
 * Selects and reads the samples that make up a dictionary. Any thread.
 *
 * Peers with the same RFCs build the same dictionary. If a sampled RFC changes or is removed, the
 * dictionary is rebuilt and the library recompressed, so that no fragment of a removed file is
 * served.
 */
#include "dictionary.h"

#include "p2pdi/library/compressed/compressed.h"

#define SAMPLE_BYTES 1024
/* Every receiver downloads the dictionary, so it is limited to 1/SIZE_DIVISOR of the texts. */
#define SIZE_DIVISOR UINT64_C(128)
#define TEXT_BYTES_MIN ((uint64_t)16 << 20)

bool dictionary_select_texts(const struct library_doc **docs, size_t count,
                             struct dictionary_recipe *out)
{
    /* Leave out the newest texts, up to a fifth, so that most new RFCs do not change the dictionary. */
    size_t step = 1;
    while (count / step >= 8)
        step *= 2;
    *out = (struct dictionary_recipe){.docs = docs, .count = count / step * step};

    struct sha256_stream name;
    sha256_start(&name);
    for (size_t i = 0; i < out->count; i++) {
        out->text_bytes += docs[i]->size_bytes;
        sha256_add(&name, &docs[i]->sha256, sizeof(struct sha256));
    }
    sha256_finish(&name, &out->digest);
    return count >= COMPRESSED_DICTIONARY_MIN_DOCS && out->text_bytes >= TEXT_BYTES_MIN;
}

/* Appends samples of a document, one every `stride` bytes from `offset`. */
static enum di_err append_samples(struct library *lib, const struct library_doc *doc,
                                  uint64_t offset, uint64_t stride, struct buf *out)
{
    const uint64_t size = doc->size_bytes;
    struct library_file *file = NULL;
    enum di_err err = library_file_open(lib, doc, &file);
    for (; offset < size && err == DI_OK; offset += stride) {
        char sample[SAMPLE_BYTES];
        const size_t len = size - offset < SAMPLE_BYTES ? (size_t)(size - offset) : SAMPLE_BYTES;
        if (library_file_read(file, offset, sample, len))
            buf_append(out, sample, len);
        else
            err = DI_IN_USE;
    }
    library_file_release(file);
    return err;
}

enum di_err dictionary_build(struct library *lib, const struct dictionary_recipe *r,
                             const _Atomic(bool) *stop, struct buf *out)
{
    uint64_t stride = r->text_bytes / (COMPRESSED_DICTIONARY_MAX / SAMPLE_BYTES - 1) + 1;
    if (stride < SIZE_DIVISOR * SAMPLE_BYTES)
        stride = SIZE_DIVISOR * SAMPLE_BYTES;
    enum di_err failure = DI_OK;
    size_t read = 0, skipped = 0;
    uint64_t offset = 0;        /* offset of the next sample in document i */
    buf_append_char(out, '\n'); /* so that the dictionary never begins with zstd's magic number */
    for (size_t i = 0; i < r->count; i++) {
        const uint64_t size = r->docs[i]->size_bytes;
        if (*stop)
            return DI_CANCELLED;
        if (offset < size) {
            const enum di_err err = append_samples(lib, r->docs[i], offset, stride, out);
            /* these errors would affect the other texts too */
            if (err == DI_NOMEM || err == DI_LIMIT)
                return err;
            if (err == DI_OK) {
                read++;
            } else {
                skipped++;
                failure = err;
            }
        }
        while (offset < size)
            offset += stride;
        offset -= size;
    }
    /* Fail if most texts were unreadable, because a poor dictionary would be long-lived. */
    return skipped > read ? failure : buf_status(out);
}
