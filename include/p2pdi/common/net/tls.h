/*
 * TLS 1.3 with a pre-shared key (PROTOCOL.md "A network with a key"). It does no I/O: it reads by a
 * callback, and what it has to send waits in a buffer. One thread at a time uses a struct tls.
 */
#ifndef P2PDI_NET_TLS_H
#define P2PDI_NET_TLS_H

#include "p2pdi/common/base/key.h"
#include "p2pdi/common/net/link.h"

#define TLS_HANDSHAKE_BYTE 22              /* the first byte that a client sends */
#define TLS_BATCH_BYTES ((size_t)32 << 10) /* to be written at most before the output is sent */

/* Copies the key of that name. false: there is none. Any thread. */
typedef bool tls_find_fn(struct slice name, struct key *out);
/* Receives from the wire, like net_link_receive. */
typedef enum net_io tls_wire_fn(struct net_link *l, void *bytes, size_t cap, size_t *got);

/* Prepares this process. Main thread; call tls_stop in any case. */
enum di_err tls_start(tls_find_fn *find) DI_MUST_CHECK;
void tls_stop(void);

/* Begins a client with that key, or a server if it is NULL. Returns NULL if memory is short. */
struct tls *tls_new(const struct key *key, tls_wire_fn *wire, struct net_link *l);
/* Sends nothing. NULL is fine. */
void tls_free(struct tls *t);

/* What has to be sent. The caller consumes it. */
struct buf *tls_output(struct tls *t);

/* Goes on with the handshake. NET_IO_DONE: the other side has shown that it has the key. */
enum net_io tls_shake(struct tls *t);
/* After the handshake: the name of the key. */
const char *tls_key_name(const struct tls *t);
/*
 * Tells a client why its handshake has failed: DI_KEY_NONE, DI_KEY_UNKNOWN, DI_BUSY, DI_CLOSED or
 * DI_PROTOCOL.
 */
enum di_err tls_refusal(const struct tls *t);

/* Reads at most one record. An end or an error is told again by each later call. */
enum net_io tls_read(struct tls *t, void *bytes, size_t cap, size_t *got);
/* Has it taken bytes from the wire that tls_read has not given out? */
bool tls_has_pending(const struct tls *t);
/* Adds all of it to the output. false: the connection is broken, or memory is short. */
bool tls_write(struct tls *t, const void *bytes, size_t len) DI_MUST_CHECK;
/* Adds to the output that nothing more comes, unless that was said or cannot be. */
void tls_end(struct tls *t);

#endif
