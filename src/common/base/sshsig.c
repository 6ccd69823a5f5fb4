/* Verifies OpenSSH signatures with libcrypto. Pure. */
#include "p2pdi/common/base/sshsig.h"

#include "p2pdi/common/base/buf.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <string.h>

#define BEGIN "-----BEGIN SSH SIGNATURE-----\n"
#define MAGIC "SSHSIG"
#define VERSION "\0\0\0\1"
#define KEY_TYPE "ssh-ed25519"
#define SIGNER_PREFIX "SHA256:"
#define SIGNER_DIGITS 43

/* ---- encoding -------------------------------------------------------------------------------- */

/* Parses an RFC 4251 string (section 5): a four-byte length, then the bytes. */
static bool parse_string(struct slice *s, struct slice *out)
{
    size_t len = 0;
    if (s->n < 4)
        return false;
    for (size_t i = 0; i < 4; i++)
        len = len << 8 | (uint8_t)s->p[i];
    if (len > s->n - 4)
        return false;
    *out = (struct slice){s->p + 4, len};
    *s = (struct slice){out->p + len, s->n - 4 - len};
    return true;
}

static void append_string(struct buf *b, struct slice s)
{
    for (int shift = 24; shift >= 0; shift -= 8)
        buf_append_char(b, (char)(s.n >> shift));
    buf_append(b, s.p, s.n);
}

/* Parses the bytes of a key or signature, which follow its type name (RFC 8709). */
static bool parse_ed25519(struct slice s, struct slice *out)
{
    struct slice type;
    return parse_string(&s, &type) && slice_equal(type, SLICE(KEY_TYPE)) && parse_string(&s, out) &&
           s.n == 0;
}

/* Decodes the base64 between the first and the last line. */
static bool decode_armour(struct slice text, unsigned char blob[SSHSIG_MAX], struct slice *out)
{
    const struct slice end = SLICE(SSHSIG_END);
    unsigned char digits[SSHSIG_MAX];
    int count = 0, padding = 0;
    if (text.n > SSHSIG_MAX || !slice_strip_prefix(&text, SLICE(BEGIN)) || text.n < end.n ||
        memcmp(text.p + text.n - end.n, end.p, end.n) != 0)
        return false;
    for (size_t i = 0; i < text.n - end.n; i++) {
        if (text.p[i] != '\n')
            digits[count++] = (unsigned char)text.p[i];
        if (text.p[i] == '=')
            padding++;
    }
    const int len = count > 0 ? EVP_DecodeBlock(blob, digits, count) - padding : 0;
    *out = (struct slice){(const char *)blob, len > 0 ? (size_t)len : 0};
    return len > 0;
}

/* ---- verification ---------------------------------------------------------------------------- */

static bool verify_ed25519(struct slice key, struct slice signature, const struct buf *data)
{
    EVP_PKEY *pkey =
        EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, (const unsigned char *)key.p, key.n);
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    const bool is_valid = pkey != NULL && ctx != NULL &&
                          EVP_DigestVerifyInit(ctx, NULL, NULL, NULL, pkey) == 1 &&
                          EVP_DigestVerify(ctx, (const unsigned char *)signature.p, signature.n,
                                           (const unsigned char *)buf_bytes(data), data->len) == 1;
    EVP_MD_CTX_free(ctx);
    EVP_PKEY_free(pkey);
    return is_valid;
}

/*
 * Appends the signed data (PROTOCOL.sshsig, section 3). As in OpenSSH, `reserved` is always empty.
 */
static bool append_signed_data(struct buf *b, struct slice namespace, struct slice hash,
                               struct slice message)
{
    const EVP_MD *md = NULL;
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned len = 0;
    if (slice_equal(hash, SLICE("sha512")))
        md = EVP_sha512();
    else if (slice_equal(hash, SLICE("sha256")))
        md = EVP_sha256();
    if (md == NULL || EVP_Digest(message.p, message.n, digest, &len, md, NULL) != 1)
        return false;
    buf_append_str(b, MAGIC);
    append_string(b, namespace);
    append_string(b, SLICE(""));
    append_string(b, hash);
    append_string(b, (struct slice){(const char *)digest, len});
    return buf_status(b) == DI_OK;
}

const char *sshsig_verify(struct slice signature, const char *namespace, struct slice message,
                          struct sha256 *signer)
{
    unsigned char blob[SSHSIG_MAX];
    struct slice s, public_key, space, reserved, hash, signature_blob, key, raw_signature;
    struct buf data;
    if (!decode_armour(signature, blob, &s) || !slice_strip_prefix(&s, SLICE(MAGIC VERSION)) ||
        !parse_string(&s, &public_key) || !parse_string(&s, &space) ||
        !parse_string(&s, &reserved) || !parse_string(&s, &hash) ||
        !parse_string(&s, &signature_blob) || s.n > 0)
        return "the signature is damaged or was not created by ssh-keygen";
    if (!parse_ed25519(public_key, &key) || !parse_ed25519(signature_blob, &raw_signature))
        return "the signer's key is not an Ed25519 key";
    if (!slice_equal(space, slice_of(namespace)))
        return "the signature was created for a different purpose (wrong namespace)";
    buf_init(&data, SSHSIG_MAX);
    const bool is_valid = OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL) == 1 &&
                          append_signed_data(&data, space, hash, message) &&
                          verify_ed25519(key, raw_signature, &data);
    buf_fini(&data);
    sha256_of(public_key.p, public_key.n, signer);
    return is_valid ? NULL : "it was modified after it was signed";
}

/* ---- signers --------------------------------------------------------------------------------- */

void sshsig_format_signer(const struct sha256 *signer, char out[SSHSIG_SIGNER_SIZE])
{
    char *digits = stpcpy(out, SIGNER_PREFIX);
    (void)EVP_EncodeBlock((unsigned char *)digits, signer->byte, sizeof signer->byte);
    digits[SIGNER_DIGITS] = '\0'; /* drop the base64 padding */
}

bool sshsig_parse_signer(struct slice text, struct sha256 *out)
{
    unsigned char digits[SIGNER_DIGITS + 1], bytes[sizeof out->byte + 1];
    char again[SSHSIG_SIGNER_SIZE];
    struct slice rest = text;
    if (!slice_strip_prefix(&rest, SLICE(SIGNER_PREFIX)) || rest.n != SIGNER_DIGITS)
        return false;
    memcpy(digits, rest.p, SIGNER_DIGITS);
    digits[SIGNER_DIGITS] = '=';
    if (EVP_DecodeBlock(bytes, digits, sizeof digits) != sizeof bytes)
        return false;
    memcpy(out->byte, bytes, sizeof out->byte);
    sshsig_format_signer(out, again);
    return slice_equal(text, slice_of(again));
}

bool sshsig_parse_signers(const char *text, struct sshsig_signers *out)
{
    struct slice rest = slice_of(text);
    out->count = 0;
    if (slice_equal(rest, SLICE(SSHSIG_NOBODY)))
        return true;
    while (rest.p != NULL)
        if (out->count == SSHSIG_SIGNERS_MAX ||
            !sshsig_parse_signer(slice_trim(slice_split(rest, ',', &rest)),
                                 &out->fingerprints[out->count++]))
            return false;
    return true;
}
