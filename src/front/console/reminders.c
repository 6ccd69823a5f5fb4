/* Reminds the user which options a suggested command needs. Any thread. */
#include "p2pdi/front/console/events.h"

#include <stdio.h>
#include <string.h>

void events_set_reminder(struct events *e, events_reminder_fn *same, const void *arg)
{
    lock_acquire(&e->lock);
    e->reminder = same;
    e->reminder_arg = arg;
    lock_release(&e->lock);
}

struct options_reminder events_options_reminder(struct events *e, const char *command)
{
    struct options_reminder same;
    struct buf text;

    buf_init(&text, sizeof(same.text));
    lock_acquire(&e->lock);
    if (e->reminder != NULL)
        e->reminder(e->reminder_arg, command, &text);
    lock_release(&e->lock);
    (void)text_sanitise(same.text, sizeof(same.text), buf_slice(&text));
    buf_fini(&text);
    return same;
}

struct full_hint events_full_hint(struct events *e, const char *hint)
{
    struct options_reminder same = {""};
    struct full_hint whole;

    if (!hint_is_verbatim(hint))
        same = events_options_reminder(e, hint);
    if (same.text[0] == '\0')
        (void)snprintf(whole.text, sizeof(whole.text), "%s", hint_strip_flag(hint));
    else if (strchr(same.text, '(') != NULL) /* avoid nested parentheses */
        (void)snprintf(whole.text, sizeof(whole.text), "%s,%s", hint, same.text);
    else /* same.text begins with a space */
        (void)snprintf(whole.text, sizeof(whole.text), "%s (%s)", hint, same.text + 1);
    return whole;
}
