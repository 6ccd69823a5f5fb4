/* Picks the pieces of a dictionary, and reads them. Any thread. */
#include "dictionary.h"

#include "p2pdi/library/compressed/compressed.h"

#define PIECE_BYTES 1024
/* Every receiver downloads the dictionary, so it is at most this share of the texts. */
#define SHARE UINT64_C(128)
#define TEXT_BYTES_MIN ((uint64_t)16 << 20)

bool dictionary_plan(const struct library_doc **docs, size_t count, struct recipe *out)
{
    /* Leave out the newest texts, up to a fifth, so that most new RFCs do not change the dictionary. */
    size_t step = 1;
    while (count / step >= 8)
        step *= 2;
    *out = (struct recipe){.docs = docs, .count = count / step * step};

    struct sha256_stream name;
    sha256_start(&name);
    for (size_t i = 0; i < out->count; i++) {
        out->text_bytes += docs[i]->size_bytes;
        sha256_add(&name, &docs[i]->sha256, sizeof(struct sha256));
    }
    sha256_finish(&name, &out->name);
    return count >= COMPRESSED_DICTIONARY_FROM && out->text_bytes >= TEXT_BYTES_MIN;
}

/* Appends the pieces of a document, of which the first begins at offset `at`. */
static enum di_err add_pieces(struct library *lib, const struct library_doc *doc, uint64_t at,
                              uint64_t distance, struct buf *out)
{
    const uint64_t size = doc->size_bytes;
    struct library_file *file = NULL;
    enum di_err err = library_file_open(lib, doc, &file);
    for (; at < size && err == DI_OK; at += distance) {
        char piece[PIECE_BYTES];
        const size_t len = size - at < PIECE_BYTES ? (size_t)(size - at) : PIECE_BYTES;
        if (library_file_read(file, at, piece, len))
            buf_append(out, piece, len);
        else
            err = DI_IN_USE;
    }
    library_file_release(file);
    return err;
}

enum di_err dictionary_make(struct library *lib, const struct recipe *r, const _Atomic(bool) *stop,
                            struct buf *out)
{
    uint64_t distance = r->text_bytes / (COMPRESSED_DICTIONARY_MAX / PIECE_BYTES - 1) + 1;
    if (distance < SHARE * PIECE_BYTES)
        distance = SHARE * PIECE_BYTES;
    enum di_err failure = DI_OK;
    size_t read = 0, skipped = 0;
    uint64_t at = 0;            /* offset of the next piece in document i */
    buf_append_char(out, '\n'); /* so that the dictionary never begins with zstd's magic number */
    for (size_t i = 0; i < r->count; i++) {
        const uint64_t size = r->docs[i]->size_bytes;
        if (*stop)
            return DI_CANCELLED;
        if (at < size) {
            const enum di_err err = add_pieces(lib, r->docs[i], at, distance, out);
            if (err == DI_NOMEM || err == DI_LIMIT) /* no fault of this text */
                return err;
            if (err == DI_OK) {
                read++;
            } else {
                skipped++;
                failure = err;
            }
        }
        while (at < size)
            at += distance;
        at -= size;
    }
    /* The dictionary is kept for long, so a disk that fails as a whole must not leave a poor one. */
    return skipped > read ? failure : buf_status(out);
}
