/* See firewall.h. */
#include "p2pdi/peer/join/firewall.h"

#include "p2pdi/common/base/buf.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define RULES_MAX ((size_t)16 << 20)
#define SILENT_MS 1000 /* a tool that prints nothing for so long waits for another program */

/* What stands before and behind the port in the command of each tool, in the order of preference. */
enum tool { TOOL_FIREWALLD, TOOL_UFW, TOOL_IPTABLES, TOOL_NFT, TOOL_COUNT };
static const struct {
    const char *program, *before, *after;
} tools[TOOL_COUNT] = {
    {"/usr/bin/firewall-cmd", "sudo firewall-cmd --add-port=", "/tcp"},
    {"/usr/sbin/ufw", "sudo ufw allow ", "/tcp"},
    {"/usr/sbin/iptables", "sudo iptables -I INPUT -p tcp --dport ", " -j ACCEPT"},
    {"/usr/sbin/nft", "sudo nft insert rule inet filter input tcp dport ", " accept"},
};

static struct firewall_command command_of(enum tool tool, uint16_t port)
{
    struct firewall_command c;
    snprintf(c.text, sizeof(c.text), "%s%u%s", tools[tool].before, port, tools[tool].after);
    return c;
}

struct firewall_command firewall_command(uint16_t port)
{
    struct firewall_command c;
    for (enum tool i = 0; i < TOOL_COUNT; i++)
        if (access(tools[i].program, X_OK) == 0)
            return command_of(i, port);
    snprintf(c.text, sizeof(c.text), "allow TCP to port %u", port);
    return c;
}

/* ---- reading the rules ----------------------------------------------------------------------- */

/* Starts it with its output in a pipe, and what it says of errors thrown away. -1: it cannot. */
static int start_tool(char *const argv[], pid_t *pid)
{
    char *const env[] = {(char[]){"LC_ALL=C"}, NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attr;
    sigset_t none;
    int ends[2];
    if (access(argv[0], X_OK) != 0 || pipe2(ends, O_CLOEXEC) != 0)
        return -1;
    sigemptyset(&none);
    posix_spawnattr_init(&attr);
    posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK);
    posix_spawnattr_setsigmask(&attr, &none);
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    posix_spawn_file_actions_adddup2(&files, ends[1], STDOUT_FILENO);
    int rc = posix_spawn(pid, argv[0], &files, &attr, argv, env);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attr);
    close(ends[1]);
    if (rc == 0)
        return ends[0];
    close(ends[0]);
    return -1;
}

/* false: it is not installed, or may not read the rules. */
static bool read_rules(char *const argv[], struct buf *out)
{
    int status = -1;
    ssize_t n = 1;
    pid_t pid = 0;
    int fd = start_tool(argv, &pid);
    if (fd < 0)
        return false;
    struct pollfd output = {.fd = fd, .events = POLLIN};
    while (n > 0 && buf_status(out) == DI_OK) {
        char bytes[4096];
        n = poll(&output, 1, SILENT_MS) == 1 ? read(fd, bytes, sizeof(bytes)) : -1;
        if (n > 0)
            buf_append(out, bytes, (size_t)n);
    }
    if (n < 0)
        (void)kill(pid, SIGKILL);
    close(fd);
    return waitpid(pid, &status, 0) == pid && status == 0 && buf_status(out) == DI_OK;
}

static bool has(const struct buf *text, const char *word)
{
    return memmem(buf_bytes(text), text->len, word, strlen(word)) != NULL;
}

/* iptables has no table but this, and does not tell its name. */
static bool is_of_iptables(const struct rules_chain *by)
{
    return slice_equal(by->name, SLICE("INPUT")) &&
           (by->table.n == 0 ||
            (slice_equal(by->table, SLICE("filter")) && slice_equal(by->family, SLICE("ip")) &&
             access(tools[TOOL_IPTABLES].program, X_OK) == 0));
}

/* The tool that made the chain has to change it, or it would undo the change. */
static struct firewall_command command_for(const struct buf *rules, const struct rules_chain *by,
                                           uint16_t port)
{
    struct firewall_command c;
    if (slice_equal(by->table, SLICE("firewalld")))
        return command_of(TOOL_FIREWALLD, port);
    if (is_of_iptables(by))
        return command_of(has(rules, "ufw-") ? TOOL_UFW : TOOL_IPTABLES, port);
    snprintf(c.text, sizeof(c.text), "sudo nft insert rule %.*s %.*s %.*s tcp dport %u accept",
             (int)by->family.n, by->family.p, (int)by->table.n, by->table.p, (int)by->name.n,
             by->name.p, port);
    return c;
}

static enum firewall_state ask_tool(enum rules_form form, char *const argv[], uint16_t port,
                                    struct firewall_command *opens)
{
    enum firewall_state state = FIREWALL_UNKNOWN;
    struct rules_chain by;
    struct buf rules;
    buf_init(&rules, RULES_MAX);
    if (read_rules(argv, &rules)) {
        struct slice text = {buf_bytes(&rules), rules.len};
        state = rules_judge(form, text, port, &by);
    }
    if (state > FIREWALL_OPEN)
        *opens = command_for(&rules, &by, port);
    buf_fini(&rules);
    return state;
}

/* The older iptables has tables of its own in the kernel, which nft does not show. */
static bool has_old_tables(void)
{
    FILE *names = fopen("/proc/net/ip_tables_names", "re");
    bool has_any = names != NULL && fgetc(names) != EOF;
    if (names != NULL)
        (void)fclose(names);
    return has_any;
}

enum firewall_state firewall_look(uint16_t port, struct firewall_command *opens)
{
    char *const nft[] = {(char[]){"/usr/sbin/nft"}, (char[]){"list"}, (char[]){"ruleset"}, NULL};
    char *const old[] = {(char[]){"/usr/sbin/iptables-legacy"}, (char[]){"-S"}, NULL};
    char *const iptables[] = {(char[]){"/usr/sbin/iptables"}, (char[]){"-S"}, NULL};
    *opens = firewall_command(port);
    enum firewall_state state = ask_tool(RULES_NFT, nft, port, opens);
    if (state == FIREWALL_UNKNOWN)
        return ask_tool(RULES_IPTABLES, iptables, port, opens);
    if (state == FIREWALL_OPEN && has_old_tables())
        return ask_tool(RULES_IPTABLES, old, port, opens);
    return state;
}

const char *firewall_suspect(enum firewall_state state)
{
    static const char *const suspects[] = {
        [FIREWALL_UNKNOWN] = "a firewall or a NAT router is in the way",
        [FIREWALL_OPEN] = "a NAT router or the network's firewall is in the way",
        [FIREWALL_UNSURE] = "this machine's firewall may be in the way",
        [FIREWALL_CLOSED] = "this machine's firewall is in the way",
    };
    return suspects[state];
}
