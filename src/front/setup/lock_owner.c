/* Names the program that has locked a directory, and advises how to reach it. Main thread. */
#include "p2pdi/front/setup/lock_owner.h"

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

/* The fields of /proc/ID/stat behind the program's name (proc(5)). */
enum {
    STAT_STATE,
    STAT_PARENT,
    STAT_GROUP,
    STAT_SESSION,
    STAT_TERMINAL,
    STAT_FOREGROUND,
    STAT_FIELDS
};

struct process_facts {
    char terminal[TERMINAL_SIZE]; /* such as "pts/3"; "": the process has no terminal */
    bool is_suspended;
    bool is_background_job; /* a shell's background job, which `fg` brings back */
};

static void name_terminal(dev_t device, char out[TERMINAL_SIZE])
{
    static const char *const patterns[] = {"/dev/pts/*", "/dev/tty?*", "/dev/console"};

    for (size_t i = 0; i < sizeof patterns / sizeof patterns[0]; i++) {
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
static bool has_own_proc(void)
{
    char self[16] = "";
    uint32_t id = 0;

    return readlink("/proc/self", self, sizeof self - 1) > 0 &&
           text_parse_u32(slice_of(self), INT32_MAX, &id) && (pid_t)id == getpid();
}

static void parse_stat(struct slice rest, struct process_facts *out)
{
    struct slice field[STAT_FIELDS];
    uint32_t device = 0;

    for (size_t i = 0; i < STAT_FIELDS; i++) {
        field[i] = slice_split(rest, ' ', &rest);
        if (rest.p == NULL)
            return;
    }
    if (text_parse_u32(field[STAT_TERMINAL], UINT32_MAX, &device) && device != 0)
        name_terminal((dev_t)device, out->terminal);
    out->is_suspended = slice_equal(field[STAT_STATE], SLICE("T"));
    out->is_background_job =
        out->terminal[0] != '\0' && !slice_equal(field[STAT_GROUP], field[STAT_FOREGROUND]);
}

static struct process_facts look_at(pid_t id)
{
    struct process_facts facts = {0};
    char path[32], *text = NULL;

    (void)snprintf(path, sizeof path, "/proc/%d/stat", (int)id);
    if (id == 0 || !has_own_proc() || text_file_read(path, STAT_BYTES_MAX, &text) != DI_OK)
        return facts;
    const char *name_end = strrchr(text, ')');

    if (name_end != NULL)
        parse_stat(slice_trim(slice_of(name_end + 1)), &facts);
    free(text);
    return facts;
}

/*
 * Can `p2pdi top` attach to the program that has locked dir? It cannot if that is a peer with a
 * terminal.
 */
static bool has_viewers(const char *dir)
{
    int fd = -1;

    if (net_local_connect(dir, NET_LOCAL_TOP, &fd) != DI_OK)
        return false;
    close(fd);
    return true;
}

static void advise(struct lock_owner *other, const char *fmt, ...) DI_PRINTF(2, 3);
static void advise(struct lock_owner *other, const char *fmt, ...)
{
    const size_t len = strlen(other->advice);
    va_list values;

    va_start(values, fmt);
    (void)vsnprintf(other->advice + len, sizeof other->advice - len, fmt, values);
    va_end(values);
}

struct lock_owner lock_owner_describe(const char *dir)
{
    const pid_t id = state_occupant_id(dir);
    const struct process_facts facts = look_at(id);
    struct lock_owner other = {0};

    if (facts.is_background_job)
        advise(&other, "fg in terminal %s; or ", facts.terminal);
    if (!facts.is_suspended && has_viewers(dir))
        advise(&other, "p2pdi top to monitor the other process; or ");
    if (id == 0)
        return other;
    const char *sudo = kill(id, 0) != 0 && errno == EPERM ? "sudo " : "";

    advise(&other, "%skill %d", sudo, (int)id);
    if (facts.is_suspended) /* a stopped process handles SIGTERM only after SIGCONT */
        advise(&other, " && %skill -CONT %d", sudo, (int)id);
    advise(&other, " to stop the process; or ");
    (void)snprintf(other.name, sizeof other.name, " (process %d%s%s%s)", (int)id,
                   facts.terminal[0] != '\0' ? " on " : "", facts.terminal,
                   facts.is_suspended ? ", suspended" : "");
    return other;
}
