/*
 * Writes the directory listing /rfc/, for programs that mirror the library's files. It uses the
 * file names that a peer looks for, so a mirrored copy can be shared as it is. Worker threads.
 */
#include "internal.h"

#include "p2pdi/common/html/site.h"
#include "p2pdi/peer/catalog/select.h"

#include <stdlib.h>

static bool collect_rfc_number(void *numbers, const struct rfc_entry *e)
{
    numbers_add(numbers, e->rfc);
    return true;
}

static void write_file_rows(struct buf *out, struct library *lib, uint32_t rfc)
{
    for (enum library_format f = 0; f < LIBRARY_FORMATS; f++) {
        const struct library_doc *doc = library_get(lib, rfc, f);
        const char *suffix = library_format_suffix(f);
        char size[TEXT_HUMAN_SIZE];
        if (doc == NULL)
            continue;
        text_format_bytes(doc->size_bytes, size);
        html_printf(out,
                    "<tr><td><a href=\"rfc%u.%s\">rfc%u.%s</a></td><td>%s</td><td>%s</td></tr>\n",
                    rfc, suffix, rfc, suffix, size, doc->title);
        library_doc_unref(doc);
    }
}

static void write_companion_rows(struct buf *out, struct library *lib)
{
    for (enum companion c = 0; c < COMPANION_COUNT; c++) {
        struct companion_file f;
        char size[TEXT_HUMAN_SIZE];
        if (!serve_find_public_companion(lib, c, &f))
            continue;
        text_format_bytes(f.id.size_bytes, size);
        html_printf(out, "<tr><td><a href=\"%s\">%s</a></td><td>%s</td><td></td></tr>\n",
                    companion_name(c), companion_name(c), size);
    }
}

enum di_err dir_listing_write(const struct serve *s, struct buf *out, struct shared_body_meta *meta)
{
    const struct site_page page = {
        .title = "All files", .root_path = "../", .can_be_crawled = true};
    struct library *lib = s->env->library;
    struct rfc_numbers own = {0};
    if (lib == NULL)
        return DI_BUSY;
    catalog_walk(s->catalog, RFC_SCOPE_OWN, meta->version, collect_rfc_number, &own);
    site_begin(out, &page);
    html_printf(out, "<main id=\"main\"><h1>All files</h1>\n<p class=\"faint\">This peer holds ");
    site_write_count(out, own.count, "RFC");
    html_printf(out, ".</p>\n<table class=\"files\">\n"
                     "<tr><th>File</th><th>Size</th><th>Title</th></tr>\n");
    write_companion_rows(out, lib);
    for (size_t i = 0; i < own.count; i++)
        write_file_rows(out, lib, own.items[i]);
    html_printf(out, "</table></main>\n");
    site_end(out, &page);
    shared_body_set_headers(meta, out, HTML_POLICY);
    enum di_err err = own.err;
    if (err == DI_OK)
        err = buf_status(out);
    numbers_fini(&own);
    return err;
}
