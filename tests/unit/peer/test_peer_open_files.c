/* A holder on a shared folder keeps no files open. */
/* ld: -Wl,--wrap=disk_kind */
#include "../../support/line_service.h"
#include "../../support/test.h"

#include "../canned.h"
#include "../peer_world.h"

#include "p2pdi/common/system/host.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RFCS 60

static _Atomic(enum disk_kind) kind;

enum disk_kind pretended_kind(int fd, const char **name) __asm__("__wrap_disk_kind");
enum disk_kind pretended_kind(int fd, const char **name)
{
    (void)fd;
    if (name != NULL)
        *name = "a test's";
    return kind;
}

TEST_WITH(files_stay_open_only_on_a_local_disk, world_setup, world_teardown)
{
    static const enum disk_kind kinds[] = {DISK_FOREIGN, DISK_REMOTE, DISK_LOCAL};

    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        struct node holder;

        kind = kinds[i];
        node_init(&holder, "holder");
        for (uint32_t rfc = 1; rfc <= RFCS; rfc++)
            node_write(&holder, rfc, rfc, 2000);
        node_start(&holder, &world);
        assert_int_equal(peer_wait_rfcs(holder.peer, RFCS, WORLD_WAIT_US), DI_OK);
        const unsigned before = line_count_fds();

        for (unsigned rfc = 1; rfc <= RFCS; rfc++) {
            char request[80];

            snprintf(request, sizeof(request), "GET RFC %u P2P-DI/1.0" E "Connection: close" E E,
                     rfc);
            char *answer = raw_exchange(peer_addr(holder.peer), request, &(size_t){0});

            assert_non_null(strstr(answer, "200 OK"));
            free(answer);
        }
        assert_int_equal(line_count_fds() > before + RFCS / 2, kind == DISK_LOCAL);
        node_fini(&holder);
    }
}
