/* Reports a mirror's progress to the user, and saves it in the state directory for `p2pdi status`. */
#ifndef P2PDI_CLI_MIRROR_REPORT_H
#define P2PDI_CLI_MIRROR_REPORT_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/setup.h"

#define MIRROR_NOTE "mirror"
#define QUEUE_NOTE "downloads"
#define MIRROR_SENTENCE_SIZE 400

struct mirror_report {
    const struct cmd_context *where;
    struct events *events;
    const struct setup_peer *own;
    bool mirrors; /* false: only the state of the download queue is saved, for `p2pdi status` */
    struct thread thread;

    struct lock lock; /* guards what follows */
    struct cond wake;
    bool has_news, stop;
};

void mirror_report_init(struct mirror_report *r, const struct cmd_context *w, struct events *e);
/* Starts the thread "report". The peer must keep running until mirror_report_stop. */
void mirror_report_start(struct mirror_report *r, const struct setup_peer *own, bool mirrors);
/* Wakes the thread after an event of the peer. Any thread may call it between init and fini. */
void mirror_report_on_news(struct mirror_report *r);
void mirror_report_stop(struct mirror_report *r);
void mirror_report_fini(struct mirror_report *r);

#endif
