/*
 * Detects which tool manages the firewall, and builds the commands with which the user can open a
 * port. Any thread.
 */
#include "p2pdi/peer/join/firewall.h"

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text_file.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CONFIG_MAX ((size_t)64 << 10)

/* TOOL_IPTABLES_PERSISTENT is Debian's iptables-persistent, which loads the rules at boot. */
enum firewall_tool {
    TOOL_FIREWALLD,
    TOOL_UFW,
    TOOL_IPTABLES_PERSISTENT,
    TOOL_NFT,
    TOOL_IPTABLES,
    TOOL_UNKNOWN
};

/* Does any file that matches the pattern contain this string? */
static bool any_file_contains(const char *pattern, const char *needle)
{
    glob_t found = {0};
    bool is_found = false;

    if (glob(pattern, GLOB_NOSORT, NULL, &found) == 0) {
        for (size_t i = 0; i < found.gl_pathc && !is_found; i++) {
            char *text = NULL;
            is_found = text_file_read_bytes(found.gl_pathv[i], CONFIG_MAX, &text, NULL) == DI_OK &&
                       strstr(text, needle) != NULL;
            free(text);
        }
    }
    globfree(&found);
    return is_found;
}

/*
 * Detects the tool that manages the firewall. firewalld and ufw override other tools' rules, so
 * they are checked first. nft and iptables are often installed but unused, so they are checked
 * last.
 */
static enum firewall_tool find_tool(void)
{
    /* Look for the process, since /run/firewalld remains after the daemon has exited. */
    if (any_file_contains("/proc/[0-9]*/comm", "firewalld\n"))
        return TOOL_FIREWALLD;
    if (any_file_contains("/etc/ufw/ufw.conf", "\nENABLED=yes"))
        return TOOL_UFW;
    if (access("/etc/iptables/rules.v4", F_OK) == 0)
        return TOOL_IPTABLES_PERSISTENT;
    if (access("/usr/sbin/nft", X_OK) == 0)
        return TOOL_NFT;
    return access("/usr/sbin/iptables", X_OK) == 0 ? TOOL_IPTABLES : TOOL_UNKNOWN;
}

static void append_port(struct buf *out, enum firewall_tool tool, const struct firewall_port *p)
{
    switch (tool) {
    case TOOL_FIREWALLD:
        buf_printf(out, "sudo firewall-cmd --permanent --add-port=%u/%s", p->number, p->protocol);
        break;
    case TOOL_UFW:
        buf_printf(out, "sudo ufw allow %u/%s", p->number, p->protocol);
        break;
    case TOOL_NFT: /* the table and chain of Debian's /etc/nftables.conf */
        buf_printf(out, "sudo nft insert rule inet filter input %s dport %u accept", p->protocol,
                   p->number);
        break;
    case TOOL_IPTABLES_PERSISTENT:
    case TOOL_IPTABLES:
        buf_printf(out, "sudo iptables -I INPUT -p %s --dport %u -j ACCEPT; ", p->protocol,
                   p->number);
        buf_printf(out, "sudo ip6tables -I INPUT -p %s --dport %u -j ACCEPT", p->protocol,
                   p->number);
        break;
    case TOOL_UNKNOWN:
        buf_printf(out, "allow port %u/%s in the firewall", p->number, p->protocol);
        break;
    }
}

struct firewall_command firewall_command(const struct firewall_port *ports, size_t count)
{
    static const char *const persist_suffix[] = {
        [TOOL_FIREWALLD] = "; sudo firewall-cmd --reload",
        [TOOL_UFW] = "",
        [TOOL_IPTABLES_PERSISTENT] = "; sudo netfilter-persistent save",
        [TOOL_NFT] = ("; # to keep the rules after a reboot, add each \"insert rule ...\" to "
                      "/etc/nftables.conf"),
        [TOOL_IPTABLES] = "; # to keep the rules after a reboot, save them with iptables-save",
        [TOOL_UNKNOWN] = "",
    };
    const enum firewall_tool tool = find_tool();
    struct firewall_command c;
    struct buf text;

    buf_init(&text, sizeof(c.text));
    for (size_t i = 0; i < count; i++) {
        if (i > 0)
            buf_append_str(&text, "; ");
        append_port(&text, tool, &ports[i]);
    }
    snprintf(c.text, sizeof(c.text), "%.*s%s", (int)text.len, buf_bytes(&text),
             persist_suffix[tool]);
    buf_fini(&text);
    return c;
}
