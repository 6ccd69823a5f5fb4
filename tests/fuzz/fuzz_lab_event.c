/* A child's line as the lab reads it: no crash, no leak, and what it says for people is clean. */
#include "../../src/experiment/event.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *line = malloc(size + 1);
    struct experiment_event ev;
    char again[sizeof(ev.error_text)];

    if (line == NULL)
        abort();
    memcpy(line, data, size);
    line[size] = '\0';
    if (experiment_event_parse(line, &ev) == DI_OK &&
        (text_sanitise(again, sizeof(again), slice_of(ev.error_text)) != strlen(ev.error_text) ||
         strcmp(again, ev.error_text) != 0))
        abort();
    free(line);
    return 0;
}
