/* Records what happens to the machines of a story, and what their traffic shows. One thread. */
#include "story.h"

#include "p2pdi/common/base/minmax.h"

#include <string.h>

#define LOOK_UPS_US (300 * SECOND) /* a get has asked about its single numbers by then */

#define DEAD_US (40 * SECOND)

struct story_history history[HOSTS_MAX];
static int64_t changed_us;

/* ---- outages --------------------------------------------------------------------------------- */

void story_begin_outage(unsigned machine, enum story_event_kind kind)
{
    struct story_history *h = &history[machine];

    world_tell("host %u %s", machine, story_event_words(kind));
    h->outages[h->outage_count++] = (struct story_outage){kind, w.now_us, NEVER};
    changed_us = w.now_us;
}

void story_end_outage(unsigned machine, unsigned kinds)
{
    struct story_history *h = &history[machine];

    world_tell("host %u runs", machine);
    for (size_t i = 0; i < h->outage_count; i++) /* an asker may restart while it is cut off */
        if (h->outages[i].until_us == NEVER && (kinds & 1U << h->outages[i].kind) != 0)
            h->outages[i].until_us = w.now_us;
    changed_us = w.now_us;
}

void story_note_start(unsigned machine)
{
    story_end_outage(machine, 1U << KILLED | 1U << STOPPED);
    history[machine].started_us = w.now_us;
    if (machine < plot.servers)
        for (unsigned i = 0; i < plot.machines; i++)
            history[i].at[machine].told_us = 0;
}

bool story_had_outage(unsigned machine, unsigned kinds, int64_t from_us, int64_t until_us)
{
    for (size_t i = 0; i < history[machine].outage_count; i++) {
        const struct story_outage *o = &history[machine].outages[i];

        if ((kinds & 1U << o->kind) != 0 && o->from_us <= until_us && o->until_us > from_us)
            return true;
    }
    return false;
}

bool story_uses(unsigned peer, unsigned server)
{
    return (plot.machine[peer].servers & 1U << server) != 0;
}

bool story_had_server_outage(unsigned peer, int64_t from_us, int64_t until_us)
{
    for (unsigned s = 0; s < plot.servers; s++)
        if (story_uses(peer, s) && story_had_outage(s, ANY_OUTAGE, from_us, until_us))
            return true;
    return false;
}

bool story_had_lost_contact(unsigned peer, int64_t from_us, int64_t until_us)
{
    return story_had_outage(peer, ANY_OUTAGE, from_us, until_us) ||
           story_had_server_outage(peer, from_us, until_us);
}

int64_t story_first_probe_us(unsigned peer, int64_t ended_us)
{
    int64_t since_us = ended_us;

    for (unsigned s = 0; s < plot.servers; s++) {
        const int64_t started_us = history[s].started_us;

        if (story_uses(peer, s) && started_us > STORY_START_US && started_us + DEAD_US > ended_us)
            since_us = DI_MIN(since_us, started_us);
    }
    return since_us + DEAD_US;
}

bool story_is_on_last_list(const struct story_get *get, unsigned peer)
{
    for (unsigned s = 0; s < plot.servers; s++) {
        const int64_t since_us = history[peer].at[s].returned_us;

        if (since_us != 0 && since_us < history[get->machine].progress_us &&
            !story_had_outage(peer, 1U << KILLED | 1U << STOPPED, since_us, w.now_us) &&
            !story_had_outage(s, ANY_OUTAGE, since_us, w.now_us) &&
            !story_had_outage(get->machine, ANY_OUTAGE, since_us, w.now_us))
            return plot.machine[get->machine].request.from == 0;
    }
    return false;
}

int64_t story_last_change_us(const struct story_get *get)
{
    const int64_t own_us = DI_MAX(get->begin_us, history[get->machine].progress_us);

    return DI_MAX(own_us, changed_us);
}

/* ---- traffic --------------------------------------------------------------------------------- */

bool story_are_apart(unsigned a, unsigned b)
{
    if (a < plot.servers || b < plot.servers || a == b)
        return false;
    return plot.machine[a].way == WAY_ISOLATED || plot.machine[b].way == WAY_ISOLATED;
}

static bool begins(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* REGISTER makes the server forget what the peer holds, well before it answers a peer behind NAT. */
static void note_request(struct story_membership *m, uint16_t port, const char *text)
{
    if (begins(text, "REGISTER ")) {
        m->told_us = m->left_us = 0;
    } else if (begins(text, "LEAVE ")) {
        m->registered_us = m->returned_us = 0;
        m->leaving_port = port;
    } else if (begins(text, "KEEP-ALIVE ") && strstr(text, "\nHolds") != NULL) {
        m->telling_port = port;
    } else if (begins(text, "PQUERY ") && strstr(text, "\nWait:") == NULL) {
        m->listed_us = w.now_us;
    }
}

/* Only the answer to REGISTER has a cookie. */
static void note_consent(unsigned peer, unsigned server, uint16_t port, const char *text)
{
    struct story_membership *m = &history[peer].at[server];

    if (strstr(text, "\nCookie:") != NULL) {
        m->told_us = m->left_us = 0;
        m->telling_port = 0;
        if (m->first_registered_us == 0)
            m->first_registered_us = w.now_us;
        else if (m->first_registered_us < history[peer].started_us)
            m->returned_us = w.now_us;
        if (m->registered_us == 0)
            m->registered_us = w.now_us;
    } else if (port == m->leaving_port) {
        m->left_us = w.now_us;
    } else if (port == m->telling_port && m->told_us == 0) {
        m->told_us = w.now_us;
    }
}

void story_note_segment(const struct sock *from, const char *text)
{
    const unsigned sender = from->host->at, receiver = host_of(&from->remote)->at;

    if (begins(text, "GET ") || (begins(text, "PROBE ") && strstr(text, "\nGET ") != NULL))
        history[sender].asked_us[receiver] = w.now_us;
    /* Hundreds of these take long on a thin line. A queue repeats them for an unreadable file. */
    if (begins(text, "P2P-DI/1.0 206 ") && w.now_us < plot.get_us + LOOK_UPS_US)
        history[receiver].progress_us = w.now_us;
    /* So does a large RFC, which has no event until it is complete. */
    if (plot.large_rfc != 0 && strstr(text, STORY_SENTENCE) != NULL &&
        w.now_us < plot.get_us + LOOK_UPS_US)
        history[receiver].progress_us = w.now_us;
    if (from->local.port == RS_PORT && strstr(text, "\nActive-Peers:") != NULL &&
        history[receiver].at[sender].first_list_us == 0)
        history[receiver].at[sender].first_list_us = w.now_us;
    if (from->remote.port == RS_PORT)
        note_request(&history[sender].at[receiver], from->local.port, text);
    if (from->local.port == RS_PORT && begins(text, "P2P-DI/1.0 200 "))
        note_consent(receiver, sender, from->remote.port, text);
}
