/* Sets of RFC numbers. Pure. */
#ifndef P2PDI_BASE_NUMBER_SET_H
#define P2PDI_BASE_NUMBER_SET_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text.h"

#define NUMBER_SET_MAX 200000

/* All zero is the empty set. */
struct number_set {
    uint32_t *at; /* ascending */
    size_t count, cap;
    bool failed; /* numbers were lost, for lack of memory or beyond NUMBER_SET_MAX */
};

void number_set_fini(struct number_set *s);
/* Returns whether the number is new. Adding in ascending order is quickest. */
bool number_set_add(struct number_set *s, uint32_t rfc);
void number_set_remove(struct number_set *s, uint32_t rfc);
void number_set_add_all(struct number_set *s, const struct number_set *others);
/* Returns the index of the first number that is at least rfc. */
size_t number_set_place(const struct number_set *s, uint32_t rfc);
bool number_set_has(const struct number_set *s, uint32_t rfc);
/* Appends ascending numbers as ranges. Numbers that lie at most `step` apart make one range. */
void number_set_format_ranges(const uint32_t *rfcs, size_t count, uint32_t step, struct buf *out);
/* Appends the set as ranges, such as "1-5,7". */
void number_set_format(const struct number_set *s, struct buf *out);
/*
 * Adds the numbers of a text such as "1-5,7". false: the text is malformed or not ascending, or the
 * set has failed.
 */
bool number_set_parse(struct number_set *s, struct slice text);

#endif
