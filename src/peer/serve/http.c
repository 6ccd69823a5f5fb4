/* What a browser or a script gets from a peer (PROTOCOL.md "HTTP"). Worker threads. */
#include "internal.h"

#include "p2pdi/common/rfc/rfc_set.h"

#include <ctype.h>
#include <string.h>

#define PATH_SIZE 128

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
    const char *dot = memrchr(path.p, '.', path.n);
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

/* "/rfc/rfc8609.html" may lead to the RFC's page, unless the library has such a file. */
static bool lacks_html(const struct serve *s, uint32_t rfc, enum library_format format)
{
    struct library *lib = s->env->library;
    if (format != LIBRARY_HTML || lib == NULL || !catalog_is_scanned(s->catalog))
        return false;
    const struct library_doc *doc = library_get(lib, rfc, format);
    library_doc_unref(doc);
    return doc == NULL;
}

/*
 * Does a browser ask for a path of another site, such as "/doc/html/rfc8609"? That may lead to the
 * RFC's page, too. Scripts rely on getting the document there.
 */
static bool is_foreign_link(const struct service_request *q, struct slice path)
{
    if (path.n < 4 || memcmp(path.p, "/rfc", 4) == 0)
        return false;
    for (struct slice value, rest = q->message; rest.p != NULL;)
        if (slice_equal_nocase(slice_split(slice_split(rest, '\n', &rest), ':', &value),
                               SLICE("Accept")) &&
            value.n > 0 && memmem(value.p, value.n, "text/html", strlen("text/html")) != NULL)
            return true;
    return false;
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
    enum library_format format;

    STATS_ADD(q->service->stats, http_total, 1);
    if (wire_decode_percent(q->wire->target, false, room, sizeof room, &path) &&
        parse_document(path, &rfc, &format)) {
        bool may_lead = lacks_html(serve_of(q), rfc, format) || is_foreign_link(q, path);
        if (!may_lead || !serve_page(q))
            serve_document(q, rfc, format);
    } else if (!serve_page(q)) {
        const struct addr local = serve_address(serve_of(q), net_conn_local(q->conn));
        service_send_path(q, lists, sizeof(lists) / sizeof(lists[0]), &local);
    }
}
