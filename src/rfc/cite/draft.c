/*
 * Stores the draft files named on the command line. The main thread adds them; any thread may read
 * them.
 */
#include "p2pdi/rfc/cite/draft.h"

#include "p2pdi/common/base/json_write.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FIRST_DRAFT_NUMBER (RFC_NUMBER_MAX + 1U)

static struct draft {
    char *path, *text;
} drafts[DRAFTS_MAX];
static uint32_t draft_count;

uint32_t draft_add(char *path, char *text)
{
    if (draft_count == DRAFTS_MAX) {
        free(path);
        free(text);
        return 0;
    }
    drafts[draft_count] = (struct draft){path, text};
    return FIRST_DRAFT_NUMBER + draft_count++;
}

const char *draft_text(uint32_t number)
{
    return number >= FIRST_DRAFT_NUMBER && number - FIRST_DRAFT_NUMBER < draft_count
               ? drafts[number - FIRST_DRAFT_NUMBER].text
               : NULL;
}

/*
 * Formats the name of an RFC or draft. Includes a draft's directory only if two file names are
 * equal. A long name is truncated at the front.
 */
static struct rfc_name format_name(uint32_t number, const char *prefix)
{
    struct rfc_name name = {""};

    if (draft_text(number) == NULL) {
        (void)snprintf(name.text, sizeof(name.text), "%s%u", prefix, number);
        return name;
    }

    const char *path = drafts[number - FIRST_DRAFT_NUMBER].path;

    if (draft_count == 1 ||
        strcmp(text_base_name(drafts[0].path), text_base_name(drafts[1].path)) != 0)
        path = text_base_name(path);
    if (strlen(path) >= sizeof(name.text))
        path += strlen(path) - sizeof(name.text) + 1;
    (void)text_sanitise(name.text, sizeof(name.text), slice_of(path));
    return name;
}

struct rfc_name rfc_name(uint32_t number)
{
    return format_name(number, "RFC ");
}

struct rfc_name rfc_short_name(uint32_t number)
{
    return format_name(number, "");
}

void rfc_name_json(struct buf *out, uint32_t number)
{
    json_write_u64(out, "rfc", draft_text(number) == NULL ? number : 0);
    if (draft_text(number) != NULL)
        json_write_text(out, "file", drafts[number - FIRST_DRAFT_NUMBER].path);
}
