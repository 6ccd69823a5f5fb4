/* How the line about all downloads writes the time left. */
#include "../../support/test.h"

#include "../../../src/ui/tui/transfer_totals.h"

TEST(the_time_left_is_rounded_up_to_what_one_can_know)
{
    static const struct {
        uint64_t seconds;
        const char *text;
    } cases[] = {{1, "1 s"},     {19, "19 s"},     {42, "45 s"},        {116, "2 min"},
                 {121, "3 min"}, {3540, "59 min"}, {3541, "1 h 0 min"}, {4800, "1 h 20 min"}};
    char text[TOTALS_TEXT_SIZE];

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        transfer_totals_format_eta(cases[i].seconds, text);
        assert_string_equal(text, cases[i].text);
    }
}
