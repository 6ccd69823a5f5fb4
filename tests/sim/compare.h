/*
 * Runs a seeded scene (scene.h, tests/support/seeded.h) as a test program, and compares the forms
 * in which a running program shows the same data. Only the scene's script calls the functions.
 */
#ifndef P2PDI_TESTS_SIM_COMPARE_H
#define P2PDI_TESTS_SIM_COMPARE_H

#include "../support/test.h"

#include "../support/seeded.h"
#include "scene.h"

#include "p2pdi/common/stats/snapshot.h"

#include <jansson.h>

/* Defines the program's main, and its only test, which plays the scene with that many seeds. */
#define COMPARISON(name, rounds, scene)                                                            \
    TEST(name)                                                                                     \
    {                                                                                              \
        compare_rounds(rounds, scene, __FILE__);                                                   \
    }                                                                                              \
    int main(void)                                                                                 \
    {                                                                                              \
        compare_main();                                                                            \
    }
void compare_rounds(unsigned rounds, void (*scene)(void), const char *file);
[[noreturn]] void compare_main(void);

/* Delays the nth next packet from or to PEER until TCP would have repeated it. 0: none. */
void compare_lose_packet(int nth);

/* ---- compare_rows.c: the tables of dashboards ------------------------------------------------ */

/*
 * Calls `run` while all other tasks and the clock stand still. Link with -Wl,--wrap=task_yield to
 * use this section.
 */
void compare_frozen(void (*run)(void));
/* Does that byte of a row belong to a field, and not to padding or to a pointer to a text? */
bool compare_is_value(const struct rows_type *type, size_t at);
/* Ends the scene unless the rows are equal in every field. */
void compare_row(const char *table, const struct rows_type *type, const void *updated,
                 const void *fresh);
/* Starts a server that has a dashboard. scene_stop_server stops it. */
void compare_start_server(void);
/* Compares the server's updated table of records with one that it builds from scratch. */
void compare_server_dashboard(void);

/* ---- compare_lists.c: the lists that are served over HTTP ------------------------------------ */

/*
 * Compares /peers.json and the server's page with /peers.tsv. Returns the page's rows as objects,
 * which map headings to texts. Takes up to five seconds, in which no peer may renew.
 */
json_t *compare_server_lists(void);
/*
 * Compares a peer's /index.json, /rfc/ and responses to GET RFC-Index with its /index.tsv. Returns
 * the rows of that table in the same form.
 */
json_t *compare_peer_lists(int host);

#endif
