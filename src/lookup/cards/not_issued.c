/* Tells the numbers that have no card because they were never issued. Run by the cards' thread. */
#include "cards_impl.h"

#include "p2pdi/library/companion/companions.h"
#include "p2pdi/library/folder/hidden.h"
#include "p2pdi/rfc/rfc_index_txt.h"

#include <stdlib.h>

/* Few ask, so this reads the file again: the one of the two that the cards were read from. */
bool cards_is_not_issued(struct cards *c, uint32_t rfc)
{
    static const char *const paths[] = {"rfc-index.txt", HIDDEN_FOLDER "/rfc-index.txt"};
    const struct cards_edition e = cards_edition(c, CARDS_INDEX);
    bool is_not_issued = false;
    for (size_t i = 0; i < 2 && e.is_read && !is_not_issued; i++) {
        struct file_id id;
        struct sha256 digest;
        char *bytes = NULL;
        if (companion_read(c->dir_fd, paths[i], COMPANION_INDEX, &bytes, &id) == DI_OK &&
            rfc_index_txt_is_not_issued((struct slice){bytes, (size_t)id.size_bytes}, rfc)) {
            sha256_of(bytes, (size_t)id.size_bytes, &digest);
            is_not_issued = sha256_equal(&digest, &e.sha256);
        }
        free(bytes);
    }
    return is_not_issued;
}
