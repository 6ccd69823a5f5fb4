/*
 * The events of a simulator by virtual time: a heap. Events of the same moment come in the order in
 * which they were added. Aborts without memory.
 */
#ifndef P2PDI_TESTS_SIM_AGENDA_H
#define P2PDI_TESTS_SIM_AGENDA_H

#include <stddef.h>
#include <stdint.h>

struct agenda_event {
    int64_t at_us;
    uint64_t order;
    uint32_t kind, who, other; /* the simulator gives them a meaning */
    uint32_t generation;
    uint32_t amount;
};

/* Zeroed: empty. */
struct agenda {
    struct agenda_event *heap;
    size_t count, room;
    uint64_t order;
};

void agenda_fini(struct agenda *a);
/* Sets e's order. */
void agenda_add(struct agenda *a, struct agenda_event e);
/* Takes the next event out; false: there is none. */
bool agenda_next(struct agenda *a, struct agenda_event *out);

#endif
