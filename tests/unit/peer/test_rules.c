/* Which ports a firewall's rules close to other machines. The texts are what the tools print. */
#include "../../support/test.h"

#include "p2pdi/peer/join/rules.h"

#define NFT(rules)                                                                                 \
    "table inet filter {\n\tchain input {\n"                                                       \
    "\t\ttype filter hook input priority filter; policy drop;\n" rules "\t}\n}\n"

struct ruleset {
    const char *text;
    uint16_t open, closed; /* ports; 0: none */
};

/* open: what the open ports are. */
static void check(enum rules_form form, const struct ruleset *list, size_t count,
                  enum firewall_state open)
{
    struct rules_chain by;
    for (size_t i = 0; i < count; i++) {
        struct slice text = slice_of(list[i].text);
        if (list[i].open != 0 && rules_judge(form, text, list[i].open, &by) != open)
            fail_msg("%u is open: %s", list[i].open, list[i].text);
        if (list[i].closed != 0 && rules_judge(form, text, list[i].closed, &by) != FIREWALL_CLOSED)
            fail_msg("%u is closed: %s", list[i].closed, list[i].text);
    }
}

TEST(nft_rules_close_what_they_do_not_accept)
{
    static const struct ruleset list[] = {
        {"", 40001, 0},
        {NFT(""), 0, 40001},
        {NFT("\t\ttcp dport 22 accept\n"), 22, 40001},
        {NFT("\t\ttcp dport { 22, 40000-40010 } accept\n"), 40001, 40011},
        {NFT("\t\tmeta l4proto tcp tcp dport 22 ct state new counter packets 0 bytes 0 accept\n"),
         22, 40001},
        {NFT("\t\tct state { established, related } accept\n\t\tiifname \"lo\" accept\n"), 0,
         40001},
        {NFT("\t\tct state vmap { established : accept, related : accept, invalid : drop }\n"), 0,
         40001},
        {NFT("\t\tct state vmap { invalid : drop, new : accept }\n"), 40001, 0},
        {NFT("\t\tiifname != \"lo\" accept\n"), 40001, 0},
        {NFT("\t\tmeta l4proto { icmp, ipv6-icmp } accept\n\t\tudp dport 1-65535 accept\n"), 0, 1},
        {NFT("\t\ttcp dport != 22 accept\n"), 40001, 22},
        {NFT("\t\ttcp dport 40001 comment \"drop\" accept\n"), 40001, 22},
        {NFT("\t\ttcp dport 40001 drop\n\t\taccept\n"), 22, 40001},
        {NFT("\t\tlog prefix \"all \" accept\n"), 40001, 0},
    };
    check(RULES_NFT, list, sizeof(list) / sizeof(list[0]), FIREWALL_OPEN);
}

TEST(rules_for_some_senders_or_interfaces_may_close_a_port)
{
    static const struct ruleset list[] = {
        {NFT("\t\tip saddr 10.0.0.0/8 accept\n"), 40001, 0},
        {NFT("\t\tip saddr 10.0.0.0/8 tcp dport 40001 accept\n"), 40001, 22},
        {NFT("\t\tip saddr != 10.0.0.0/8 drop\n\t\taccept\n"), 40001, 0},
        {NFT("\t\tiifname \"eth1\" accept\n"), 40001, 0},
        {NFT("\t\tiifname vmap { \"lo\" : accept, \"eth0\" : drop, \"eth1\" : accept }\n"), 40001,
         0},
        {NFT("\t\tiifname vmap { \"lo\" : accept, \"eth0\" : drop }\n"), 0, 40001},
        {NFT("\t\ttcp dport @open accept\n"), 40001, 0},
        {NFT("\t\tsomething new accept\n"), 40001, 0},
    };
    check(RULES_NFT, list, sizeof(list) / sizeof(list[0]), FIREWALL_UNSURE);
    const struct ruleset old = {"-P INPUT DROP\n-A INPUT -s 10.0.0.0/8 -j ACCEPT\n", 40001, 0};
    check(RULES_IPTABLES, &old, 1, FIREWALL_UNSURE);
}

TEST(a_connection_is_followed_from_chain_to_chain)
{
#define INPUT "chain input {\n\ttype filter hook input priority 0; policy accept;\n"
    static const struct ruleset list[] = {
        /* firewalld */
        {"table inet firewalld {\n"
         "\tchain filter_INPUT {\n"
         "\t\ttype filter hook input priority filter + 10; policy accept;\n"
         "\t\tct state { established, related } accept\n"
         "\t\tct status dnat accept\n"
         "\t\tiifname \"lo\" accept\n"
         "\t\tct state invalid drop\n"
         "\t\tjump filter_INPUT_ZONES\n"
         "\t\treject with icmpx admin-prohibited\n"
         "\t}\n"
         "\tchain filter_INPUT_ZONES {\n"
         "\t\tiifname \"eth0\" goto filter_IN_public\n"
         "\t\tgoto filter_IN_public\n"
         "\t}\n"
         "\tchain filter_IN_public {\n"
         "\t\tjump filter_IN_public_allow\n"
         "\t\tmeta l4proto { icmp, ipv6-icmp } accept\n"
         "\t\treject with icmpx admin-prohibited\n"
         "\t}\n"
         "\tchain filter_IN_public_allow {\n"
         "\t\ttcp dport 22 accept\n"
         "\t\tip6 daddr fe80::/64 udp dport 546 accept\n"
         "\t}\n"
         "}\n",
         22, 40001},
        {"table ip t {\n" INPUT "\tmeta protocol vmap { ip : jump a, ip6 : jump b }\n}\n"
         "chain a {\n\ttcp dport 22 return\n\tdrop\n}\nchain b {\n\taccept\n}\n}\n",
         22, 40001},
        /* Each table decides; chains of the same name in another table are others. */
        {"table ip t {\n" INPUT "\tjump a\n}\nchain a {\n\taccept\n}\n}\n"
         "table inet u {\n" INPUT "\tjump a\n}\nchain a {\n\ttcp dport 40001 drop\n}\n}\n",
         22, 40001},
        {"table ip6 t {\n" INPUT "\tdrop\n}\n}\n", 40001, 0},
        {"table ip t {\n" INPUT "\tjump a\n}\nchain a {\n\tjump a\n\tjump a\n}\n}\n", 40001, 0},
    };
    check(RULES_NFT, list, sizeof(list) / sizeof(list[0]), FIREWALL_OPEN);
}

TEST(iptables_rules_are_followed_as_well)
{
#define POLICY "-P INPUT DROP\n-P FORWARD DROP\n-P OUTPUT ACCEPT\n"
    static const struct ruleset list[] = {
        {"-P INPUT ACCEPT\n-P FORWARD DROP\n-P OUTPUT ACCEPT\n", 40001, 0},
        {POLICY, 0, 40001},
        {POLICY "-A INPUT -i lo -j ACCEPT\n"
                "-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n"
                "-A INPUT -p tcp -m tcp --dport 22 -m comment --comment \"-j DROP\" -j ACCEPT\n"
                "-A INPUT -p tcp -m multiport --dports 80,8000:8010 -j ACCEPT\n",
         22, 40001},
        {POLICY "-A INPUT -p tcp -m multiport --dports 80,8000:8010 -j ACCEPT\n", 8001, 8011},
        {POLICY "-A INPUT ! -i lo -p tcp -j ACCEPT\n", 40001, 0},
        {POLICY "-N mine\n-A INPUT -j LOG --log-prefix \"-j ACCEPT\"\n-A INPUT -j mine\n"
                "-A mine -p udp -j ACCEPT\n-A mine -p tcp -m tcp --dport 22 -j ACCEPT\n",
         22, 40001},
        {"-P INPUT ACCEPT\n-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT\n"
         "-A INPUT -j REJECT --reject-with icmp-host-prohibited\n",
         22, 40001},
    };
    check(RULES_IPTABLES, list, sizeof(list) / sizeof(list[0]), FIREWALL_OPEN);
}

/* What the user has to change. */
TEST(the_chain_that_closes_a_port_is_named)
{
    struct rules_chain by;
    struct slice text = slice_of(NFT("\t\ttcp dport 22 accept\n"));
    assert_int_equal(rules_judge(RULES_NFT, text, 40001, &by), FIREWALL_CLOSED);
    assert_true(slice_equal(by.family, SLICE("inet")));
    assert_true(slice_equal(by.table, SLICE("filter")));
    assert_true(slice_equal(by.name, SLICE("input")));
}
