/* What a user may type or keep as keys: what is read can be written, and read again. */
#include "p2pdi/common/base/key.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct key_list list, again;
    char why[KEY_WHY_SIZE];
    struct buf text;

    if (key_list_parse((struct slice){(const char *)data, size}, &list, why) != DI_OK)
        return 0;
    buf_init(&text, KEY_FILE_MAX);
    key_list_format(&list, &text);
    if (key_list_parse((struct slice){buf_bytes(&text), text.len}, &again, why) != DI_OK ||
        again.count != list.count ||
        memcmp(again.key, list.key, list.count * sizeof(list.key[0])) != 0)
        abort();
    buf_fini(&text);
    return 0;
}
