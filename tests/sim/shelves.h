/*
 * Gives the hosts of a scene random libraries that resemble each other, for the tests that compare a
 * shortcut with the plain way (tests/support/seeded.h). Only the scene's script calls this.
 */
#ifndef P2PDI_TESTS_SIM_SHELVES_H
#define P2PDI_TESTS_SIM_SHELVES_H

#include "scene.h"

#include "../support/seeded.h"

#include <jansson.h>

#define LAST_HOLDER (WEEK_HOSTS - 1) /* the holders are the hosts from HOLDER to this one */
#define SHELF_RFCS 340               /* most libraries of so many numbers have a digest */

/* Which edition of each RFC a host has; 0: none. Change it only by shelf_put. */
extern int shelves[WEEK_HOSTS][SHELF_RFCS + 1];
/* RFC texts have about so many bytes, and up to four times as many. */
extern int shelf_bytes;

/* Writes an edition of an RFC, or deletes the file if the edition is 0. */
void shelf_put(int host, int rfc, int edition);
/* Writes a file that is old enough for a peer to trust it. */
void shelf_put_file(int host, const char *path, struct slice bytes);
/*
 * Fills the libraries of the hosts from `first` on with RFCs up to `last_rfc`. Some are equal, some
 * differ in a few RFCs or editions, and some have only a part.
 */
void shelves_draw(int first, int last_rfc);
/* Draws the number of an RFC up to `last_rfc`, and prefers one that some host has. */
int shelves_draw_rfc(int last_rfc);
/* Is the word "Fish" in the title of that RFC? */
bool shelf_is_about_fish(uint32_t rfc);

/* Reads a holder's whole index by a request without any shortcut. */
void shelf_read_index(int host, void (*visit)(void *arg, const struct wire_index_row *row),
                      void *arg);

/* Parses lines of JSON, and returns an array of the events with that name. */
json_t *shelf_events(const struct buf *lines, const char *name);
/* Return a member of a JSON object, or 0 or "" if it is missing. */
int64_t shelf_number(const json_t *object, const char *key);
const char *shelf_text(const json_t *object, const char *key);

#endif
