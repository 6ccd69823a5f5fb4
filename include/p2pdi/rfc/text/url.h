/* Finds the "http://" and "https://" URLs in a text. Pure. */
#ifndef P2PDI_RFC_URL_H
#define P2PDI_RFC_URL_H

#include "p2pdi/rfc/text/text.h"

#define RFC_URL_SIZE 512 /* with the NUL; longer URLs are ignored */

struct rfc_url {
    char text[RFC_URL_SIZE]; /* without its line breaks */
    size_t line, from;       /* the line and byte offset where the URL begins */
    size_t last_line, to;    /* the line and byte offset (exclusive) where the URL ends */
};

/* Finds the next URL that begins in `line`, at or after byte `from`. If none, *out is unchanged. */
bool rfc_url_find(const struct rfc_text *t, size_t line, size_t from, struct rfc_url *out);

#endif
