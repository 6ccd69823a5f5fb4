/* Detects battery operation through Linux's sysfs-class-power. Any thread. */
#include "p2pdi/common/base/power_source.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static bool sysfs_attribute_equals(DIR *dir, const char *supply, const char *name, const char *line)
{
    char path[300], text[32] = "";
    (void)snprintf(path, sizeof path, "%s/%s", supply, name);
    const int fd = openat(dirfd(dir), path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    const bool is_read = read(fd, text, sizeof text - 1) > 0;
    (void)close(fd);
    return is_read && strcmp(text, line) == 0;
}

bool power_is_on_battery(const char *supplies)
{
    DIR *dir = opendir(supplies);
    bool is_on_battery = false;
    if (dir == NULL)
        return false;
    /* The battery of a mouse or a pen has the scope "Device". */
    for (const struct dirent *e; !is_on_battery && (e = readdir(dir)) != NULL;)
        is_on_battery = sysfs_attribute_equals(dir, e->d_name, "type", "Battery\n") &&
                        !sysfs_attribute_equals(dir, e->d_name, "scope", "Device\n") &&
                        sysfs_attribute_equals(dir, e->d_name, "status", "Discharging\n");
    (void)closedir(dir);
    return is_on_battery;
}
