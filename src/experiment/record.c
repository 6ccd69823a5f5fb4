/*
 * Runs the extra peer, and extracts the report's messages and indexes from its trace. Runs on the
 * experiment thread.
 */
#include "record.h"

#include "p2pdi/common/base/text_file.h"
#include "p2pdi/common/base/timeout.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TRACE_BYTES_MAX ((size_t)256 << 20)
#define BODY_LINES 7
#define INDEX_ROWS 10
/* How --trace indents each line of a message, and how it shows a tab. */
#define MARGIN "   "
#define TAB "\\t"

/* ---- the messages ---------------------------------------------------------------------------- */

/* A request, the head of a response, or its body, as event_format_trace prints them. */
struct traced_message {
    struct slice remote, text;
    bool is_sent;
};

/* Consumes the next message of the trace. Returns false if there is none. */
static bool next_traced_message(struct slice *trace, struct traced_message *m)
{
    while (trace->p != NULL) {
        m->remote = slice_split(*trace, '\n', trace);
        m->is_sent = slice_strip_prefix(&m->remote, SLICE("-> "));
        if (!m->is_sent && !slice_strip_prefix(&m->remote, SLICE("<- ")))
            continue;
        m->text = *trace;
        while (slice_starts_with(*trace, SLICE(MARGIN)) || slice_starts_with(*trace, SLICE("\n")))
            (void)slice_split(*trace, '\n', trace);
        m->text.n -= trace->n;
        return true;
    }
    return false;
}

/* Consumes the next TAB-separated field of a traced line. line->p is NULL after the last field. */
static struct slice next_field(struct slice *line)
{
    const char *tab = memmem(line->p, line->n, TAB, strlen(TAB));
    const struct slice field = {line->p, tab == NULL ? line->n : (size_t)(tab - line->p)};

    if (tab == NULL)
        *line = (struct slice){0};
    else
        *line = slice_after(*line, field.n + strlen(TAB));
    return field;
}

/*
 * Appends traced lines without their margin, and unescapes each TAB separator. In an RFC index row,
 * only the first and the last five TABs are separators, since the title may contain the same
 * character sequence.
 */
static void append_traced_lines(struct buf *out, struct slice text, bool is_index)
{
    while (text.n > 0) {
        struct slice line = slice_split(text, '\n', &text);
        size_t count = 0;

        if (!slice_strip_prefix(&line, SLICE(MARGIN)))
            continue;
        for (struct slice rest = line; rest.p != NULL; count++)
            (void)next_field(&rest);
        for (size_t i = 0; i < count; i++) {
            const struct slice field = next_field(&line);

            if (i > 0)
                buf_append_str(out, is_index && i > 1 && i + 5 < count ? TAB : "\t");
            buf_append(out, field.p, field.n);
        }
        buf_append_char(out, '\n');
    }
}

/*
 * Advances to the next traced message with the given direction, remote address (NULL: any), prefix
 * `start` and substring `part`.
 */
static bool find_traced_message(struct slice *trace, bool is_sent, const struct slice *remote,
                                const char *start, const char *part, struct traced_message *m)
{
    while (next_traced_message(trace, m)) {
        if (m->is_sent == is_sent && (remote == NULL || slice_equal(m->remote, *remote)) &&
            slice_starts_with(m->text, slice_of(start)) && slice_has_substring(m->text, part))
            return true;
    }
    return false;
}

/*
 * Finds the first request of the given kind, its response, and the body if it was traced. A peer
 * also sends background requests, so the response is matched by content, not by position.
 */
static bool find_exchange(struct slice trace, enum experiment_exchange_kind kind,
                          struct experiment_exchange *out, struct slice *body)
{
    static const char *const starts[] = {
#define X(name, start, purpose) MARGIN start " ",
        EXPERIMENT_EXCHANGE_MAP(X)
#undef X
    };
    static const struct {
        const char *part, *body_start;
    } responses[EXPERIMENT_EXCHANGES] = {
        [EXPERIMENT_REGISTER] = {"Cookie: ", NULL},
        [EXPERIMENT_PQUERY] = {"Active-Peers: ", MARGIN "Hostname"},
        [EXPERIMENT_KEEP_ALIVE] = {"Reachable: ", NULL},
        [EXPERIMENT_RFC_QUERY] = {"Index-Version: ", MARGIN "RFC"},
        [EXPERIMENT_GET_RFC] = {"SHA-256: ", NULL},
        [EXPERIMENT_LEAVE] = {"OK\n" MARGIN "Content-Length: 0", NULL},
    };
    const char *body_start = responses[kind].body_start;
    struct traced_message request, m;

    if (!find_traced_message(&trace, true, NULL, starts[kind], "P2P-DI/", &request) ||
        !find_traced_message(&trace, false, &request.remote, MARGIN "P2P-DI/1.0 2",
                             responses[kind].part, &m))
        return false;
    append_traced_lines(&out->request, request.text, false);
    append_traced_lines(&out->response, m.text, false);
    if (body_start == NULL)
        return true;
    if (!find_traced_message(&trace, false, &request.remote, body_start, TAB, &m))
        return false;
    *body = m.text;
    return true;
}

/* Appends the first non-empty lines of a body, without control characters other than tabs. */
static void append_body_excerpt(struct buf *response, struct slice body)
{
    char clean[512];

    buf_append_char(response, '\n');
    for (size_t shown = 0; body.n > 0;) {
        struct slice line = slice_split(body, '\n', &body);

        text_sanitise(clean, sizeof(clean), line);
        if (slice_trim(slice_of(clean)).n == 0)
            continue;
        if (shown++ == BODY_LINES) {
            buf_append_str(response, "[...]\n");
            return;
        }
        while (line.p != NULL) {
            text_sanitise(clean, sizeof(clean), slice_split(line, '\t', &line));
            buf_printf(response, "%s%c", clean, line.p != NULL ? '\t' : '\n');
        }
    }
}

/* ---- the indexes ----------------------------------------------------------------------------- */

static void append_cells(struct buf *table, struct slice row, size_t count)
{
    for (size_t i = 1; i <= count; i++) {
        const struct slice cell = slice_split(row, '\t', &row);

        buf_append(table, cell.p, cell.n);
        buf_append_char(table, i < count ? '\t' : '\n');
    }
}

/* Builds a table with a row for each of the run's peers (PROTOCOL.md "Peer rows"). */
static void read_peer_index(const struct run *r, struct slice body, struct buf *table)
{
    buf_append_str(table, "Peer\tHost\tID\tActive\tTTL\tPort\tRegistrations\tLast registered\n");
    for (size_t i = 0; i < run_peer_count(r); i++) {
        for (struct slice rest = body; rest.n > 0;) {
            const struct slice row = slice_split(rest, '\n', &rest);
            struct slice cells;
            uint32_t id = 0;

            (void)slice_split(row, '\t', &cells);
            if (text_parse_u32(slice_split(cells, '\t', &cells), UINT32_MAX, &id) &&
                id == r->children[i].peer_id) {
                buf_printf(table, "P%zu\t", i);
                append_cells(table, row, 7);
            }
        }
    }
}

/*
 * Builds a table of the first rows of an RFC index (PROTOCOL.md "Index rows"), and counts all rows.
 */
static void read_rfc_index(struct slice body, struct experiment_recording *out)
{
    buf_append_str(&out->rfc_index, "RFC\tTitle\tHost\tPort\tTTL\tBytes\n");
    (void)slice_split(body, '\n', &body);
    for (; body.n > 0; out->entry_count++) {
        const struct slice row = slice_split(body, '\n', &body);

        if (out->shown_entry_count < INDEX_ROWS) {
            append_cells(&out->rfc_index, row, 6);
            out->shown_entry_count++;
        }
    }
}

/* ---- the extra peer -------------------------------------------------------------------------- */

struct recorder {
    struct run *run;
    bool has_ended;
    int exit_status;                    /* from waitpid */
    char first_error[DI_LONG_WHY_SIZE]; /* the extra peer's first error */
};

/* Intercepts the extra peer's reports, so that they do not affect the run's results. */
static enum di_err on_report(void *arg, size_t computer, const struct experiment_message *m)
{
    struct recorder *rec = arg;
    struct experiment_event ev;

    if (m->numbers[REPORT_PEER] != EXTRA_PEER)
        return run_on_report(rec->run, computer, m);
    if (m->kind == EXPERIMENT_MSG_ENDED) {
        rec->has_ended = true;
        rec->exit_status = (int)m->numbers[REPORT_VALUE];
    } else if (rec->first_error[0] == '\0' && experiment_event_parse(m->text, &ev) == DI_OK) {
        snprintf(rec->first_error, sizeof(rec->first_error), "%s", ev.error_text);
    }
    return DI_OK;
}

/* Fills in the recording. Returns false unless the trace has every exchange. */
static bool read_trace(const struct run *r, size_t document)
{
    const struct experiment_runner *runner = r->runner;
    struct experiment_recording *out = runner->result->recording;
    struct slice bodies[EXPERIMENT_EXCHANGES] = {0};
    struct buf peers, index, text;
    char *trace = NULL;
    /*
     * The trace omits the document body, so use the original, which the extra peer's copy matched.
     */
    bool is_complete = documents_read(&runner->docs, document, &text) == DI_OK &&
                       text_file_read_bytes(runner->local_peers.child[EXTRA_PEER].log_path,
                                            TRACE_BYTES_MAX, &trace, NULL) == DI_OK;

    for (enum experiment_exchange_kind i = 0; i < EXPERIMENT_EXCHANGES && is_complete; i++)
        is_complete = find_exchange(slice_of(trace), i, &out->exchange[i], &bodies[i]);
    buf_init(&peers, TRACE_BYTES_MAX);
    buf_init(&index, TRACE_BYTES_MAX);
    append_traced_lines(&peers, bodies[EXPERIMENT_PQUERY], false);
    append_traced_lines(&index, bodies[EXPERIMENT_RFC_QUERY], true);
    append_body_excerpt(&out->exchange[EXPERIMENT_PQUERY].response, buf_slice(&peers));
    append_body_excerpt(&out->exchange[EXPERIMENT_RFC_QUERY].response, buf_slice(&index));
    append_body_excerpt(&out->exchange[EXPERIMENT_GET_RFC].response, buf_slice(&text));
    read_peer_index(r, buf_slice(&peers), &out->peer_index);
    read_rfc_index(buf_slice(&index), out);
    if (buf_status(&peers) != DI_OK || buf_status(&index) != DI_OK)
        is_complete = false;
    buf_fini(&index);
    buf_fini(&peers);
    free(trace);
    buf_fini(&text);
    return is_complete;
}

/* Returns the smallest document in P0's share, since P0 may not pass on the others. */
static size_t smallest_document(const struct documents *d)
{
    size_t smallest = 0;

    for (size_t i = 1; i < d->group_size; i++)
        if (d->list[i].bytes < d->list[smallest].bytes)
            smallest = i;
    return smallest;
}

/* Reads the messages from the trace. Returns why the recording failed, or "" on success. */
static const char *finish_recording(const struct recorder *rec, size_t document)
{
    if (!rec->has_ended)
        return "the extra peer did not finish in time";
    if (rec->exit_status != 0)
        return rec->first_error[0] != '\0' ? rec->first_error : "the extra peer ended prematurely";
    if (!read_trace(rec->run, document))
        return "the trace of the extra peer is incomplete";
    return "";
}

enum di_err record_messages(struct run *r)
{
    struct experiment_runner *runner = r->runner;
    struct local_peers *s = &runner->local_peers;
    struct experiment_recording *out = experiment_recording_new(r->task);
    struct recorder rec = {.run = r};
    const size_t document = smallest_document(&runner->docs);
    const int64_t start_us = clock_mono_us();
    enum di_err err = DI_OK;

    if (out == NULL)
        return DI_NOMEM;
    runner->result->recording = out;
    if (local_peers_start_extra_peer(s, r->children[RS].addr.port, r->children[0].peer_id,
                                     runner->docs.list[document].number, out->failure) != DI_OK)
        return DI_OK;
    s->on_report = on_report;
    s->arg = &rec;
    while (err == DI_OK && !rec.has_ended &&
           clock_mono_us() - start_us < timeout_scaled(WAIT_EXPERIMENT_SILENCE))
        err = experiment_poll(runner, run_on_report, r);
    s->on_report = run_on_report;
    s->arg = r;
    snprintf(out->failure, sizeof(out->failure), "%s",
             err == DI_OK ? finish_recording(&rec, document) : "the experiment ended first");
    child_fini(&s->child[EXTRA_PEER]);
    child_init(&s->child[EXTRA_PEER]);
    r->deadline_us += clock_mono_us() - start_us;
    return err;
}
