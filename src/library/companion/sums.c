/* Reads and writes signed lists. Any thread. */
#include "p2pdi/library/companion/sums.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/rfc_attrs.h"
#include "p2pdi/common/base/text_file.h"
#include "p2pdi/common/state/disk.h"
#include "p2pdi/library/fs/beneath.h"
#include "p2pdi/library/fs/hidden_dir.h"
#include "p2pdi/rfc/metadata/content_check.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define HEAD "# p2pdi library list 1\n# serial "
#define EDITIONS "# editions "
#define SERIAL_MAX INT64_C(253402300799) /* the end of the year 9999, in Unix time */
#define NEXT_FILE SUMS_FILE ".next"      /* holds the new list until its signature is written */
#define NEXT_PATH HIDDEN_DIR "/" NEXT_FILE
#define HEX_DIGITS (SHA256_HEX_SIZE - 1)

/* ---- the text -------------------------------------------------------------------------------- */

void sums_format_name(uint32_t file, char out[SUMS_NAME_SIZE])
{
    if (file >= SUMS_COMPANION(0))
        (void)snprintf(out, SUMS_NAME_SIZE, "%s", companion_name(file - SUMS_COMPANION(0)));
    else
        (void)snprintf(out, SUMS_NAME_SIZE, "rfc%" PRIu32 ".txt", file);
}

void sums_format_date(uint64_t serial, char out[SUMS_DATE_SIZE])
{
    char date[TEXT_RFC3339_SIZE];
    text_format_rfc3339((int64_t)serial, date);
    (void)snprintf(out, SUMS_DATE_SIZE, "%.10s %.8s UTC", date, date + 11);
}

void sums_format(const struct sums *s, struct buf *out)
{
    char editions[COMPANION_FIELD_SIZE], hex[SHA256_HEX_SIZE], name[SUMS_NAME_SIZE];
    companion_format_field(s->editions, editions);
    buf_printf(out, HEAD "%" PRIu64 "\n", s->serial);
    if (editions[0] != '\0')
        buf_printf(out, EDITIONS "%s\n", editions);
    for (size_t i = 0; i < s->count; i++) {
        sha256_format(&s->entries[i].sha256, hex);
        sums_format_name(s->entries[i].file_number, name);
        buf_printf(out, "%s  %s\n", hex, name);
    }
}

static bool parse_serial(struct slice *text, uint64_t *serial)
{
    return slice_starts_with(*text, SLICE(HEAD)) &&
           text_parse_u64(slice_split(slice_after(*text, strlen(HEAD)), '\n', text), SERIAL_MAX,
                          serial) &&
           *serial > 0;
}

/* Parses a name written by sums_format_name. */
static bool parse_file_name(struct slice name, uint32_t *file)
{
    enum companion c = COMPANION_INDEX;
    struct slice suffix;
    if (companion_find(name, &c)) {
        *file = SUMS_COMPANION(c);
        return true;
    }
    return slice_starts_with(name, SLICE("rfc")) &&
           text_parse_u32(slice_split(slice_after(name, 3), '.', &suffix), RFC_NUMBER_MAX, file) &&
           name.p[3] != '0' && slice_equal(suffix, SLICE("txt"));
}

static int compare_file_numbers(const void *a, const void *b)
{
    const struct sums_entry *x = a, *y = b;
    if (x->file_number == y->file_number)
        return 0;
    return x->file_number < y->file_number ? -1 : 1;
}

const char *sums_parse(struct slice text, struct sums *out)
{
    size_t cap = 0;
    if (!parse_serial(&text, &out->serial))
        return "it was not created by 'p2pdi sign', or it needs a newer version of p2pdi";
    while (text.n > 0) {
        const struct slice line = slice_split(text, '\n', &text);
        struct sums_entry e;
        if (slice_starts_with(line, SLICE(EDITIONS)))
            companion_parse_field(slice_after(line, strlen(EDITIONS)), SERIAL_MAX, out->editions);
        if (slice_starts_with(line, SLICE("#")))
            continue;
        if (line.n < HEX_DIGITS + 2 ||
            !slice_starts_with(slice_after(line, HEX_DIGITS), SLICE("  ")) ||
            !sha256_parse((struct slice){line.p, HEX_DIGITS}, &e.sha256))
            return "it contains a malformed line (expected a SHA-256 hash and a file name)";
        if (!parse_file_name(slice_after(line, HEX_DIGITS + 2), &e.file_number))
            continue; /* a later version may list other kinds of file */
        if (!ARRAY_ROOM(out->entries, out->count, cap))
            return di_err_text(DI_NOMEM);
        out->entries[out->count++] = e;
    }
    if (out->count == 0)
        return "it lists no files";
    qsort(out->entries, out->count, sizeof *out->entries, compare_file_numbers);
    for (size_t i = 1; i < out->count; i++)
        if (out->entries[i].file_number == out->entries[i - 1].file_number)
            return "it lists a file twice";
    return NULL;
}

const struct sha256 *sums_find(const struct sums *s, uint32_t file)
{
    const struct sums_entry key = {.file_number = file};
    const struct sums_entry *e =
        s->count > 0 ? bsearch(&key, s->entries, s->count, sizeof key, compare_file_numbers) : NULL;
    return e != NULL ? &e->sha256 : NULL;
}

/* ---- signed lists ---------------------------------------------------------------------------- */

const char *sums_new(struct slice body, struct sums **out)
{
    const char *end = memmem(body.p, body.n, SSHSIG_END, strlen(SSHSIG_END));
    const size_t signature_len = end != NULL ? (size_t)(end - body.p) + strlen(SSHSIG_END) : 0;
    struct sums *s = calloc(1, sizeof *s);
    if (s == NULL || (s->buffer = malloc(body.n + 1)) == NULL) {
        free(s);
        return di_err_text(DI_NOMEM);
    }
    s->references = 1;
    s->body = (struct slice){memcpy(s->buffer, body.p, body.n), body.n};
    sha256_of(body.p, body.n, &s->sha256);
    s->text = slice_after(s->body, signature_len);
    const char *why = sshsig_verify((struct slice){s->buffer, signature_len}, SUMS_NAMESPACE,
                                    s->text, &s->signer);
    if (why == NULL)
        why = sums_parse(s->text, s);
    if (why == NULL)
        *out = s;
    else
        sums_unref(s);
    return why;
}

void sums_unref(void *list)
{
    struct sums *s = list;
    if (s == NULL || atomic_fetch_sub(&s->references, 1) > 1)
        return;
    free(s->entries);
    free(s->buffer);
    free(s);
}

/* ---- the Companions field -------------------------------------------------------------------- */

void sums_append_to_field(const struct sums *s, char value[SUMS_FIELD_SIZE])
{
    char signer[SSHSIG_SIGNER_SIZE];
    const size_t len = strlen(value);
    sshsig_format_signer(&s->signer, signer);
    (void)snprintf(value + len, SUMS_FIELD_SIZE - len, "%s" SUMS_FILE " %" PRIu64 " %zu %s",
                   len > 0 ? ", " : "", s->serial, s->count, signer);
}

bool sums_parse_field(struct slice value, uint64_t *serial, struct sha256 *signer)
{
    while (value.p != NULL) {
        struct slice rest = slice_trim(slice_split(value, ',', &value)), word[4] = {0};
        for (size_t i = 0; i < 4 && rest.p != NULL; i++)
            word[i] = slice_split(rest, ' ', &rest);
        if (slice_equal(word[0], SLICE(SUMS_FILE)))
            return text_parse_u64(word[1], SERIAL_MAX, serial) &&
                   sshsig_parse_signer(word[3], signer);
    }
    return false;
}

/* ---- the library's files --------------------------------------------------------------------- */

bool sums_is_file_name(const char *name)
{
    return strcmp(name, SUMS_FILE) == 0 || strcmp(name, SUMS_SIGNATURE_FILE) == 0;
}

static const char *parse_signed_text(struct slice signature, struct slice text, struct sums **out)
{
    struct buf body;
    buf_init(&body, SUMS_MAX);
    buf_append(&body, signature.p, signature.n);
    buf_append(&body, text.p, text.n);
    const char *why = buf_status(&body) == DI_OK ? sums_new(buf_slice(&body), out)
                                                 : di_err_text(buf_status(&body));
    buf_fini(&body);
    return why;
}

/* Replaces `why` with the cause, if one of the files has clearly been copied badly. */
static const char *explain_failure(struct slice signature, struct slice text, const char *why)
{
    if (content_check_bytes(text) != NULL)
        return content_check_bytes(text);
    if (signature.n == 0)
        return SUMS_SIGNATURE_FILE " is empty";
    if (content_check_bytes(signature) != NULL)
        return SUMS_SIGNATURE_FILE " is not a signature (it may be a web page)";
    return text.p[text.n - 1] != '\n' ? "it is truncated" : why;
}

/* Verifies the list as it is, or else without a byte order mark and with LF line endings. */
static const char *verify_signed_text(struct slice signature, struct slice text, struct sums **out)
{
    char *plain_signature = NULL, *plain_text = NULL;
    const char *why = NULL;
    enum di_err err = DI_OK;

    if (parse_signed_text(signature, text, out) == NULL)
        return NULL;
    if ((err = text_decode(text, &plain_text)) != DI_OK) {
        why = err == DI_INVALID ? TEXT_NOT_UTF8 : di_err_text(err);
    } else if ((err = text_decode(signature, &plain_signature)) != DI_OK) {
        why = err == DI_INVALID ? SUMS_SIGNATURE_FILE ": " TEXT_NOT_UTF8 : di_err_text(err);
    } else {
        struct sums *list = NULL;
        why = parse_signed_text(slice_of(plain_signature), slice_of(plain_text), &list);
        if (list != NULL) {
            list->is_converted = true;
            *out = list;
        } else {
            why = explain_failure(slice_of(plain_signature), slice_of(plain_text), why);
        }
    }
    free(plain_signature);
    free(plain_text);
    return why;
}

static const char *signature_error_text(int dir_fd, enum di_err err)
{
    struct file_id id;
    if (err != DI_NOT_FOUND)
        return err == DI_INVALID ? SUMS_SIGNATURE_FILE
                   " is a symbolic link or other non-regular file"
                                 : SUMS_SIGNATURE_FILE " cannot be read";
    if (beneath_stat(dir_fd, SUMS_SIGNATURE_FILE ".txt", &id) == DI_OK)
        return "its signature was saved as " SUMS_SIGNATURE_FILE
               ".txt; remove .txt from the file name";
    return "its signature file, " SUMS_SIGNATURE_FILE ", is missing";
}

/* Reads the list at path, and verifies it against the library's signature file. */
static const char *read_signed_list(int dir_fd, const char *path, struct sums **out)
{
    struct file_id signature_id, text_id;
    char *signature = NULL, *text = NULL;
    const char *why = NULL;
    const enum di_err signature_err =
        beneath_read(dir_fd, SUMS_SIGNATURE_FILE, SUMS_MAX, &signature, &signature_id);
    const enum di_err err = beneath_read(dir_fd, path, SUMS_MAX, &text, &text_id);
    if (err != DI_OK)
        why = err == DI_INVALID ? "it is a symbolic link or other non-regular file"
                                : di_err_text(err);
    else if (signature_err != DI_OK)
        why = signature_error_text(dir_fd, signature_err);
    else
        why = verify_signed_text((struct slice){signature, (size_t)signature_id.size_bytes},
                                 (struct slice){text, (size_t)text_id.size_bytes}, out);
    free(signature);
    free(text);
    return why;
}

const char *sums_read(int dir_fd, struct sums **out)
{
    if (read_signed_list(dir_fd, SUMS_FILE, out) == NULL ||
        read_signed_list(dir_fd, NEXT_PATH, out) == NULL)
        return NULL;
    return read_signed_list(dir_fd, SUMS_FILE, out); /* a writer may have finished meanwhile */
}

enum di_err sums_read_serial(int dir_fd, uint64_t *serial)
{
    char head[2 * (sizeof HEAD + 20)], *text = NULL;
    size_t len = 0;
    int fd = -1;
    enum di_err err = beneath_open(dir_fd, SUMS_FILE, &fd, NULL);
    if (err != DI_OK)
        return err;
    err = file_read(fd, 0, head, sizeof head, &len);
    (void)close(fd);
    if (err == DI_OK)
        err = text_decode((struct slice){head, len}, &text);
    *serial = 0;
    if (err == DI_OK && len > 0 && !parse_serial(&(struct slice){text, strlen(text)}, serial))
        err = DI_INVALID;
    free(text);
    return err;
}

static enum di_err commit_staged_list(int hidden_fd, int dir_fd)
{
    if (renameat(hidden_fd, NEXT_FILE, dir_fd, SUMS_FILE) != 0)
        return di_err_from_errno(errno);
    return disk_sync(dir_fd, fsync, NULL);
}

/*
 * Completes the update of a killed writer, whose NEXT_FILE may be the only list that matches the
 * signature.
 */
static enum di_err finish_interrupted_write(int hidden_fd, int dir_fd)
{
    struct sums *last = NULL;
    struct file_id id;
    uint64_t serial = 0;
    if (beneath_stat(hidden_fd, NEXT_FILE, &id) != DI_OK ||
        sums_read_serial(dir_fd, &serial) == DI_INVALID ||
        read_signed_list(dir_fd, NEXT_PATH, &last) != NULL)
        return DI_OK;
    sums_unref(last);
    return commit_staged_list(hidden_fd, dir_fd);
}

/*
 * Two files cannot be replaced atomically. The new text is therefore staged in the hidden
 * directory, where sums_read finds it, and renaming the signature commits the change.
 */
enum di_err sums_write(int dir_fd, const struct sums *s)
{
    const struct slice signature = {s->body.p, s->body.n - s->text.n};
    struct file_id id;
    int hidden_fd = -1;
    enum di_err err = hidden_dir_open(dir_fd, &hidden_fd);
    if (err != DI_OK)
        return err;
    if (flock(hidden_fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        err = DI_IN_USE;
    if (err == DI_OK)
        err = finish_interrupted_write(hidden_fd, dir_fd);
    if (err == DI_OK)
        err = beneath_write_atomic(hidden_fd, hidden_fd, NEXT_FILE, s->text, &id);
    if (err == DI_OK)
        err = beneath_write_atomic(hidden_fd, dir_fd, SUMS_SIGNATURE_FILE, signature, &id);
    if (err == DI_OK)
        err = commit_staged_list(hidden_fd, dir_fd);
    (void)close(hidden_fd);
    return err;
}

enum di_err sums_write_if_newer(int dir_fd, const struct sums *s)
{
    struct sums *own = NULL;
    uint64_t serial = 0;
    enum di_err err = sums_read_serial(dir_fd, &serial);
    if (err == DI_NOT_FOUND)
        return sums_write(dir_fd, s);
    if (err == DI_OK)
        (void)sums_read(dir_fd, &own);
    if (own == NULL)
        return DI_INVALID;
    if (!sha256_equal(&own->signer, &s->signer))
        err = DI_MISMATCH;
    else
        err = s->serial > own->serial ? sums_write(dir_fd, s) : DI_EXISTS;
    sums_unref(own);
    return err;
}
