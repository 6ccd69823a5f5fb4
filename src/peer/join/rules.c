/*
 * Follows a new TCP connection from another machine through the rules. A rule that looks at something
 * else than the port, the protocol, the interface "lo" or the state may match or not: then both ways
 * are followed. Any thread.
 */
#include "p2pdi/peer/join/rules.h"

#include "p2pdi/common/base/array.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STEPS_MAX 100000 /* jumps may lead to the same rules again and again */
#define DEPTH_MAX 32

enum match { MATCH_NO, MATCH_MAYBE, MATCH_YES };

/* What may become of the connection. */
enum { ACCEPTED = 1, DROPPED = 2, RETURNED = 4, GOES_ON = 8 };

struct chain {
    struct rules_chain is;
    bool is_input;   /* connections to this machine begin here, */
    unsigned policy; /* and this becomes of them at the end */
};

struct rule {
    size_t chain;
    struct slice text;
};

struct ruleset {
    enum rules_form form;
    uint16_t port;
    struct chain *chains;
    size_t chain_count, chain_cap;
    struct rule *rules;
    size_t rule_count, rule_cap;
    unsigned steps, depth;
};

enum field {
    FIELD_OTHER,
    FIELD_PORT,
    FIELD_PROTOCOL,
    FIELD_FAMILY,
    FIELD_INTERFACE,
    FIELD_STATE,
    FIELD_NAT
};

/* What one rule does. */
struct effect {
    enum match match;
    unsigned then;       /* one of the above */
    struct slice target; /* the chain that decides; p NULL: none */
    bool is_goto;        /* its end is the end of this chain, too */
    struct slice map; /* from values of the field to verdicts: "{ new : accept, … }"; or p NULL */
    enum field map_field;
};

/* ---- words ----------------------------------------------------------------------------------- */

static bool is(struct slice word, const char *text)
{
    return slice_equal(word, slice_of(text));
}

/* The next word; a quoted text or a set in braces is one. n 0: there is none. */
static struct slice next_word(struct slice *rest)
{
    struct slice s = slice_trim(*rest);
    size_t n = 0;
    char end = ' ';
    if (s.n > 0 && (*s.p == '"' || *s.p == '{')) {
        end = *s.p == '"' ? '"' : '}';
        n = 1;
    }
    while (n < s.n && s.p[n] != end)
        n++;
    if (end != ' ' && n < s.n)
        n++;
    *rest = (struct slice){s.p + n, s.n - n};
    return (struct slice){s.p, n};
}

/* The next element of "a,b" or "{ a, b }", without quotes. */
static bool next_element(struct slice *rest, struct slice *out)
{
    if (rest->p == NULL || rest->n == 0)
        return false;
    *out = slice_trim(slice_split(*rest, ',', rest));
    while (out->n > 0 && strchr("{\" ", *out->p) != NULL)
        *out = (struct slice){out->p + 1, out->n - 1};
    while (out->n > 0 && strchr("}\" ", out->p[out->n - 1]) != NULL)
        out->n--;
    return true;
}

static bool has(struct slice list, const char *text)
{
    struct slice one;
    while (next_element(&list, &one))
        if (slice_equal_nocase(one, slice_of(text)))
            return true;
    return false;
}

static enum match yes_if(bool is_true)
{
    return is_true ? MATCH_YES : MATCH_NO;
}

static enum match match_port(struct slice list, uint16_t port)
{
    enum match m = MATCH_NO;
    struct slice one;
    while (next_element(&list, &one)) {
        uint32_t first = 0, last = 0;
        char dash = memchr(one.p, ':', one.n) != NULL ? ':' : '-';
        struct slice to = {0}, from = slice_split(one, dash, &to);
        if (!text_parse_u32(from, UINT16_MAX, &first) ||
            (to.p != NULL && !text_parse_u32(to, UINT16_MAX, &last)))
            m = m == MATCH_NO ? MATCH_MAYBE : m; /* a name */
        else if (port == first || (to.p != NULL && port >= first && port <= last))
            return MATCH_YES;
    }
    return m;
}

static enum match match_protocol(struct slice list)
{
    return yes_if(has(list, "tcp") || has(list, "6") || has(list, "all"));
}

/* The connection comes by any interface but lo. */
static enum match match_interface(struct slice list)
{
    return slice_equal(list, SLICE("lo")) || slice_equal(list, SLICE("\"lo\"")) ? MATCH_NO
                                                                                : MATCH_MAYBE;
}

static void narrow(struct effect *e, enum match m, bool negated)
{
    if (negated && m != MATCH_MAYBE)
        m = yes_if(m == MATCH_NO);
    e->match = m < e->match ? m : e->match;
}

/* ---- nft ------------------------------------------------------------------------------------- */

/* false: the word is no verdict. */
static bool read_verdict(struct slice word, struct slice *rest, struct effect *e)
{
    bool is_jump = is(word, "jump") || is(word, "goto");
    if (is_jump) {
        e->is_goto = is(word, "goto");
        e->target = next_word(rest);
    } else if (is(word, "accept") || is(word, "queue")) {
        e->then = ACCEPTED;
    } else if (is(word, "drop") || is(word, "reject")) {
        e->then = DROPPED;
    } else if (is(word, "return")) {
        e->then = RETURNED;
    } else {
        return is(word, "continue");
    }
    return true;
}

static enum field read_field(struct slice word, struct slice *rest)
{
    if (is(word, "iif") || is(word, "iifname"))
        return FIELD_INTERFACE;
    struct slice key = next_word(rest);
    if (is(word, "ct"))
        return is(key, "state") ? FIELD_STATE : is(key, "status") ? FIELD_NAT : FIELD_OTHER;
    if (is(word, "tcp") || is(word, "th"))
        return is(key, "dport") ? FIELD_PORT : FIELD_OTHER;
    if (is(word, "meta") && (is(key, "protocol") || is(key, "nfproto")))
        return FIELD_FAMILY;
    return is(key, "l4proto") || is(key, "protocol") ? FIELD_PROTOCOL : FIELD_OTHER;
}

static enum match match_field(enum field field, struct slice value, uint16_t port)
{
    switch (field) {
    case FIELD_PORT:
        return match_port(value, port);
    case FIELD_PROTOCOL:
        return match_protocol(value);
    case FIELD_FAMILY:
        return yes_if(has(value, "ip") || has(value, "ipv4"));
    case FIELD_INTERFACE:
        return match_interface(value);
    case FIELD_STATE:
        return yes_if(has(value, "new"));
    case FIELD_NAT: /* of connections that go to another port */
        return has(value, "dnat") ? MATCH_NO : MATCH_MAYBE;
    default:
        return MATCH_MAYBE;
    }
}

static void read_nft(struct slice rest, uint16_t port, struct effect *e)
{
    static const char fields[] = " iif iifname ct tcp th meta ip ";
    static const char others[] = " ip6 udp udplite icmp icmpv6 igmp sctp dccp esp ah ";
    static const char notes[] = " counter packets bytes log prefix level flags all comment ";
    for (;;) {
        struct slice value, word = next_word(&rest);
        char padded[32];
        if (word.n == 0 || *word.p == '#' || read_verdict(word, &rest, e))
            return;
        if (*word.p == '"' || (*word.p >= '0' && *word.p <= '9'))
            continue; /* belongs to a note */
        snprintf(padded, sizeof(padded), " %.*s ", (int)word.n, word.p);
        if (strstr(others, padded) != NULL) {
            e->match = MATCH_NO;
            return;
        }
        if (strstr(fields, padded) == NULL) {
            narrow(e, strstr(notes, padded) != NULL ? MATCH_YES : MATCH_MAYBE, false);
            continue;
        }
        enum field field = read_field(word, &rest);
        value = next_word(&rest);
        bool negated = is(value, "!=");
        if (negated || is(value, "=="))
            value = next_word(&rest);
        if (is(value, "vmap")) {
            e->map = next_word(&rest);
            e->map_field = field;
            return;
        }
        narrow(e, match_field(field, value, port), negated);
    }
}

/* ---- iptables -------------------------------------------------------------------------------- */

static void read_target(struct slice word, struct effect *e)
{
    if (is(word, "ACCEPT") || is(word, "NFQUEUE"))
        e->then = ACCEPTED;
    else if (is(word, "DROP") || is(word, "REJECT"))
        e->then = DROPPED;
    else if (is(word, "RETURN"))
        e->then = RETURNED;
    else
        e->target = word; /* a chain, or something like LOG */
}

static void read_iptables(struct slice rest, uint16_t port, struct effect *e)
{
    bool negated = false;
    for (;;) {
        struct slice value, word = next_word(&rest);
        if (word.n == 0)
            return;
        if (is(word, "!")) {
            negated = true;
            continue;
        }
        if (*word.p != '-')
            continue; /* a second value */
        value = next_word(&rest);
        if (is(word, "-j") || is(word, "-g")) {
            e->is_goto = is(word, "-g");
            read_target(value, e);
            return;
        }
        if (is(word, "-i"))
            narrow(e, match_interface(value), negated);
        else if (is(word, "-p"))
            narrow(e, match_protocol(value), negated);
        else if (is(word, "--dport") || is(word, "--dports"))
            narrow(e, match_port(value, port), negated);
        else if (is(word, "--ctstate") || is(word, "--state"))
            narrow(e, yes_if(has(value, "new")), negated);
        else if (!is(word, "-m") && !is(word, "--comment"))
            narrow(e, MATCH_MAYBE, false);
        negated = false;
    }
}

/* ---- following the connection ---------------------------------------------------------------- */

static size_t find_chain(const struct ruleset *r, const struct rules_chain *from, struct slice name)
{
    size_t i = 0;
    while (i < r->chain_count && !(slice_equal(r->chains[i].is.name, name) &&
                                   slice_equal(r->chains[i].is.table, from->table) &&
                                   slice_equal(r->chains[i].is.family, from->family)))
        i++;
    return i;
}

/* What may become of a connection that enters this chain. */
static unsigned follow(struct ruleset *r, size_t chain);

static unsigned follow_rule(struct ruleset *r, size_t chain, const struct effect *e)
{
    if (e->target.p == NULL)
        return e->then;
    size_t target = find_chain(r, &r->chains[chain].is, e->target);
    if (target == r->chain_count)
        return GOES_ON;
    unsigned then = follow(r, target);
    if (e->is_goto || (then & RETURNED) == 0)
        return then;
    return (then & ~(unsigned)RETURNED) | GOES_ON;
}

/* Adds what may become of the connection by this rule. false: the next rule does not matter. */
static bool apply(struct ruleset *r, size_t chain, const struct effect *e, unsigned *all)
{
    unsigned then = e->match == MATCH_NO ? GOES_ON : follow_rule(r, chain, e);
    *all |= then & ~(unsigned)GOES_ON;
    return e->match != MATCH_YES || (then & GOES_ON) != 0;
}

/* The values of a map are like rules that follow each other. */
static bool apply_map(struct ruleset *r, size_t chain, const struct effect *e, unsigned *all)
{
    struct slice one, map = e->map;
    bool goes_on = true;
    while (goes_on && next_element(&map, &one)) {
        struct slice then = {0}, key, before = slice_split(one, ':', &then);
        (void)next_element(&before, &key);
        struct effect each = {.match = e->match, .then = GOES_ON};
        narrow(&each, match_field(e->map_field, key, r->port), false);
        if (then.p != NULL && read_verdict(next_word(&then), &then, &each))
            goes_on = apply(r, chain, &each, all);
    }
    return goes_on;
}

static unsigned follow(struct ruleset *r, size_t chain) /* NOLINT(misc-no-recursion): DEPTH_MAX */
{
    unsigned all = 0;
    bool goes_on = true;
    if (r->depth >= DEPTH_MAX)
        return ACCEPTED;
    r->depth++;
    for (size_t i = 0; i < r->rule_count && goes_on; i++) {
        struct effect e = {.match = MATCH_YES, .then = GOES_ON};
        if (r->rules[i].chain != chain)
            continue;
        if (++r->steps > STEPS_MAX)
            all |= ACCEPTED;
        else if (r->form == RULES_NFT)
            read_nft(r->rules[i].text, r->port, &e);
        else
            read_iptables(r->rules[i].text, r->port, &e);
        goes_on = e.map.p != NULL ? apply_map(r, chain, &e, &all) : apply(r, chain, &e, &all);
    }
    r->depth--;
    return goes_on ? all | RETURNED : all;
}

/* ---- reading the whole ----------------------------------------------------------------------- */

static bool add_chain(struct ruleset *r, struct chain c)
{
    if (!ARRAY_ROOM(r->chains, r->chain_count, r->chain_cap))
        return false;
    r->chains[r->chain_count++] = c;
    return true;
}

static bool add_rule(struct ruleset *r, size_t chain, struct slice text)
{
    if (!ARRAY_ROOM(r->rules, r->rule_count, r->rule_cap))
        return false;
    r->rules[r->rule_count++] = (struct rule){.chain = chain, .text = text};
    return true;
}

/* "type filter hook input priority filter; policy drop;" */
static void read_hook(struct chain *c, struct slice line)
{
    static const char input[] = "hook input ", drop[] = "policy drop;";
    bool is_ip = is(c->is.family, "ip") || is(c->is.family, "inet");
    c->is_input = is_ip && memmem(line.p, line.n, input, sizeof(input) - 1) != NULL;
    if (memmem(line.p, line.n, drop, sizeof(drop) - 1) != NULL)
        c->policy = DROPPED;
}

static bool split_nft(struct ruleset *r, struct slice text)
{
    struct rules_chain at = {0};
    bool in_chain = false, is_good = true;
    while (is_good && text.p != NULL) {
        struct slice line = slice_trim(slice_split(text, '\n', &text)), rest = line;
        struct slice first = next_word(&rest);
        if (is(line, "}")) {
            in_chain = false;
        } else if (in_chain && is(first, "type")) {
            read_hook(&r->chains[r->chain_count - 1], line);
        } else if (in_chain) {
            is_good = add_rule(r, r->chain_count - 1, line);
        } else if (is(first, "table")) {
            at.family = next_word(&rest);
            at.table = next_word(&rest);
        } else if (is(first, "chain")) {
            at.name = next_word(&rest);
            is_good = add_chain(r, (struct chain){.is = at, .policy = ACCEPTED});
            in_chain = true;
        }
    }
    return is_good;
}

static bool split_iptables(struct ruleset *r, struct slice text)
{
    bool is_good = true;
    while (is_good && text.p != NULL) {
        struct slice rest = slice_split(text, '\n', &text), word = next_word(&rest);
        struct chain c = {.is.name = next_word(&rest), .policy = ACCEPTED};
        if (is(word, "-A")) {
            is_good = add_rule(r, find_chain(r, &c.is, c.is.name), rest);
        } else if (is(word, "-N") || is(word, "-P")) {
            c.is_input = is(c.is.name, "INPUT");
            c.policy = is(next_word(&rest), "DROP") ? DROPPED : ACCEPTED;
            is_good = add_chain(r, c);
        }
    }
    return is_good;
}

enum firewall_state rules_judge(enum rules_form form, struct slice text, uint16_t port,
                                struct rules_chain *by)
{
    struct ruleset r = {.form = form, .port = port};
    enum firewall_state worst = FIREWALL_OPEN;
    bool is_good = form == RULES_NFT ? split_nft(&r, text) : split_iptables(&r, text);
    for (size_t i = 0; is_good && i < r.chain_count; i++) {
        if (!r.chains[i].is_input)
            continue;
        unsigned then = follow(&r, i);
        if ((then & RETURNED) != 0)
            then = (then & ~(unsigned)RETURNED) | r.chains[i].policy;
        enum firewall_state is = then == DROPPED         ? FIREWALL_CLOSED
                                 : (then & DROPPED) != 0 ? FIREWALL_UNSURE
                                                         : FIREWALL_OPEN;
        if (is <= worst)
            continue;
        worst = is;
        *by = r.chains[i].is;
    }
    free(r.chains);
    free(r.rules);
    return worst;
}
