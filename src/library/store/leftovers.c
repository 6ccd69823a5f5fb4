/* Tracks abandoned partial downloads, and deletes the excess. Any thread. */
#include "leftovers.h"

#include "p2pdi/library/fs/beneath.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define PARTS_PER_RFC 2 /* parts kept per RFC, since the right edition is not known yet */
#define BYTES_MAX (UINT64_C(1) << 30)

void leftovers_init(struct leftovers *l, int dir_fd)
{
    *l = (struct leftovers){.dir_fd = dir_fd};
    lock_init(&l->lock);
}

static void forget_locked(struct leftovers *l, struct leftover *o)
{
    lock_assert_held(&l->lock);
    DL_DELETE(l->list, o);
    l->total_bytes -= o->size_bytes;
    free(o);
}

void leftovers_fini(struct leftovers *l)
{
    lock_acquire(&l->lock);
    while (l->list != NULL)
        forget_locked(l, l->list);
    lock_release(&l->lock);
    lock_fini(&l->lock);
}

/* Forgets the part and deletes its file, unless a download has locked the file again. */
static void delete_locked(struct leftovers *l, struct leftover *o)
{
    (void)beneath_delete_unless_locked(l->dir_fd, o->name);
    forget_locked(l, o);
}

/* Deletes all but the latest `keep` parts of the RFC. */
static void trim_rfc_parts_locked(struct leftovers *l, uint32_t rfc, size_t keep)
{
    struct leftover *o = NULL, *next = NULL;
    size_t count = 0;
    lock_assert_held(&l->lock);
    DL_FOREACH (l->list, o)
        if (o->rfc == rfc)
            count++;
    DL_FOREACH_SAFE (l->list, o, next) {
        if (o->rfc != rfc || count <= keep)
            continue;
        delete_locked(l, o);
        count--;
    }
}

static struct leftover *find_locked(struct leftovers *l, const char *name)
{
    struct leftover *o = NULL;
    lock_assert_held(&l->lock);
    DL_FOREACH (l->list, o)
        if (strcmp(o->name, name) == 0)
            break;
    return o;
}

void leftovers_add(struct leftovers *l, const char *name, uint32_t rfc, uint64_t bytes)
{
    struct leftover *o = calloc(1, sizeof *o);
    if (o == NULL)
        return; /* the part is rediscovered at the next startup */
    *o = (struct leftover){.rfc = rfc, .size_bytes = bytes};
    (void)snprintf(o->name, sizeof o->name, "%s", name);
    lock_acquire(&l->lock);
    struct leftover *before = find_locked(l, name);
    if (before != NULL)
        forget_locked(l, before);
    DL_APPEND(l->list, o);
    l->total_bytes += bytes;
    trim_rfc_parts_locked(l, rfc, PARTS_PER_RFC);
    // NOLINTNEXTLINE(clang-analyzer-core.NullDereference): trimming keeps the newest part
    while (l->total_bytes > BYTES_MAX && l->list->next != NULL)
        delete_locked(l, l->list);
    lock_release(&l->lock);
}

void leftovers_untrack(struct leftovers *l, const char *name)
{
    lock_acquire(&l->lock);
    struct leftover *o = find_locked(l, name);
    if (o != NULL)
        forget_locked(l, o);
    lock_release(&l->lock);
}

void leftovers_delete_rfc(struct leftovers *l, uint32_t rfc)
{
    lock_acquire(&l->lock);
    trim_rfc_parts_locked(l, rfc, 0);
    lock_release(&l->lock);
}
