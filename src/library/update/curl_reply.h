/* Parses and classifies curl's output for one request. Pure. */
#ifndef P2PDI_UPDATE_CURL_REPLY_H
#define P2PDI_UPDATE_CURL_REPLY_H

#include "p2pdi/common/base/text.h"

/* The --write-out format. curl prints this after the output of --dump-header and --show-error. */
#define REPLY_WRITE_OUT "\n=%{http_code} %{http_connect}\n"

#define HINT_SERVER "p2pdi get all --rs HOST (to download from peers)"
#define HINT_OTHER_SOURCE                                                                          \
    "p2pdi update --from DIRECTORY (or rsync://HOST/MODULE, or https://HOST); or " HINT_SERVER
#define HINT_LATER "run the same command again later; it will resume where it stopped"
#define HINT_BROWSER "open a browser to see whether your network or proxy requires a login"
#define HINT_OFFLINE "if you are offline, run the same command again later; "
#define HINT_ENCODING                                                                              \
    "in the password, write %40 for @, %2F for /, %23 for #, %3F for ? and %20 for a space"

/* curl's output for one request. Must be zeroed before use. */
struct curl_reply {
    uint32_t http_status, proxy_status; /* HTTP status codes; 0 if none was received */
    uint32_t curl_error;                /* curl's error number; 0: none */
    char error_message[200];

    /* Fields of the final response head, ignoring those of redirects and proxies. */
    struct reply_head {
        bool has_length;
        uint64_t length_bytes;
        bool is_framed; /* chunked, or HTTP/2 or 3, so curl can detect truncation */
        enum { REPLY_PLAIN, REPLY_GZIP, REPLY_OTHER_CODING } coding;
        int64_t retry_after_s; /* Retry-After; 0: none */
    } head;
};

struct reply_outcome {
    enum reply_kind {
        REPLY_COMPLETE,    /* the body is complete, but may still be invalid gzip */
        REPLY_UNDELIMITED, /* ended by connection close, so possibly truncated */
        REPLY_NOT_FOUND,
        REPLY_BUSY,         /* the site asks for a pause */
        REPLY_RETRYABLE,    /* a retry may help */
        REPLY_UNREACHABLE,  /* no connection was made */
        REPLY_REFUSED,      /* a retry will not help */
        REPLY_WRITE_FAILED, /* the file could not be written to disk */
    } kind;
    char why[DI_WHY_SIZE];
    const char *hint;
};

/* Parses a line of curl's output into r. Returns whether it was the reply's last line. */
bool curl_reply_parse_line(struct curl_reply *r, struct slice line, int64_t now_s);
/* Classifies a reply. `size_bytes` is the size of the file that curl wrote, or -1 if none. */
struct reply_outcome curl_reply_classify(const struct curl_reply *r, int64_t size_bytes);

#endif
