/* Reads and writes signed lists. Any thread. */
#include "p2pdi/library/companion/sums.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/rfc/rfc_facts.h"
#include "p2pdi/library/folder/beneath.h"
#include "p2pdi/library/folder/hidden.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define HEAD "# p2pdi library list 1\n# serial "
#define EDITIONS "# editions "
#define SERIAL_MAX INT64_C(253402300799) /* the end of the year 9999 */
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
        sums_format_name(s->entries[i].file, name);
        buf_printf(out, "%s  %s\n", hex, name);
    }
}

static struct slice after(struct slice s, size_t n)
{
    return (struct slice){s.p + n, s.n - n};
}

static bool begins_with(struct slice s, struct slice start)
{
    return s.n >= start.n && memcmp(s.p, start.p, start.n) == 0;
}

static bool take_serial(struct slice *text, uint64_t *serial)
{
    return begins_with(*text, SLICE(HEAD)) &&
           text_parse_u64(slice_split(after(*text, strlen(HEAD)), '\n', text), SERIAL_MAX,
                          serial) &&
           *serial > 0;
}

/* Is it a name that sums_format_name writes? */
static bool find_file(struct slice name, uint32_t *file)
{
    enum companion c = COMPANION_INDEX;
    struct slice suffix;
    if (companion_find(name, &c)) {
        *file = SUMS_COMPANION(c);
        return true;
    }
    return begins_with(name, SLICE("rfc")) &&
           text_parse_u32(slice_split(after(name, 3), '.', &suffix), RFC_NUMBER_MAX, file) &&
           name.p[3] != '0' && slice_equal(suffix, SLICE("txt"));
}

static int by_file(const void *a, const void *b)
{
    const struct sums_entry *x = a, *y = b;
    return (x->file > y->file) - (x->file < y->file);
}

const char *sums_parse(struct slice text, struct sums *out)
{
    size_t cap = 0;
    if (!take_serial(&text, &out->serial))
        return "it is no list of p2pdi sign, or one of a later version";
    while (text.n > 0) {
        const struct slice line = slice_split(text, '\n', &text);
        struct sums_entry e;
        if (begins_with(line, SLICE(EDITIONS)))
            companion_parse_field(after(line, strlen(EDITIONS)), SERIAL_MAX, out->editions);
        if (begins_with(line, SLICE("#")))
            continue;
        if (line.n < HEX_DIGITS + 2 || !begins_with(after(line, HEX_DIGITS), SLICE("  ")) ||
            !sha256_parse((struct slice){line.p, HEX_DIGITS}, &e.sha256))
            return "one of its lines is no SHA-256 with a name";
        if (!find_file(after(line, HEX_DIGITS + 2), &e.file))
            continue; /* a later version may list more */
        if (!ARRAY_ROOM(out->entries, out->count, cap))
            return di_err_text(DI_NOMEM);
        out->entries[out->count++] = e;
    }
    if (out->count == 0)
        return "it lists nothing";
    qsort(out->entries, out->count, sizeof *out->entries, by_file);
    for (size_t i = 1; i < out->count; i++)
        if (out->entries[i].file == out->entries[i - 1].file)
            return "it lists a file twice";
    return NULL;
}

const struct sha256 *sums_find(const struct sums *s, uint32_t file)
{
    const struct sums_entry key = {.file = file};
    const struct sums_entry *e =
        s->count > 0 ? bsearch(&key, s->entries, s->count, sizeof key, by_file) : NULL;
    return e != NULL ? &e->sha256 : NULL;
}

/* ---- with its signature ---------------------------------------------------------------------- */

const char *sums_new(struct slice body, struct sums **out)
{
    const char *end = memmem(body.p, body.n, SSHSIG_END, strlen(SSHSIG_END));
    const size_t signature_len = end != NULL ? (size_t)(end - body.p) + strlen(SSHSIG_END) : 0;
    struct sums *s = calloc(1, sizeof *s);
    if (s == NULL || (s->owned = malloc(body.n + 1)) == NULL) {
        free(s);
        return di_err_text(DI_NOMEM);
    }
    s->references = 1;
    s->body = (struct slice){memcpy(s->owned, body.p, body.n), body.n};
    sha256_of(body.p, body.n, &s->sha256);
    s->text = after(s->body, signature_len);
    const char *why =
        sshsig_check((struct slice){s->owned, signature_len}, SUMS_NAMESPACE, s->text, &s->signer);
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
    free(s->owned);
    free(s);
}

/* ---- in the field Companions ----------------------------------------------------------------- */

void sums_append_item(const struct sums *s, char value[SUMS_FIELD_SIZE])
{
    char signer[SSHSIG_SIGNER_SIZE];
    const size_t len = strlen(value);
    sshsig_format_signer(&s->signer, signer);
    (void)snprintf(value + len, SUMS_FIELD_SIZE - len, "%s" SUMS_FILE " %" PRIu64 " %zu %s",
                   len > 0 ? ", " : "", s->serial, s->count, signer);
}

bool sums_find_item(struct slice value, uint64_t *serial, struct sha256 *signer)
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

/* ---- in a library ---------------------------------------------------------------------------- */

bool sums_is_file_name(const char *name)
{
    return strcmp(name, SUMS_FILE) == 0 || strcmp(name, SUMS_SIGNATURE_FILE) == 0;
}

static enum di_err append_file(int dir_fd, const char *name, struct buf *out)
{
    struct file_id id;
    char *bytes = NULL;
    const enum di_err err = beneath_read(dir_fd, name, SUMS_MAX, &bytes, &id);
    if (err == DI_OK)
        buf_append(out, bytes, id.size_bytes);
    free(bytes);
    return err != DI_OK ? err : buf_status(out);
}

const char *sums_read(int dir_fd, struct sums **out)
{
    struct buf body;
    buf_init(&body, SUMS_MAX);
    enum di_err err = append_file(dir_fd, SUMS_SIGNATURE_FILE, &body);
    if (err == DI_OK)
        err = append_file(dir_fd, SUMS_FILE, &body);
    const char *why = err == DI_OK ? sums_new((struct slice){buf_bytes(&body), body.len}, out)
                      : err == DI_NOT_FOUND ? "there is no " SUMS_SIGNATURE_FILE " beside it"
                      : err == DI_INVALID   ? "it is a link, or no regular file"
                                            : di_err_text(err);
    buf_fini(&body);
    return why;
}

enum di_err sums_read_serial(int dir_fd, uint64_t *serial)
{
    char head[sizeof HEAD + 20];
    struct slice text = {head, 0};
    int fd = -1;
    enum di_err err = beneath_open(dir_fd, SUMS_FILE, &fd, NULL);
    if (err != DI_OK)
        return err;
    err = file_read(fd, 0, head, sizeof head, &text.n);
    (void)close(fd);
    return err != DI_OK || take_serial(&text, serial) ? err : DI_INVALID;
}

enum di_err sums_write(int dir_fd, const struct sums *s)
{
    const struct slice signature = {s->body.p, s->body.n - s->text.n};
    struct file_id id;
    int hidden_fd = -1;
    enum di_err err = hidden_open(dir_fd, &hidden_fd);
    if (err != DI_OK)
        return err;
    err = beneath_store(hidden_fd, dir_fd, SUMS_SIGNATURE_FILE, signature, &id);
    if (err == DI_OK)
        err = beneath_store(hidden_fd, dir_fd, SUMS_FILE, s->text, &id);
    (void)close(hidden_fd);
    return err;
}
