/*
 * Feeds a message in pieces to the framing. Between the pieces it keeps only what a connection
 * keeps. Each time the bytes end where their memory ends.
 */
#ifndef WIRE_PIECES_H
#define WIRE_PIECES_H

#include "p2pdi/common/wire/message.h"

#include <stdlib.h>
#include <string.h>

typedef enum wire_parse_status wire_frame_fn(struct wire_frame *f, const char *data, size_t len);

static inline enum wire_parse_status wire_feed(wire_frame_fn *frame, struct wire_frame *f,
                                               const char *data, size_t len)
{
    char *exact = malloc(len > 0 ? len : 1);
    enum wire_parse_status v;

    if (exact == NULL)
        abort();
    if (len > 0)
        memcpy(exact, data, len);
    *f = (struct wire_frame){.scanned_len = f->scanned_len};
    v = frame(f, exact, len);
    free(exact);
    return v;
}

/*
 * Feeds all at once, then cut in two at every byte (long ones at every 61st), then byte by byte.
 * false: the verdicts differ.
 */
static inline bool wire_feed_all_ways(wire_frame_fn *frame, struct wire_frame *f, const char *data,
                                      size_t len, enum wire_parse_status *verdict)
{
    struct wire_frame g;
    enum wire_parse_status v;

    *f = (struct wire_frame){0};
    *verdict = wire_feed(frame, f, data, len);
    for (size_t cut = 0; cut <= len + 1; cut += len < 1024 || cut + 128 > len ? 1 : 61) {
        g = (struct wire_frame){0};
        v = WIRE_INCOMPLETE;
        if (cut <= len) {
            v = wire_feed(frame, &g, data, cut);
            if (v == WIRE_INCOMPLETE)
                v = wire_feed(frame, &g, data, len);
        } else {
            for (size_t n = 1; n <= len && v == WIRE_INCOMPLETE; n++)
                v = wire_feed(frame, &g, data, n);
        }
        if (v != *verdict || g.scanned_len != f->scanned_len || g.head_len != f->head_len ||
            g.body_len != f->body_len || (len > 0 && g.form != f->form) ||
            g.fault.status != f->fault.status || strcmp(g.fault.text, f->fault.text) != 0)
            return false;
    }
    return true;
}

#endif
