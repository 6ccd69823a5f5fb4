/*
 * Describes this computer, and creates and removes an experiment's temporary directory. Any thread.
 */
#include "workspace.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

/* The description looks like "Linux 6.1.0 x86_64, 2 CPUs: Intel ...". */
void workspace_describe_computer(struct experiment_computer *out)
{
    struct utsname u = {0};
    FILE *f = fopen("/proc/cpuinfo", "re");
    char line[300], model[100] = "", description[400];

    while (f != NULL && model[0] == '\0' && fgets(line, sizeof(line), f) != NULL) {
        struct slice value;

        line[strcspn(line, "\n")] = '\0';
        if (slice_equal(slice_trim(slice_split(slice_of(line), ':', &value)), SLICE("model name")))
            text_sanitise(model, sizeof(model), slice_trim(value));
    }
    if (f != NULL)
        fclose(f);
    uname(&u);
    snprintf(description, sizeof(description), "%s %s %s, %ld CPUs%s%s", u.sysname, u.release,
             u.machine, sysconf(_SC_NPROCESSORS_ONLN), model[0] == '\0' ? "" : ": ", model);
    *out = (struct experiment_computer){0};
    text_sanitise(out->name, sizeof(out->name), slice_of(u.nodename));
    text_sanitise(out->machine, sizeof(out->machine), slice_of(description));
}

enum di_err workspace_make(char path[512], char why[DI_LONG_WHY_SIZE])
{
    const char *base = getenv("TMPDIR");
    int n =
        snprintf(path, 512, "%s/p2pdi-lab-XXXXXX", base != NULL && base[0] == '/' ? base : "/tmp");

    if (n < 512 && mkdtemp(path) != NULL)
        return DI_OK;

    enum di_err err = n < 512 ? di_err_from_errno(errno) : DI_INVALID;

    snprintf(why, DI_LONG_WHY_SIZE,
             "cannot create a temporary directory: %s; set TMPDIR to a writable directory",
             di_err_text(err));
    path[0] = '\0';
    return err;
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    remove(path);
    return 0;
}

void workspace_remove(const char *path)
{
    nftw(path, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
}
