/*
 * Fills or refreshes a library from the RFC Editor, from an rsync server or from a directory
 * (docs/LIBRARY.md, "Filling it"). It deletes nothing, and a peer may share the library meanwhile.
 * The caller's thread.
 */
#ifndef P2PDI_UPDATE_UPDATE_H
#define P2PDI_UPDATE_UPDATE_H

#include "p2pdi/library/companion/kind.h"

struct update_source {
    const char *from; /* a directory, or an address for rsync */
    /* Where curl gets a companion that rsync did not find. NULL: nowhere. */
    const char *urls[COMPANION_COUNT];
};
extern const struct update_source update_rfc_editor;

/* X(enumerator, word for programs) */
#define UPDATE_CHANGE_MAP(X) X(NEW, "new") X(REPLACED, "replaced") X(REFUSED, "refused")

/* What became of a file of the source that differs from the library's. */
struct update_change {
    enum update_change_kind {
#define X(name, word) UPDATE_##name,
        UPDATE_CHANGE_MAP(X)
#undef X
            UPDATE_CHANGE_KINDS
    } kind;
    const char *file;  /* "rfc8609.txt" */
    uint32_t rfc;      /* 0: it is a companion */
    const char *title; /* of an RFC, or "" */
    const char *kept;  /* REPLACED: the old file's path below the library, else "" */
    const char *why;   /* REFUSED, else "" */
};

struct update_config {
    const char *library; /* made if missing */
    struct update_source source;
    int cancel_fd; /* once it is readable, only what has come so far is taken; -1: none */
    /* So many files of the source have been compared or received. total 0: not known yet. */
    void (*progress)(void *arg, size_t done, size_t total);
    /* Called once the change is on the disk. */
    void (*changed)(void *arg, const struct update_change *change);
    void *arg;
};

/* What failed, for people. */
struct update_failure {
    char what[256], why[256];
    const char *missing; /* the program that is not installed, or NULL */
    size_t unread;       /* files and directories of the source that could not be read */
};

/*
 * DI_INVALID: `from` is neither a directory nor an address. DI_REMOTE: not all has come; what came is
 * taken. DI_NOT_FOUND: the source has no RFCs, or a program is missing. DI_IN_USE: another update runs.
 * DI_CANCELLED. Others: the library cannot be written. *offered: how many files the source has.
 */
enum di_err update_run(const struct update_config *cfg, size_t *offered,
                       struct update_failure *failure) DI_MUST_CHECK;

#endif
