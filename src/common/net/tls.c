/*
 * TLS 1.3 with an external pre-shared key. Only this file calls libssl. Runs on the thread that
 * owns the connection.
 *
 * A client's identity is "p2pdi1.<key name>.<process's random id>". The pre-shared key is the HMAC
 * of that identity under the network's key.
 */
#include "p2pdi/common/net/tls.h"

#include "p2pdi/common/base/random.h"

#include <errno.h>
#include <inttypes.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define IDENTITY_PREFIX "p2pdi1."
#define PROCESS_ID_DIGITS 16
#define NAME_OFFSET (sizeof(IDENTITY_PREFIX) - 1)
#define PROCESS_ID_OFFSET (NAME_OFFSET + KEY_NAME_SIZE)
#define IDENTITY_LEN (PROCESS_ID_OFFSET + PROCESS_ID_DIGITS)
#define ALERT_BYTE 21
#define OUTPUT_MAX (2 * TLS_BATCH_BYTES)
/*
 * The largest TLS record that we send. A client sees nothing of a record until it is complete, and
 * gives up after 10 s without a byte. With the usual 16 KB, a 10 kbit/s connection would look dead.
 */
#define RECORD_BYTES 4096

struct tls {
    SSL *ssl;
    tls_recv_fn *recv_raw;
    struct net_link *link;
    struct buf output;
    struct key key;
    char identity[IDENTITY_LEN + 1]; /* the PSK identity that a client sends; empty in a server */
    char first_bytes[16];            /* start of the input, to diagnose a failed handshake */
    size_t first_len;
    enum net_io end_status; /* how the connection ended; NET_IO_DONE while it is open */
    int errnum;             /* errno of the failure */
    bool has_failed;        /* OpenSSL had a fatal error, and allows no more I/O on this session */
    bool saw_certificate;
};

/* State shared by all TLS sessions. Constant between tls_library_init and tls_library_fini. */
static struct {
    SSL_CTX *ctx;
    BIO_METHOD *bio_method;
    tls_find_fn *find_key;
    char number[PROCESS_ID_DIGITS + 1]; /* a random id of this process, in hexadecimal */
} shared;

/* ---- BIO callbacks --------------------------------------------------------------------------- */

static int bio_read(BIO *b, char *bytes, size_t cap, size_t *got)
{
    struct tls *t = BIO_get_data(b);
    enum net_io result = t->recv_raw(t->link, bytes, cap, got);

    BIO_clear_retry_flags(b);
    if (result == NET_IO_WANTS_READ) {
        BIO_set_retry_read(b);
    } else if (result != NET_IO_DONE) {
        t->end_status = result;
        t->errnum = errno;
    }
    for (size_t i = 0; i < *got && t->first_len + 1 < sizeof(t->first_bytes); i++)
        t->first_bytes[t->first_len++] = bytes[i];
    return result == NET_IO_DONE;
}

/* Buffers all of OpenSSL's output, so that a write never has to be retried with the same bytes. */
static int bio_write(BIO *b, const char *bytes, size_t len, size_t *taken)
{
    struct tls *t = BIO_get_data(b);

    buf_append(&t->output, bytes, len);
    *taken = buf_status(&t->output) == DI_OK ? len : 0;
    return *taken > 0;
}

static long bio_control(BIO *b, int command, long number, void *pointer)
{
    (void)b;
    (void)number;
    (void)pointer;
    return command == BIO_CTRL_FLUSH;
}

/* ---- the pre-shared key ---------------------------------------------------------------------- */

/* Wraps a pre-shared key in a session, as OpenSSL requires. Returns NULL if out of memory. */
static SSL_SESSION *session_new(SSL *ssl, const struct key *key, struct slice identity)
{
    static const unsigned char aes_128_gcm_sha256[] = {0x13, 0x01};
    const SSL_CIPHER *cipher = SSL_CIPHER_find(ssl, aes_128_gcm_sha256);
    SSL_SESSION *s = SSL_SESSION_new();
    struct sha256 psk;

    if (s != NULL && cipher != NULL && key_derive(key, identity, &psk) == DI_OK &&
        SSL_SESSION_set1_master_key(s, psk.byte, sizeof(psk.byte)) == 1 &&
        SSL_SESSION_set_cipher(s, cipher) == 1 &&
        SSL_SESSION_set_protocol_version(s, TLS1_3_VERSION) == 1)
        return s;
    SSL_SESSION_free(s);
    return NULL;
}

static int on_psk_use_session(SSL *ssl, const EVP_MD *md, const unsigned char **identity,
                              size_t *len, SSL_SESSION **out)
{
    const struct tls *t = SSL_get_app_data(ssl);

    (void)md; /* there is only one cipher suite */
    *identity = (const unsigned char *)t->identity;
    *len = IDENTITY_LEN;
    *out = session_new(ssl, &t->key, slice_of(t->identity));
    return *out != NULL;
}

/*
 * Finds the pre-shared key for the identity that a client has sent. If *out stays NULL, the
 * handshake fails, since the server has no certificate. An identity from this very process is
 * refused, or an outsider could reflect our own requests back to us (RFC 9257, section 4.1).
 */
static int on_psk_find_session(SSL *ssl, const unsigned char *bytes, size_t len, SSL_SESSION **out)
{
    struct tls *t = SSL_get_app_data(ssl);
    const char *identity = (const char *)bytes;

    *out = NULL;
    if (len != IDENTITY_LEN || memcmp(identity, IDENTITY_PREFIX, NAME_OFFSET) != 0)
        return 1;

    const bool is_reflected =
        memcmp(identity + PROCESS_ID_OFFSET, shared.number, PROCESS_ID_DIGITS) == 0;
    const struct slice key_name = {identity + NAME_OFFSET, KEY_NAME_SIZE - 1};

    if (!is_reflected && shared.find_key(key_name, &t->key))
        *out = session_new(ssl, &t->key, (struct slice){identity, len});
    return 1;
}

/*
 * Rejects every certificate. By default a client would accept any server that presents a
 * certificate instead of the key.
 */
static int on_certificate(X509_STORE_CTX *store, void *arg)
{
    const SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
    struct tls *t = SSL_get_app_data(ssl);

    (void)arg;
    t->saw_certificate = true;
    return 0;
}

/* ---- setup and teardown ---------------------------------------------------------------------- */

enum di_err tls_library_init(tls_find_fn *find_key)
{
    snprintf(shared.number, sizeof(shared.number), "%016" PRIx64, random_cookie());
    shared.find_key = find_key;
    if (OPENSSL_init_ssl(OPENSSL_INIT_NO_LOAD_CONFIG | OPENSSL_INIT_NO_LOAD_SSL_STRINGS |
                             OPENSSL_INIT_NO_LOAD_CRYPTO_STRINGS,
                         NULL) != 1)
        return DI_NOMEM;
    shared.bio_method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "link");
    shared.ctx = SSL_CTX_new(TLS_method());
    if (shared.bio_method == NULL || shared.ctx == NULL)
        return DI_NOMEM;
    /* Send no session tickets: an unexpected byte makes an idle connection look closed. */
    if (BIO_meth_set_read_ex(shared.bio_method, bio_read) != 1 ||
        BIO_meth_set_write_ex(shared.bio_method, bio_write) != 1 ||
        BIO_meth_set_ctrl(shared.bio_method, bio_control) != 1 ||
        SSL_CTX_set_min_proto_version(shared.ctx, TLS1_3_VERSION) != 1 ||
        SSL_CTX_set_ciphersuites(shared.ctx, "TLS_AES_128_GCM_SHA256") != 1 ||
        SSL_CTX_set1_groups(shared.ctx, (int[]){NID_X25519}, 1) != 1 ||
        SSL_CTX_set_max_send_fragment(shared.ctx, RECORD_BYTES) != 1 ||
        SSL_CTX_set_num_tickets(shared.ctx, 0) != 1)
        return DI_INVALID;
    SSL_CTX_set_session_cache_mode(shared.ctx, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_mode(shared.ctx, SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_read_ahead(shared.ctx, 1); /* without read-ahead, a record takes two system calls */
    SSL_CTX_set_psk_use_session_callback(shared.ctx, on_psk_use_session);
    SSL_CTX_set_psk_find_session_callback(shared.ctx, on_psk_find_session);
    SSL_CTX_set_cert_verify_callback(shared.ctx, on_certificate, NULL);
    return DI_OK;
}

void tls_library_fini(void)
{
    SSL_CTX_free(shared.ctx);
    BIO_meth_free(shared.bio_method);
    memset(&shared, 0, sizeof(shared));
}

struct tls *tls_new(const struct key *key, tls_recv_fn *wire, struct net_link *l)
{
    struct tls *t = malloc(sizeof(*t));

    if (t == NULL)
        return NULL;
    *t = (struct tls){.ssl = SSL_new(shared.ctx), .recv_raw = wire, .link = l};
    buf_init(&t->output, OUTPUT_MAX);

    BIO *b = NULL;

    if (t->ssl != NULL && SSL_set_app_data(t->ssl, t) == 1)
        b = BIO_new(shared.bio_method);
    if (b == NULL) {
        tls_free(t);
        return NULL;
    }
    BIO_set_data(b, t);
    BIO_set_init(b, 1);
    SSL_set_bio(t->ssl, b, b);
    if (key == NULL) {
        SSL_set_accept_state(t->ssl);
        return t;
    }
    t->key = *key;
    snprintf(t->identity, sizeof(t->identity), IDENTITY_PREFIX "%s.%s", key->name, shared.number);
    SSL_set_verify(t->ssl, SSL_VERIFY_PEER, NULL);
    SSL_set_connect_state(t->ssl);
    return t;
}

void tls_free(struct tls *t)
{
    if (t == NULL)
        return;
    SSL_free(t->ssl);
    buf_fini(&t->output);
    free(t);
}

/* ---- a connection ---------------------------------------------------------------------------- */

struct buf *tls_output(struct tls *t)
{
    return &t->output;
}

static enum net_io fail_session(struct tls *t)
{
    t->has_failed = true;
    if (t->end_status == NET_IO_DONE) {
        t->end_status = NET_IO_BROKEN;
        t->errnum = ECONNRESET;
    }
    errno = t->errnum;
    return t->end_status;
}

/* Maps an OpenSSL return value to enum net_io, and clears the thread's error queue. */
static enum net_io map_ssl_result(struct tls *t, int returned)
{
    if (returned == 1)
        return NET_IO_DONE;

    int error = SSL_get_error(t->ssl, returned);

    if (error == SSL_ERROR_WANT_READ)
        return NET_IO_WANTS_READ;
    ERR_clear_error();
    if (error == SSL_ERROR_ZERO_RETURN)
        return NET_IO_ENDED;
    return fail_session(t);
}

enum net_io tls_handshake(struct tls *t)
{
    ERR_clear_error();

    enum net_io result = map_ssl_result(t, SSL_do_handshake(t->ssl));

    /* Require that the pre-shared key was used, which OpenSSL reports as a reused session. */
    if (result == NET_IO_DONE && SSL_session_reused(t->ssl) != 1)
        return fail_session(t);
    return result;
}

const char *tls_key_name(const struct tls *t)
{
    return t->key.name;
}

enum di_err tls_handshake_error(const struct tls *t)
{
    if (t->saw_certificate)
        return DI_KEY_NONE;
    if (t->first_bytes[0] == ALERT_BYTE)
        return DI_KEY_UNKNOWN;
    if (t->first_len == 0 || t->first_bytes[0] == TLS_HANDSHAKE_BYTE)
        return DI_CLOSED;
    if (strncmp(t->first_bytes, "P2P-D", strlen("P2P-D")) != 0)
        return DI_PROTOCOL;
    /* An overloaded server sends its 429 or 503 in plain text, even if it has a key. */
    if (strstr(t->first_bytes, " 429") != NULL || strstr(t->first_bytes, " 503") != NULL)
        return DI_BUSY;
    return DI_KEY_NONE;
}

enum net_io tls_read(struct tls *t, void *bytes, size_t cap, size_t *got)
{
    *got = 0;
    if (t->has_failed)
        return fail_session(t);
    return map_ssl_result(t, SSL_read_ex(t->ssl, bytes, cap, got));
}

bool tls_has_pending(const struct tls *t)
{
    return SSL_has_pending(t->ssl) == 1;
}

bool tls_write(struct tls *t, const void *bytes, size_t len)
{
    size_t taken = 0;

    if (!t->has_failed &&
        map_ssl_result(t, SSL_write_ex(t->ssl, bytes, len, &taken)) == NET_IO_DONE)
        return true;
    errno = ECONNRESET;
    return false;
}

void tls_queue_close_notify(struct tls *t)
{
    if (t->has_failed || (SSL_get_shutdown(t->ssl) & SSL_SENT_SHUTDOWN) != 0)
        return;
    if (SSL_shutdown(t->ssl) < 0)
        ERR_clear_error();
}
