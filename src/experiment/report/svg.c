/* Writes SVG elements, and the style sheet for light and dark mode. Pure. */
#include "svg.h"

#include "p2pdi/common/html/html.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * The style sheet uses classes, since SVG renderers outside browsers do not support CSS variables.
 */
static const char style[] =
    "text{font-family:system-ui,-apple-system,'Segoe UI','Helvetica Neue',Helvetica,Arial,"
    "sans-serif;font-size:13px;fill:#444}\n"
    ".bg{fill:#fff}\n"
    ".title{font-size:20px;font-weight:600;fill:#1a1a1a}\n"
    ".sub,.tick,.unit{fill:#6b6b6b}\n"
    ".tick,.unit{font-size:12px}\n"
    ".head{font-weight:600;fill:#333}\n"
    ".strong{font-weight:600}\n"
    ".grid{stroke:#e8e8e8}\n"
    ".axis{stroke:#9a9a9a}\n"
    ".leader{stroke:#bbb;stroke-width:.75}\n"
    ".curve{fill:none;stroke-width:2;stroke-linejoin:round;stroke-linecap:round}\n"
    ".ref{fill:none;stroke:#a8a8a8;stroke-width:1.5;stroke-dasharray:2 4;stroke-linecap:round}\n"
    ".central{fill:#a3a3a3}\n"
    ".shared{fill:#0072b2}\n"
    ".peer{stroke:#0072b2;stroke-width:1.5;fill:#0072b2}\n"
    ".arrow{stroke:#888;stroke-width:1.5;fill:none}\n"
    ".bound{stroke:#1a1a1a;stroke-width:2.5}\n"
    ".s0{stroke:#0072b2}.s1{stroke:#d55e00}.s2{stroke:#009e73}.s3{stroke:#b5508c}"
    ".s4{stroke:#c08a00}.s5{stroke:#444}.s6{stroke:#4aa8df}\n"
    ".f0{fill:#0072b2}.f1{fill:#c65600}.f2{fill:#00825f}.f3{fill:#a8447f}"
    ".f4{fill:#9a6f00}.f5{fill:#333}.f6{fill:#2b86ba}\n"
    "@media (prefers-color-scheme:dark){\n"
    "text{fill:#c8c8c8}.bg{fill:#16181c}.title{fill:#f2f2f2}.sub,.tick,.unit{fill:#9a9da3}\n"
    ".head{fill:#ddd}.grid{stroke:#2a2d33}.axis{stroke:#6c7078}.leader{stroke:#555}\n"
    ".bound{stroke:#fff}.ref{stroke:#777}.central{fill:#7d8087}.shared{fill:#5aa9e6}\n"
    ".s0{stroke:#5aa9e6}.s1{stroke:#ff8a4c}.s2{stroke:#34c79b}.s3{stroke:#e495c4}"
    ".s4{stroke:#f0c04e}.s5{stroke:#ddd}.s6{stroke:#a5dcf7}\n"
    ".f0{fill:#5aa9e6}.f1{fill:#ff8a4c}.f2{fill:#34c79b}.f3{fill:#e495c4}"
    ".f4{fill:#f0c04e}.f5{fill:#ddd}.f6{fill:#a5dcf7}\n"
    "}\n";

struct value_text svg_length(int64_t tenths)
{
    struct value_text out;
    long long n = llabs(tenths);

    snprintf(out.s, sizeof(out.s), "%s%lld", tenths < 0 ? "-" : "", n / 10);
    if (n % 10 != 0)
        snprintf(out.s + strlen(out.s), 3, ".%lld", n % 10);
    return out;
}

void svg_begin(struct buf *out, int64_t width, int64_t height, const char *title, const char *desc)
{
    struct value_text w = svg_length(width), h = svg_length(height);

    html_printf(out,
                "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
                "<svg xmlns=\"http://www.w3.org/2000/svg\" role=\"img\" viewBox=\"0 0 %s %s\""
                " width=\"%s\" height=\"%s\">\n<title>%s</title>\n<desc>%s</desc>\n<style>\n",
                w.s, h.s, w.s, h.s, title, desc);
    buf_append_str(out, style);
    buf_append_str(out, "</style>\n");
    svg_rect(out, 0, 0, width, height, "bg");
}

void svg_end(struct buf *out)
{
    buf_append_str(out, "</svg>\n");
}

void svg_text(struct buf *out, int64_t x, int64_t y, enum svg_anchor anchor, const char *css_class,
              const char *text)
{
    html_printf(out, "<text x=\"%s\" y=\"%s\"", svg_length(x).s, svg_length(y).s);
    if (anchor != SVG_START)
        html_printf(out, " text-anchor=\"%s\"", anchor == SVG_MIDDLE ? "middle" : "end");
    html_printf(out, " class=\"%s\">%s</text>\n", css_class, text);
}

void svg_line(struct buf *out, int64_t x1, int64_t y1, int64_t x2, int64_t y2,
              const char *css_class)
{
    html_printf(out, "<line x1=\"%s\" y1=\"%s\" x2=\"%s\" y2=\"%s\" class=\"%s\"/>\n",
                svg_length(x1).s, svg_length(y1).s, svg_length(x2).s, svg_length(y2).s, css_class);
}

void svg_rect(struct buf *out, int64_t x, int64_t y, int64_t width, int64_t height,
              const char *css_class)
{
    html_printf(out, "<rect x=\"%s\" y=\"%s\" width=\"%s\" height=\"%s\" class=\"%s\"/>\n",
                svg_length(x).s, svg_length(y).s, svg_length(width).s, svg_length(height).s,
                css_class);
}
