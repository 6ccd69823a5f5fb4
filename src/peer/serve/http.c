/* Routes the HTTP requests of browsers and scripts (PROTOCOL.md "HTTP"). Worker threads. */
#include "internal.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/html/site.h"
#include "p2pdi/common/server/tunnel.h"
#include "p2pdi/rfc/cite/address.h"
#include "p2pdi/rfc/cite/rfc_set.h"

#include <ctype.h>
#include <string.h>

#define PATH_SIZE 128
#define LOCATION_MAX ((size_t)256)

static bool parse_format(struct slice suffix, enum library_format *out)
{
    for (enum library_format f = 0; f < LIBRARY_FORMATS; f++) {
        if (slice_equal_nocase(suffix, slice_of(library_format_suffix(f)))) {
            *out = f;
            return true;
        }
    }
    return false;
}

/*
 * Parses a document's path, such as "/rfc/8609.txt" or "/rfc8609.pdf". The number may be written as
 * on the command line: "/rfc/RFC8609.txt", "/rfc-8609.txt".
 */
static bool parse_document_path(struct slice path, uint32_t *rfc, enum library_format *format)
{
    static const struct slice dir = {"/rfc/", 5};
    const bool has_dir = path.n >= dir.n && slice_equal_nocase((struct slice){path.p, dir.n}, dir);
    const size_t from = has_dir ? dir.n : 1;
    const char *dot = text_find_last(path.p, '.', path.n);
    struct rfc_range range;
    struct slice word;

    if (path.n <= from || !isalnum((unsigned char)path.p[from]))
        return false;
    struct slice name = {path.p + from, path.n - from};
    struct slice suffix = SLICE("txt");
    if (dot != NULL) {
        const size_t dot_at = (size_t)(dot - name.p);
        suffix = (struct slice){dot + 1, name.n - dot_at - 1};
        name.n = dot_at;
    }
    if (rfc_set_next(&name, WIRE_RFC_MAX, &range, &word) != RFC_SET_RANGE)
        return false;
    const bool is_one_number = name.n == 0 && range.first == range.last;
    if (!is_one_number)
        return false;
    *rfc = range.first;
    return parse_format(suffix, format);
}

static bool is_file_missing(const struct serve *s, uint32_t rfc, enum library_format format)
{
    struct library *lib = s->env->library;
    if (lib == NULL || !catalog_is_scanned(s->catalog))
        return false;
    const struct library_doc *doc = library_get(lib, rfc, format);
    library_doc_unref(doc);
    return doc == NULL;
}

/*
 * Should q be redirected to the web page for the address `a`? Browsers are redirected unless they
 * ask for a file that the library has. Scripts rely on getting the document itself, so they are
 * redirected only for a few paths. `format` is valid only if is_document.
 */
static bool should_redirect_to_page(struct service_request *q, const struct rfc_address *a,
                                    bool is_document, enum library_format format)
{
    const struct slice path = q->parsed->target;
    if (!is_document) {
        const bool is_series_info =
            a->series != RFC_SERIES_NONE && slice_starts_with(path, SLICE("/info/"));
        return is_series_info || service_client_is_browser(q);
    }
    const bool is_missing = is_file_missing(serve_from_request(q), a->number, format);
    const bool is_official_path = slice_starts_with(path, SLICE("/rfc/rfc")) ||
                                  slice_starts_with(path, SLICE("/doc/html/rfc"));
    if (is_missing && format == LIBRARY_HTML && is_official_path)
        return true;
    return (a->format == NULL || is_missing) && service_client_is_browser(q);
}

static void redirect_to_page(struct service_request *q, const struct rfc_address *a)
{
    struct buf location;
    buf_init(&location, LOCATION_MAX);
    site_write_root_path(&location, q->parsed->target);
    rfc_address_append_page_path(&location, a);
    buf_append_char(&location, '\0');
    if (buf_status(&location) == DI_OK)
        service_send_redirect(q, buf_bytes(&location));
    else
        service_send_failure(q, DI_NOMEM);
    buf_fini(&location);
}

static bool serve_page(struct service_request *q)
{
    const struct serve_events *events = &serve_from_request(q)->events;
    return events->serve_page != NULL && events->serve_page(events->arg, q);
}

void serve_http(struct service_request *q)
{
    static const struct service_route lists[] = {
        {"/rfc/", PEER_LIST_HTML, "text/html; charset=utf-8", .has_addresses = false},
        {"/index.tsv", PEER_LIST_ROWS, "text/tab-separated-values; charset=utf-8",
         .has_addresses = true},
        {"/index.json", PEER_LIST_JSON, "application/json", .has_addresses = true},
    };
    char room[PATH_SIZE]; /* the decoded path; document paths always fit */
    struct slice path;
    uint32_t rfc = 0;
    enum library_format format = LIBRARY_TXT;
    struct rfc_address address;

    STATS_ADD(q->service->stats, http_total, 1);
    if (server_conn_is_tunnel(q->conn)) {
        if (!serve_page(q))
            service_send_error(q, 404, "this path is not available through a tunnel");
        return;
    }
    const bool is_document =
        wire_decode_percent(q->parsed->target, false, room, sizeof room, &path) &&
        parse_document_path(path, &rfc, &format);
    if (!is_document && serve_page(q))
        return;
    const char *companion = rfc_address_metadata_file(q->parsed->target);
    if (rfc_address_parse(q->parsed->target, q->parsed->query, &address) &&
        should_redirect_to_page(q, &address, is_document, format)) {
        redirect_to_page(q, &address);
    } else if (is_document) {
        serve_document(q, rfc, format);
    } else if (companion != NULL) {
        serve_public_companion(q, companion);
    } else {
        const struct addr local =
            serve_advertised_addr(serve_from_request(q), server_conn_local(q->conn));
        service_serve_http_path(q, lists, ARRAY_COUNT(lists), &local);
    }
}
