/*
 * Patches of indexes. The input has two parts with a form feed between them. As a Have, a base or a
 * patch, they may be anything. A holder's valid index is restored exactly, from any base.
 */
#include "p2pdi/common/wire/message.h"
#include "p2pdi/common/wire/patch.h"
#include "p2pdi/common/wire/rows.h"

#include <stdlib.h>

#define TABLE_MAX ((size_t)1 << 24)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Writes the valid rows of the text as a holder would: ascending, and with its own address. */
static void write_index(struct buf *out, struct slice text, const struct addr *holder)
{
    struct wire_rows_cursor cursor = {0};
    struct wire_index_row row;

    wire_index_header_format(out);
    for (uint32_t last = 0; wire_index_rows_next(&cursor, text, &row) && row.rfc > last;) {
        last = row.rfc;
        row.holder = *holder;
        wire_index_row_format(out, &row);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct addr holder = addr_ipv4(192, 0, 2, 1, 20001);
    struct slice second,
        first = slice_split((struct slice){(const char *)data, size}, '\f', &second);
    struct wire_patch_base base;
    struct buf table, patch, restored;
    struct buf *all[] = {&base.table, &base.have_field, &table, &patch, &restored};

    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
        buf_init(all[i], TABLE_MAX);
    write_index(&table, first, &holder);
    buf_append(&base.table, second.p, second.n);
    wire_have_format(&base.have_field, second);
    const uint64_t same = wire_patch_make(&patch, buf_slice(&table), buf_slice(&base.have_field));
    wire_patch_apply(&restored, &base, &holder, same, buf_slice(&patch));
    if (!slice_equal(buf_slice(&restored), buf_slice(&table)))
        abort();

    (void)wire_patch_make(&patch, buf_slice(&table), second);
    wire_patch_apply(&restored, &base, &holder, ~same, first);
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
        buf_fini(all[i]);
    return 0;
}
