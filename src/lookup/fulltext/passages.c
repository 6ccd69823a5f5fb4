/*
 * Packs and unpacks the passages of a text. Numbers are varints: 7 bits in each byte, the lowest
 * first. Pure.
 */
#include "passages.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/hash.h"

#include <stdlib.h>
#include <string.h>

#define VARINT_MORE 0x80 /* another byte of the number follows */
#define KEYS (1U << 21)

uint32_t passage_section_key(const char *number)
{
    const uint64_t hash = hash_sip13((const uint64_t[2]){0}, number, strlen(number));
    return number[0] == '\0' ? 0 : 1 + (uint32_t)(hash % (KEYS - 1));
}

static void append_varint(struct buf *out, uint32_t n)
{
    for (; n >= VARINT_MORE; n >>= 7)
        buf_append_char(out, (char)(n | VARINT_MORE));
    buf_append_char(out, (char)n);
}

void passages_begin(struct buf *out, size_t text_bytes)
{
    append_varint(out, (uint32_t)text_bytes);
}

void passages_append(struct buf *out, const struct passage *p)
{
    for (enum text_column c = 0; c < TEXT_COLUMNS; c++)
        append_varint(out, p->word_counts[c]);
    append_varint(out, p->size_bytes);
    append_varint(out, p->level);
    append_varint(out, p->is_side_section);
    append_varint(out, p->section_key);
}

static inline uint32_t read_varint(struct slice *rest)
{
    uint32_t n = 0, byte = VARINT_MORE;
    /* fast path: most values fit in one byte */
    if (rest->n > 0 && (uint8_t)*rest->p < VARINT_MORE) {
        rest->n--;
        return (uint8_t)*rest->p++;
    }
    for (unsigned shift = 0; byte >= VARINT_MORE && shift < 32 && rest->n > 0;
         shift += 7, rest->n--) {
        byte = (uint8_t)*rest->p++;
        n |= (byte % VARINT_MORE) << shift;
    }
    return n;
}

enum di_err passages_read(struct slice packed, struct passages *out)
{
    uint32_t from = 0, section = 0;
    out->count = 0;
    out->text_bytes = read_varint(&packed);
    while (packed.n > 0) {
        if (!ARRAY_ROOM(out->items, out->count, out->cap))
            return DI_NOMEM;
        struct passage *p = &out->items[out->count];
        for (enum text_column c = 0; c < TEXT_COLUMNS; c++)
            p->word_counts[c] = read_varint(&packed);
        p->size_bytes = read_varint(&packed);
        p->level = read_varint(&packed);
        p->is_side_section = read_varint(&packed) != 0;
        p->section_key = read_varint(&packed);
        if (out->count == PASSAGES_MAX || p->size_bytes > out->text_bytes - from)
            return DI_CORRUPT;
        if (p->level > 0)
            section++;
        p->offset = from;
        p->section = section;
        from += p->size_bytes;
        out->count++;
    }
    return DI_OK;
}

void passages_fini(struct passages *list)
{
    free(list->items);
    *list = (struct passages){0};
}
