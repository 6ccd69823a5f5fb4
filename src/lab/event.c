/* Parses the JSON events of child processes, which p2pdi-events(7) describes. The lab's thread. */
#include "event.h"

#include "p2pdi/common/base/buf.h"

#include <jansson.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

/* 46 days; the sum of a million such times does not overflow. */
#define TIME_MAX_US INT64_C(4000000000000)

static const char *const names[] = {
    [LAB_EV_OTHER] = "",      [LAB_EV_LISTENING] = "listening", [LAB_EV_REGISTERED] = "registered",
    [LAB_EV_PEERS] = "peers", [LAB_EV_INDEX] = "index",         [LAB_EV_START] = "start",
    [LAB_EV_DONE] = "done",   [LAB_EV_FAILED] = "failed",       [LAB_EV_COMPLETE] = "complete",
    [LAB_EV_ERROR] = "error",
};

static enum lab_event_kind kind_of(const char *name)
{
    for (enum lab_event_kind kind = LAB_EV_ERROR; kind > LAB_EV_OTHER; kind--)
        if (strcmp(name, names[kind]) == 0)
            return kind;
    return LAB_EV_OTHER;
}

/* Sets ev->text, such as "RFC 8590: 127.0.0.1:40001 timed out; 127.0.0.1:40002 refused". */
static void describe_failure(json_t *tried, struct lab_event *ev)
{
    struct buf b;
    size_t i;
    json_t *try;

    buf_init(&b, 4096);
    buf_printf(&b, "RFC %u:", ev->rfc);
    json_array_foreach(tried, i, try)
    {
        const char *from = "?", *why = "?";

        (void)json_unpack(try, "{s?s, s?s}", "from", &from, "why", &why);
        if (i == 0)
            (void)addr_parse(slice_of(from), &ev->addr);
        buf_printf(&b, "%s %s %s", i == 0 ? "" : ";", from, why);
    }
    if (i == 0)
        buf_append_str(&b, " nobody has it");
    text_clean(ev->text, sizeof(ev->text), buf_slice(&b));
    buf_fini(&b);
}

static uint32_t id_of(const json_t *o)
{
    return (uint32_t)json_integer_value(json_object_get(o, "peer"));
}

static void read_peers(const json_t *rows, struct lab_event *ev)
{
    for (size_t i = 0; i < json_array_size(rows) && i < EXPERIMENT_PEERS_MAX; i++) {
        const json_t *row = json_array_get(rows, i);
        const char *host = json_string_value(json_object_get(row, "host"));
        struct addr at = {.port = (uint16_t)json_integer_value(json_object_get(row, "port"))};

        if (host != NULL && addr_parse_host(slice_of(host), &at))
            ev->peers[i] = (struct lab_neighbour){id_of(row), at,
                                                  json_is_true(json_object_get(row, "tunnel"))};
    }
}

static void read_unanswered(const json_t *rows, struct lab_event *ev)
{
    for (size_t i = 0; i < json_array_size(rows) && i < EXPERIMENT_PEERS_MAX; i++) {
        const char *from = json_string_value(json_object_get(json_array_get(rows, i), "from"));

        if (from != NULL)
            (void)addr_parse(slice_of(from), &ev->unanswered[i]);
    }
}

static bool read_event(json_t *o, struct lab_event *ev)
{
    json_int_t port = 0, count = 1, files = 0, rfc = 0, us = 0, bytes = 0, wire_bytes = 0;
    const char *name, *host = NULL, *from = NULL, *hex = NULL, *what = NULL, *why = NULL;
    json_t *tried = NULL;
    double t;
    int wrong = json_unpack(o, "{s:s, s:F}", "event", &name, "t", &t);

    if (wrong != 0 || fabs(t) > TIME_MAX_US / 1e6)
        return false;
    ev->kind = kind_of(name);
    ev->t_us = llround(t * 1e6);
    switch (ev->kind) {
    case LAB_EV_LISTENING:
        wrong = json_unpack(o, "{s:s, s:I}", "host", &host, "port", &port);
        break;
    case LAB_EV_PEERS:
        wrong = json_unpack(o, "{s:I}", "count", &count);
        break;
    case LAB_EV_INDEX:
        wrong = json_unpack(o, "{s:I}", "rfcs", &count);
        break;
    case LAB_EV_COMPLETE:
        wrong = json_unpack(o, "{s:I}", "files", &files);
        break;
    case LAB_EV_START:
        wrong = json_unpack(o, "{s:I, s:s, s?I}", "rfc", &rfc, "from", &from, "bytes", &bytes);
        break;
    case LAB_EV_DONE:
        wrong = json_unpack(o, "{s:I, s:s, s:I, s:I, s:I, s:s}", "rfc", &rfc, "from", &from, "us",
                            &us, "bytes", &bytes, "wire_bytes", &wire_bytes, "sha256", &hex);
        break;
    case LAB_EV_FAILED:
        wrong = json_unpack(o, "{s:I, s:o}", "rfc", &rfc, "tried", &tried);
        break;
    case LAB_EV_ERROR:
        wrong = json_unpack(o, "{s:s, s:s}", "what", &what, "why", &why);
        break;
    default:
        break;
    }
    if (wrong != 0 || port < 0 || port > UINT16_MAX || count < 0 || count > UINT32_MAX ||
        files < 0 || rfc < 0 || rfc > UINT32_MAX || us < 0 || us > TIME_MAX_US || bytes < 0 ||
        wire_bytes < 0 || (host != NULL && !addr_parse_host(slice_of(host), &ev->addr)) ||
        (from != NULL && !addr_parse(slice_of(from), &ev->addr)) ||
        (hex != NULL && !sha256_parse(slice_of(hex), &ev->sha256)) ||
        (tried != NULL && !json_is_array(tried)))
        return false;
    if (host != NULL)
        ev->addr.port = (uint16_t)port;
    ev->count = (uint64_t)count;
    ev->rfc = (uint32_t)rfc;
    ev->id = id_of(o);
    ev->tunnel = json_is_true(json_object_get(o, "tunnel"));
    read_peers(json_object_get(o, "peers"), ev);
    read_unanswered(json_object_get(o, "unanswered"), ev);
    ev->us = us;
    const json_int_t own_us = json_integer_value(json_object_get(o, "own_us"));
    ev->own_us = own_us > 0 && own_us < us ? own_us : us; /* older peers send no own_us */
    ev->bytes = (uint64_t)bytes;
    ev->wire_bytes = (uint64_t)wire_bytes;
    if (tried != NULL)
        describe_failure(tried, ev);
    if (what != NULL) {
        char both[600];

        snprintf(both, sizeof(both), "%s: %s", what, why);
        text_clean(ev->text, sizeof(ev->text), slice_of(both));
    }
    return true;
}

enum di_err lab_event_parse(const char *line, struct lab_event *ev)
{
    json_t *root = json_loads(line, JSON_REJECT_DUPLICATES, NULL);

    *ev = (struct lab_event){.kind = LAB_EV_OTHER};

    bool good = json_is_object(root) && read_event(root, ev);

    json_decref(root);
    return good ? DI_OK : DI_PROTOCOL;
}
