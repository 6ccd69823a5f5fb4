/* Requests ahead of their use do not flood a peer that limits its rate and cannot send batches. */
/* ld: -Wl,--wrap=oneshot_page,--wrap=oneshot_pages */
#include "../../support/test.h"

#include "../../../src/lookup/stored_pages.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/client/http_pages.h"

#define RFCS 300
#define ACCEPTED_AT_ONCE 2

static size_t refused_count;

enum di_err __wrap_oneshot_page(struct oneshot *client, const struct addr *peer, struct slice path,
                                int64_t deadline_us, struct buf *out);
enum di_err __wrap_oneshot_pages(struct oneshot *client, const struct addr *peer,
                                 struct http_page *pages, size_t count, int64_t deadline_us);

enum di_err __wrap_oneshot_page(struct oneshot *client, const struct addr *peer, struct slice path,
                                int64_t deadline_us, struct buf *out)
{
    (void)client, (void)peer, (void)path, (void)deadline_us, (void)out;
    return DI_NOT_FOUND;
}

enum di_err __wrap_oneshot_pages(struct oneshot *client, const struct addr *peer,
                                 struct http_page *pages, size_t count, int64_t deadline_us)
{
    (void)client, (void)peer, (void)deadline_us;
    for (size_t i = 0; i < count; i++)
        pages[i].err = i < ACCEPTED_AT_ONCE ? DI_OK : DI_BUSY;
    refused_count += count - DI_MIN(count, (size_t)ACCEPTED_AT_ONCE);
    return DI_OK;
}

TEST(a_busy_peer_refuses_fewer_requests_than_there_are_pages)
{
    struct stored_pages stored = {0};
    for (uint32_t rfc = 1; rfc <= RFCS; rfc++) {
        struct page_plan plan = {.kind = PAGE_KIND_NOTES};
        char path[REMOTE_PATH_SIZE];
        for (uint32_t next = rfc; next <= RFCS && plan.count < PAGE_PLAN_MAX; next++)
            plan.rfcs[plan.count++] = next;
        page_kind_write_path(plan.kind, rfc, path);
        assert_int_equal(stored_pages_fill(&stored, &plan, slice_of(path), NULL, NULL, 0), DI_OK);
        assert_non_null(stored_pages_find(&stored, slice_of(path)));
    }
    stored_pages_drop(&stored);
    assert_in_range(refused_count, 1, RFCS - 1);
}
