/* Reads a whole library for `sign` and `verify`. The caller's thread. */
#include "p2pdi/library/store/survey.h"

#include "p2pdi/library/companion/trust.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/rfc/metadata/content_check.h"

#include <string.h>
#include <unistd.h>

struct survey_walk {
    int dir_fd;
    const struct survey_scope *scope;
    survey_fn *visit;
    void *arg;
    bool should_continue;
};

/* Hashes and checks the file, starting at the offset `start`. */
static enum di_err read_file(int dir_fd, size_t start, struct survey_entry *s)
{
    char bytes[1 << 16];
    struct sha256_stream hash;
    struct content_check text = {.rfc = s->file_number};
    struct file_id id;
    const char *from_windows = NULL;
    int fd = -1;
    enum di_err err = file_open_follow_links(dir_fd, s->path, &fd, &id);
    if (err != DI_OK)
        return err;
    sha256_start(&hash);
    for (size_t at = start, got = sizeof bytes; err == DI_OK && got == sizeof bytes; at += got) {
        got = 0;
        err = file_read(fd, at, bytes, sizeof bytes, &got);
        sha256_add(&hash, bytes, got);
        content_check_feed(&text, (struct slice){bytes, got});
        if (got > 0)
            s->seems_truncated = library_seems_truncated(at + got, bytes[got - 1]);
        if (at == 0)
            from_windows = content_check_conversion((struct slice){bytes, got}, false);
    }
    (void)close(fd);
    if (err != DI_OK)
        return err;
    sha256_finish(&hash, &s->sha256);
    if (s->file_number < SUMS_COMPANION(0) &&
        (s->problem = content_check_reject_reason(&text)) == NULL)
        s->problem = from_windows;
    return DI_OK;
}

/* Does the file match the signed list without its first three bytes, Notepad's byte order mark? */
static bool has_added_bom(int dir_fd, struct survey_entry s)
{
    return trust_check(s.file_number, &s.sha256) == TRUST_DIFFERS &&
           read_file(dir_fd, 3, &s) == DI_OK && trust_check(s.file_number, &s.sha256) == TRUST_OK;
}

static void visit_file(struct survey_walk *v, struct survey_entry *s)
{
    if (!v->should_continue)
        return;
    s->err = read_file(v->dir_fd, 0, s);
    if (s->err == DI_OK && s->problem == NULL && has_added_bom(v->dir_fd, *s))
        s->problem = "it was saved with a byte order mark";
    v->should_continue = v->visit(v->arg, s);
}

static void on_text(void *arg, uint32_t rfc, const char *name)
{
    struct survey_walk *v = arg;
    if (v->scope->wants_text == NULL || v->scope->wants_text(v->arg, rfc))
        visit_file(v, &(struct survey_entry){.file_number = rfc, .path = name});
}

static void on_unreadable(void *arg, const char *path, const char *why)
{
    struct survey_walk *v = arg;
    if (v->should_continue)
        v->should_continue =
            v->visit(v->arg, &(struct survey_entry){.path = path, .err = DI_IO, .problem = why});
}

enum di_err library_survey(const char *dir, int dir_fd, survey_fn *visit, void *arg)
{
    return library_survey_scope(dir, dir_fd, &(struct survey_scope){0}, visit, arg);
}

enum di_err library_survey_scope(const char *dir, int dir_fd, const struct survey_scope *scope,
                                 survey_fn *visit, void *arg)
{
    struct survey_walk v = {
        .dir_fd = dir_fd, .scope = scope, .visit = visit, .arg = arg, .should_continue = true};
    struct companion_file files[COMPANION_COUNT];
    enum di_err err = library_walk_texts(dir, on_text, on_unreadable, &v);
    if (err == DI_OK)
        err = companions_scan_once(dir_fd, scope->state_dir, files);
    if (err != DI_OK)
        return err;
    for (enum companion c = 0; c < COMPANION_COUNT; c++) {
        const struct companion_file f = files[c];
        if (f.edition.entry_count > 0 || f.unusable_reason != NULL)
            visit_file(&v, &(struct survey_entry){.file_number = SUMS_COMPANION(c),
                                                  .path = f.path,
                                                  .problem = f.unusable_reason,
                                                  .edition = f.edition});
    }
    return v.should_continue ? DI_OK : DI_CANCELLED;
}
