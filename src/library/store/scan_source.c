/* Reads a directory as the source of an update. The caller's thread. */
#include "p2pdi/library/store/scan_source.h"

#include "listing.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

struct source_visitor {
    const char *dir;
    void (*visit)(void *arg, const struct source_entry *s);
    void *arg;
};

static void on_unreadable(void *arg, const char *path, const char *why)
{
    const struct source_visitor *s = arg;
    s->visit(s->arg, &(struct source_entry){.path = path, .why = why, .is_unreadable = true});
}

static void set_flag(void *arg, const char *path, const char *why)
{
    (void)path;
    (void)why;
    *(bool *)arg = true;
}

/* Reports a directory that is beyond a limit, unless it turns out to contain no texts. */
static void on_beyond_limit(void *arg, const char *path, const char *why)
{
    const struct source_visitor *s = arg;
    char dir[2 * PATH_MAX];
    bool may_have_texts = false;
    const struct listing_events events = {
        .unreadable = set_flag, .beyond_limit = set_flag, .arg = &may_have_texts};
    struct listing l;
    (void)snprintf(dir, sizeof dir, "%s/%s", s->dir, path);
    if (listing_read_path(dir, &events, &l) != DI_OK || l.file_count > 0 || may_have_texts)
        on_unreadable(arg, path, why);
    listing_free(&l);
}

/* If `link` is a symbolic link to a directory, reports the texts in that directory. */
static void report_linked_texts(const struct source_visitor *s, const char *link)
{
    static const char why[] =
        "symbolic links to directories are not followed; pass the target directory to --from";
    char path[2 * PATH_MAX];
    struct stat st;
    struct listing l;
    (void)snprintf(path, sizeof path, "%s/%s", s->dir, link);
    if (lstat(path, &st) != 0 || !S_ISLNK(st.st_mode))
        return;
    const enum di_err err = listing_read_path(path, &(struct listing_events){0}, &l);
    for (const struct listed_file *f = l.files; err == DI_OK && f < l.files + l.file_count; f++) {
        (void)snprintf(path, sizeof path, "%s/%s", link, f->name);
        if (f->parsed.format == LIBRARY_TXT)
            s->visit(s->arg, &(struct source_entry){f->parsed.rfc, path, why, .is_skipped = true});
    }
    listing_free(&l);
}

/* Reports compressed texts and linked directories; other callbacks report the remaining files. */
static void on_left_out(void *arg, const char *path, const char *why)
{
    const struct source_visitor *s = arg;
    char unpacked[PATH_MAX];
    struct doc_name name;
    if (!listing_is_archive(path)) {
        report_linked_texts(s, path);
        return;
    }
    (void)snprintf(unpacked, sizeof unpacked, "%.*s", (int)(strrchr(path, '.') - path), path);
    if (name_mentioned_rfc(path) != 0 && name_parse_document(unpacked, &name) &&
        name.format == LIBRARY_TXT)
        s->visit(s->arg, &(struct source_entry){name.rfc, path, why, .is_skipped = true});
}

/* Reports a rejected text, unless its name, like "2024_payslip.txt", may be unrelated to RFCs. */
static void on_rejected(void *arg, const struct listed_file *f, enum di_err err, const char *why)
{
    const struct source_visitor *s = arg;
    const bool is_unread = err == DI_IN_USE || err == DI_ACCESS;
    if (is_unread || f->parsed.rank != NAME_DOUBTFUL)
        s->visit(s->arg,
                 &(struct source_entry){f->parsed.rfc, f->name, why, .is_unreadable = is_unread});
    else if (name_mentioned_rfc(f->name) != 0)
        s->visit(s->arg, &(struct source_entry){f->parsed.rfc, f->name, why, .is_skipped = true,
                                                .is_unconfirmed = true});
}

enum di_err library_scan_source(const char *dir,
                                void (*visit)(void *arg, const struct source_entry *s), void *arg)
{
    struct source_visitor s = {dir, visit, arg};
    const struct listing_events events = {.left_out = on_left_out,
                                          .unreadable = on_unreadable,
                                          .beyond_limit = on_beyond_limit,
                                          .rejected = on_rejected,
                                          .reports_only_rfcs = true,
                                          .arg = &s};
    struct listing l;
    const enum di_err err = listing_read_path(dir, &events, &l);
    for (size_t i = 0; err == DI_OK && i < l.file_count; i++)
        if (l.files[i].parsed.format == LIBRARY_TXT)
            visit(arg,
                  &(struct source_entry){.rfc = l.files[i].parsed.rfc, .path = l.files[i].name});
    listing_free(&l);
    return err;
}
