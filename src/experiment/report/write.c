/* Writes the reports into a directory. The only file of report that touches the disk. */
#include "p2pdi/experiment/report/report.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define REPORT_BYTES_MAX (256u << 20)

/* The files that every report has. */
static const struct {
    const char *name;
    void (*write)(struct buf *out, const struct experiment *e);
} files[] = {
    {"report.txt", report_text_file},  {"report.html", report_html},
    {"runs.csv", report_csv_runs},     {"files.csv", report_csv_files},
    {"matrix.csv", report_csv_matrix}, {"report.json", report_json},
    {"totals.svg", report_svg_totals},
};
#define FILE_COUNT (sizeof(files) / sizeof(files[0]))

static const char *const plot_files[EXPERIMENT_TASKS] = {
#define X(name, option, file, title) [EXPERIMENT_##name] = file ".svg",
    EXPERIMENT_TASK_MAP(X)
#undef X
};

/* A report on its way to the disk. After an error nothing more is written. */
struct writer {
    const char *dir;
    struct buf b; /* the content of the next file */
    enum di_err err;
    char *why;
};

/*
 * Writes w->b to the file of that name, and empties w->b. If w->b is empty, removes the file: an
 * earlier experiment may have left plots of other tasks, which would look like new results.
 */
static void put_file(struct writer *w, const char *name)
{
    char path[4096];
    FILE *f = NULL;

    if (w->err != DI_OK)
        return;
    snprintf(path, sizeof(path), "%s/%s", w->dir, name);
    w->err = buf_status(&w->b);
    if (w->err == DI_OK && w->b.len == 0) {
        if (unlink(path) != 0 && errno != ENOENT)
            w->err = di_err_from_errno(errno);
    } else if (w->err == DI_OK) {
        f = fopen(path, "we");
        if (f == NULL || fwrite(buf_bytes(&w->b), 1, w->b.len, f) != w->b.len)
            w->err = di_err_from_errno(errno);
        if (f != NULL && fclose(f) != 0 && w->err == DI_OK)
            w->err = di_err_from_errno(errno);
    }
    if (w->err != DI_OK)
        snprintf(w->why, DI_LONG_WHY_SIZE, "cannot %s %.400s: %s",
                 w->b.len == 0 ? "remove the old file" : "write", path, di_err_text(w->err));
    buf_clear(&w->b);
}

enum di_err report_prepare(const char *dir, bool *made, char why[DI_LONG_WHY_SIZE])
{
    struct stat st;

    why[0] = '\0';
    *made = mkdir(dir, 0777) == 0;
    if (*made)
        return DI_OK;
    bool exists = errno == EEXIST;
    if (exists && stat(dir, &st) == 0 && !S_ISDIR(st.st_mode)) {
        snprintf(why, DI_LONG_WHY_SIZE, "%.400s is not a directory", dir);
        return DI_NOT_FOUND;
    }
    if (exists && access(dir, W_OK | X_OK) == 0)
        return DI_OK;
    enum di_err err = di_err_from_errno(errno);
    snprintf(why, DI_LONG_WHY_SIZE, "cannot %s the directory %.400s: %s",
             exists ? "write to" : "create", dir, di_err_text(err));
    return err;
}

/* Makes the first of dir/earlier-1, dir/earlier-2 and so on that does not exist. Sets errno. */
static bool make_subdirectory(const char *dir, char out[PATH_MAX])
{
    for (unsigned number = 1;; number++) {
        snprintf(out, PATH_MAX, "%s/earlier-%u", dir, number);
        if (mkdir(out, 0777) == 0)
            return true;
        if (errno != EEXIST)
            return false;
    }
}

enum di_err report_keep_earlier(const char *dir, char kept[PATH_MAX], char why[DI_LONG_WHY_SIZE])
{
    kept[0] = '\0';
    for (size_t i = 0; i < FILE_COUNT + EXPERIMENT_TASKS; i++) {
        const char *name = i < FILE_COUNT ? files[i].name : plot_files[i - FILE_COUNT];
        char from[PATH_MAX], to[PATH_MAX + NAME_MAX];
        struct stat st;

        snprintf(from, sizeof(from), "%s/%s", dir, name);
        if (lstat(from, &st) != 0 || !S_ISREG(st.st_mode))
            continue;
        if (kept[0] != '\0' || make_subdirectory(dir, kept)) {
            snprintf(to, sizeof(to), "%s/%s", kept, name);
            if (rename(from, to) == 0)
                continue;
        }
        const enum di_err err = di_err_from_errno(errno);

        snprintf(why, DI_LONG_WHY_SIZE, "cannot move the old file %.400s: %s", from,
                 di_err_text(err));
        return err;
    }
    return DI_OK;
}

enum di_err report_write(const struct experiment *e, const char *dir, char why[DI_LONG_WHY_SIZE])
{
    struct writer w = {.dir = dir, .why = why};
    bool made;

    w.err = report_prepare(dir, &made, why);
    if (w.err != DI_OK)
        return w.err;
    buf_init(&w.b, REPORT_BYTES_MAX);
    for (size_t i = 0; i < FILE_COUNT; i++) {
        files[i].write(&w.b, e);
        put_file(&w, files[i].name);
    }
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if (e->runs[t] != NULL)
            report_svg_run(&w.b, e, t);
        put_file(&w, plot_files[t]);
    }
    buf_fini(&w.b);
    return w.err;
}
