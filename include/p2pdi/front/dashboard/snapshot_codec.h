/*
 * Keeps a copy of a board in another process of the same program on the same machine: `p2pdi top`.
 * A message has what changed between two snapshots, byte by byte as it is in memory. So both
 * programs must have the same memory layout. They share the machine's clock.
 */
#ifndef P2PDI_DASHBOARD_SNAPSHOT_CODEC_H
#define P2PDI_DASHBOARD_SNAPSHOT_CODEC_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/stats/snapshot.h"

#include <stdint.h>

/* Returns a hash of the messages' memory layout. Both processes must have the same hash and version. */
uint32_t snapshot_codec_layout(void);
/*
 * Appends a message with the changes from `before` to s. `before` is the snapshot of the last
 * message, or NULL for the first message. Unchanged rows cost one comparison for each 256 rows.
 */
void snapshot_codec_write(struct buf *out, const struct snapshot *before, const struct snapshot *s);
/*
 * Brings a board up to date. The first message needs an empty board. Texts are cleaned again, since
 * the sender may belong to a user with fewer rights. DI_PROTOCOL: the message is wrong, DI_NOMEM;
 * then the board is only good for snap_board_fini.
 */
enum di_err snapshot_codec_read(struct snap_board *b, struct slice message) DI_MUST_CHECK;

#endif
