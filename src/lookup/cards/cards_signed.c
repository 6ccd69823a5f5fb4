/* Says what the signed list makes of the cards and texts. Run by the thread that opened the cards. */
#include "cards_impl.h"

void cards_signed_init(struct cards *c)
{
    c->is_trusting = trust_is_on();
}

int64_t cards_signed_stamp(enum companion file)
{
    struct sums *sums = trust_is_on() ? trust_list() : NULL;
    const struct sha256 *digest = sums != NULL ? sums_find(sums, SUMS_COMPANION(file)) : NULL;
    const int64_t stamp = digest != NULL ? cards_stamp_bytes(digest, sizeof *digest) : 0;
    sums_unref(sums);
    return stamp;
}

bool cards_is_refused(enum companion file, const struct cards_edition *e)
{
    return e->is_read && trust_judge(SUMS_COMPANION(file), &e->sha256) == TRUST_DIFFERS;
}

bool cards_are_signed(struct cards *c, enum cards_part part)
{
    if (!trust_is_on())
        return false;
    const struct cards_edition e = cards_edition(c, part);
    const enum companion file = part == CARDS_INDEX ? COMPANION_INDEX : COMPANION_ERRATA;
    return e.is_read && trust_judge(SUMS_COMPANION(file), &e.sha256) == TRUST_RIGHT;
}

enum trust_verdict cards_judge_bytes(uint32_t rfc, const struct buf *text)
{
    struct sha256 digest;
    if (!trust_is_on())
        return TRUST_RIGHT;
    sha256_of(buf_bytes(text), text->len, &digest);
    return trust_judge(rfc, &digest);
}

enum trust_verdict cards_judge_text(struct cards *c, uint32_t rfc)
{
    struct buf text;
    enum trust_verdict verdict = trust_judge(rfc, NULL);
    if (!trust_is_on() || verdict != TRUST_RIGHT)
        return verdict;
    buf_init(&text, SIZE_MAX / 2);
    verdict =
        cards_read_text(c, rfc, &text) == DI_OK ? cards_judge_bytes(rfc, &text) : TRUST_UNLISTED;
    buf_fini(&text);
    return verdict;
}

bool cards_is_unchecked(struct cards *c, uint32_t rfc)
{
    enum { NO_CARD, FROM_TEXT, FROM_INDEX };
    if (!trust_is_on())
        return false;
    switch (db_run(&c->db, "SELECT 1 + is_listed FROM card WHERE rfc = ?", "u", rfc)) {
    case NO_CARD:
        return false;
    case FROM_TEXT:
        return cards_judge_text(c, rfc) != TRUST_RIGHT;
    default:
        return !cards_are_signed(c, CARDS_INDEX);
    }
}

bool cards_is_listed(uint32_t rfc)
{
    return trust_judge(rfc, NULL) == TRUST_RIGHT;
}

int64_t cards_list_stamp(void)
{
    return (int64_t)trust_serial();
}
