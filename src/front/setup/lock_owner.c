/*
 * Identifies the process that has locked a directory, and suggests how to inspect or stop it. Main
 * thread.
 */
#include "p2pdi/front/setup/lock_owner.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/text_file.h"
#include "p2pdi/common/net/local.h"
#include "p2pdi/common/state/dir_lock.h"

#include <errno.h>
#include <glob.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define STAT_BYTES_MAX 4096
#define TERMINAL_SIZE 32

/* The fields of /proc/PID/stat that follow the program name (proc(5)). */
enum {
    STAT_STATE,
    STAT_PARENT,
    STAT_GROUP,
    STAT_SESSION,
    STAT_TERMINAL,
    STAT_FOREGROUND,
    STAT_FIELDS
};

struct process_info {
    char terminal[TERMINAL_SIZE]; /* such as "pts/3", or "" if there is none */
    bool is_suspended;
    bool is_background_job; /* a shell job that `fg` can resume */
};

static void find_terminal_name(dev_t device, char out[TERMINAL_SIZE])
{
    static const char *const patterns[] = {"/dev/pts/*", "/dev/tty?*", "/dev/console"};

    for (size_t i = 0; i < ARRAY_COUNT(patterns); i++) {
        glob_t found = {0};
        struct stat st;

        (void)glob(patterns[i], 0, NULL, &found);
        for (size_t k = 0; k < found.gl_pathc; k++)
            if (lstat(found.gl_pathv[k], &st) == 0 && S_ISCHR(st.st_mode) && st.st_rdev == device)
                (void)snprintf(out, TERMINAL_SIZE, "%s", found.gl_pathv[k] + strlen("/dev/"));
        globfree(&found);
    }
}

/* Does /proc belong to this process's PID namespace? A sandbox may show the /proc of its host. */
static bool is_proc_in_own_namespace(void)
{
    char self[16] = "";
    uint32_t id = 0;

    return readlink("/proc/self", self, sizeof self - 1) > 0 &&
           text_parse_u32(slice_of(self), INT32_MAX, &id) && (pid_t)id == getpid();
}

static void parse_stat(struct slice rest, struct process_info *out)
{
    struct slice field[STAT_FIELDS];
    uint32_t device = 0;

    for (size_t i = 0; i < STAT_FIELDS; i++) {
        field[i] = slice_split(rest, ' ', &rest);
        if (rest.p == NULL)
            return;
    }
    if (text_parse_u32(field[STAT_TERMINAL], UINT32_MAX, &device) && device != 0)
        find_terminal_name((dev_t)device, out->terminal);
    out->is_suspended = slice_equal(field[STAT_STATE], SLICE("T"));
    out->is_background_job =
        out->terminal[0] != '\0' && !slice_equal(field[STAT_GROUP], field[STAT_FOREGROUND]);
}

static struct process_info read_process_info(pid_t id)
{
    struct process_info info = {0};
    char path[32], *text = NULL;

    (void)snprintf(path, sizeof path, "/proc/%d/stat", (int)id);
    if (id == 0 || !is_proc_in_own_namespace() ||
        text_file_read_bytes(path, STAT_BYTES_MAX, &text, NULL) != DI_OK)
        return info;
    const char *name_end = strrchr(text, ')');

    if (name_end != NULL)
        parse_stat(slice_trim(slice_of(name_end + 1)), &info);
    free(text);
    return info;
}

/*
 * Can `p2pdi top` attach to the process that has locked `dir`? It cannot attach to a peer that has
 * a terminal.
 */
static bool can_top_attach(const char *dir)
{
    int fd = -1;

    if (net_local_connect(dir, NET_LOCAL_TOP, &fd) != DI_OK)
        return false;
    close(fd);
    return true;
}

static void append_advice(struct lock_owner *owner, const char *fmt, ...) DI_PRINTF(2, 3);
static void append_advice(struct lock_owner *owner, const char *fmt, ...)
{
    const size_t len = strlen(owner->advice);
    va_list values;

    va_start(values, fmt);
    (void)vsnprintf(owner->advice + len, sizeof owner->advice - len, fmt, values);
    va_end(values);
}

struct lock_owner lock_owner_describe(const char *dir)
{
    const pid_t id = state_lock_owner_pid(dir);
    const struct process_info info = read_process_info(id);
    struct lock_owner owner = {0};

    if (info.is_background_job)
        append_advice(&owner, "fg in terminal %s; or ", info.terminal);
    if (!info.is_suspended && can_top_attach(dir))
        append_advice(&owner, "p2pdi top to monitor the other process; or ");
    if (id == 0)
        return owner;
    const char *sudo = kill(id, 0) != 0 && errno == EPERM ? "sudo " : "";

    append_advice(&owner, "%skill %d", sudo, (int)id);
    if (info.is_suspended) /* a stopped process handles SIGTERM only after SIGCONT */
        append_advice(&owner, " && %skill -CONT %d", sudo, (int)id);
    append_advice(&owner, " to stop the process; or ");
    (void)snprintf(owner.description, sizeof owner.description, " (process %d%s%s%s)", (int)id,
                   info.terminal[0] != '\0' ? " on " : "", info.terminal,
                   info.is_suspended ? ", suspended" : "");
    return owner;
}
