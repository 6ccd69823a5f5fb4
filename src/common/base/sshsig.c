/* OpenSSH's signatures, checked by libcrypto. Pure. */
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

/* ---- the encoding ---------------------------------------------------------------------------- */

/* Takes a string of RFC 4251, section 5: four bytes of length, then the bytes. */
static bool take_string(struct slice *s, struct slice *out)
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

static void put_string(struct buf *b, struct slice s)
{
    for (int shift = 24; shift >= 0; shift -= 8)
        buf_append_char(b, (char)(s.n >> shift));
    buf_append(b, s.p, s.n);
}

/* Takes the bytes of a key or of a signature, which follow the name of their type (RFC 8709). */
static bool take_ed25519(struct slice s, struct slice *out)
{
    struct slice type;
    return take_string(&s, &type) && slice_equal(type, SLICE(KEY_TYPE)) && take_string(&s, out) &&
           s.n == 0;
}

/* Decodes the base64 between the first and the last line. */
static bool unarmour(struct slice text, unsigned char blob[SSHSIG_MAX], struct slice *out)
{
    const struct slice end = SLICE(SSHSIG_END);
    unsigned char digits[SSHSIG_MAX];
    int count = 0, padding = 0;
    if (text.n > SSHSIG_MAX || !slice_take(&text, SLICE(BEGIN)) || text.n < end.n ||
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

/* ---- checking -------------------------------------------------------------------------------- */

static bool is_signed(struct slice key, struct slice signature, const struct buf *data)
{
    EVP_PKEY *pkey =
        EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, (const unsigned char *)key.p, key.n);
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    const bool is_right = pkey != NULL && ctx != NULL &&
                          EVP_DigestVerifyInit(ctx, NULL, NULL, NULL, pkey) == 1 &&
                          EVP_DigestVerify(ctx, (const unsigned char *)signature.p, signature.n,
                                           (const unsigned char *)buf_bytes(data), data->len) == 1;
    EVP_MD_CTX_free(ctx);
    EVP_PKEY_free(pkey);
    return is_right;
}

/* Appends what is signed: section 3 of PROTOCOL.sshsig. As in OpenSSH, `reserved` is always empty. */
static bool put_signed_data(struct buf *b, struct slice namespace, struct slice hash,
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
    put_string(b, namespace);
    put_string(b, SLICE(""));
    put_string(b, hash);
    put_string(b, (struct slice){(const char *)digest, len});
    return buf_status(b) == DI_OK;
}

const char *sshsig_check(struct slice signature, const char *namespace, struct slice message,
                         struct sha256 *signer)
{
    unsigned char blob[SSHSIG_MAX];
    struct slice s, public_key, space, reserved, hash, sealed, key, seal;
    struct buf data;
    if (!unarmour(signature, blob, &s) || !slice_take(&s, SLICE(MAGIC VERSION)) ||
        !take_string(&s, &public_key) || !take_string(&s, &space) || !take_string(&s, &reserved) ||
        !take_string(&s, &hash) || !take_string(&s, &sealed) || s.n > 0)
        return "the signature is damaged or was not created by ssh-keygen";
    if (!take_ed25519(public_key, &key) || !take_ed25519(sealed, &seal))
        return "the signer's key is not an Ed25519 key";
    if (!slice_equal(space, slice_of(namespace)))
        return "the signature was created for a different purpose (wrong namespace)";
    buf_init(&data, SSHSIG_MAX);
    const bool is_right = OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL) == 1 &&
                          put_signed_data(&data, space, hash, message) &&
                          is_signed(key, seal, &data);
    buf_fini(&data);
    sha256_of(public_key.p, public_key.n, signer);
    return is_right ? NULL : "it was modified after it was signed";
}

/* ---- signers --------------------------------------------------------------------------------- */

void sshsig_format_signer(const struct sha256 *signer, char out[SSHSIG_SIGNER_SIZE])
{
    char *digits = stpcpy(out, SIGNER_PREFIX);
    (void)EVP_EncodeBlock((unsigned char *)digits, signer->byte, sizeof signer->byte);
    digits[SIGNER_DIGITS] = '\0'; /* cuts off base64's padding */
}

bool sshsig_parse_signer(struct slice text, struct sha256 *out)
{
    unsigned char digits[SIGNER_DIGITS + 1], bytes[sizeof out->byte + 1];
    char again[SSHSIG_SIGNER_SIZE];
    struct slice rest = text;
    if (!slice_take(&rest, SLICE(SIGNER_PREFIX)) || rest.n != SIGNER_DIGITS)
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
            !sshsig_parse_signer(slice_trim(slice_split(rest, ',', &rest)), &out->at[out->count++]))
            return false;
    return true;
}
