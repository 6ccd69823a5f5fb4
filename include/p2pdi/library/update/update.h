/*
 * Fills or refreshes a library from the RFC Editor, an rsync server, a web site or a directory
 * (docs/LIBRARY.md, "Filling it"). A peer may share the library meanwhile. The caller's thread.
 */
#ifndef P2PDI_UPDATE_UPDATE_H
#define P2PDI_UPDATE_UPDATE_H

#include "p2pdi/library/companion/kind.h"

#define UPDATE_EDITOR_RSYNC "rsync.rfc-editor.org::rfcs-text-only"
#define UPDATE_EDITOR_SITE "https://www.rfc-editor.org"

/* X(enumerator, word for programs) */
#define UPDATE_CHANGE_MAP(X)                                                                       \
    X(NEW, "new") X(REPLACED, "replaced") X(REFUSED, "refused") X(ABSENT, "absent")

/* What became of a file that the source has otherwise than the library, or should have. */
struct update_change {
    enum update_change_kind {
#define X(name, word) UPDATE_##name,
        UPDATE_CHANGE_MAP(X)
#undef X
            UPDATE_CHANGE_KINDS
    } kind;
    const char *file;  /* "rfc8609.txt" */
    uint32_t rfc;      /* 0: it is a companion, or a directory that cannot be read */
    const char *title; /* of an RFC, or "" */
    const char *kept;  /* REPLACED: the old file's path below the library, else "" */
    const char *why;   /* REFUSED and ABSENT, else "" */
    bool is_lacking;   /* it keeps the library from its goal */
};

struct update_config {
    const char *library; /* made if missing */
    const char *from;    /* a directory, or an address for rsync or HTTPS; NULL: the RFC Editor */
    int cancel_fd;       /* once it is readable, only what has come so far is taken; -1: none */
    /* So many files of the source have been compared or received. total 0: not known yet. */
    void (*progress)(void *arg, size_t done, size_t total);
    /* Called once the change is on the disk. */
    void (*changed)(void *arg, const struct update_change *change);
    /* Tells a doubt about a file, which decides nothing: "differs from ...". */
    void (*doubted)(void *arg, const char *file, const char *doubt);
    void *arg;
};

struct update_result {
    size_t offered;    /* files that the source has */
    size_t uncompared; /* of them: texts that are here, and that a web site was not asked for */
    /* What failed, for people. hint "": the directory of the library is the cause, or nothing helps. */
    char what[256], why[DI_WHY_SIZE], hint[256];
};

/*
 * DI_OK: the library has reached its goal, which is the signed list with --trust, and else the source.
 * DI_REMOTE: it has not; what came is taken. DI_INVALID: `from` is neither a directory nor an address.
 * DI_NOT_FOUND: the source has no RFCs, or a program or the signed list is missing. DI_IN_USE: another
 * update runs. DI_CANCELLED. Others: the library cannot be read or written.
 */
enum di_err update_run(const struct update_config *cfg, struct update_result *result) DI_MUST_CHECK;

#endif
