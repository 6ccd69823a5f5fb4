/*
 * Stores the bodies of answers. Each thread has one struct body, which it uses for one answer after
 * another.
 *
 * Errors that these functions return are the holder's: DI_PROTOCOL if the body is not what it
 * should be. What goes wrong here, such as a full disk, is in `local`; the rest of the body is then
 * ignored.
 */
#ifndef P2PDI_DOWNLOAD_BODY_H
#define P2PDI_DOWNLOAD_BODY_H

#include "session.h"

#include "p2pdi/common/base/coding.h"

struct body {
    struct session *session;

    /* of the answer that comes, or came last */
    struct transfer *transfer;
    bool compressed;
    enum di_err local;

    /* if compressed */
    const struct compressed *dictionary; /* the session's; NULL: the body refers to none */
    struct buf sent;                     /* the body as it was sent */
    size_t decoded;                      /* so many bytes of it were decompressed */
    size_t length;                       /* of all of it */
    int64_t start_us;
    struct decoder *decoder; /* NULL: the body will be decompressed in one piece */
    bool is_whole;           /* that was done */
};

/* A body begins, whose head was checked. */
void body_begin(struct body *b, struct transfer *t, const struct wire_response *head);
enum di_err body_add(struct body *b, const char *bytes, size_t len) DI_MUST_CHECK;
/* No more will come: stores what came, so that another holder can continue from there. */
enum di_err body_break_off(struct body *b) DI_MUST_CHECK;
/* All of it has come. */
enum di_err body_end(struct body *b) DI_MUST_CHECK;
/* The document was verified: keeps it compressed, as it came, for other peers. */
void body_keep_compressed(struct body *b);
/* Is done with this body. */
void body_release(struct body *b);
/* Frees all memory. It may be used again. */
void body_fini(struct body *b);

#endif
