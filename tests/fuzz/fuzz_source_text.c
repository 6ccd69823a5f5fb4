/* Decodes arbitrary bytes as a source file. The string ends only where the text does. */
#include "../../src/front/cli/implement/source_text.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf bytes, spare;

    buf_init(&bytes, size + 1);
    buf_init(&spare, 2 * size + 1);
    buf_append(&bytes, data, size);
    (void)source_is_binary((struct slice){buf_bytes(&bytes), bytes.len});

    const struct buf *text = source_text_decode(&bytes, &spare);

    if (buf_status(text) != DI_OK || strlen(buf_bytes(text)) + 1 != text->len)
        abort();
    buf_fini(&spare);
    buf_fini(&bytes);
    return 0;
}
