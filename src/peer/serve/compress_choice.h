/*
 * Decides whether documents are compressed for a client. Pure.
 *
 * While the compressor is mostly idle, the link is the limit, and they are. Otherwise the link may be
 * waiting for it. Then plain bytes get a short trial, and the way that moves more text goes on. The
 * loser is tried again, ever more rarely. So no rate of a link or a processor is assumed.
 */
#ifndef P2PDI_SERVE_COMPRESS_CHOICE_H
#define P2PDI_SERVE_COMPRESS_CHOICE_H

#include <stdbool.h>
#include <stdint.h>

/* Begin with all zero. */
struct compress_choice {
    bool is_plain, is_trial;
    int64_t from_us, until_us; /* the lap that is being measured */
    int64_t last_us;           /* when the client asked last */
    int64_t bytes, busy_us;    /* in that lap: of text; of the compressor */
    int64_t rate_to_beat;      /* in a trial, in bytes a millisecond */
    int64_t lead_us;           /* how long the last winner ran */
};

/* Counts a document that the client asks for. Is it to be compressed? */
bool compress_choice_next(struct compress_choice *r, uint64_t size_bytes, int64_t now_us);

#endif
