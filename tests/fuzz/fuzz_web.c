/*
 * Reads arbitrary bytes as a request for a page, and as an RFC with an erratum. No markup of theirs
 * gets into the page, and no line end into a Location.
 */
#include "../../src/web/article.h"
#include "../../src/web/routes.h"

#include "p2pdi/common/html/site.h"
#include "p2pdi/rfc/cite/address.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define CHECK(good) ((good) ? (void)0 : abort())

/* The page that an address leads to has the same number. */
static void read_address(const struct wire_request *request)
{
    struct rfc_address asked, led;
    struct buf page;

    buf_init(&page, SIZE_MAX);
    buf_append_char(&page, '/');
    if (rfc_address_parse(request->target, request->query, &asked) &&
        asked.series == RFC_SERIES_NONE) {
        rfc_address_append_page_path(&page, &asked);
        CHECK(buf_status(&page) != DI_OK ||
              (rfc_address_parse((struct slice){buf_bytes(&page), page.len}, SLICE(""), &led) &&
               led.number == asked.number));
    }
    site_write_root_path(&page, request->target);
    buf_fini(&page);
}

static void read_request(struct slice head)
{
    struct wire_request request;
    struct wire_frame frame = {0};
    struct wire_fault fault;
    struct page_request visit;

    if (wire_frame_request(&frame, head.p, head.n) != WIRE_COMPLETE ||
        wire_request_parse(head.p, frame.head_len, &request, &fault) != 0 ||
        request.form != WIRE_HTTP)
        return;
    if (route_find(request.target, request.query, &visit, &fault))
        CHECK(fault.status == 0 || strpbrk(fault.text, "\r\n") == NULL);
    read_address(&request);
    route_parse_origin((struct slice){head.p, frame.head_len}, &visit);
    number_set_fini(&visit.rfcs);
}

static void write_article(struct slice bytes)
{
    char end[64] = "";
    size_t n = bytes.n < sizeof(end) ? bytes.n : sizeof(end) - 1;
    struct rfc_erratum erratum = {1, 1, RFC_ERRATUM_VERIFIED, true, end, end, end, end, end, end};
    struct rfc_text *t = NULL;
    struct buf page;

    if (n > 0)
        memcpy(end, bytes.p + bytes.n - n, n);
    if (rfc_text_new(1, bytes, &t) != DI_OK)
        return;

    struct rfc_phrase hit;
    const bool has_hit = rfc_phrase_find_hit(t, 0, t->count, slice_of(end), &hit);

    buf_init(&page, SIZE_MAX);
    if (article_write(&page, t, &(struct rfc_notes){.errata = &erratum, .errata_count = 1},
                      &(struct article_extras){.hit = has_hit ? &hit : NULL}) == DI_OK)
        CHECK(memmem(buf_bytes(&page), page.len, "<x", 2) == NULL &&
              memmem(buf_bytes(&page), page.len, "\"x", 2) == NULL);
    buf_fini(&page);
    rfc_text_free(t);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct slice bytes = {(const char *)data, size};

    read_request(bytes);
    write_article(bytes);
    return 0;
}
