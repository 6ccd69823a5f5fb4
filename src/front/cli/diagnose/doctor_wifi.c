/* `p2pdi doctor` reports whether a peer would treat this machine's link as Wi-Fi. Main thread. */
#include "doctor.h"

#include "p2pdi/common/net/wifi.h"

void doctor_check_wifi(struct doctor *d)
{
    const struct net_wifi wifi = net_wifi_read();
    char own[ADDR_HOST_SIZE];

    if (options_flag(d->options, OPT_WIFI)) {
        doctor_report(d, CLI_EXIT_OK, "link", "", "Wi-Fi, according to the `wifi` setting");
    } else if (options_text(d->options, OPT_WIFI) != NULL) {
        doctor_report(d, CLI_EXIT_OK, "link", "", "not Wi-Fi, according to the `wifi` setting");
    } else if (wifi.count == 0) {
        doctor_report(d, CLI_EXIT_OK, "link", "", "no Wi-Fi detected (see --wifi)");
    } else {
        addr_format_host(&wifi.subnets[0].own_addr, own);
        doctor_report(d, CLI_EXIT_OK, "link", "", "Wi-Fi detected on %s", own);
    }
}
