/* The writer of HTML: arguments stay text. */
#include "../../support/test.h"

#include <string.h>

#include "p2pdi/common/html/html.h"

static struct buf out;

static int set_up(void **state)
{
    (void)state;
    buf_init(&out, 1 << 16);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    buf_fini(&out);
    return 0;
}

#define TEST_HERE(f) TEST_WITH(f, set_up, tear_down)

static const char *written(void)
{
    buf_append_char(&out, '\0');
    assert_int_equal(buf_status(&out), DI_OK);
    return buf_bytes(&out);
}

TEST_HERE(markup_stays_and_arguments_are_escaped)
{
    html_printf(&out, "<a title=\"%s\">%.*s</a>", "\"'><b>&%s", 3, "<i>cut");
    assert_string_equal(written(), "<a title=\"&quot;&#39;&gt;&lt;b&gt;&amp;%s\">&lt;i&gt;</a>");
}

TEST_HERE(numbers_are_written_as_printf_does)
{
    html_printf(&out, "%d %u %zu %lld %llu 5%%", -1, 2u, (size_t)3, -5000000000LL, 6000000000ULL);
    assert_string_equal(written(), "-1 2 3 -5000000000 6000000000 5%");
}

TEST_HERE(text_keeps_its_lines_and_loses_what_does_harm)
{
    html_text(&out, SLICE("a\tb\n\xc3\xa4\x1b\0|\xff|\xe2\x80\xae|\xef\xbf\xbf|\xc3"));
    assert_string_equal(written(), "a\tb\n\xc3\xa4  |\xef\xbf\xbd| |\xef\xbf\xbd|\xef\xbf\xbd");
}

TEST_HERE(a_part_of_a_link_cannot_end_that_part)
{
    html_url_component(&out, SLICE("Az09-._~ /?#&=:\"\0\xc3\xa4"));
    assert_string_equal(written(), "Az09-._~%20%2F%3F%23%26%3D%3A%22%00%C3%A4");
}

TEST_HERE(a_page_has_a_policy_that_allows_only_its_style)
{
    html_page_begin(&out, &(struct html_page){.title = "</title>", .inline_css = "p>b{}"});
    html_page_begin_body(&out);
    html_page_end(&out);
    assert_non_null(strstr(written(), "<title>&lt;/title&gt;</title>\n<style>\np>b{}</style>"));
    assert_non_null(strstr(buf_bytes(&out), "default-src &#39;none&#39;"));

    buf_clear(&out);
    html_page_begin(&out, &(struct html_page){.title = "", .style_href = "../style.css"});
    assert_non_null(strstr(written(), "<link rel=\"stylesheet\" href=\"../style.css\">"));
    assert_null(strstr(buf_bytes(&out), "unsafe"));
}
