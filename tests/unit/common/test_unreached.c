/* Why a peer cannot be reached, and whether --tunnel would help (TUNNELS.md). */
#include "../../support/test.h"

#include "p2pdi/common/net/unreached.h"
#include "p2pdi/common/wire/line.h"

#define AT(where) .location = WIRE_PLACE_##where, .version = "2.3.0"
#define FAR .location = WIRE_PLACE_ELSEWHERE
#define REACHED .reachable = WIRE_REACHABLE_YES

TEST(a_tunnel_is_advised_only_where_it_would_help)
{
    static const struct {
        struct wire_peer_row row;
        enum di_err err;
        struct unreached_diagnosis why;
    } cases[] = {
        {{AT(ELSEWHERE), REACHED}, DI_REFUSED, {UNREACHED_EXITED, false}},
        {{AT(ELSEWHERE), REACHED}, DI_TIMEOUT, {UNREACHED_ISOLATED, true}},
        {{AT(ELSEWHERE), REACHED}, DI_UNREACHABLE, {UNREACHED_ISOLATED, true}},
        {{AT(ELSEWHERE), REACHED}, DI_STRANGER, {UNREACHED_STRANGER, false}},
        {{AT(ELSEWHERE), REACHED}, DI_PROTOCOL, {UNREACHED_UNKNOWN, false}},
        {{AT(ELSEWHERE)}, DI_REFUSED, {UNREACHED_BEHIND_NAT, true}},
        {{AT(ELSEWHERE)}, DI_CANCELLED, {UNREACHED_BEHIND_NAT, true}},
        {{AT(ELSEWHERE), .tunnel.tag = 1}, DI_TIMEOUT, {UNREACHED_BEHIND_NAT, false}},
        {{AT(ELSEWHERE), .tunnel.tag = 1}, DI_NO_TUNNEL, {UNREACHED_TUNNEL_LIMIT, false}},
        {{FAR, .version = WIRE_LINE_VERSION}, DI_TIMEOUT, {UNREACHED_BEHIND_NAT, false}},
        {{FAR, .version = ""}, DI_TIMEOUT, {UNREACHED_BEHIND_NAT, false}},
        {{AT(HERE), REACHED}, DI_REFUSED, {UNREACHED_EXITED, false}},
        {{AT(HERE), REACHED}, DI_TIMEOUT, {UNREACHED_UNKNOWN, false}},
        {{AT(HERE), .is_firewalled = true}, DI_REFUSED, {UNREACHED_BEHIND_NAT, true}},
        {{AT(AT_SERVER)}, DI_TIMEOUT, {UNREACHED_AT_SERVER, true}},
        {{AT(AT_SERVER), REACHED}, DI_REFUSED, {UNREACHED_EXITED, false}},
        {{AT(FORWARDED), REACHED}, DI_REFUSED, {UNREACHED_AT_SERVER, true}},
        {{AT(FORWARDED), .is_dead = true}, DI_REFUSED, {UNREACHED_EXITED, false}},
        {{AT(UNLISTED)}, DI_TIMEOUT, {UNREACHED_UNKNOWN, false}},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct unreached_diagnosis why = unreached_diagnose(&cases[i].row, cases[i].err);

        if (why.cause != cases[i].why.cause || why.needs_tunnel != cases[i].why.needs_tunnel)
            fail_msg("case %zu: cause %d, advice %d", i, (int)why.cause, why.needs_tunnel);
    }
}
