/* A line between the computers of an experiment: what is read can be written, and is read the same. */
#include "../../src/experiment/message.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf in, out;
    struct experiment_message m, again;

    buf_init(&in, size);
    buf_init(&out, size + 1);
    buf_append(&in, data, size);
    for (const char *line; (line = experiment_next_line(&in)) != NULL; buf_clear(&out)) {
        if (experiment_message_parse(line, &m) != DI_OK)
            continue;
        experiment_message_format(&out, &m);
        line = experiment_next_line(&out);
        if (line == NULL || experiment_message_parse(line, &again) != DI_OK ||
            again.kind != m.kind || memcmp(again.numbers, m.numbers, sizeof(m.numbers)) != 0 ||
            strcmp(again.text, m.text) != 0)
            abort();
    }
    buf_fini(&in);
    buf_fini(&out);
    return 0;
}
