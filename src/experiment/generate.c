/*
 * Generates documents that look like RFCs from a seed: a header, sections, paragraphs of random
 * words, pages of 58 lines. Uses only integer arithmetic, so that the output is identical on every
 * machine. Pure.
 */
#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/random.h"
#include "p2pdi/experiment/experiment.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define TEXT_WIDTH 72
#define PAGE_BODY_LINES 52 /* lines of a page's body; header and footer add three each, making 58 */
#define HEAD_LINES 12      /* lines of the first page's body used by the document header */
#define FOOTER_BYTES (2 + TEXT_WIDTH + 1)
#define LINE_RESERVE_BYTES 360 /* room for a page break, one line, and the rest of the new page */

static const char *const title_adjectives[] = {
    "Simple",    "Extensible", "Distributed",   "Secure",   "Lightweight", "Reliable",
    "Multicast", "Encrypted",  "Federated",     "Adaptive", "Scalable",    "Generic",
    "Dynamic",   "Anonymous",  "Bidirectional", "Common",
};
static const char *const title_nouns[] = {
    "Relay",    "Discovery", "Transport", "Index",      "Session",   "Routing",
    "Naming",   "Directory", "Telemetry", "Exchange",   "Signaling", "Archive",
    "Mobility", "Presence",  "Caching",   "Rendezvous",
};
static const char *const title_kinds[] = {
    "Protocol", "Framework", "Architecture", "Requirements", "Extensions", "Profile",
};
static const char *const surnames[] = {
    "Almeida", "Brandt", "Duarte", "Ivanova", "Jansson", "Nakagawa", "Okafor", "Weber",
};
static const char *const months[] = {
    "January", "February", "March",     "April",   "May",      "June",
    "July",    "August",   "September", "October", "November", "December",
};
/* The words of the paragraphs. Earlier words are drawn more often, as in a natural language. */
static const char *const words[] = {
    "the",        "of",          "a",           "to",          "and",        "is",
    "in",         "that",        "for",         "be",          "MUST",       "message",
    "server",     "client",      "with",        "this",        "as",         "by",
    "connection", "request",     "not",         "if",          "header",     "or",
    "are",        "field",       "SHOULD",      "address",     "value",      "an",
    "peer",       "packet",      "it",          "when",        "which",      "response",
    "MAY",        "session",     "sends",       "timer",       "identifier", "from",
    "host",       "protocol",    "each",        "contains",    "on",         "sender",
    "receiver",   "cache",       "then",        "other",       "option",     "route",
    "before",     "after",       "valid",       "interface",   "algorithm",  "key",
    "any",        "discards",    "certificate", "local",       "state",      "error",
    "path",       "resource",    "octets",      "remote",      "segment",    "window",
    "until",      "default",     "queue",       "label",       "ignores",    "domain",
    "name",       "signature",   "extension",   "reserved",    "parameter",  "encoding",
    "sequence",   "unknown",     "payload",     "checksum",    "fragment",   "neighbor",
    "link",       "group",       "forwards",    "policy",      "endpoint",   "registry",
    "prefix",     "metric",      "router",      "gateway",     "proxy",      "directory",
    "schema",     "attribute",   "document",    "index",       "digest",     "nonce",
    "lease",      "binding",     "handshake",   "datagram",    "stream",     "buffer",
    "threshold",  "deployment",  "operator",    "measurement", "topology",   "replica",
    "duplicate",  "negotiation", "heartbeat",   "translation", "truncated",  "acknowledgment",
};

/*
 * Draws a random element of an array. Use it only once in a statement: compilers evaluate arguments in
 * different orders, and would generate different documents.
 */
#define PICK(p, list) (list)[prng_below((p), ARRAY_COUNT(list))]

struct generator {
    struct prng prng;
    struct buf *out;
    uint32_t rfc_number;
    char title[64], author[32], month[24];
    size_t body_line_count; /* lines written so far, without page headers and footers */
    size_t max_len;         /* upper limit for out->len */
};

/*
 * Sizes of real RFCs are roughly log-normal: median 45 KB, 10% below 16 KB, 10% above 125 KB. Sizes
 * are uniformly distributed between the points of the table.
 */
static uint64_t random_size(struct prng *p)
{
    static const struct {
        uint64_t permille, bytes;
    } points[] = {{0, 6000},     {50, 12100},   {100, 16100},  {300, 29600},
                  {500, 45000},  {700, 68500},  {800, 88200},  {900, 125400},
                  {950, 167800}, {990, 289000}, {1000, 490000}};
    uint64_t at = prng_below(p, 1000);
    size_t i = 1;

    while (points[i].permille <= at)
        i++;

    uint64_t low = points[i - 1].bytes, high = points[i].bytes;

    return low + prng_below(p, high - low);
}

static void choose_metadata(struct generator *d)
{
    const char *adjective = PICK(&d->prng, title_adjectives);
    const char *noun = PICK(&d->prng, title_nouns);
    const char *kind = PICK(&d->prng, title_kinds);
    char initial = (char)('A' + prng_below(&d->prng, 26));
    const char *surname = PICK(&d->prng, surnames);
    const char *month = PICK(&d->prng, months);
    unsigned year = (unsigned)(1981 + prng_below(&d->prng, 45));

    snprintf(d->title, sizeof(d->title), "The %s %s %s", adjective, noun, kind);
    snprintf(d->author, sizeof(d->author), "%c. %s", initial, surname);
    snprintf(d->month, sizeof(d->month), "%s %u", month, year);
}

/* Writes a line with left-aligned, centred and right-aligned text. */
static void write_three_columns(struct generator *d, const char *left, const char *middle,
                                const char *right)
{
    int room = TEXT_WIDTH - (int)(strlen(left) + strlen(middle) + strlen(right));

    buf_printf(d->out, "%s%*s%s%*s%s\n", left, room / 2, "", middle, room - room / 2, "", right);
}

static void end_page(struct generator *d)
{
    char page[32];

    for (; d->body_line_count % PAGE_BODY_LINES != 0; d->body_line_count++)
        buf_append_char(d->out, '\n');
    snprintf(page, sizeof(page), "[Page %zu]", d->body_line_count / PAGE_BODY_LINES);
    buf_append_str(d->out, "\n\n");
    write_three_columns(d, d->author, "Informational", page);
}

static bool is_full(const struct generator *d)
{
    return d->out->len + LINE_RESERVE_BYTES > d->max_len || buf_status(d->out) != DI_OK;
}

static void write_line(struct generator *d, const char *text)
{
    if (is_full(d))
        return;
    if (d->body_line_count > 0 && d->body_line_count % PAGE_BODY_LINES == 0) {
        char rfc[24];

        end_page(d);
        buf_append_str(d->out, "\f\n");
        snprintf(rfc, sizeof(rfc), "RFC %u", d->rfc_number);
        write_three_columns(d, rfc, d->title + strlen("The "), d->month);
        buf_append_str(d->out, "\n\n");
    }
    buf_append_str(d->out, text);
    buf_append_char(d->out, '\n');
    d->body_line_count++;
}

/* Writes the document's header. The first page has empty lines instead of a page header. */
static void write_header(struct generator *d)
{
    buf_printf(d->out,
               "\n\n\n"
               "%-40s%32s\n"
               "Request for Comments: %-18u%32s\n"
               "%-40s%32s\n\n\n"
               "%*s%s\n\n"
               "Status of This Memo\n\n"
               "   This document was generated to try out P2P-DI.  It is not an RFC: it\n"
               "   has the shape of one, a number that no RFC has, and no meaning.\n\n",
               "Network Working Group", d->author, d->rfc_number, "Example Networks",
               "Category: Informational", d->month, (TEXT_WIDTH - (int)strlen(d->title)) / 2, "",
               d->title);
    d->body_line_count = HEAD_LINES;
}

/* Writes a paragraph of random words, wrapped at TEXT_WIDTH. */
static void write_paragraph(struct generator *d)
{
    char line[TEXT_WIDTH + 1] = "  ";
    size_t used = 2, left = 0;

    for (uint64_t count = 20 + prng_below(&d->prng, 100); count > 0; count--) {
        uint64_t a = prng_below(&d->prng, ARRAY_COUNT(words));
        uint64_t b = prng_below(&d->prng, ARRAY_COUNT(words));
        const char *word = words[DI_MIN(a, b)];
        bool begins = left == 0;

        if (begins)
            left = 5 + (size_t)prng_below(&d->prng, 15);
        left--;
        if (count == 1)
            left = 0;
        if (used + strlen(word) + 2 > TEXT_WIDTH) {
            write_line(d, line);
            used = 2;
        }
        line[used] = ' ';
        snprintf(line + used + 1, sizeof(line) - used - 1, "%s%s", word, left == 0 ? "." : "");
        if (begins)
            line[used + 1] = (char)toupper((unsigned char)*word);
        used += strlen(line + used);
    }
    write_line(d, line);
    write_line(d, "");
}

/* Writes the document, leaving its last page unfinished. A size of 0 selects a random size. */
static void write_document(struct generator *d, uint64_t seed, uint64_t size)
{
    const size_t before = d->out->len;

    prng_seed(&d->prng, seed ^ (uint64_t)d->rfc_number * UINT64_C(0x9e3779b97f4a7c15));
    choose_metadata(d);
    if (size == 0)
        size = random_size(&d->prng);
    write_header(d);
    for (unsigned section = 1; d->out->len - before < size && !is_full(d); section++) {
        char heading[TEXT_WIDTH + 1];
        const char *adjective = PICK(&d->prng, title_adjectives);
        const char *noun = PICK(&d->prng, title_nouns);

        snprintf(heading, sizeof(heading), "%u.  %s %s", section, adjective, noun);
        write_line(d, heading);
        write_line(d, "");
        for (uint64_t n = 2 + prng_below(&d->prng, 8); n > 0 && d->out->len - before < size; n--)
            write_paragraph(d);
    }
}

void experiment_generate_rfc(uint64_t seed, uint32_t number, struct buf *out)
{
    struct generator d = {.out = out, .rfc_number = number, .max_len = SIZE_MAX};

    write_document(&d, seed, 0);
    end_page(&d);
}

void experiment_generate_sized(uint64_t seed, uint32_t number, size_t bytes, struct buf *out)
{
    struct generator d = {.out = out, .rfc_number = number, .max_len = out->len + bytes};

    write_document(&d, seed, bytes);

    const size_t empty_lines =
        (PAGE_BODY_LINES - d.body_line_count % PAGE_BODY_LINES) % PAGE_BODY_LINES;

    buf_printf(out, "%*s", (int)(d.max_len - out->len - empty_lines - FOOTER_BYTES), "");
    end_page(&d);
}
