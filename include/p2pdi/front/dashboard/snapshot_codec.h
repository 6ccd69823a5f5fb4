/*
 * Replicates a board (the data that a dashboard shows) to `p2pdi top` on the same machine. A
 * message holds the changes between two snapshots in their in-memory representation, so both
 * programs must have the same memory layout. They share the machine's clock.
 */
#ifndef P2PDI_DASHBOARD_SNAPSHOT_CODEC_H
#define P2PDI_DASHBOARD_SNAPSHOT_CODEC_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/stats/snapshot.h"

#include <stdint.h>

/* Returns a hash of the messages' memory layout. Both processes must have the same hash and version. */
uint32_t snapshot_codec_layout_hash(void);
/*
 * Appends a message with the changes from `before` to `s`. `before` is the snapshot of the previous
 * message, or NULL for the first. Unchanged rows cost one comparison per 256 rows.
 */
void snapshot_codec_write(struct buf *out, const struct snapshot *before, const struct snapshot *s);
/*
 * Applies a message to a board, which must be empty for the first message. Strings are sanitised
 * again, since the sender may be a less privileged user. After DI_PROTOCOL (malformed message) or
 * DI_NOMEM, the board may only be passed to snap_builder_fini.
 */
enum di_err snapshot_codec_read(struct snap_builder *b, struct slice message);

#endif
