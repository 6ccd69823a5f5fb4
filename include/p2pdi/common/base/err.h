/* Error codes returned by p2pdi's functions. One list generates both the enum and the messages. */
#ifndef P2PDI_BASE_ERR_H
#define P2PDI_BASE_ERR_H

#define DI_PRINTF(fmt, args) __attribute__((format(printf, fmt, args)))

/* Buffer sizes for error messages. A long message may contain a path or another message. */
#define DI_WHY_SIZE 256
#define DI_LONG_WHY_SIZE 512

#define DI_ERR_MAP(X)                                                                              \
    X(OK, "no error")                                                                              \
    X(NOMEM, "out of memory")                                                                      \
    X(INVALID, "invalid value")                                                                    \
    X(NOT_FOUND, "not found")                                                                      \
    X(EXISTS, "already exists")                                                                    \
    X(DIRECTORY, "it is a directory")                                                              \
    X(IO, "input/output error")                                                                    \
    X(NO_SPACE, "no space left on device")                                                         \
    X(ACCESS, "permission denied")                                                                 \
    X(READ_ONLY, "read-only file system")                                                          \
    X(IN_USE, "already in use")                                                                    \
    X(LIMIT, "limit reached")                                                                      \
    X(TIMEOUT, "timed out")                                                                        \
    X(CLOSED, "connection closed by the remote side")                                              \
    X(REFUSED, "connection refused")                                                               \
    X(STRANGER, "another peer has its address")                                                    \
    X(UNREACHABLE, "host unreachable")                                                             \
    X(PROTOCOL, "protocol violation")                                                              \
    X(BUSY, "too busy to respond")                                                                 \
    X(REMOTE, "error on the remote side")                                                          \
    X(MISMATCH, "content did not match its SHA-256")                                               \
    X(CORRUPT, "stored state is damaged")                                                          \
    X(CANCELLED, "cancelled")                                                                      \
    X(FULL_LIST, "its peer list is full (adding another entry would crash legacy peers)")          \
    X(KEY_NEEDED, "it requires a network key")                                                     \
    X(KEY_NONE, "it does not use a network key")                                                   \
    X(KEY_UNKNOWN, "it does not recognise your key")                                               \
    X(NO_TUNNEL, "the server has no free tunnels")                                                 \
    X(LONG_INDEX, "its index is too large (limits: 100,000 RFCs or 32 MiB for a peer's own "       \
                  "entries, 64 MiB in total, 4 MiB for legacy peers)")                             \
    X(UNREADABLE,                                                                                  \
      "the library's copy is unreadable or private; to replace it, specify that RFC by number")

enum [[nodiscard]] di_err {
#define X(name, text) DI_##name,
    DI_ERR_MAP(X)
#undef X
};

/* A constant sentence fragment for err, such as "timed out". Any thread. */
const char *di_err_text(enum di_err err);

/* Does err show that the peer is not at its address, although a machine responds there? */
static inline bool di_err_is_absence(enum di_err err)
{
    return err == DI_REFUSED || err == DI_STRANGER;
}

/* The hint shown to the user when a peer does not accept connections. */
#define DI_TUNNEL_HINT "a peer behind NAT or a firewall needs --tunnel (see p2pdi doctor)"

/* Maps an errno value to the closest error code, or to DI_IO. Any thread. */
enum di_err di_err_from_errno(int errnum);

#endif
