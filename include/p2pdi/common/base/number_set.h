/* Sets of RFC numbers. Pure. */
#ifndef P2PDI_BASE_NUMBER_SET_H
#define P2PDI_BASE_NUMBER_SET_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text.h"

#define NUMBER_SET_MAX 200000

/* A zeroed struct is the empty set. */
struct number_set {
    uint32_t *numbers; /* ascending */
    size_t count, cap;
    bool has_failed; /* numbers were dropped: out of memory, or NUMBER_SET_MAX exceeded */
};

void number_set_fini(struct number_set *s);
/* Returns true if the number was added. Adding in ascending order is fastest. */
bool number_set_add(struct number_set *s, uint32_t rfc);
void number_set_remove(struct number_set *s, uint32_t rfc);
void number_set_add_all(struct number_set *s, const struct number_set *others);
/* Returns the index of the first number that is at least rfc. */
size_t number_set_lower_bound(const struct number_set *s, uint32_t rfc);
bool number_set_has(const struct number_set *s, uint32_t rfc);
/* Appends ascending numbers as ranges. Numbers at most `step` apart are merged into one range. */
void number_set_format_ranges(const uint32_t *rfcs, size_t count, uint32_t step, struct buf *out);
/* Appends the set as ranges, such as "1-5,7". */
void number_set_format(const struct number_set *s, struct buf *out);
/*
 * Adds the numbers in a string such as "1-5,7". Returns false if the string is malformed or not
 * ascending, or if s->has_failed is set.
 */
bool number_set_parse(struct number_set *s, struct slice text);

#endif
