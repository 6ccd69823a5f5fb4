/* Chooses among differing editions of a document: by their flaws, then by their holders. Pure. */
#include "p2pdi/rfc/metadata/verdict.h"

#include "p2pdi/rfc/metadata/no_text.h"

#include <string.h>

const char *flaw_word(enum flaw flaw)
{
#define X(name, word, text) word,
    return (const char *const[]){FLAW_MAP(X)}[flaw];
#undef X
}

const char *flaw_text(enum flaw flaw)
{
#define X(name, word, text) text,
    return (const char *const[]){FLAW_MAP(X)}[flaw];
#undef X
}

/* ---- evidence -------------------------------------------------------------------------------- */

static bool ends_properly(struct slice text)
{
    return text.n > 0 && (text.p[text.n - 1] == '\n' || text.p[text.n - 1] == '\f');
}

/* Is candidate c a prefix of `text` that breaks off within a line? */
static bool is_cut_from(const struct candidate *c, struct slice text)
{
    struct sha256 digest;
    if (c->size_bytes >= text.n || ends_properly((struct slice){text.p, (size_t)c->size_bytes}))
        return false;
    sha256_of(text.p, (size_t)c->size_bytes, &digest);
    return sha256_equal(&digest, &c->sha256);
}

/* Does candidate c equal `text` with each line end replaced by `end`? */
static bool is_with_line_ends(const struct candidate *c, struct slice text, struct slice end)
{
    struct sha256_stream stream;
    struct sha256 digest;
    sha256_start(&stream);
    for (const char *lf; text.n > 0 && (lf = memchr(text.p, '\n', text.n)) != NULL;) {
        size_t len = (size_t)(lf - text.p);
        sha256_add(&stream, text.p, len > 0 && lf[-1] == '\r' ? len - 1 : len);
        sha256_add(&stream, end.p, end.n);
        text = (struct slice){lf + 1, text.n - len - 1};
    }
    sha256_add(&stream, text.p, text.n);
    sha256_finish(&stream, &digest);
    return sha256_equal(&digest, &c->sha256);
}

void verdict_read(struct candidate *all, size_t count, size_t which, struct slice text)
{
    struct evidence *own = &all[which].evidence;

    own->text = ends_properly(text) ? TEXT_ENDS_PROPERLY : TEXT_ENDS_WITHIN_LINE;
    if (no_text_of(text) != NULL) {
        own->flaw = FLAW_NO_TEXT;
        return;
    }
    for (struct candidate *c = all; c < all + count; c++) {
        if (ends_properly(text) && is_cut_from(c, text))
            c->evidence.flaw = FLAW_CUT;
        else if (c->size_bytes > text.n && is_with_line_ends(c, text, SLICE("\r\n")))
            c->evidence.flaw = FLAW_CRLF;
        else if (c->size_bytes < text.n && is_with_line_ends(c, text, SLICE("\n")))
            own->flaw = FLAW_CRLF;
    }
}

/* ---- the verdict ----------------------------------------------------------------------------- */

static bool is_sound(const struct candidate *c)
{
    return c->evidence.flaw == FLAW_NONE;
}

/* Can the text of c show that `cut` is cut off? */
static bool may_be_whole(const struct candidate *c, const struct candidate *cut)
{
    return cut->evidence.text == TEXT_ENDS_WITHIN_LINE && c->evidence.text == TEXT_UNREAD &&
           c->size_bytes > cut->size_bytes && c->size_bytes <= VERDICT_TEXT_MAX;
}

size_t verdict_choose(const struct candidate *all, size_t count)
{
    size_t best = 0;

    for (size_t i = 1; i < count; i++)
        if (is_sound(&all[i]) && all[i].holders > (is_sound(&all[best]) ? all[best].holders : 0))
            best = i;
    for (size_t i = 1; i < count; i++)
        if (is_sound(&all[i]) && all[i].holders > 0 && may_be_whole(&all[i], &all[best]))
            return i;
    return best;
}

bool verdict_is_by_vote(const struct candidate *all, size_t count, size_t chosen)
{
    for (size_t i = 0; i < count; i++)
        if (i != chosen && is_sound(&all[i]))
            return true;
    return false;
}

/* ---- lists of candidates --------------------------------------------------------------------- */

bool candidate_has_text(const struct candidate *c, struct slice text)
{
    struct sha256 digest;

    sha256_of(text.p, text.n, &digest);
    return text.n == c->size_bytes && sha256_equal(&digest, &c->sha256);
}

void candidate_add_holder(struct candidate *c, const struct addr *holder)
{
    if (c->holders < CANDIDATE_NAMED_MAX)
        c->named[c->holders] = *holder;
    c->holders++;
}

size_t candidates_add(struct candidate *all, size_t count, const struct candidate *c)
{
    size_t least = 1;

    if (count < VERDICT_CANDIDATES_MAX) {
        all[count] = *c;
        return count + 1;
    }
    for (size_t i = 2; i < count; i++)
        if (all[i].holders < all[least].holders)
            least = i;
    if (c->holders > all[least].holders)
        all[least] = *c;
    return count;
}
