/* Generates, formats and parses network keys. Any thread. */
#include "p2pdi/common/base/key.h"

#include "p2pdi/common/base/random.h"
#include "p2pdi/common/base/text_file.h"
#include "p2pdi/common/base/user_text.h"

#include <ctype.h>
#include <errno.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define KEY_BITS 128
#define KEY_DIGITS 26 /* base32 digits in a key; the last two bits are 0 */
#define KEY_CHARACTERS (KEY_DIGITS + 2)
/*
 * The modulus of the checksum: the largest prime that fits two base32 digits. It detects any one
 * wrong digit, and any two swapped digits.
 */
#define CHECK_PRIME 1021

static const char alphabet[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

enum di_err key_derive(const struct key *k, struct slice text, struct sha256 *out)
{
    /* The system's openssl.cnf must not affect this protocol, and reading it takes time. */
    bool is_done = OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL) == 1 &&
                   HMAC(EVP_sha256(), k->byte, sizeof(k->byte), (const unsigned char *)text.p,
                        text.n, out->byte, NULL) != NULL;

    return is_done ? DI_OK : DI_NOMEM;
}

static enum di_err derive_key_name(struct key *k)
{
    struct sha256 digest = {{0}};
    char hex[SHA256_HEX_SIZE];
    enum di_err err = key_derive(k, SLICE("p2pdi1 name"), &digest);

    sha256_format(&digest, hex);
    snprintf(k->name, sizeof(k->name), "%.8s", hex);
    return err;
}

enum di_err key_generate(struct key *out)
{
    random_secret(out->byte, sizeof(out->byte));
    return derive_key_name(out);
}

/* ---- text form ------------------------------------------------------------------------------- */

static void key_to_digits(const struct key *k, uint8_t digits[KEY_CHARACTERS])
{
    unsigned check = 0;

    memset(digits, 0, KEY_CHARACTERS);
    for (unsigned bit = 0; bit < KEY_BITS; bit++)
        if (k->byte[bit / 8] & 0x80U >> bit % 8)
            digits[bit / 5] |= (uint8_t)(0x10U >> bit % 5);
    for (size_t i = 0; i < KEY_DIGITS; i++)
        check = (check * 32 + digits[i]) % CHECK_PRIME;
    digits[KEY_DIGITS] = (uint8_t)(check / 32);
    digits[KEY_DIGITS + 1] = (uint8_t)(check % 32);
}

/* Decodes a key from its base32 digits. Returns false if the checksum is wrong. */
static bool key_from_digits(const uint8_t digits[KEY_CHARACTERS], struct key *out)
{
    uint8_t again[KEY_CHARACTERS];

    *out = (struct key){0};
    for (unsigned bit = 0; bit < KEY_BITS; bit++)
        if (digits[bit / 5] & 0x10U >> bit % 5)
            out->byte[bit / 8] |= (uint8_t)(0x80U >> bit % 8);
    key_to_digits(out, again);
    return memcmp(again, digits, KEY_CHARACTERS) == 0;
}

void key_format(const struct key *k, char out[KEY_TEXT_SIZE])
{
    uint8_t digits[KEY_CHARACTERS];

    key_to_digits(k, digits);
    memset(out, '-', KEY_TEXT_SIZE);
    for (size_t i = 0; i < KEY_CHARACTERS; i++)
        out[i + i / 4] = alphabet[digits[i]];
    out[KEY_TEXT_SIZE - 1] = '\0';
}

/* Looks up a character in the base32 alphabet, reading O as 0, and I and L as 1. */
static const char *find_digit(char typed)
{
    int c = toupper((unsigned char)typed);

    if (c == 'O')
        c = '0';
    else if (c == 'I' || c == 'L')
        c = '1';
    return memchr(alphabet, c, sizeof(alphabet) - 1);
}

/* Parses one line. Returns an error message, or NULL. Sets *is_empty if the line has no key. */
static const char *parse_line(struct slice line, struct key *out, bool *is_empty)
{
    uint8_t digits[KEY_CHARACTERS];
    size_t count = 0, len = 0;

    for (; line.n > 0 && line.p[0] != '#'; line = (struct slice){line.p + len, line.n - len}) {
        char c = user_text_peek_ascii(line, &len);
        const char *digit = find_digit(c);

        if (c == '-' || isspace((unsigned char)c))
            continue;
        if (digit == NULL)
            return "it contains a character that is not valid in a key";
        if (count == KEY_CHARACTERS)
            return "it is too long (a key has 28 characters)";
        digits[count++] = (uint8_t)(digit - alphabet);
    }
    *is_empty = count == 0;
    if (count < KEY_CHARACTERS)
        return count == 0 ? NULL : "it is too short (a key has 28 characters)";
    return key_from_digits(digits, out)
               ? NULL
               : "the key contains a typo (a wrong character or two swapped characters)";
}

/*
 * Does the text start with something formatted like a key? All-digit text, or text with only
 * lower-case letters, does not count.
 */
static bool begins_like_key(const char *text)
{
    bool has_digit = false, has_lower = false, has_upper = false;

    for (size_t i = 0; i < KEY_TEXT_SIZE - 1; i++) {
        const unsigned char c = (unsigned char)text[i];
        const bool wants_dash = i % 5 == 4;

        if (wants_dash ? c != '-' : !isalnum(c))
            return false;
        has_digit |= isdigit(c) != 0;
        has_lower |= islower(c) != 0;
        has_upper |= isupper(c) != 0;
    }
    return has_upper || (has_lower && has_digit);
}

bool key_appears_in(const char *text)
{
    struct key key;
    bool is_empty = false;

    for (const char *c = text; *c != '\0'; c++)
        if (begins_like_key(c))
            return true;
    return parse_line(slice_of(text), &key, &is_empty) == NULL && !is_empty;
}

void key_redact(char *text)
{
    for (char *c = text; *c != '\0'; c++)
        if (begins_like_key(c))
            memset(c, '*', KEY_TEXT_SIZE - 1);
}

/* ---- lists ----------------------------------------------------------------------------------- */

const struct key *key_list_find(const struct key_list *l, struct slice name)
{
    for (size_t i = 0; i < l->count; i++)
        if (slice_equal_nocase(slice_of(l->key[i].name), name))
            return &l->key[i];
    return NULL;
}

void key_list_format(const struct key_list *l, struct buf *out)
{
    char text[KEY_TEXT_SIZE];

    for (size_t i = 0; i < l->count; i++) {
        key_format(&l->key[i], text);
        buf_printf(out, "%s  # key %s\n", text, l->key[i].name);
    }
}

static enum di_err fail_with_message(enum di_err err, const char *message, char why[KEY_WHY_SIZE])
{
    snprintf(why, KEY_WHY_SIZE, "%s", message != NULL ? message : di_err_text(err));
    return err;
}

enum di_err key_list_parse(struct slice text, struct key_list *out, char why[KEY_WHY_SIZE])
{
    out->count = 0;
    for (unsigned number = 1; text.n > 0; number++) {
        struct key k;
        bool is_empty = false;
        const char *error = parse_line(slice_split(text, '\n', &text), &k, &is_empty);

        if (error != NULL) {
            const bool is_only_line = number == 1 && text.n == 0;

            if (is_only_line)
                return fail_with_message(DI_INVALID, error, why);
            snprintf(why, KEY_WHY_SIZE, "line %u: %s", number, error);
            return DI_INVALID;
        }
        if (!is_empty && derive_key_name(&k) != DI_OK)
            return fail_with_message(DI_NOMEM, NULL, why);
        if (is_empty || key_list_find(out, slice_of(k.name)) != NULL)
            continue;
        if (out->count == KEYS_MAX)
            return fail_with_message(DI_INVALID, "it contains more than 4 keys", why);
        out->key[out->count++] = k;
    }
    return out->count > 0 ? DI_OK : fail_with_message(DI_INVALID, "it contains no key", why);
}

enum di_err key_list_load(const char *path, struct key_list *out, char why[KEY_WHY_SIZE])
{
    struct stat st;
    char *text = NULL;

    if (stat(path, &st) != 0)
        return fail_with_message(di_err_from_errno(errno), NULL, why);
    if (!S_ISREG(st.st_mode)) /* a pipe cannot be read a second time */
        return fail_with_message(DI_INVALID, "it is not a regular file", why);
    if (st.st_mode & (S_IROTH | S_IWOTH))
        return fail_with_message(DI_IN_USE,
                                 "it is readable or writable by all users of this machine", why);

    enum di_err err = text_file_read(path, KEY_FILE_MAX, &text);

    if (err == DI_LIMIT && st.st_size > KEY_FILE_MAX)
        return fail_with_message(DI_INVALID, "it is not a key file", why);
    if (err != DI_OK)
        return fail_with_message(err, err == DI_INVALID ? TEXT_NOT_UTF8 : NULL, why);
    err = key_list_parse(slice_of(text), out, why);
    free(text);
    return err;
}
