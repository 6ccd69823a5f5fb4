/*
 * Finds the sections in which RFCs list their changes from earlier ones. Runs on the calling
 * thread.
 */
#include "lookup_impl.h"

#include "p2pdi/rfc/compare/change_list.h"

#include <string.h>

/* Adds the section of `later` that lists its changes from `old`, if it rates at least min_grade. */
static void add_change_section(const struct rfc_info *later, uint32_t old,
                               enum rfc_change_list_match min_grade, struct info_changes *to)
{
    struct rfc_change_search best = {.old_rfc = old, .own_rfc = later->card.rfc};
    struct rfc_finding found = {.rfc = later->card.rfc};
    for (size_t i = 0; i < later->section_count; i++)
        rfc_change_list_keep_best(&best, i, later->sections[i].title);
    if (best.grade < min_grade || to->count == INFO_CHANGES_MAX)
        return;
    memcpy(found.section, later->sections[best.section_index].number, sizeof found.section);
    memcpy(found.title, later->sections[best.section_index].title, sizeof found.title);
    for (size_t i = 0; i < to->count; i++)
        if (to->items[i].rfc == found.rfc && strcmp(to->items[i].title, found.title) == 0)
            return;
    to->items[to->count++] = found;
}

enum di_err lookup_find_changes(struct lookup *c, uint32_t old, uint32_t later, struct rfc_info *to)
{
    struct rfc_info info = {0};
    const enum di_err err = lookup_find_info(c, later, true, &info);
    const bool is_direct = number_set_has(&info.related_rfcs[INFO_OBSOLETES], old) ||
                           number_set_has(&to->related_rfcs[INFO_OBSOLETED_BY], later);
    const size_t count = to->changes.count;
    add_change_section(&info, old, is_direct ? RFC_CHANGES_FROM_VERSION : RFC_CHANGES_POSSIBLE,
                       &to->changes);
    to->is_unchecked |= info.is_unchecked && to->changes.count > count;
    rfc_info_fini(&info);
    return err == DI_NOT_FOUND || err == DI_BUSY ? DI_OK : err;
}

enum di_err lookup_add_changes(struct lookup *c, struct rfc_info *info)
{
    const struct number_set *later = &info->related_rfcs[INFO_OBSOLETED_BY];
    const struct number_set *earlier = &info->related_rfcs[INFO_OBSOLETES];
    enum di_err err = DI_OK;
    for (size_t i = 0; i < later->count && i < INFO_CHANGES_MAX && err == DI_OK; i++)
        err = lookup_find_changes(c, info->card.rfc, later->numbers[i], info);
    for (size_t i = 0; i < earlier->count && i < RFC_RELATIVES_MAX; i++)
        add_change_section(info, earlier->numbers[i], RFC_CHANGES_FROM_VERSION, &info->changes);
    return err;
}
