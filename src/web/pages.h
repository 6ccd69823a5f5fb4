/* The HTML and text pages for browsers. Each is the `write` function of a route (routes.h). */
#ifndef P2PDI_WEB_PAGES_H
#define P2PDI_WEB_PAGES_H

#include "page_request.h"

#include "p2pdi/library/store/library.h"

/* list_page.c */
enum di_err front_page(const struct page_request *v, const struct render_context *source,
                       struct buf *out);
enum di_err list_page(const struct page_request *v, const struct render_context *source,
                      struct buf *out);
/*
 * Lists the RFCs in the subseries document that the query names, such as BCP 14. Returns
 * DI_NOT_FOUND, leaving `out` unchanged, if none is known.
 */
enum di_err series_page(const struct page_request *v, const struct render_context *source,
                        struct buf *out);
/* Writes an RFC's status, any "Obsolete" or "Updated" tag, and the year unless it is 0. */
void put_status_tags(struct buf *out, enum rfc_status status, enum rfc_standing standing,
                     unsigned year);
/* Returns the first format in which the library has the RFC, or LIBRARY_FORMATS if it has none. */
enum library_format first_local_format(struct library *library, uint32_t rfc);

/* read_page.c */
enum di_err read_page(const struct page_request *v, const struct render_context *source,
                      struct buf *out);
/* As read_page, but waits until the sections have been compared with the later RFCs. */
enum di_err read_page_with_successors(const struct page_request *v,
                                      const struct render_context *source, struct buf *out);
enum di_err read_as_text(const struct page_request *v, const struct render_context *source,
                         struct buf *out);

/* diff_page.c */
enum di_err diff_page(const struct page_request *v, const struct render_context *source,
                      struct buf *out);

/* search_page.c */
enum di_err search_page(const struct page_request *v, const struct render_context *source,
                        struct buf *out);
enum di_err opensearch_description(const struct page_request *v,
                                   const struct render_context *source, struct buf *out);
/* Writes a notice for each piece of information that is missing from the result. */
void put_gap_notices(struct buf *out, const struct lookup_gaps *gaps);
/* Copies an RFC's title from the cards or the catalog to `out`; "" if it is unknown. */
void find_title(const struct render_context *source, uint32_t rfc, char out[RFC_TITLE_SIZE]);

#endif
