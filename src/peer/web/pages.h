/* The HTML and text pages for browsers. Each is the `write` function of a route (routes.h). */
#ifndef P2PDI_WEB_PAGES_H
#define P2PDI_WEB_PAGES_H

#include "page_request.h"

#include "p2pdi/library/store/library.h"

/* list_page.c */
enum di_err front_page(const struct page_request *v, const struct page_source *from,
                       struct buf *out);
enum di_err list_page(const struct page_request *v, const struct page_source *from,
                      struct buf *out);
/*
 * Lists the RFCs of the series entry that the query names, such as BCP 14. DI_NOT_FOUND: none is
 * known, and out is unchanged.
 */
enum di_err series_page(const struct page_request *v, const struct page_source *from,
                        struct buf *out);
/* Writes an RFC's status, a mark if it is obsolete or updated, and the year unless that is 0. */
void put_tags(struct buf *out, enum rfc_status status, enum rfc_standing standing, unsigned year);
/* Returns the first format in which the library has the RFC; LIBRARY_FORMATS: it has none. */
enum library_format held_format(struct library *library, uint32_t rfc);

/* read_page.c */
enum di_err read_page(const struct page_request *v, const struct page_source *from,
                      struct buf *out);
/* As read_page, but waits until the sections have been compared with the later RFCs. */
enum di_err read_compared(const struct page_request *v, const struct page_source *from,
                          struct buf *out);
enum di_err read_as_text(const struct page_request *v, const struct page_source *from,
                         struct buf *out);

/* diff_page.c */
enum di_err diff_page(const struct page_request *v, const struct page_source *from,
                      struct buf *out);

/* search_page.c */
enum di_err search_page(const struct page_request *v, const struct page_source *from,
                        struct buf *out);
enum di_err search_description(const struct page_request *v, const struct page_source *from,
                               struct buf *out);
/* Writes a notice for each thing that the answer lacks. */
void put_gaps(struct buf *out, const struct lookup_gaps *gaps);
/* Writes the title that the cards or the catalog know; "" if there is none. */
void find_title(const struct page_source *from, uint32_t rfc, char out[RFC_TITLE_SIZE]);

#endif
