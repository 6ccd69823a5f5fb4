/* Reads a directory as the source of an update. The caller's thread. */
#include "p2pdi/library/store/sift.h"

#include "listing.h"

struct visitor {
    void (*visit)(void *arg, const struct sifted *s);
    void *arg;
};

static void on_unreadable(void *arg, const char *path, const char *why)
{
    const struct visitor *s = arg;
    s->visit(s->arg, &(struct sifted){.path = path, .why = why, .is_unread = true});
}

/* Reports a rejected text, unless its name is like "2024_payslip.txt" and may be no RFC at all. */
static void on_rejected(void *arg, const struct listed_file *f, enum di_err err, const char *why)
{
    const struct visitor *s = arg;
    const bool is_unread = err == DI_IN_USE || err == DI_ACCESS;
    if (is_unread || f->parsed.rank != NAME_DOUBTFUL)
        s->visit(s->arg, &(struct sifted){f->parsed.rfc, f->name, why, is_unread});
}

enum di_err library_sift(const char *dir, void (*visit)(void *arg, const struct sifted *s),
                         void *arg)
{
    struct visitor s = {visit, arg};
    const struct listing_events events = {
        .unreadable = on_unreadable, .rejected = on_rejected, .arg = &s};
    struct listing l;
    const enum di_err err = listing_review(dir, &events, &l);
    for (size_t i = 0; err == DI_OK && i < l.count; i++)
        if (l.file[i].parsed.format == LIBRARY_TXT)
            visit(arg, &(struct sifted){.rfc = l.file[i].parsed.rfc, .path = l.file[i].name});
    listing_free(&l);
    return err;
}
