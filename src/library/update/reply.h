/* Reads what curl prints about one request, and judges that. Pure. */
#ifndef P2PDI_UPDATE_REPLY_H
#define P2PDI_UPDATE_REPLY_H

#include "p2pdi/common/base/text.h"

/* For --write-out. The lines before it are those of --dump-header and --show-error. */
#define REPLY_END "\n=%{http_code} %{http_connect}\n"

#define HINT_SERVER "p2pdi get all --rs HOST, for a registration server"
#define HINT_OTHER_SOURCE                                                                          \
    "p2pdi update --from DIRECTORY, rsync://HOST/MODULE or https://HOST; " HINT_SERVER
#define HINT_LATER "the same command later: it goes on where this one has stopped"
#define HINT_BROWSER "a browser, to see whether a proxy or this network wants you to log in first"
#define HINT_OFFLINE "the same command later, if there is no network yet; "

/* Begin with all zero. */
struct reply {
    uint32_t status, proxy_status; /* HTTP's; 0: none came */
    uint32_t error;                /* curl's number; 0: none */
    char complaint[200];

    /* Of the last head: redirects and proxies have theirs before it. */
    struct reply_head {
        bool has_length;
        uint64_t length_bytes;
        bool is_framed; /* chunked, or HTTP/2 or 3: curl sees whether the body is whole */
        enum { REPLY_PLAIN, REPLY_GZIP, REPLY_OTHER_CODING } coding;
        int64_t pause_s; /* Retry-After; 0: none */
    } head;
};

struct reply_verdict {
    enum reply_kind {
        REPLY_WHOLE,     /* unless it is gzip that does not unpack */
        REPLY_UNMARKED,  /* only the end of the connection has ended the body */
        REPLY_GONE,      /* the site has no such file */
        REPLY_BUSY,      /* the site wants a pause */
        REPLY_BROKEN,    /* another try may help */
        REPLY_UNREACHED, /* there was no connection */
        REPLY_REFUSED,   /* another try will not help */
        REPLY_UNSTORED,  /* the disk is the cause */
    } kind;
    char why[DI_WHY_SIZE];
    const char *hint;
};

/* Notes a line. Was it the last one of the reply? */
bool reply_read(struct reply *r, struct slice line, int64_t now_s);
/* size_bytes: of the file that curl has written; -1: there is none. */
struct reply_verdict reply_judge(const struct reply *r, int64_t size_bytes);

#endif
