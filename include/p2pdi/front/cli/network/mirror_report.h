/* Reports a mirror's progress to the user, and saves it in the state directory for `p2pdi status`. */
#ifndef P2PDI_CLI_MIRROR_REPORT_H
#define P2PDI_CLI_MIRROR_REPORT_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/setup.h"

#define MIRROR_STATE_FILE "mirror"
#define QUEUE_STATE_FILE "downloads"
#define MIRROR_SENTENCE_SIZE 400

struct mirror_report {
    const struct cmd_context *context;
    struct events *events;
    const struct setup_peer *own_peer;
    bool is_mirror; /* if false, only saves the download queue's state for `p2pdi status` */
    struct thread thread;

    struct lock lock; /* guards the fields below */
    struct cond wake_cond;
    bool has_event, should_stop;
};

void mirror_report_init(struct mirror_report *r, const struct cmd_context *w, struct events *e);
/* Starts the "report" thread. The peer must keep running until mirror_report_stop. */
void mirror_report_start(struct mirror_report *r, const struct setup_peer *own, bool is_mirror);
/* Wakes the thread after a peer event. May be called from any thread between init and fini. */
void mirror_report_notify(struct mirror_report *r);
void mirror_report_stop(struct mirror_report *r);
void mirror_report_fini(struct mirror_report *r);

#endif
