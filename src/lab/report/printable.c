/* report.html: the whole report as one file, for a browser and for A4 paper. Pure. */
#include "page.h"

#include "p2pdi/common/html/html.h"
#include "p2pdi/lab/report/report.h"

/* The dark colour is that of the plots' background. */
static const char style[] =
    "body{font:15px/1.5 system-ui,sans-serif;max-width:48rem;margin:2rem auto;padding:0 1rem;"
    "overflow-wrap:break-word;color:#1a1a1a;background:#fff}\n"
    "h1{font-size:1.7em;line-height:1.2;margin:0 0 .6em}\n"
    "h2{font-size:1.25em;margin:1.6em 0 .4em;break-after:avoid}\n"
    "p{margin:.6em 0}\n"
    "dl{display:flex;margin:0}dt{flex:0 0 7em;opacity:.75}dd{margin:0;min-width:0}\n"
    ".table{overflow-x:auto;margin-top:.6em;break-after:avoid}\n"
    "table{border-collapse:collapse;width:100%;font-variant-numeric:tabular-nums}\n"
    "th,td{padding:.15em .5em;border-bottom:1px solid #8884;vertical-align:top}\n"
    "th{border-color:#888}tr{break-inside:avoid}\n"
    ".word{text-align:left;overflow-wrap:anywhere;min-width:3em}\n"
    ".number{text-align:right;white-space:nowrap}\n"
    ".legend{font-size:.87em;opacity:.75}\n"
    "svg{display:block;width:100%;height:auto;margin:.8em 0}\n"
    "section{break-inside:avoid}\n"
    "@media (prefers-color-scheme:dark){body{color:#e4e4e4;background:#16181c}}\n"
    "@page{size:A4;margin:16mm 18mm}\n"
    "@media print{body{font-size:9.5pt;line-height:1.35;max-width:none;margin:0;padding:0}"
    ".table{overflow:visible}svg{max-height:200mm}}\n";

/* Writes the plot in svg without its first line, the XML declaration, and empties svg. */
static void embed(struct buf *out, struct buf *svg)
{
    struct slice element;

    (void)slice_split((struct slice){buf_bytes(svg), svg->len}, '\n', &element);
    if (buf_status(svg) == DI_OK)
        buf_append(out, element.p, element.n);
    else
        out->err = buf_status(svg);
    buf_clear(svg);
}

void report_html(struct buf *out, const struct experiment *e)
{
    struct page p;
    struct buf svg;

    page_init(&p, out, PAGE_HTML);
    buf_init(&svg, out->max);
    html_page_begin(out, &(struct html_page){.title = "P2P-DI experiment", .style = style});
    html_page_body(out);
    html_put(out, "<main>\n<h1>P2P-DI experiment: %zu peers, %zu files each</h1>\n", e->peers,
             e->files);
    put_setup(&p, e);
    if (experiment_runs(e) > 0) {
        page_heading(&p, "Result");
        put_summary(&p, e);
        report_svg_totals(&svg, e);
        embed(out, &svg);
        page_heading(&p, "Why");
        put_explanation(&p, e);
    }
    html_put(out, "<section>\n");
    put_computers(&p, e);
    html_put(out, "</section>\n");
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if (e->runs[t] == NULL)
            continue;
        html_put(out, "<section>\n");
        put_task(&p, e, t, false);
        report_svg_run(&svg, e, t);
        embed(out, &svg);
        html_put(out, "</section>\n");
    }
    put_interrupted(&p, e);
    html_put(out, "</main>\n");
    html_page_end(out);
    buf_fini(&svg);
    page_fini(&p);
}
