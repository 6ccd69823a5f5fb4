/*
 * Compares the lists of a server or peer in all their formats with the tab-separated one. A table
 * is a JSON array of objects, which map headings to texts. Only the scene's script calls this.
 */
#include "compare.h"
#include "shelves.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HTTP " HTTP/1.1\r\nHost: p2pdi\r\n"
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* The same column in a tab-separated table and in another format. A list ends with NULL. */
struct column {
    const char *tsv, *other;
};

/* ---- reading --------------------------------------------------------------------------------- */

/* The requests arrive in the same microsecond, so the responses describe the same state. */
static void fetch_together(int host, const char *const *requests, size_t count, char **bodies)
{
    struct sock *socks[8];

    EXPECT(count <= COUNT(socks));
    for (size_t i = 0; i < count; i++)
        socks[i] = scene_connect(host == SERVER ? CLIENT : SERVER, host);
    for (size_t i = 0; i < count; i++)
        scene_send(socks[i], "%s\r\n", requests[i]);
    for (size_t i = 0; i < count; i++) {
        const char *response = scene_receive(socks[i]);

        scene_expect(scene_has(response, " 200 OK\r\n"), requests[i], __FILE__, __LINE__);
        bodies[i] = must(strdup(strstr(response, "\r\n\r\n") + strlen("\r\n\r\n")));
        sock_close(socks[i]);
    }
}

static void set_cell(json_t *row, const char *heading, const char *text)
{
    EXPECT(json_object_set_new(row, heading, json_string(text)) == 0);
}

static json_t *parse_tsv(char *text)
{
    json_t *table = must(json_array());
    const char *headings[32];
    size_t count = 0;

    for (char *line = strsep(&text, "\n"); line != NULL && count < COUNT(headings); count++)
        headings[count] = strsep(&line, "\t");
    while (text != NULL && text[0] != '\0') {
        char *line = strsep(&text, "\n");
        json_t *row = must(json_object());

        for (size_t i = 0; line != NULL && i < count; i++)
            set_cell(row, headings[i], strsep(&line, "\t"));
        EXPECT(json_array_append_new(table, row) == 0);
    }
    return table;
}

/* Spells the values as a tab-separated table does. `member` holds the array, unless it is NULL. */
static json_t *parse_json(const char *text, const char *member)
{
    json_t *table = json_loads(text, 0, NULL);

    if (member != NULL)
        table = json_object_get(table, member);
    EXPECT(json_is_array(table));
    for (size_t i = 0; i < json_array_size(table); i++) {
        json_t *row = json_array_get(table, i);

        for (void *at = json_object_iter(row); at != NULL; at = json_object_iter_next(row, at)) {
            const json_t *value = json_object_iter_value(at);
            char number[24];

            (void)snprintf(number, sizeof(number), "%lld", (long long)json_integer_value(value));
            if (json_is_integer(value))
                set_cell(row, json_object_iter_key(at), number);
            else if (json_is_boolean(value))
                set_cell(row, json_object_iter_key(at), json_is_true(value) ? "1" : "");
        }
    }
    return table;
}

/* Cuts the next cell from a table's HTML, and returns its text. */
static const char *take_html_cell(char **html)
{
    static const struct {
        const char *markup;
        char c;
    } signs[] = {{"&amp;", '&'},  {"&lt;", '<'},   {"&gt;", '>'},
                 {"&quot;", '"'}, {"&#39;", '\''}, {"<br>", ' '}};
    char *text = *html, *to = text, *end = strstr(text, "</t");

    EXPECT(end != NULL);
    for (const char *at = text; at < end;) {
        size_t i = 0;

        while (i < COUNT(signs) && strncmp(at, signs[i].markup, strlen(signs[i].markup)) != 0)
            i++;
        if (i < COUNT(signs)) {
            *to++ = signs[i].c;
            at += strlen(signs[i].markup);
        } else if (*at == '<') {
            at += strcspn(at, ">") + 1;
        } else {
            *to++ = *at++;
        }
    }
    *to = '\0';
    *html = end + strlen("</td>");
    return text;
}

static json_t *parse_html(char *html)
{
    json_t *table = must(json_array());
    const char *headings[32];
    size_t count = 0;

    html = strstr(html, "<tr>");
    for (; html != NULL && strncmp(html, "</tr>", 5) != 0 && count < COUNT(headings); count++)
        headings[count] = take_html_cell(&html);
    while (html != NULL && (html = strstr(html, "<tr>")) != NULL) {
        json_t *row = must(json_object());

        for (size_t i = 0; i < count; i++)
            set_cell(row, headings[i], take_html_cell(&html));
        EXPECT(strncmp(html, "</tr>", 5) == 0 && json_array_append_new(table, row) == 0);
    }
    return table;
}

/* ---- comparing ------------------------------------------------------------------------------- */

static struct buf format_table(const json_t *table, const struct column *columns, bool is_tsv)
{
    struct buf out;

    buf_init(&out, SIZE_MAX);
    for (size_t i = 0; i < json_array_size(table); i++) {
        for (const struct column *c = columns; c->tsv != NULL; c++)
            buf_printf(&out, " %s=%s", c->other,
                       shelf_text(json_array_get(table, i), is_tsv ? c->tsv : c->other));
        buf_append_char(&out, '\n');
    }
    seeded_sort_lines(&out);
    return out;
}

static void compare_tables(const char *what, const json_t *table, const json_t *tsv,
                           const struct column *columns)
{
    struct buf shown = format_table(table, columns, false);
    struct buf plain = format_table(tsv, columns, true);

    EXPECT(seeded_same_lines(what, &shown, &plain));
}

/* Returns the rows in which that cell has, or does not have, the text. */
static json_t *select_rows(const json_t *table, const char *heading, const char *text, bool has)
{
    json_t *rows = must(json_array());

    for (size_t i = 0; i < json_array_size(table); i++)
        if ((strcmp(shelf_text(json_array_get(table, i), heading), text) == 0) == has)
            EXPECT(json_array_append(rows, json_array_get(table, i)) == 0);
    return rows;
}

/* ---- the server ------------------------------------------------------------------------------ */

static const struct column peers_json[] = {
    {"Hostname", "host"},
    {"Peer", "peer"},
    {"Active", "active"},
    {"Port", "port"},
    {"Registrations", "registrations"},
    {"Last-Registered", "last_registered"},
    {"Reachable", "reachable"},
    {"Version", "version"},
    {"Name", "name"},
    {"Dead", "dead"},
    {"TTL", "ttl"},
    {NULL, NULL},
};

static const struct column peers_html[] = {
    {"Peer", "Peer"},
    {"Name", "Name"},
    {"Address", "Address"},
    {"State", "State"},
    {"Reached", "Reachable"},
    {"Registrations", "Registrations in 30 days"},
    {"Minute", "The last one (UTC)"},
    {"TTL", "TTL"},
    {NULL, NULL},
};

/* Adds the cells that the other formats derive from a peer row. */
static void derive_cells(json_t *row)
{
    const char *when = shelf_text(row, "Last-Registered");
    const bool is_dead = shelf_text(row, "Dead")[0] != '\0';
    char text[80];

    (void)snprintf(text, sizeof(text), "%s:%s", shelf_text(row, "Hostname"),
                   shelf_text(row, "Port"));
    set_cell(row, "Address", text);
    (void)snprintf(text, sizeof(text), "%.10s %.5s", when, when + strlen("2026-01-02T"));
    set_cell(row, "Minute", text);
    set_cell(row, "State", is_dead ? "registered, but not running" : "active");
    set_cell(row, "Reached",
             is_dead || strcmp(shelf_text(row, "Reachable"), "yes") != 0 ? "no" : "yes");
    if (strcmp(shelf_text(row, "Version"), "unknown") == 0)
        set_cell(row, "Version", "");
}

static const char *listed_reachability(json_t *tsv, const char *peer)
{
    for (size_t i = 0; i < json_array_size(tsv); i++)
        if (strcmp(shelf_text(json_array_get(tsv, i), "Peer"), peer) == 0)
            return shelf_text(json_array_get(tsv, i), "Reached");
    return "";
}

json_t *compare_server_lists(void)
{
    static const char *const requests[] = {"GET /" HTTP, "GET /peers.tsv" HTTP,
                                           "GET /peers.json" HTTP};
    char *bodies[COUNT(requests)];

    /* A page waits unless the peers' metrics are cached. They last two seconds, and a list one. */
    scene_sleep(2 * SECOND);
    fetch_together(SERVER, requests, 1, bodies);
    scene_sleep(SECOND + 400 * MS);
    fetch_together(SERVER, requests, COUNT(requests), bodies);
    json_t *page = parse_html(bodies[0]), *tsv = parse_tsv(bodies[1]);

    for (size_t i = 0; i < json_array_size(tsv); i++)
        derive_cells(json_array_get(tsv, i));
    /*
     * Only the page knows whether a peer sends its metrics, and a bare port does not. The server
     * also asks a peer that it has reached only before its restart.
     */
    for (size_t i = 0; i < json_array_size(page); i++) {
        json_t *row = json_array_get(page, i);

        if (strcmp(shelf_text(row, "State"), "registered, but not responding") == 0) {
            set_cell(row, "State", "active");
            set_cell(row, "Reachable", listed_reachability(tsv, shelf_text(row, "Peer")));
        } else if (strcmp(shelf_text(row, "State"), "registered, but not connected") == 0) {
            set_cell(row, "State", "active"); /* only the page shows a closed tether */
        } else if (strcmp(shelf_text(row, "Reachable"), "unknown") == 0 ||
                   strcmp(shelf_text(row, "Reachable"), "by tunnel") == 0) {
            set_cell(row, "Reachable", "no"); /* the other lists have one word for all three */
        }
    }
    compare_tables("/peers.json", parse_json(bodies[2], "peers"), tsv, peers_json);
    compare_tables("the server's page", select_rows(page, "State", "inactive", false), tsv,
                   peers_html);
    return page;
}

/* ---- a peer ---------------------------------------------------------------------------------- */

static const struct column index_json[] = {
    {"RFC", "rfc"},   {"Title", "title"},    {"Hostname", "host"}, {"Port", "port"},
    {"Size", "size"}, {"SHA-256", "sha256"}, {"TTL", "ttl"},       {NULL, NULL},
};

static const struct column index_rows[] = {
    {"RFC", "RFC"},   {"Title", "Title"},     {"Hostname", "Hostname"}, {"Port", "Port"},
    {"Size", "Size"}, {"SHA-256", "SHA-256"}, {"TTL", "TTL"},           {NULL, NULL},
};

static const struct column files_html[] = {
    {"File", "File"}, {"Rounded size", "Size"}, {"Title", "Title"}, {NULL, NULL}};

/* Adds the cells that /rfc/ derives from an index row. */
static void add_file_cells(json_t *row)
{
    char text[TEXT_HUMAN_SIZE + 32];

    (void)snprintf(text, sizeof(text), "rfc%s.txt", shelf_text(row, "RFC"));
    set_cell(row, "File", text);
    text_format_bytes(strtoull(shelf_text(row, "Size"), NULL, 10), text);
    set_cell(row, "Rounded size", text);
}

/* Adds a row for a PDF, which /rfc/ lists beside the RFC's text, but the index does not. */
static void add_pdf_row(void *rows, const char *name, struct inode *file)
{
    char pdf[32], title[32], size[TEXT_HUMAN_SIZE];

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *text_row = json_array_get(rows, i);

        (void)snprintf(pdf, sizeof(pdf), "rfc%s.pdf", shelf_text(text_row, "RFC"));
        if (strcmp(name, pdf) != 0)
            continue;
        json_t *row = must(json_deep_copy(text_row));

        text_format_bytes(inode_size(file), size);
        (void)snprintf(title, sizeof(title), "RFC %s", shelf_text(row, "RFC"));
        set_cell(row, "Title", title); /* these libraries have no rfc-index.txt */
        set_cell(row, "File", pdf);
        set_cell(row, "Rounded size", size);
        EXPECT(json_array_append_new(rows, row) == 0);
        return;
    }
}

json_t *compare_peer_lists(int host)
{
    static const char *const requests[] = {"GET /index.tsv" HTTP, "GET /index.json" HTTP,
                                           "GET /rfc/" HTTP, "GET RFC-Index" V1,
                                           "GET RFC-Index" V1 "Scope: own\r\n"};
    char *bodies[COUNT(requests)], own_host[ADDR_HOST_SIZE];

    addr_format_host(&w.host[host].ip, own_host);
    fetch_together(host, requests, COUNT(requests), bodies);
    json_t *tsv = parse_tsv(bodies[0]), *own = select_rows(tsv, "Hostname", own_host, true);

    for (size_t i = 0; i < json_array_size(own); i++)
        add_file_cells(json_array_get(own, i));
    json_t *files = must(json_copy(own));

    disk_walk(w.host[host].disk, "/lib", add_pdf_row, files);
    compare_tables("/index.json", parse_json(bodies[1], NULL), tsv, index_json);
    compare_tables("/rfc/", parse_html(bodies[2]), files, files_html);
    compare_tables("the whole index", parse_tsv(bodies[3]), tsv, index_rows);
    compare_tables("the own index", parse_tsv(bodies[4]), own, index_rows);
    return tsv;
}
