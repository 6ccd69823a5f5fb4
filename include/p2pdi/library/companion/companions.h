/*
 * The companions of one library: rfc-index.txt and errata.json. Each may exist twice: the user's
 * own copy in the library's directory, and a received copy in the hidden directory. The newer of
 * the two is used, unless the signed list (trust.h) matches the other one or neither. No running
 * peer is needed. Any thread.
 */
#ifndef P2PDI_COMPANION_COMPANIONS_H
#define P2PDI_COMPANION_COMPANIONS_H

#include "p2pdi/common/base/sha256.h"
#include "p2pdi/library/companion/kind.h"
#include "p2pdi/library/fs/beneath.h"

struct companions;

/* A snapshot of a companion file's attributes. */
struct companion_file {
    char path[32]; /* relative to the library: "errata.json", ".p2pdi/errata.json" */
    bool is_received;
    const char
        *unusable_reason; /* why the file is unusable, for the user; NULL if usable or missing */
    bool has_read_failed; /* a transient read error; companions_refresh will retry */
    struct companion_edition edition; /* all 0 unless the file is usable */
    struct sha256 sha256;
    struct file_id id;
};

/*
 * dir_fd is the library's directory, and must outlive the result. state is a directory in which to
 * cache the editions, so that the next run need not read the files again; it may be NULL. No file
 * is read until companions_refresh. Fails with DI_NOMEM.
 */
enum di_err companions_new(int dir_fd, const char *state, struct companions **out);
void companions_free(struct companions *all);

/* Reads the files that have changed since the last call, and the signed list. One thread at a time. */
void companions_refresh(struct companions *all);
/* Returns a number that changes whenever a companion file or the signed list does. */
uint64_t companions_change_count(struct companions *all);

/* Gets the newest usable edition. If there is none, zeroes out->edition and returns false. */
bool companions_newest(struct companions *all, enum companion c, struct companion_file *out);
/* Gets the user's own file, whether it is usable or not. */
void companions_user_file(struct companions *all, enum companion c, struct companion_file *out);
/* Brings the cache in `state` up to date with the library dir_fd. state may be NULL. */
void companions_update_cache(int dir_fd, const char *state);
/*
 * Reads a library's companions once. Gets the newest usable edition of each, else the user's file.
 * A file is not parsed if the cache in `state`, which may be NULL or another library's, has its hash.
 */
enum di_err companions_scan_once(int dir_fd, const char *state,
                                 struct companion_file out[COMPANION_COUNT]);
/* Did the last companions_refresh fail to read the user's or the received copy of c? */
bool companions_has_read_failed(struct companions *all, enum companion c);
/* Opens f for reading. Returns DI_IN_USE if the file has changed since f was filled in. */
enum di_err companions_open(struct companions *all, const struct companion_file *f, int *out_fd);

/*
 * Stores an edition from a peer, replacing the last received one. Errors: DI_INVALID if it is
 * unusable (*why has the reason), DI_EXISTS if it is not newer than the local one, DI_NO_SPACE,
 * DI_ACCESS, DI_IO. One thread at a time.
 */
enum di_err companions_receive(struct companions *all, enum companion c, struct slice bytes,
                               const char **why);

/*
 * Reads an entire file as a candidate for companion c, without following symbolic links. The caller
 * frees *bytes. Returns DI_LIMIT if the file is too large.
 */
enum di_err companion_read(int dir_fd, const char *path, enum companion c, char **bytes,
                           struct file_id *id);
/* Is a retry worthwhile after companion_read has returned err and id? */
bool companion_error_is_transient(enum companion c, enum di_err err, const struct file_id *id);
/* Formats the newest editions as the value of the Companions field. */
void companions_format_field(struct companions *all, char out[COMPANION_FIELD_SIZE]);

#endif
