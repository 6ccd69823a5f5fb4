/* Keeps the draft files that the command line names. The main thread adds them; any thread reads. */
#include "p2pdi/rfc/cite/draft.h"

#include "p2pdi/common/base/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FIRST (RFC_NUMBER_MAX + 1U)

static struct draft {
    char *path, *text;
} drafts[DRAFTS_MAX];
static uint32_t count;

uint32_t draft_add(char *path, char *text)
{
    if (count == DRAFTS_MAX) {
        free(path);
        free(text);
        return 0;
    }
    drafts[count] = (struct draft){path, text};
    return FIRST + count++;
}

const char *draft_text(uint32_t number)
{
    return number >= FIRST && number - FIRST < count ? drafts[number - FIRST].text : NULL;
}

static const char *last_part(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? slash + 1 : path;
}

/*
 * Names an RFC or draft. Includes a draft's folder only if two file names are equal. Cuts at the
 * front.
 */
static struct rfc_name name_of(uint32_t number, const char *before)
{
    struct rfc_name name = {""};

    if (draft_text(number) == NULL) {
        (void)snprintf(name.text, sizeof(name.text), "%s%u", before, number);
        return name;
    }

    const char *path = drafts[number - FIRST].path;

    if (count == 1 || strcmp(last_part(drafts[0].path), last_part(drafts[1].path)) != 0)
        path = last_part(path);
    if (strlen(path) >= sizeof(name.text))
        path += strlen(path) - sizeof(name.text) + 1;
    (void)text_clean(name.text, sizeof(name.text), slice_of(path));
    return name;
}

struct rfc_name rfc_name(uint32_t number)
{
    return name_of(number, "RFC ");
}

struct rfc_name rfc_label(uint32_t number)
{
    return name_of(number, "");
}

void rfc_name_json(struct buf *out, uint32_t number)
{
    json_u64(out, "rfc", draft_text(number) == NULL ? number : 0);
    if (draft_text(number) != NULL)
        json_text(out, "file", drafts[number - FIRST].path);
}
