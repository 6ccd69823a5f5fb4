/*
 * TLS 1.3 with a pre-shared key (PROTOCOL.md "A network with a key"). A session does no I/O itself:
 * it reads through a callback, and writes to a buffer. Use a struct tls from one thread at a time.
 */
#ifndef P2PDI_NET_TLS_H
#define P2PDI_NET_TLS_H

#include "p2pdi/common/base/key.h"
#include "p2pdi/common/net/link.h"

#define TLS_HANDSHAKE_BYTE 22 /* the first byte that a TLS client sends */
/* Maximum number of bytes to pass to tls_write before sending the encrypted output. */
#define TLS_BATCH_BYTES ((size_t)32 << 10)

/* Copies the named key to *out. Returns false if there is no such key. Any thread. */
typedef bool tls_find_fn(struct slice name, struct key *out);
/* Receives encrypted bytes from the link's socket. Returns the same codes as net_link_receive. */
typedef enum net_io tls_recv_fn(struct net_link *l, void *bytes, size_t cap, size_t *got);

/* Sets OpenSSL up for this process, on the main thread. Call tls_library_fini even after a failure. */
enum di_err tls_library_init(tls_find_fn *find_key);
void tls_library_fini(void);

/*
 * Creates a client session with key, or a server session if key is NULL. Returns NULL if out of
 * memory.
 */
struct tls *tls_new(const struct key *key, tls_recv_fn *wire, struct net_link *l);
/* Frees the session without notifying the other side. t may be NULL. */
void tls_free(struct tls *t);

/* Returns the pending encrypted output. The caller removes what it has sent. */
struct buf *tls_output(struct tls *t);

/* Continues the handshake. NET_IO_DONE: the other side has proved that it has the key. */
enum net_io tls_handshake(struct tls *t);
/* Returns the name of the session's key. Call it after the handshake. */
const char *tls_key_name(const struct tls *t);
/*
 * Returns why a client's handshake failed: DI_KEY_NONE, DI_KEY_UNKNOWN, DI_BUSY, DI_CLOSED or
 * DI_PROTOCOL.
 */
enum di_err tls_handshake_error(const struct tls *t);

/* Decrypts at most one TLS record. End of stream and errors are sticky. */
enum net_io tls_read(struct tls *t, void *bytes, size_t cap, size_t *got);
/* Does the session hold received bytes that tls_read has not returned yet? */
bool tls_has_pending(const struct tls *t);
/*
 * Encrypts all len bytes into tls_output. Returns false if the session is broken or out of memory.
 */
[[nodiscard]] bool tls_write(struct tls *t, const void *bytes, size_t len);
/* Adds TLS's close_notify to the output, unless it was sent already or the session has failed. */
void tls_queue_close_notify(struct tls *t);

#endif
