/* A small library with a state directory, for the tests of cards and search. */
#ifndef P2PDI_TESTS_SEARCH_HELP_H
#define P2PDI_TESTS_SEARCH_HELP_H

#include "p2pdi/lookup/cards/cards.h"

struct shelf {
    char root[256], library[300], state[300];
    struct search_context place;
};

/* Fixtures: the state is a struct shelf. */
int shelf_setup(void **state);
int shelf_teardown(void **state);
/* Writes a file of the library. text NULL: deletes it. */
void shelf_write(const struct shelf *s, const char *name, const char *text);
/* Writes an informational RFC of June 2001. more: another line of its head. */
void shelf_rfc(const struct shelf *s, unsigned rfc, const char *title, const char *more,
               const char *body);
/* Overwrites a file that is kept for the library, from that byte to its end. */
void shelf_damage(const struct shelf *s, const char *name, long from);
/* Compares a set with a text such as "1-5,7", and frees it. */
void assert_numbers(struct number_set *set, const char *expected);

#endif
