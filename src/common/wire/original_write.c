/*
 * Writes the original programs' one-line messages and pickles (docs/ORIGINAL.md). Pure, any thread.
 */
#include "p2pdi/common/wire/line.h"

#include "p2pdi/common/base/array.h"

#include <string.h>
#include <time.h>

/* ---- messages -------------------------------------------------------------------------------- */

void wire_line_format(struct buf *out, const struct wire_request *r)
{
    const int host_len = (int)r->host.n;

    switch (r->method) {
    case WIRE_GET_INDEX:
        buf_printf(out, "GET RFC-INDEX P2P-DI/1.0 Host: %.*s", host_len, r->host.p);
        return;
    case WIRE_GET_RFC:
        buf_printf(out, "GET RFC %u P2P-DI/1.0 Host: %.*s", r->rfc, host_len, r->host.p);
        return;
    case WIRE_METHOD_COUNT:
        buf_printf(out, "CLOSE CONNECTION P2P-DI/1.0 HOST: %.*s", host_len, r->host.p);
        return;
    default:
        break;
    }
    buf_printf(out, "%s P2P-DI/1.0 Host: %.*s", wire_method_name(r->method), host_len, r->host.p);
    /*
     * The original RS locates fields by word position, so even an unregistered client must send a
     * cookie and a port.
     */
    if (r->has_cookie || r->method != WIRE_REGISTER)
        buf_printf(out, " Cookie: %ju", (uintmax_t)r->cookie);
    if (r->method == WIRE_REGISTER)
        buf_append_str(out, " Port:");
    buf_printf(out, " %u ", r->has_port ? r->port : UINT16_MAX);
}

void wire_line_tabify_register(struct buf *request)
{
    static const char *const fields[] = {"\nHost: ", "\nOS: ", "\nUser-Agent: ", "\nNonce: "};

    for (size_t i = 0; i < ARRAY_COUNT(fields) && request->len > 0; i++) {
        const size_t len = strlen(fields[i]);
        char *at = memmem(request->data + request->start, request->len, fields[i], len);
        if (at != NULL)
            at[len - 1] = '\t';
    }
}

struct slice wire_line_ok_prefix(enum wire_method m)
{
    switch (m) {
    case WIRE_LEAVE:
        return SLICE("P2P-DI/1.0 300 OK Host:");
    case WIRE_PQUERY:
        return SLICE("P2P-DI/1.0 400 OK Host:");
    case WIRE_KEEP_ALIVE:
        return SLICE("P2P-DI/1.0 500 OK Host:");
    default:
        return SLICE("P2P-DI/1.0 200 OK Cookie: ");
    }
}

void wire_line_format_response(struct buf *out, enum wire_method m, uint64_t cookie,
                               const char *host)
{
    const struct slice ok = wire_line_ok_prefix(m);

    buf_append(out, ok.p, ok.n);
    if (m == WIRE_REGISTER)
        buf_printf(out, "%ju ", (uintmax_t)cookie);
    else
        buf_append_str(out, host);
}

void wire_line_format_error(struct buf *out, int status)
{
    buf_printf(out, "P2P-DI/1.0 %d ", status);
    for (const char *p = wire_status_phrase(status); *p != '\0'; p++)
        buf_append_char(out, (char)(*p == ' ' ? '-' : *p));
}

/* ---- lists ----------------------------------------------------------------------------------- */

/*
 * In pickle protocol 0, a number is I1\n, a string is V...\n, and s adds a key and value to the
 * dict below them on the stack. Each field name is stored in the memo (p) and popped (0) before the
 * dict begins. The rows then refer to the name by its memo index (g).
 */
#define P2PDI_MARKER "(Vp2pdi\n0"
#define PEER_NAMES                                                                                 \
    "Vhostname\np0\n0Vport\np1\n0VActive_flag\np2\n0VTTL\np3\n0VRecently_active\np4\n0"            \
    "VConnected_count\np5\n0d"
#define PEER_ROW "I%u\n(dg0\nV%s\nsg1\nV%u\nsg2\nI%d\nsg3\nI%u\nsg4\nV%s\nsg5\nI%u\nss"
#define INDEX_NAMES "VRFC Title\np0\n0Vpeer name\np1\n0VTTL\np2\n0d"
#define INDEX_ROW "V%u\n(l(dg0\nV%.200s\nsg1\nV%s\nsg2\nI%u\nsas"
/* In a long index all RFC numbers refer to one dummy entry, to save space. */
#define NUMBERS_NAMES "(l(dVRFC Title\nVRFC\nsVpeer name\nVp2pdi\nsVTTL\nI7200\nsap0\n0d"
#define NUMBERS_ROW "V%u\ng0\ns"

/* Appends the next row, unless the original program cannot use it. Returns false at the end. */
typedef bool append_row_fn(struct buf *out, struct wire_rows_cursor *cursor, struct slice rows);

/* Appends a pickle of as many rows as fit in max bytes. Returns false if some rows were omitted. */
static bool append_pickle(struct buf *out, struct slice rows, const char *names,
                          append_row_fn *append, size_t max)
{
    const size_t end = out->len + max;
    struct wire_rows_cursor cursor = {0};
    size_t row = 0;

    buf_append_str(out, names);
    do
        row = out->len;
    while (append(out, &cursor, rows) && out->len < end);
    const bool fits = out->len < end;
    if (!fits)
        out->len = row;
    buf_append_char(out, '.');
    return fits;
}

static bool append_peer_row(struct buf *out, struct wire_rows_cursor *cursor, struct slice rows)
{
    struct wire_peer_row peer;

    if (!wire_peer_rows_next(cursor, rows, &peer))
        return false;
    /* The original's peers crash on a peer that they cannot connect to, and support only IPv4. */
    if (!addr_is_ipv4(&peer.addr) || peer.reachable == WIRE_REACHABLE_NO || peer.is_dead)
        return true;

    char host[ADDR_HOST_SIZE], when[32] = "";
    const time_t t = (time_t)peer.last_registered_s;
    struct tm tm;

    addr_format_host(&peer.addr, host);
    if (gmtime_r(&t, &tm) != NULL) /* ctime() format, in UTC */
        (void)strftime(when, sizeof(when), "%a %b %e %H:%M:%S %Y", &tm);
    buf_printf(out, PEER_ROW, peer.peer_id, host, peer.addr.port, peer.is_active, peer.ttl_s, when,
               peer.registration_count);
    return true;
}

static bool append_index_row(struct buf *out, struct wire_rows_cursor *cursor, struct slice rows)
{
    struct wire_index_row rfc;

    if (!wire_index_rows_next(cursor, rows, &rfc))
        return false;
    if (rfc.ttl_s == 0) /* the holder does not have this RFC in text format */
        return true;

    char host[ADDR_HOST_SIZE];

    addr_format_host(&rfc.holder, host);
    /*
     * Replace characters that are unsafe in file names: the original programs save a document as
     * NUMBER_TITLE.txt, even on Windows.
     */
    for (char *p = rfc.title; *p != '\0'; p++)
        if ((unsigned char)*p >= 0x7f || strchr("/\\:*?\"<>|_", *p) != NULL)
            *p = '-';
    buf_printf(out, INDEX_ROW, rfc.rfc, rfc.title, host, rfc.ttl_s);
    return true;
}

static bool append_number_only_row(struct buf *out, struct wire_rows_cursor *cursor,
                                   struct slice rows)
{
    struct wire_index_row rfc;

    if (!wire_index_rows_next(cursor, rows, &rfc))
        return false;
    if (rfc.ttl_s != 0)
        buf_printf(out, NUMBERS_ROW, rfc.rfc);
    return true;
}

void wire_pickle_peers(struct buf *out, struct slice rows)
{
    (void)append_pickle(out, rows, P2PDI_MARKER PEER_NAMES, append_peer_row, WIRE_LINE_PEERS_MAX);
}

void wire_pickle_index(struct buf *out, struct slice rows)
{
    const size_t start = out->len;

    if (append_pickle(out, rows, P2PDI_MARKER INDEX_NAMES, append_index_row, WIRE_LINE_INDEX_MAX))
        return;
    out->len = start;
    (void)append_pickle(out, rows, P2PDI_MARKER NUMBERS_NAMES, append_number_only_row,
                        WIRE_LINE_INDEX_MAX);
}

bool wire_pickle_is_ours(struct slice data)
{
    return slice_starts_with(data, SLICE(P2PDI_MARKER));
}
