/* Creates and frees the documents that the reader shows. UI thread only. */
#include "p2pdi/ui/reader/document.h"

#include <stdlib.h>

/* Creates a document from `text`, which it takes even if it fails. */
static enum di_err wrap_text(uint32_t rfc, struct rfc_text *text, struct document **out)
{
    *out = calloc(1, sizeof(**out));
    if (*out == NULL) {
        rfc_text_free(text);
        return DI_NOMEM;
    }
    **out = (struct document){.rfc = rfc, .text = text};
    return DI_OK;
}

enum di_err document_new(uint32_t rfc, const char *bytes, size_t len, struct document **out)
{
    struct rfc_text *text = NULL;

    *out = NULL;
    if (rfc_text_new(rfc, (struct slice){bytes, len}, &text) != DI_OK)
        return DI_NOMEM;
    return wrap_text(rfc, text, out);
}

enum di_err document_new_styled(uint32_t rfc, struct buf *text, struct buf *styles,
                                struct document **out)
{
    enum di_err err = buf_status(text);
    struct rfc_text *lines = NULL;
    char *bytes;
    size_t len;

    if (err == DI_OK)
        err = buf_status(styles);
    if (err == DI_OK) /* do not look for headings and links, as in an RFC */
        err = rfc_text_new_lines(buf_slice(text), &lines);
    if (err == DI_OK)
        err = wrap_text(rfc, lines, out);
    if (err == DI_OK)
        (*out)->line_styles = buf_detach(styles, &bytes, &len);
    buf_fini(text);
    buf_fini(styles);
    return err;
}

enum di_err document_new_page(const char *title, struct buf *text, struct buf *styles,
                              struct document **out)
{
    const enum di_err err = document_new_styled(0, text, styles, out);

    if (err == DI_OK)
        (*out)->title = title;
    return err;
}

enum di_err document_annotate(struct document *d, struct rfc_notes *notes, bool all_errata)
{
    struct rfc_header_fields head;

    d->notes = *notes;
    if (d->notes.year == 0) {
        rfc_text_parse_header(d->text, &head);
        d->notes.year = (unsigned)head.year;
        d->notes.status = rfc_status_parse(slice_of(head.category));
    }
    return rfc_notes_insert(d->text, &d->notes,
                            RFC_NOTES_SUCCESSORS | RFC_NOTES_VERIFIED |
                                (all_errata ? RFC_NOTES_UNVERIFIED : 0));
}

void document_free(struct document *d)
{
    if (d == NULL)
        return;
    rfc_text_free(d->text);
    rfc_notes_fini(&d->notes);
    free(d->line_styles);
    free(d);
}
