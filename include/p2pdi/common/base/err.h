/* Errors that p2pdi's functions return. One list makes the enum and the words. */
#ifndef P2PDI_BASE_ERR_H
#define P2PDI_BASE_ERR_H

#define DI_MUST_CHECK __attribute__((warn_unused_result))
#define DI_PRINTF(fmt, args) __attribute__((format(printf, fmt, args)))

/* Buffers for the reason of a failure, in words. A long reason may hold a path or another reason. */
#define DI_WHY_SIZE 256
#define DI_LONG_WHY_SIZE 512

#define DI_ERR_MAP(X)                                                                              \
    X(OK, "no error")                                                                              \
    X(NOMEM, "out of memory")                                                                      \
    X(INVALID, "invalid value")                                                                    \
    X(NOT_FOUND, "not found")                                                                      \
    X(EXISTS, "already there")                                                                     \
    X(DIRECTORY, "it is a directory")                                                              \
    X(IO, "input/output error")                                                                    \
    X(NO_SPACE, "no space left on the device")                                                     \
    X(ACCESS, "permission denied")                                                                 \
    X(READ_ONLY, "read-only file system")                                                          \
    X(IN_USE, "already in use")                                                                    \
    X(LIMIT, "limit reached")                                                                      \
    X(TIMEOUT, "timed out")                                                                        \
    X(CLOSED, "closed by the other side")                                                          \
    X(REFUSED, "connection refused")                                                               \
    X(UNREACHABLE, "host unreachable")                                                             \
    X(PROTOCOL, "protocol violation")                                                              \
    X(BUSY, "too busy to answer now")                                                              \
    X(REMOTE, "error at the other side")                                                           \
    X(MISMATCH, "content did not match its SHA-256")                                               \
    X(CORRUPT, "stored state is damaged")                                                          \
    X(CANCELLED, "cancelled")                                                                      \
    X(FULL_LIST, "its list is full: the original's peers would crash at one more record")          \
    X(KEY_NEEDED, "it needs a key")                                                                \
    X(KEY_NONE, "it has no key")                                                                   \
    X(KEY_UNKNOWN, "it does not know your key")                                                    \
    X(NO_TUNNEL, "the server has no tunnel left")                                                  \
    X(LONG_INDEX,                                                                                  \
      "its index is over the limit (100,000 RFCs or 32 MiB of its own, 64 MiB in all, "            \
      "4 MiB from an original peer)")

enum di_err {
#define X(name, text) DI_##name,
    DI_ERR_MAP(X)
#undef X
};

/* A constant sentence fragment for err, such as "timed out". Any thread. */
const char *di_err_text(enum di_err err);

/* The advice for users if a peer accepts no connection. */
#define DI_TUNNEL_HINT "a peer behind NAT or a firewall needs --tunnel (see p2pdi doctor)"

/* The error that fits errno best; DI_IO if none does. Any thread. */
enum di_err di_err_from_errno(int errnum);

#endif
