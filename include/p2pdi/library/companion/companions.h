/*
 * The companions of one library: rfc-index.txt and errata.json. Each may be there twice: the user's
 * own in the library's directory, and a received one in the hidden folder. The newer of the two is
 * used, unless the signed list (trust.h) names the other one or neither. No running peer is needed.
 * Any thread.
 */
#ifndef P2PDI_COMPANION_COMPANIONS_H
#define P2PDI_COMPANION_COMPANIONS_H

#include "p2pdi/common/base/sha256.h"
#include "p2pdi/library/companion/kind.h"
#include "p2pdi/library/fs/beneath.h"

struct companions;

/* A companion file, as it was when it was read. */
struct companion_file {
    char path[32]; /* below the library: "errata.json", ".p2pdi/errata.json" */
    bool is_received;
    const char *why; /* why the file is unusable, for the user; NULL: it is usable, or missing */
    bool is_unread;  /* reading has failed; the next companions_look tries again */
    struct companion_edition edition; /* all 0 unless the file is usable */
    struct sha256 sha256;
    struct file_id id;
};

/*
 * dir_fd: the library's directory; it outlives the result. state: a directory in which to remember the
 * editions, so that the next run need not read the files again; may be NULL. Knows no file before
 * companions_look. DI_NOMEM.
 */
enum di_err companions_new(int dir_fd, const char *state, struct companions **out) DI_MUST_CHECK;
void companions_free(struct companions *all);

/* Reads the files that have changed since the last call, and the signed list. One thread at a time. */
void companions_look(struct companions *all);
/* Returns a number that changes whenever a companion file or the signed list does. */
uint64_t companions_changes(struct companions *all);

/* Gets the newest usable edition. False: there is none, and out->edition is all 0. */
bool companions_newest(struct companions *all, enum companion c, struct companion_file *out);
/* Gets the user's own file, whether it is usable or not. */
void companions_own(struct companions *all, enum companion c, struct companion_file *out);
/* Reads a library's companions once. Gets the newest usable edition of each, else the user's file. */
enum di_err companions_survey(int dir_fd, struct companion_file out[COMPANION_COUNT]) DI_MUST_CHECK;
/* Did the last companions_look fail to read the user's or the received copy of c? */
bool companions_is_unread(struct companions *all, enum companion c);
/* Opens the file f for reading. DI_IN_USE: it has changed since f was filled in. */
enum di_err companions_open(struct companions *all, const struct companion_file *f, int *out_fd)
    DI_MUST_CHECK;

/*
 * Stores an edition that came from a peer, in place of the last received one. DI_INVALID: it is
 * unusable, and *why says why. DI_EXISTS: it is not newer than the one that is here. DI_NO_SPACE,
 * DI_ACCESS, DI_IO. One thread at a time.
 */
enum di_err companions_receive(struct companions *all, enum companion c, struct slice bytes,
                               const char **why) DI_MUST_CHECK;

/* Reads a whole file that may be that companion; free *bytes. A link is not followed. DI_LIMIT: too large. */
enum di_err companion_read(int dir_fd, const char *path, enum companion c, char **bytes,
                           struct file_id *id) DI_MUST_CHECK;
/* May the same file be readable later, after companion_read has returned err and id? */
bool companion_error_may_pass(enum companion c, enum di_err err, const struct file_id *id);
/* Formats the newest editions as the value of the protocol's field Companions. */
void companions_format_field(struct companions *all, char out[COMPANION_FIELD_SIZE]);

#endif
