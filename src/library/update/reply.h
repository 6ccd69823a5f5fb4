/* Reads what curl prints about one request, and judges that. Pure. */
#ifndef P2PDI_UPDATE_REPLY_H
#define P2PDI_UPDATE_REPLY_H

#include "p2pdi/common/base/text.h"

/* For --write-out. The lines before it are those of --dump-header and --show-error. */
#define REPLY_END "\n=%{http_code} %{http_connect}\n"

#define HINT_SERVER "p2pdi get all --rs HOST (to download from peers)"
#define HINT_OTHER_SOURCE                                                                          \
    "p2pdi update --from DIRECTORY (or rsync://HOST/MODULE, or https://HOST); or " HINT_SERVER
#define HINT_LATER "run the same command again later; it will resume where it stopped"
#define HINT_BROWSER "open a browser to see whether your network or proxy requires a login"
#define HINT_OFFLINE "if you are offline, run the same command again later; "

/* What curl has printed about one request. Starts as all zero. */
struct curl_reply {
    uint32_t status, proxy_status; /* HTTP status codes; 0: none came */
    uint32_t error;                /* curl's error number; 0: none */
    char complaint[200];

    /* The fields of the last response head. Heads of redirects and proxies come before it. */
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
        REPLY_WHOLE,     /* the body is complete; gzip may still fail to unpack */
        REPLY_UNMARKED,  /* the body ended with the connection, so it may be cut off */
        REPLY_GONE,      /* the site has no such file */
        REPLY_BUSY,      /* the site wants a pause */
        REPLY_BROKEN,    /* another try may help */
        REPLY_UNREACHED, /* there was no connection */
        REPLY_REFUSED,   /* another try will not help */
        REPLY_UNSTORED,  /* the file could not be written to the disk */
    } kind;
    char why[DI_WHY_SIZE];
    const char *hint;
};

/* Parses a line of curl's output into r. Returns whether it was the reply's last line. */
bool reply_read(struct curl_reply *r, struct slice line, int64_t now_s);
/* Judges a reply. size_bytes: the size of the file that curl has written; -1: there is none. */
struct reply_verdict reply_judge(const struct curl_reply *r, int64_t size_bytes);

#endif
