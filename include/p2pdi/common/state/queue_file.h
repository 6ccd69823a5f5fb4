/* Sets of RFCs, each with a holder, and the file that stores them (docs/FILES.md, "Formats"). */
#ifndef P2PDI_STATE_QUEUE_FILE_H
#define P2PDI_STATE_QUEUE_FILE_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/key.h"
#include "p2pdi/common/base/number_set.h"

#define QUEUE_LINES_MAX 1024 /* one line per holder */

struct queue_line {
    struct number_set rfcs;
    struct addr holder; /* port 0: any holder will do */
    uint32_t holder_id; /* the holder's peer id at the RS; 0: unknown */
};

/* A download queue in its saved form. A zeroed struct is an empty queue. */
struct queue_file {
    char key_name[KEY_NAME_SIZE]; /* the name of the network key; "" if there is none */
    struct queue_line *lines;
    size_t count, cap;
    size_t last_added_line; /* the search for a holder's line starts here */
    /* Only version 2 records the final steps: fetching companion files and comparing copies. */
    bool is_version_2;
    bool wants_companions, should_compare_all;
    /* RFCs whose local copies are still to be compared with those of peers. */
    struct number_set rfcs_to_compare;
    bool is_changed; /* the queue has changed since it was loaded or saved */
};

void queue_file_fini(struct queue_file *q);
/* Does the queue include a step after the downloads: fetching companions, or comparing copies? */
bool queue_file_has_final_steps(const struct queue_file *q);
/*
 * Adds an RFC to a holder's line. Does nothing if out of memory, or beyond QUEUE_LINES_MAX holders.
 */
void queue_file_add(struct queue_file *q, uint32_t rfc, const struct addr *holder,
                    uint32_t holder_id);
/* Removes the RFCs from first to last from all lines. */
void queue_file_remove(struct queue_file *q, uint32_t first, uint32_t last);
/* Loads a queue; a missing file gives an empty one. On DI_CORRUPT or DI_NOMEM, out is empty. */
enum di_err queue_file_load(const char *dir, const char *name, struct queue_file *out);
/* Replaces the file if q has changed, and deletes it if q is empty. Does not sync. */
enum di_err queue_file_save(const char *dir, const char *name, struct queue_file *q);

#endif
