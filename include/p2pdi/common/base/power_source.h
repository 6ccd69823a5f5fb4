/* Detects whether the machine is running on battery. Any thread. */
#ifndef P2PDI_BASE_POWER_SOURCE_H
#define P2PDI_BASE_POWER_SOURCE_H

#define POWER_SUPPLIES "/sys/class/power_supply"

/* Is a system battery discharging? `supplies` is the directory POWER_SUPPLIES, or a copy of it. */
bool power_is_on_battery(const char *supplies);

#endif
