/*
 * What a firewall's rules do with a connection from another machine. Reads them as the firewall's tools
 * print them. Pure.
 */
#ifndef P2PDI_JOIN_RULES_H
#define P2PDI_JOIN_RULES_H

#include "p2pdi/common/base/text.h"

#include <stdint.h>

enum rules_form {
    RULES_NFT,     /* nft list ruleset */
    RULES_IPTABLES /* iptables -S */
};

/* A chain that new connections pass. The slices point into the text that was read. */
struct rules_chain {
    struct slice family, table, name; /* iptables: the name alone */
};

/* What becomes of new TCP connections to a port that come from other machines by IPv4. */
enum firewall_state {
    FIREWALL_UNKNOWN, /* the rules cannot be read: that takes root */
    FIREWALL_OPEN,
    FIREWALL_UNSURE, /* it depends on something else, such as the sender's address */
    FIREWALL_CLOSED  /* all are dropped or refused */
};
/* *by: the chain that refuses them, unless the port is open. */
enum firewall_state rules_judge(enum rules_form form, struct slice text, uint16_t port,
                                struct rules_chain *by);

#endif
