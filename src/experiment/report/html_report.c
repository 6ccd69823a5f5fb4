/* Writes report.html: the whole report as one file, for a browser and for A4 paper. Pure. */
#include "page.h"
#include "svg.h"

#include "p2pdi/common/html/html.h"
#include "p2pdi/experiment/report/report.h"

/* The page's style sheet. The dark-mode background matches that of the plots. */
static const char style[] =
    "body{font:15px/1.5 system-ui,sans-serif;max-width:48rem;margin:2rem auto;padding:0 1rem;"
    "overflow-wrap:break-word;color:#1a1a1a;background:#fff}\n"
    "h1{font-size:1.7em;line-height:1.2;margin:0 0 .6em}\n"
    "h2{font-size:1.25em;margin:1.6em 0 .4em;break-after:avoid}\n"
    "h3{font-size:1em;margin:1.2em 0 .3em}\n"
    "p{margin:.6em 0}\n"
    "pre{font:.8em/1.4 ui-monospace,monospace;margin:0 0 .5em;padding:.4em .6em;background:#8882;"
    "tab-size:3;overflow-x:auto}\n"
    ".answer{border-left:3px solid #0072b2;padding-left:.8em}.answer p{margin:.3em 0}\n"
    ".answer p:first-child{font-size:1.2em;font-weight:600}\n"
    "dl{display:flex;margin:0}dt{flex:0 0 7em;opacity:.75}dd{flex:1;margin:0;min-width:0}\n"
    ".table{overflow-x:auto;margin-top:.6em;break-after:avoid}\n"
    "table{border-collapse:collapse;width:100%;font-variant-numeric:tabular-nums}\n"
    "th,td{padding:.15em .5em;border-bottom:1px solid #8884;vertical-align:top}\n"
    "th{border-color:#888}tr{break-inside:avoid}\n"
    ".word{text-align:left;min-width:3.5em}\n"
    ".number{text-align:right;white-space:nowrap}\n"
    ".legend{font-size:.87em;opacity:.75}\n"
    "svg{display:block;width:100%;height:auto;margin:.8em 0}\n"
    "section{break-inside:avoid}section .title{display:none}\n"
    "@media (prefers-color-scheme:dark){body{color:#e4e4e4;background:#16181c}}\n"
    "@media (max-width:30rem){section dl{display:block}}\n"
    "@page{size:A4;margin:16mm 18mm}\n"
    "@media print{body{font-size:9.5pt;line-height:1.35;max-width:none;margin:0;padding:0}"
    ".table{overflow:visible}pre{white-space:pre-wrap}pre,td.word{overflow-wrap:anywhere}"
    "svg{max-height:200mm}}\n";

/* Writes the plot in `svg` without its first line (the XML declaration), and clears `svg`. */
static void embed_svg(struct buf *out, struct buf *svg)
{
    struct slice element;

    (void)slice_split(buf_slice(svg), '\n', &element);
    if (buf_status(svg) == DI_OK)
        buf_append(out, element.p, element.n);
    else
        out->err = buf_status(svg);
    buf_clear(svg);
}

static void put_explanation_section(struct page *p, const struct experiment *e)
{
    page_heading(p, "Explanation");
    put_summary_table(p, e);
    put_explanation(p, e);
}

/* Wraps a part of the report in <section>, so that it is printed on one page if possible. */
static void put_section(struct page *p, const struct experiment *e,
                        void (*put)(struct page *p, const struct experiment *e))
{
    html_printf(p->out, "<section>\n");
    put(p, e);
    html_printf(p->out, "</section>\n");
}

void report_html(struct buf *out, const struct experiment *e)
{
    struct page p;
    struct buf svg;

    page_init(&p, out, PAGE_HTML);
    p.is_saved_report = true;
    buf_init(&svg, out->max);
    html_page_begin(out, &(struct html_page){.title = PAGE_TITLE, .inline_css = style});
    html_page_begin_body(out);
    html_printf(out, "<main>\n<h1>%s</h1>\n", PAGE_TITLE);
    put_experiment_question(&p, e);
    svg_arrangements(&svg, e);
    embed_svg(out, &svg);
    html_printf(out, "<div class=\"answer\">\n");
    put_verdict(&p, e);
    put_comparisons(&p, e);
    html_printf(out, "</div>\n");
    if (experiment_completed_count(e) > 0) {
        report_svg_totals(&svg, e);
        embed_svg(out, &svg);
        put_section(&p, e, put_explanation_section);
        put_section(&p, e, put_bounds_table);
    }
    put_section(&p, e, put_computers_table);
    put_section(&p, e, put_setup_section);
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if (e->runs[t] == NULL)
            continue;
        html_printf(out, "<section>\n");
        put_task_results(&p, e, t, false);
        report_svg_run(&svg, e, t);
        embed_svg(out, &svg);
        html_printf(out, "</section>\n");
    }
    put_interrupted_run(&p, e);
    put_section(&p, e, put_time_sums);
    put_section(&p, e, put_recorded_indexes);
    put_recorded_messages(&p, e);
    html_printf(out, "</main>\n");
    html_page_end(out);
    buf_fini(&svg);
    page_fini(&p);
}
