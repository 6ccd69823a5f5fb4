/* Writes the links and <pre> tags that several pages share. Pure. */
#include "markup.h"

#define COLUMNS_MIN 36 /* a <pre> of this width fits every screen */
#define COLUMNS_MAX 72 /* a wider <pre> scrolls instead of shrinking its font further */
#define COLUMNS_STEP 6 /* style.css has a class for each step */

/* Uses only the number, because that is all that a link from another RFC provides. */
const char *markup_section_word(const char *number)
{
    return text_is_digit(number[0]) ? "Section" : "Appendix";
}

void markup_fragment(struct buf *out, const char *number)
{
    if (number[0] == '\0')
        return;
    html_printf(out, text_is_digit(number[0]) ? "#section-" : "#appendix-");
    html_url_component(out, (struct slice){number, rfc_section_number_length(number)});
}

void markup_begin_link(struct buf *out, uint32_t rfc, const char *section,
                       const struct tooltips *cited)
{
    const char *tip = tooltips_get(cited, rfc);

    html_printf(out, "<a href=\"%u", rfc);
    markup_fragment(out, section);
    /*
     * Omit tooltips once the page is large, or an RFC with many links would exceed the size limit.
     */
    if (tip != NULL && out->len < out->max / 4)
        html_printf(out, "\" title=\"%s", tip);
    html_printf(out, "\">");
}

/* A wide <pre> is focusable, so that it can be scrolled with the keyboard. */
void markup_begin_pre(struct buf *out, size_t columns, const char *classes)
{
    const size_t rounded = (columns + COLUMNS_STEP - 1) / COLUMNS_STEP * COLUMNS_STEP;

    if (columns <= COLUMNS_MIN)
        html_printf(out, "<pre class=\"c%d%s\">", COLUMNS_MIN, classes);
    else
        html_printf(out, "<pre class=\"c%zu%s\" tabindex=\"0\">",
                    rounded < COLUMNS_MAX ? rounded : COLUMNS_MAX, classes);
}
