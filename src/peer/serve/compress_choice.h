/*
 * Decides whether documents are compressed for a client. Pure.
 *
 * While the compressor is mostly idle, the network is the bottleneck, so documents are compressed.
 * Otherwise the network may be waiting for the compressor. Plain sending then gets a short trial,
 * and the mode with the higher throughput is kept. The slower mode is retried at increasing
 * intervals. This needs no assumptions about network or processor speed.
 */
#ifndef P2PDI_SERVE_COMPRESS_CHOICE_H
#define P2PDI_SERVE_COMPRESS_CHOICE_H

#include <stdint.h>

/* Measures whether compressed or plain sending is faster for one client. Zero-initialise it. */
struct compress_choice {
    bool has_begun; /* the client has asked for a document */
    bool is_plain;  /* documents are currently sent uncompressed */
    bool is_trial;  /* the current mode is being tested against the other one */
    int64_t period_start_us, period_end_us; /* the current measurement period */
    int64_t last_request_us;                /* when the client last asked for a document */
    int64_t requested_bytes;                /* uncompressed bytes requested in the current period */
    int64_t compress_cpu_us;   /* processor time spent on compressing in the current period */
    int64_t rate_to_beat;      /* bytes/ms that the other mode reached before this trial */
    int64_t trial_interval_us; /* how long the faster mode runs until the next trial */
};

/* Counts a document that the client asks for. Returns whether to compress that document. */
bool compress_choice_should_compress(struct compress_choice *r, uint64_t size_bytes,
                                     int64_t now_us);

#endif
