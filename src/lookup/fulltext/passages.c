/*
 * Packs and unpacks the passages of a text. Numbers are varints: 7 bits in each byte, the lowest
 * first. Pure.
 */
#include "passages.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/hash.h"

#include <stdlib.h>
#include <string.h>

#define MORE 0x80 /* another byte of the number follows */
#define KEYS (1U << 21)

uint32_t passage_key(const char *number)
{
    const uint64_t hash = hash_sip13((const uint64_t[2]){0}, number, strlen(number));
    return number[0] == '\0' ? 0 : 1 + (uint32_t)(hash % (KEYS - 1));
}

static void append_number(struct buf *out, uint32_t n)
{
    for (; n >= MORE; n >>= 7)
        buf_append_char(out, (char)(n | MORE));
    buf_append_char(out, (char)n);
}

void passages_begin(struct buf *out, size_t text_bytes)
{
    append_number(out, (uint32_t)text_bytes);
}

void passages_append(struct buf *out, const struct passage *p)
{
    for (enum text_column c = 0; c < TEXT_COLUMNS; c++)
        append_number(out, p->words[c]);
    append_number(out, p->size_bytes);
    append_number(out, p->level);
    append_number(out, p->is_aside);
    append_number(out, p->key);
}

static inline uint32_t take_number(struct slice *rest)
{
    uint32_t n = 0, byte = MORE;
    if (rest->n > 0 && (uint8_t)*rest->p < MORE) { /* most have one byte */
        rest->n--;
        return (uint8_t)*rest->p++;
    }
    for (unsigned shift = 0; byte >= MORE && shift < 32 && rest->n > 0; shift += 7, rest->n--) {
        byte = (uint8_t)*rest->p++;
        n |= (byte % MORE) << shift;
    }
    return n;
}

enum di_err passages_read(struct slice packed, struct passages *out)
{
    uint32_t from = 0, section = 0;
    out->count = 0;
    out->text_bytes = take_number(&packed);
    while (packed.n > 0) {
        if (!ARRAY_ROOM(out->at, out->count, out->cap))
            return DI_NOMEM;
        struct passage *p = &out->at[out->count];
        for (enum text_column c = 0; c < TEXT_COLUMNS; c++)
            p->words[c] = take_number(&packed);
        p->size_bytes = take_number(&packed);
        p->level = take_number(&packed);
        p->is_aside = take_number(&packed) != 0;
        p->key = take_number(&packed);
        if (out->count == PASSAGES_MAX || p->size_bytes > out->text_bytes - from)
            return DI_CORRUPT;
        if (p->level > 0)
            section++;
        p->from = from;
        p->section = section;
        from += p->size_bytes;
        out->count++;
    }
    return DI_OK;
}

void passages_fini(struct passages *list)
{
    free(list->at);
    *list = (struct passages){0};
}
