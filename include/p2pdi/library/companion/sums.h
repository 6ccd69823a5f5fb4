/*
 * The signed list of a library: the SHA-256 of each RFC and companion (docs/FILES.md). A list is
 * immutable and reference-counted. Any thread.
 */
#ifndef P2PDI_COMPANION_SUMS_H
#define P2PDI_COMPANION_SUMS_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/sshsig.h"
#include "p2pdi/library/companion/kind.h"

#include <stdatomic.h>

#define SUMS_FILE "SHA256SUMS"
#define SUMS_SIGNATURE_FILE SUMS_FILE ".sig"
#define SUMS_NAMESPACE "p2pdi-library"
#define SUMS_MAX ((size_t)16 << 20) /* signature and list together */

/* A companion's file number in a signed list. An RFC's file number is its RFC number. */
#define SUMS_COMPANION(c) (UINT32_MAX - COMPANION_COUNT + 1 + (uint32_t)(c))
#define SUMS_NAME_SIZE 24
void sums_format_name(uint32_t file, char out[SUMS_NAME_SIZE]); /* "rfc791.txt" */

struct sums_entry {
    uint32_t file_number;
    struct sha256 sha256;
};

struct sums {
    uint64_t serial;            /* the time of signing in seconds since 1970, or slightly later */
    struct sums_entry *entries; /* sorted by file_number */
    size_t count;
    /* The date and entry count of each listed companion. */
    struct companion_edition editions[COMPANION_COUNT];
    struct sha256 signer;
    struct slice body; /* the signature, then the text; lists are sent and cached in this form */
    struct slice text;
    struct sha256 sha256; /* digest of body */
    bool is_converted;    /* sums_read had to remove a byte order mark or convert line endings */

    /* Private. */
    char *buffer;
    atomic_uint references;
};

/* Checks the signature, then parses the text. Copies body. Returns an error message, or NULL. */
const char *sums_new(struct slice body, struct sums **out);
/*
 * Parses a list without its signature. Returns an error message, or NULL. The caller frees
 * out->entries in either case.
 */
const char *sums_parse(struct slice text, struct sums *out);
/* Drops a reference. Takes void * so that net can use it as a release callback. Accepts NULL. */
void sums_unref(void *list);
/* Writes the text of a list from its serial, entries and editions. */
void sums_format(const struct sums *s, struct buf *out);

/* Returns the file's digest, or NULL if it is not listed. */
const struct sha256 *sums_find(const struct sums *s, uint32_t file);
#define SUMS_DATE_SIZE 24
void sums_format_date(uint64_t serial, char out[SUMS_DATE_SIZE]); /* "2026-01-02 03:04:05 UTC" */

/* Appends the list's item to a Companions field (PROTOCOL.md, "The signed list"). */
#define SUMS_FIELD_SIZE (COMPANION_FIELD_SIZE + 128)
void sums_append_to_field(const struct sums *s, char value[SUMS_FIELD_SIZE]);
/* Does this Companions field announce a signed list? If so, sets serial and signer. */
bool sums_parse_field(struct slice value, uint64_t *serial, struct sha256 *signer);

/* ---- the two files in a library's directory -------------------------------------------------- */

bool sums_is_file_name(const char *name);
/*
 * Reads SHA256SUMS and its signature, even if they have gained a byte order mark or CRLFs.
 * Returns an error message, or NULL. Accepts any signer, and does not make the list trusted.
 */
const char *sums_read(int dir_fd, struct sums **out);
/*
 * Reads the unverified serial from SUMS_FILE; 0 if the file is empty, as after a crash. Errors:
 * DI_NOT_FOUND, or DI_INVALID if p2pdi did not create the file, which must then be left alone.
 */
enum di_err sums_read_serial(int dir_fd, uint64_t *serial);
/*
 * Replaces SHA256SUMS and its signature atomically: after a crash of the process or the machine,
 * sums_read finds either the old list or the new one. Returns DI_IN_USE if another process is
 * writing a list.
 */
enum di_err sums_write(int dir_fd, const struct sums *s);
/*
 * Writes s, trusted or not, if the library has no list or an older one by the same signer.
 * Otherwise leaves the library's list alone, and returns DI_EXISTS if it is at least as new,
 * DI_MISMATCH if it has another signer, or DI_INVALID if it is invalid (sums_read gives the
 * reason). Other errors are as for sums_write.
 */
enum di_err sums_write_if_newer(int dir_fd, const struct sums *s);

#endif
