/* Whom the gate admits through a tunnel. */
/* ld: -Wl,--wrap=net_keys_are_used */
#include "../../../src/common/server/server_impl.h"
#include "../../support/test.h"

#include "p2pdi/common/service/gate.h"

static bool uses_keys;

bool has_keys(void) __asm__("__wrap_net_keys_are_used");

bool has_keys(void)
{
    return uses_keys;
}

TEST(with_a_key_only_tls_passes_whatever_web_says)
{
    struct server_conn c = {.remote = addr_ipv4(127, 0, 0, 1, 5)};
    const struct wire_request page = {.form = WIRE_HTTP};

    uses_keys = true;
    gate_set_web_access(GATE_WEB_ALL);
    assert_null(gate_refusal_text(&c, &page));
    c.is_tunnel = true;
    assert_non_null(gate_refusal_text(&c, &page));
    c.link.state = LINK_SECURE;
    assert_null(gate_refusal_text(&c, &page));
}

TEST(the_form_of_the_original_does_not_pass)
{
    struct server_conn c = {.remote = addr_ipv4(192, 0, 2, 1, 5)};
    const struct wire_request line = {.form = WIRE_LINE};

    uses_keys = false;
    assert_null(gate_refusal_text(&c, &line));
    c.is_tunnel = true;
    assert_non_null(gate_refusal_text(&c, &line));
}
