/* Whether the machine runs on its battery. */
#include "../../support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "p2pdi/common/base/power_source.h"

static void set(const char *supply, const char *name, const char *value)
{
    char path[100];

    (void)mkdir(supply, 0700);
    (void)snprintf(path, sizeof path, "%s/%s", supply, name);
    FILE *f = fopen(path, "w");

    assert_non_null(f);
    assert_true(fprintf(f, "%s\n", value) > 0);
    assert_int_equal(fclose(f), 0);
}

TEST(only_a_discharging_battery_of_the_machine_counts)
{
    const char *tmp = getenv("TMPDIR");

    assert_int_equal(chdir(tmp != NULL ? tmp : "/tmp"), 0);
    assert_false(power_is_on_battery("supplies"));
    assert_int_equal(mkdir("supplies", 0700), 0);
    set("supplies/AC", "type", "Mains");
    set("supplies/mouse", "type", "Battery");
    set("supplies/mouse", "scope", "Device");
    set("supplies/mouse", "status", "Discharging");
    set("supplies/BAT0", "type", "Battery");
    set("supplies/BAT0", "status", "Not charging");
    assert_false(power_is_on_battery("supplies"));
    set("supplies/BAT0", "status", "Discharging");
    assert_true(power_is_on_battery("supplies"));
}
