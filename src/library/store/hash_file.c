/*
 * Reads a file once, for its SHA-256 and its title. Run by the library's thread, its helpers, and
 * by threads that serve a file whose times have changed.
 */
#include "hash_file.h"

#include "names.h"
#include "p2pdi/common/rfc/head.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define BLOCK_BYTES ((size_t)64 << 10) /* most documents are shorter */

/* Downloads go wrong in these ways. The name decides what is offered, so the owner is only told. */
static void tell_if_odd(const char *name, struct slice head)
{
    struct doc_name parsed;
    uint32_t number = 0;
    const struct slice text = slice_trim(head);
    if (head.n >= 2 && memcmp(head.p, "\x1f\x8b", 2) == 0)
        log_write(LOG_WARN, "%s is offered as a text, but is packed with gzip", name);
    else if (text.n >= 9 &&
             (strncasecmp(text.p, "<!DOCTYPE", 9) == 0 || strncasecmp(text.p, "<html", 5) == 0))
        log_write(LOG_WARN, "%s is offered as a text, but is a web page", name);
    else if (head_is_of_rfc(head, &number) && number != 0 && name_parse_document(name, &parsed) &&
             number != parsed.rfc)
        log_write(LOG_WARN, "%s is offered as RFC %u, but its heading says RFC %u", name,
                  parsed.rfc, number);
}

static enum di_err read_all(const char *name, int fd, enum library_format format, char *block,
                            struct hashed *out)
{
    const uint64_t size = out->id.size_bytes;
    struct sha256_stream stream;
    struct stat st;
    struct file_id after;
    size_t len = 0;
    sha256_start(&stream);
    for (uint64_t at = 0; at < size; at += len) {
        size_t want = size - at < BLOCK_BYTES ? (size_t)(size - at) : BLOCK_BYTES;
        enum di_err err = file_read(fd, at, block, want, &len);
        if (err != DI_OK || len < want) /* it is shorter by now */
            return err != DI_OK ? err : DI_IN_USE;
        if (at == 0 && format == LIBRARY_TXT)
            (void)title_from_head((struct slice){block, len}, out->title);
        if (at == 0 && format == LIBRARY_TXT && name != NULL)
            tell_if_odd(name, (struct slice){block, len});
        sha256_add(&stream, block, len);
    }
    if (fstat(fd, &st) != 0)
        return di_err_from_errno(errno);
    file_id_from_stat(&st, &after);
    sha256_finish(&stream, &out->sha256);
    return file_id_equal(&after, &out->id) ? DI_OK : DI_IN_USE;
}

enum di_err hash_open_file(const char *name, int fd, enum library_format format, struct hashed *out)
{
    out->title[0] = '\0';
    if (out->id.size_bytes == 0) /* made, and not written to yet */
        return DI_NOT_FOUND;
    if (out->id.size_bytes > LIBRARY_DOCUMENT_MAX)
        return DI_LIMIT;
    file_id_settle(&out->id);
    char *block = malloc(BLOCK_BYTES);
    enum di_err err = block == NULL ? DI_NOMEM : read_all(name, fd, format, block, out);
    free(block);
    return err;
}

/* The kernel announces the end of writing a moment before the file counts as closed. */
static bool is_being_written(int fd)
{
    if (!file_is_open_for_writing(fd))
        return false;
    clock_nap();
    return file_is_open_for_writing(fd);
}

enum di_err hash_file(int dir_fd, const char *name, bool is_link, enum library_format format,
                      struct hashed *out)
{
    int fd = -1;
    enum di_err err = is_link ? linked_open(dir_fd, name, &fd, &out->id)
                              : beneath_open(dir_fd, name, &fd, &out->id);
    if (err != DI_OK)
        return err;
    /* A write that begins after this check changes the state that was just taken. */
    err = is_being_written(fd) ? DI_IN_USE : hash_open_file(name, fd, format, out);
    (void)close(fd);
    return err;
}
