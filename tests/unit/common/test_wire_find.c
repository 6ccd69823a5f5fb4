/* The messages by which a program finds a server in its network. */
#include "../../support/test.h"

#include "p2pdi/common/wire/discovery.h"

#include <string.h>

TEST(a_message_is_read_as_it_was_written)
{
    static const uint64_t nonces[] = {0, 7, 0x123456789abcdef0, UINT64_MAX};
    static const uint16_t ports[] = {1, 80, 65423, 65535};
    char text[WIRE_DISCOVERY_SIZE];
    uint64_t nonce = 0;
    uint16_t port = 0;

    for (size_t i = 0; i < 4; i++) {
        size_t asked = wire_discovery_format_request(nonces[i], text);
        assert_true(wire_discovery_parse_request((struct slice){text, asked}, &nonce));
        assert_true(nonce == nonces[i]);
        assert_false(wire_discovery_parse_response((struct slice){text, asked}, &nonce, &port));

        size_t answered = wire_discovery_format_response(nonces[i], ports[i], text);
        assert_true(wire_discovery_parse_response((struct slice){text, answered}, &nonce, &port));
        assert_true(nonce == nonces[i] && port == ports[i]);
        assert_false(wire_discovery_parse_request((struct slice){text, answered}, &nonce));
        assert_true(answered <= asked); /* nobody can use a server to send more than he has */
    }
}

TEST(a_later_version_may_add_lines)
{
    uint64_t nonce = 0;
    uint16_t port = 0;

    assert_true(wire_discovery_parse_request(
        SLICE("DISCOVER 00000000000000ff P2P-DI/1.0\r\nMore: x\r\n"), &nonce));
    assert_true(nonce == 255);
    assert_true(wire_discovery_parse_response(
        SLICE("RS 00000000000000ff 7000 P2P-DI/1.0\r\nMore: x\r\n"), &nonce, &port));
    assert_int_equal(port, 7000);
}

TEST(other_messages_are_ignored)
{
    static const char *const others[] = {
        "",
        "RS ",
        "DISCOVER ",
        "DISCOVER 00000000000000ff P2P-DI/1.0",           /* cut off */
        "DISCOVER 00000000000000FF P2P-DI/1.0\r\n",       /* capital letters */
        "DISCOVER              -1 P2P-DI/1.0\r\n",        /* what strtoull takes for a number */
        "DISCOVER 00000000000000ff P2P-DI/2.0\r\n",       /* another version */
        "RS 00000000000000ff 0 P2P-DI/1.0\r\n",           /* no such port */
        "RS 00000000000000ff 65536 P2P-DI/1.0\r\n",       /* nor this one */
        "RS 00000000000000ff 007 P2P-DI/1.0\r\n",         /* zeros in front */
        "RS 00000000000000ff 80 P2P-DI/1.0\n",            /* no CR */
        "RS 00000000000000ff 10.0.0.1:80 P2P-DI/1.0\r\n", /* an address to lead elsewhere */
        "RS 00000000000000ff",
    };
    uint64_t nonce = 0;
    uint16_t port = 0;

    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        assert_false(wire_discovery_parse_request(slice_of(others[i]), &nonce));
        assert_false(wire_discovery_parse_response(slice_of(others[i]), &nonce, &port));
    }
}
