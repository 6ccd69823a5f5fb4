/* What a browser or a script gets from a peer (PROTOCOL.md "HTTP"). Worker threads. */
#include "internal.h"

#include "p2pdi/common/html/site.h"
#include "p2pdi/common/server/tunnel.h"
#include "p2pdi/rfc/cite/address.h"
#include "p2pdi/rfc/cite/rfc_set.h"

#include <ctype.h>
#include <string.h>

#define PATH_SIZE 128
#define LOCATION_MAX ((size_t)256)

/*
 * "/rfc/8609.txt", "/rfc8609.txt" and other formats. The number may be written as for a command:
 * "/rfc/RFC8609.txt", "/rfc-8609.txt".
 */
static bool parse_document(struct slice path, uint32_t *rfc, enum library_format *format)
{
    static const struct slice folder = {"/rfc/", 5};
    const bool has_folder =
        path.n >= folder.n && slice_equal_nocase((struct slice){path.p, folder.n}, folder);
    const size_t from = has_folder ? folder.n : 1;
    const char *dot = text_find_last(path.p, '.', path.n);
    struct rfc_range range;
    struct slice word;

    if (path.n <= from || !isalnum((unsigned char)path.p[from]))
        return false;
    const char *end = path.p + path.n;
    const struct slice suffix =
        dot != NULL ? (struct slice){dot + 1, (size_t)(end - dot) - 1} : SLICE("txt");
    path = (struct slice){path.p + from, (size_t)((dot != NULL ? dot : end) - path.p) - from};
    if (rfc_set_next(&path, WIRE_RFC_MAX, &range, &word) != RFC_SET_RANGE || path.n > 0 ||
        range.first != range.last)
        return false;
    *rfc = range.first;
    for (*format = 0; *format < LIBRARY_FORMATS; ++*format)
        if (slice_equal_nocase(suffix, slice_of(library_format_suffix(*format))))
            return true;
    return false;
}

static bool lacks_file(const struct serve *s, uint32_t rfc, enum library_format format)
{
    struct library *lib = s->env->library;
    if (lib == NULL || !catalog_is_scanned(s->catalog))
        return false;
    const struct library_doc *doc = library_get(lib, rfc, format);
    library_doc_unref(doc);
    return doc == NULL;
}

/*
 * Does the address lead this client to a page? A browser gets one unless it names a file that is
 * here. Scripts rely on getting the document, so only a few addresses lead them.
 * format: of the document that the path names; LIBRARY_FORMATS: none.
 */
static bool leads_to_page(struct service_request *q, const struct rfc_address *a,
                          enum library_format format)
{
    const struct slice path = q->wire->target;
    if (format == LIBRARY_FORMATS)
        return (a->series != RFC_SERIES_NONE && slice_starts_with(path, SLICE("/info/"))) ||
               service_is_browser(q);
    const bool is_lacking = lacks_file(serve_of(q), a->number, format);
    if (is_lacking && format == LIBRARY_HTML &&
        (slice_starts_with(path, SLICE("/rfc/rfc")) ||
         slice_starts_with(path, SLICE("/doc/html/rfc"))))
        return true;
    return (a->format == NULL || is_lacking) && service_is_browser(q);
}

static void lead_to_page(struct service_request *q, const struct rfc_address *a)
{
    struct buf location;
    buf_init(&location, LOCATION_MAX);
    site_root(&location, q->wire->target);
    rfc_address_page(&location, a);
    buf_append_char(&location, '\0');
    if (buf_status(&location) == DI_OK)
        service_send_redirect(q, buf_bytes(&location));
    else
        service_send_failure(q, DI_NOMEM);
    buf_fini(&location);
}

static bool serve_page(struct service_request *q)
{
    const struct serve_events *events = &serve_of(q)->events;
    return events->page != NULL && events->page(events->arg, q);
}

void serve_http(struct service_request *q)
{
    static const struct service_path lists[] = {
        {"/rfc/", PEER_LIST_HTML, "text/html; charset=utf-8"},
        {"/index.tsv", PEER_LIST_ROWS, "text/tab-separated-values; charset=utf-8"},
        {"/index.json", PEER_LIST_JSON, "application/json"},
    };
    char room[PATH_SIZE]; /* what does not fit is no name of a document */
    struct slice path;
    uint32_t rfc = 0;
    enum library_format format = LIBRARY_FORMATS;
    struct rfc_address address;

    STATS_ADD(q->service->stats, http_total, 1);
    if (net_conn_is_tunnel(q->conn)) {
        if (!serve_page(q))
            service_send_error(q, 404, "this is not served through a tunnel");
        return;
    }
    const bool is_document =
        wire_decode_percent(q->wire->target, false, room, sizeof room, &path) &&
        parse_document(path, &rfc, &format);
    if (!is_document && serve_page(q))
        return;
    const char *companion = rfc_address_list(q->wire->target);
    if (rfc_address_parse(q->wire->target, q->wire->query, &address) &&
        leads_to_page(q, &address, format)) {
        lead_to_page(q, &address);
    } else if (is_document) {
        serve_document(q, rfc, format);
    } else if (companion != NULL) {
        serve_public_companion(q, companion);
    } else {
        const struct addr local = serve_address(serve_of(q), net_conn_local(q->conn));
        service_send_path(q, lists, sizeof(lists) / sizeof(lists[0]), &local);
    }
}
