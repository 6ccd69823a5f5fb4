/* Finds the web addresses in a text: those that begin with "http://" or "https://". Pure. */
#ifndef P2PDI_RFC_URL_H
#define P2PDI_RFC_URL_H

#include "p2pdi/rfc/text/text.h"

#define RFC_URL_SIZE 512 /* with the NUL; a longer one is not found */

struct rfc_url {
    char text[RFC_URL_SIZE]; /* without its line breaks */
    size_t line, from;       /* its first line, and its first byte there */
    size_t last_line, to;    /* its last line, and the byte behind it there */
};

/* Finds the next address that begins in a line, from that byte on. false: out is as it was. */
bool rfc_url_find(const struct rfc_text *t, size_t line, size_t from, struct rfc_url *out);

#endif
