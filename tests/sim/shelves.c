/* Draws the libraries of a scene, and reads them in the plain way. One thread. */
#include "shelves.h"

#include <stdio.h>
#include <string.h>

int shelves[WEEK_HOSTS][SHELF_RFCS + 1];
int shelf_bytes = 100;

bool shelf_is_about_fish(uint32_t rfc)
{
    return rfc % 3 == 0;
}

void shelf_put_file(int host, const char *path, struct slice bytes)
{
    w.host[host].wall_offset_s -= DAY / SECOND;
    disk_put(w.host[host].disk, path, bytes.p, bytes.n);
    w.host[host].wall_offset_s += DAY / SECOND;
}

static void remove_file(void *path)
{
    (void)file_unlink(path);
}

void shelf_put(int host, int rfc, int edition)
{
    const int size = shelf_bytes + (rfc * 37 + edition * 11) % 100 * shelf_bytes * 3 / 100;
    char path[32];
    struct buf text;

    (void)snprintf(path, sizeof(path), "/lib/rfc%d.txt", rfc);
    shelves[host][rfc] = edition;
    if (edition == 0) {
        scene_run_on(host, remove_file, path);
        return;
    }
    buf_init(&text, SIZE_MAX);
    buf_printf(&text, "Network Working Group\nRequest for Comments: %d\n\n\n", rfc);
    buf_printf(&text, "          The %s of Lake %d\n\n\nStatus of this Memo\n\n",
               shelf_is_about_fish((uint32_t)rfc) ? "Fish" : "Birds", rfc);
    while (text.len < (size_t)size)
        buf_printf(&text, "   This is some text of edition %d.\n", edition);
    buf_printf(&text, "   Edition %d ends here.\n", edition);
    shelf_put_file(host, path, buf_slice(&text));
    buf_fini(&text);
}

void shelves_draw(int first, int last_rfc)
{
    int usual[SHELF_RFCS + 1] = {0}, own[SHELF_RFCS + 1] = {0};

    for (int rfc = 1; rfc <= last_rfc; rfc++)
        usual[rfc] = seeded_chance(90) ? 1 : 0;
    for (int host = first; host <= LAST_HOLDER; host++) {
        const int last = seeded_chance(15) ? seeded_between(0, last_rfc) : last_rfc;

        if (host == first || seeded_chance(60)) /* otherwise it begins like the previous host */
            memcpy(own, usual, sizeof(own));
        for (int n = seeded_chance(50) ? seeded_between(1, 8) : 0; n > 0; n--) {
            const int rfc = seeded_between(1, last_rfc);

            own[rfc] = seeded_between(0, 2);
        }
        for (int rfc = 1; rfc <= last; rfc++)
            if (own[rfc] != 0)
                shelf_put(host, rfc, own[rfc]);
    }
}

int shelves_draw_rfc(int last_rfc)
{
    const int host = seeded_between(HOLDER, LAST_HOLDER), rfc = seeded_between(1, last_rfc);

    return shelves[host][rfc] != 0 ? rfc : seeded_between(1, last_rfc);
}

void shelf_read_index(int host, void (*visit)(void *arg, const struct wire_index_row *row),
                      void *arg)
{
    const char *answer = scene_ask(SERVER, host, "GET RFC-Index" V1 "Scope: own\r\n");
    struct wire_rows_cursor rows = {0};
    struct wire_index_row row;

    EXPECT(scene_has(answer, OK));
    const struct slice body = slice_of(strstr(answer, "\r\n\r\n") + strlen("\r\n\r\n"));

    while (wire_index_rows_next(&rows, body, &row))
        visit(arg, &row);
}

json_t *shelf_events(const struct buf *lines, const char *name)
{
    json_t *events = must(json_array());

    for (struct slice rest = buf_slice(lines); rest.n > 0;) {
        const struct slice line = slice_split(rest, '\n', &rest);
        json_t *event = json_loadb(line.p, line.n, 0, NULL);

        if (strcmp(shelf_text(event, "event"), name) == 0)
            EXPECT(json_array_append(events, event) == 0);
        json_decref(event);
    }
    return events;
}

int64_t shelf_number(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

const char *shelf_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));

    return text != NULL ? text : "";
}
