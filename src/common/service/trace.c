/* Prepares messages for --trace and for the dashboards, without their secrets. Any thread. */
#include "p2pdi/common/service/service.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/stats/snapshot.h"

#include <string.h>

#define HEAD_TEXT_SIZE 1024 /* a dashboard keeps thousands of heads */
#define CUT_NOTE "(the rest is not shown)" SNAP_LINE_END

/* ---- secrets --------------------------------------------------------------------------------- */

static size_t skip_blanks(struct slice s, size_t at)
{
    while (at < s.n && (s.p[at] == ' ' || s.p[at] == '\t'))
        at++;
    return at;
}

/* Returns the offset of the value if a secret field's name begins at `at`, and otherwise 0. */
static size_t find_secret_value(struct slice line, size_t at)
{
    /* A reverse proxy passes on the Authorization field of a browser. */
    const struct slice names[] = {SLICE("cookie"), SLICE("authorization")};

    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        if (line.n - at < names[i].n || strncasecmp(line.p + at, names[i].p, names[i].n) != 0)
            continue;
        const size_t colon = skip_blanks(line, at + names[i].n);

        if (colon < line.n && line.p[colon] == ':')
            return skip_blanks(line, colon + 1);
    }
    return 0;
}

/*
 * Appends a line, which has no LF, with its secret values masked. The value of a field that begins
 * the line takes up the rest of it. In a message of the one-line form, a value is one word.
 */
static void append_masked_line(struct buf *out, struct slice line)
{
    size_t from = 0;

    for (size_t at = 0; at < line.n; at++) {
        const size_t value = find_secret_value(line, at);

        if (value == 0)
            continue;
        const bool is_one_word = memchr(line.p, ' ', at) != NULL;

        buf_append(out, line.p + from, value - from);
        buf_append_str(out, "****");
        from = value;
        while (from < line.n && line.p[from] != '\r' && !(is_one_word && line.p[from] == ' '))
            from++;
        at = from;
    }
    buf_append(out, line.p + from, line.n - from);
}

static void append_masked(struct buf *out, struct slice rest)
{
    while (rest.n > 0) {
        append_masked_line(out, slice_split(rest, '\n', &rest));
        if (rest.p != NULL)
            buf_append_char(out, '\n');
    }
}

/* Returns the message up to the empty line that ends its head, including that line. */
static struct slice cut_head(struct slice message)
{
    const size_t len = DI_MIN(message.n, (size_t)WIRE_HEAD_MAX);
    struct slice rest = {message.p, len};

    for (bool has_begun = false; rest.n > 0;) {
        /* A length of 1 allows for the CR of an empty line. */
        const bool is_empty = slice_split(rest, '\n', &rest).n <= 1;

        if (is_empty && has_begun)
            break;
        has_begun = !is_empty;
    }
    return (struct slice){message.p, len - rest.n};
}

/* ---- traces ---------------------------------------------------------------------------------- */

void service_trace(struct service_tracer *t, bool received, const struct addr *remote,
                   const char *head, size_t head_len, const char *body, size_t body_len)
{
    if (t == NULL || t->trace == NULL)
        return;
    struct buf shown;
    buf_init(&shown, head_len + body_len + WIRE_HEAD_MAX);
    append_masked(&shown, (struct slice){head, head_len});
    if (body_len > 0)
        buf_append(&shown, body, body_len);
    if (buf_status(&shown) == DI_OK) {
        lock_acquire(&t->lock);
        t->trace(t->arg, received, remote, buf_bytes(&shown), shown.len);
        lock_release(&t->lock);
    }
    buf_fini(&shown);
}

void service_trace_malformed(struct service_tracer *t, const struct addr *remote,
                             struct slice bytes)
{
    if (bytes.n > 0)
        service_trace(t, true, remote, bytes.p, cut_head(bytes).n, NULL, 0);
}

/* ---- dashboards ------------------------------------------------------------------------------ */

void service_trace_exchange(struct service_tracer *t, struct service_exchange x)
{
    void (*watch)(void *, const struct service_exchange *) = t->on_exchange;
    if (x.request->since_version.p != NULL)
        t->poll_count++;
    else if (watch != NULL && x.err != DI_CANCELLED)
        watch(t->exchange_arg, &x);
}

/*
 * Appends a sanitised line, in which the sender cannot place a line end of its own. Cuts it where
 * `out` reaches HEAD_TEXT_SIZE.
 */
static void append_shown_line(struct buf *out, struct slice line)
{
    static const char replacement[] = "\uFFFD";
    char text[HEAD_TEXT_SIZE];

    static_assert(sizeof(replacement) == sizeof(SNAP_LINE_END));
    (void)text_sanitise(text, sizeof(text) - out->len, line);
    for (char *at = strstr(text, SNAP_LINE_END); at != NULL; at = strstr(at, SNAP_LINE_END))
        memcpy(at, replacement, sizeof(replacement) - 1);
    buf_append_str(out, text);
    buf_append_str(out, SNAP_LINE_END);
}

struct shared_text *service_head_text(struct slice message)
{
    struct shared_text *shown = NULL;
    struct buf masked, text;

    if (message.n == 0)
        return NULL;
    buf_init(&masked, (size_t)2 * WIRE_HEAD_MAX);
    buf_init(&text, (size_t)2 * HEAD_TEXT_SIZE);
    append_masked(&masked, cut_head(message));

    struct slice rest = buf_slice(&masked);

    while (rest.n > 0 && text.len < HEAD_TEXT_SIZE) {
        struct slice line = slice_split(rest, '\n', &rest);

        if (line.n > 0 && line.p[line.n - 1] == '\r')
            line.n--;
        if (line.n > 0)
            append_shown_line(&text, line);
    }
    if (text.len >= HEAD_TEXT_SIZE)
        buf_append_str(&text, CUT_NOTE);
    if (text.len > 0 && buf_status(&masked) == DI_OK && buf_status(&text) == DI_OK)
        shown = shared_text_new(buf_slice(&text));
    buf_fini(&text);
    buf_fini(&masked);
    return shown;
}
