/*
 * The kinds of names and numbers that RFCs define, with the words that identify each kind in texts
 * and in queries. Pure.
 */
#include "p2pdi/rfc/extract/definitions.h"

#include "p2pdi/rfc/text/scan_helpers.h"

/* search.db stores the indexes of these rows, so add new rows at the end. */
// clang-format off
const struct rfc_kind rfc_kinds[RFC_KINDS] = {
    [RFC_KIND_RULE] = {.query_words = "abnf|bnf|rule|production|grammar"},
    [RFC_KIND_STATUS] = {"status|code|error|response|reply", "http", .preferred_titles = "http", .max_number = 699},
    [RFC_KIND_MAIL] = {.query_words = "status|code|error|smtp|dsn|bounce|mail|email|enhanced"},
    [RFC_KIND_FIELD] = {"header|headers|field", "request|response|http|mail|email", .preferred_titles = "http",
     .heading_nouns = "header field|request header|response header|response field|http header|header",
     .form_labels = "header field name|field name|header name|header field"},
    [RFC_KIND_MEDIA] = {"media|mime|mimetype|content type", "type", .heading_nouns = "media type|mime type",
     .form_labels = "subtype name|mime subtype name|media subtype name|subtype|mime subtype"},
    [RFC_KIND_AUTHOR] = {.query_words = "author", .optional_words = "rfcs|written"},
    {"method|verb", "http|request", .preferred_titles = "http", .heading_nouns = "method", .form_labels = "method name"},
    {"record|records|rr|rrtype|qtype|dns", "type|resource|number|query", "dns|rr|rrs|domain",
     .heading_nouns = "rr|resource record|record|rdata|rrtype|dns resource record", .max_number = 65535,
     .number_cues = "type value|type values|type code|type number|rr type|rrtype|rr code|record type|"
             "rr types|qtype values|dns type"},
    {"claim|jwt", .heading_nouns = "claim", .form_labels = "claim name"},
    {"uri|url|scheme", .heading_nouns = "uri|url|uris|urls|uniform resource", .needs_query_word = true,
     .form_labels = "scheme name|uri scheme name|url scheme name|uri scheme"},
    {"extension|extensiontype|ext", "tls|ssl|dtls|type|number", "tls|dtls", .max_number = 65535,
     .number_cues = "extensiontype|extension type", .enum_name = "ExtensionType"},
    {"alert", "tls|ssl|dtls|sslv3|tlsv1|fatal|code|number|error", "tls|dtls", .max_number = 255,
     .number_cues = "tls alert|tls alerts|alert registry", .enum_name = "AlertDescription"},
    {"dhcp|dhcpv4|bootp|option|opt", "code|number", "dhcp|dhcpv4|bootp", "dhcpv6|ipv6", .max_number = 255,
     .number_cues = "code for this option is|option is|option code|code len|code length|option number|"
             "dhcp option|dhcpv4 option|dhcp options", .form_labels = "tag"},
    {"dhcpv6|dhcp6", "option|opt|code|number", "dhcpv6", .max_number = 65535,
     .number_cues = "option code|dhcpv6 option"},
    {"option|opt", "kind|type|number", .excluded_titles = "dhcp|dhcpv4|dhcpv6", .max_number = 65535,
     .number_cues = "kind|option type|option number|option numbers|option code"},
    {"port|tcp|udp|sctp", "number|default", .form_labels = "port number", .max_number = 49151,
     .number_cues = "port number|port|ports"},
    {"protocol|proto|next", "ip|ipv4|ipv6|number|header|id", .max_number = 255,
     .number_cues = "protocol number|protocol numbers|ip protocol|ipv4 protocol|next header|"
             "protocol field|in its protocol|is protocol"},
    {"icmp|icmpv4", "type|message|code", "icmp|icmpv4", "ipv6|icmpv6", .number_cues = "type", .max_number = 255},
    {"icmpv6|icmp6", "type|message|code|icmp|ipv6", "icmpv6|icmp|mld|mldv2|neighbor",
     .number_cues = "type|icmpv6", .max_number = 255},
};
// clang-format on

size_t rfc_kind_match_phrase(const char *list, const char *text)
{
    for (const char *p = list; p != NULL && *p != '\0';) {
        const char *s = text;
        size_t words = 1;
        for (; *p != '|' && *p != '\0' && (*p == text_lower(*s) || (*p == ' ' && *s == '-')); p++) {
            s++;
            if (*p != ' ')
                continue;
            words++;
            while (*s == ' ')
                s++;
        }
        if ((*p == '|' || *p == '\0') && !is_alnum(*s))
            return words;
        while (*p != '|' && *p != '\0')
            p++;
        if (*p == '|')
            p++;
    }
    return 0;
}
