/* Reads a directory as the source of an update. The caller's thread. */
#include "p2pdi/library/store/scan_source.h"

#include "listing.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

struct visitor {
    const char *dir;
    void (*visit)(void *arg, const struct sifted *s);
    void *arg;
};

static void on_unreadable(void *arg, const char *path, const char *why)
{
    const struct visitor *s = arg;
    s->visit(s->arg, &(struct sifted){.path = path, .why = why, .is_unread = true});
}

static void note_unread(void *arg, const char *path, const char *why)
{
    (void)path;
    (void)why;
    *(bool *)arg = true;
}

/* Reports a directory beyond a limit, unless a look into it shows that it has no texts. */
static void on_beyond_limit(void *arg, const char *path, const char *why)
{
    const struct visitor *s = arg;
    char dir[2 * PATH_MAX];
    bool may_have_texts = false;
    const struct listing_events events = {
        .unreadable = note_unread, .beyond_limit = note_unread, .arg = &may_have_texts};
    struct listing l;
    (void)snprintf(dir, sizeof dir, "%s/%s", s->dir, path);
    if (listing_review(dir, &events, &l) != DI_OK || l.count > 0 || may_have_texts)
        on_unreadable(arg, path, why);
    listing_free(&l);
}

/* Reports the texts in the directory that `link` leads to, if it is a link to one. */
static void leave_out_linked(const struct visitor *s, const char *link)
{
    static const char why[] =
        "symbolic links to directories are not followed; pass the target directory to --from";
    char path[2 * PATH_MAX];
    struct stat st;
    struct listing l;
    (void)snprintf(path, sizeof path, "%s/%s", s->dir, link);
    if (lstat(path, &st) != 0 || !S_ISLNK(st.st_mode))
        return;
    const enum di_err err = listing_review(path, &(struct listing_events){0}, &l);
    for (const struct listed_file *f = l.file; err == DI_OK && f < l.file + l.count; f++) {
        (void)snprintf(path, sizeof path, "%s/%s", link, f->name);
        if (f->parsed.format == LIBRARY_TXT)
            s->visit(s->arg, &(struct sifted){f->parsed.rfc, path, why, .is_left_out = true});
    }
    listing_free(&l);
}

/* Reports packed texts and linked directories. The other callbacks get the other causes. */
static void on_left_out(void *arg, const char *path, const char *why)
{
    const struct visitor *s = arg;
    char unpacked[PATH_MAX];
    struct doc_name name;
    if (!listing_is_packed(path)) {
        leave_out_linked(s, path);
        return;
    }
    (void)snprintf(unpacked, sizeof unpacked, "%.*s", (int)(strrchr(path, '.') - path), path);
    if (name_mentioned(path) != 0 && name_parse_document(unpacked, &name) &&
        name.format == LIBRARY_TXT)
        s->visit(s->arg, &(struct sifted){name.rfc, path, why, .is_left_out = true});
}

/* Reports a rejected text, unless its name is like "2024_payslip.txt" and may be no RFC at all. */
static void on_rejected(void *arg, const struct listed_file *f, enum di_err err, const char *why)
{
    const struct visitor *s = arg;
    const bool is_unread = err == DI_IN_USE || err == DI_ACCESS;
    if (is_unread || f->parsed.rank != NAME_DOUBTFUL)
        s->visit(s->arg, &(struct sifted){f->parsed.rfc, f->name, why, .is_unread = is_unread});
    else if (name_mentioned(f->name) != 0)
        s->visit(s->arg, &(struct sifted){f->parsed.rfc, f->name, why, .is_left_out = true,
                                          .is_unconfirmed = true});
}

enum di_err library_scan_source(const char *dir, void (*visit)(void *arg, const struct sifted *s),
                                void *arg)
{
    struct visitor s = {dir, visit, arg};
    const struct listing_events events = {.left_out = on_left_out,
                                          .unreadable = on_unreadable,
                                          .beyond_limit = on_beyond_limit,
                                          .rejected = on_rejected,
                                          .only_rfcs = true,
                                          .arg = &s};
    struct listing l;
    const enum di_err err = listing_review(dir, &events, &l);
    for (size_t i = 0; err == DI_OK && i < l.count; i++)
        if (l.file[i].parsed.format == LIBRARY_TXT)
            visit(arg, &(struct sifted){.rfc = l.file[i].parsed.rfc, .path = l.file[i].name});
    listing_free(&l);
    return err;
}
