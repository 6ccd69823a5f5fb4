/*
 * Finds the RFC numbers that have no text according to rfc-index.txt. Run by the thread that opened
 * the cards.
 */
#include "cards_impl.h"

#include "p2pdi/library/companion/companions.h"
#include "p2pdi/library/fs/hidden_dir.h"
#include "p2pdi/rfc/metadata/rfc_index_txt.h"

#include <stdlib.h>

static void add_absent(void *arg, uint32_t rfc, enum rfc_absence why)
{
    struct cards *c = arg;
    (void)number_set_add(why == RFC_NOT_ISSUED ? &c->rfcs_not_issued : &c->rfcs_without_text, rfc);
}

/*
 * Reads the RFC numbers that have no text from the rfc-index.txt that the cards were built from.
 * They are rarely needed, so cards.db does not store them.
 */
static void read_absent(struct cards *c)
{
    static const char *const paths[] = {"rfc-index.txt", HIDDEN_DIR "/rfc-index.txt"};
    const struct cards_edition e = cards_edition(c, CARDS_INDEX);
    for (size_t i = 0; i < 2 && e.is_read && !c->has_read_absent; i++) {
        struct file_id id = {0};
        struct sha256 digest;
        char *bytes = NULL;
        const enum di_err err = companion_read(c->dir_fd, paths[i], COMPANION_INDEX, &bytes, &id);
        if (companion_error_is_transient(COMPANION_INDEX, err, &id))
            return; /* the next call of cards_absence tries again */
        if (err != DI_OK)
            continue;
        sha256_of(bytes, (size_t)id.size_bytes, &digest);
        c->has_read_absent = sha256_equal(&digest, &e.sha256);
        if (c->has_read_absent)
            rfc_index_txt_each_absent((struct slice){bytes, (size_t)id.size_bytes}, add_absent, c);
        free(bytes);
    }
    c->has_read_absent = true;
}

static bool check_title(void *has_title, const struct card_brief *brief)
{
    *(bool *)has_title = brief->title[0] != '\0';
    return false;
}

enum rfc_absence cards_absence(struct cards *c, uint32_t rfc)
{
    /* Old mirrors have an untitled placeholder file for each number that was never issued. */
    const bool has_text = cards_has_text(c, rfc);
    bool has_title = false;
    if (has_text)
        cards_each(c, rfc, rfc, check_title, &has_title);
    if (has_title)
        return RFC_NOT_ABSENT;
    if (!c->has_read_absent)
        read_absent(c);
    if (number_set_has(&c->rfcs_not_issued, rfc))
        return RFC_NOT_ISSUED;
    return !has_text && number_set_has(&c->rfcs_without_text, rfc) ? RFC_WITHOUT_TEXT
                                                                   : RFC_NOT_ABSENT;
}
