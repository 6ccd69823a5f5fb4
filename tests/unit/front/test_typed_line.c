/* What the dashboard takes a typed line for. */
#include "../../support/test.h"

#include "p2pdi/front/dashboard/screen.h"

TEST(a_line_is_a_pane_the_end_or_work_for_the_peer)
{
    static const struct {
        const char *line;
        unsigned kind;
        bool prints;
    } rows[] = {
        {"q", TUI_LINE_QUIT, false},
        {"Exit ", TUI_LINE_QUIT, false},
        {"quit now", TUI_LINE_OTHER, false},
        {"get 8609; quit", TUI_LINE_OTHER, false},
        {"peers lab", TUI_LINE_PEERS, true},
        {"ls #8609", TUI_LINE_INDEX, true},
        {"transfers", TUI_LINE_TRANSFERS, true},
        {"status", TUI_LINE_OTHER, true},
        {"pquery; peers", TUI_LINE_OTHER, true},
        {"pquery # then; peers", TUI_LINE_OTHER, false},
        {"xyzzy", TUI_LINE_OTHER, false},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct tui_command_line line = screen_classify_line(rows[i].line);
        if (line.kind != rows[i].kind || line.prints_table != rows[i].prints)
            fail_msg("%s", rows[i].line);
    }
    assert_string_equal(screen_classify_line("ls #8609").arguments.p, " #8609");
}
