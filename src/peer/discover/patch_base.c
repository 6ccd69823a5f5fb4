/*
 * Provides this peer's own index as the base for patches (PROTOCOL.md, "Similar indexes"), and saves
 * it for commands that have not read the library. Any thread.
 */
#include "p2pdi/peer/discover/query.h"

#include "p2pdi/common/state/libraries.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/download/download.h"

#include <string.h>

/* A running peer saves its patch base again once its library has grown by 1/GROWTH_DIVISOR. */
#define GROWTH_DIVISOR 16

static bool write_row(void *table, const struct rfc_entry *e)
{
    struct wire_index_row row = {.rfc = e->rfc, .ttl_s = e->ttl_s, .attrs = e->attrs};

    memcpy(row.title, e->title, strnlen(e->title, sizeof(row.title) - 1));
    wire_index_row_format(table, &row);
    return buf_status(table) == DI_OK;
}

static size_t count_own_documents(const struct query_context *q)
{
    struct catalog_counts n;

    catalog_count(q->catalog, &n);
    return n.held_count;
}

void query_write_patch_base(const struct query_context *q, struct buf *table)
{
    if (!catalog_is_scanned(q->catalog)) {
        state_index_load(q->env->cfg.state_root, q->env->cfg.library, table);
    } else if (wire_index_is_long(count_own_documents(q))) {
        wire_index_header_format(table);
        catalog_walk(q->catalog, RFC_SCOPE_OWN, NULL, write_row, table);
    }
}

void query_save_patch_base(struct query_context *q)
{
    char version[CHANGES_VERSION_SIZE];
    struct buf table;

    if (q->env->cfg.state_root == NULL || !catalog_is_scanned(q->catalog))
        return;
    buf_init(&table, INDEX_BASE_MAX);
    lock_acquire(&q->save_lock);
    catalog_version(q->catalog, RFC_SCOPE_OWN, version);
    if (strcmp(version, q->saved_version) != 0) {
        memcpy(q->saved_version, version, sizeof(version));
        q->saved_row_count = count_own_documents(q);
        query_write_patch_base(q, &table);
        state_index_save(q->env->cfg.state_root, q->env->cfg.library, &table);
    }
    lock_release(&q->save_lock);
    buf_fini(&table);
}

void query_save_patch_base_if_grown(struct query_context *q)
{
    const size_t saved = q->saved_row_count;

    if (count_own_documents(q) > saved + saved / GROWTH_DIVISOR &&
        downloads_pending_count(q->downloads) == 0)
        query_save_patch_base(q);
}
