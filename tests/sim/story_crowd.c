/* Holds a get against the rule for latecomers (docs/GET.md). One thread. */
#include "story.h"

#include <stdio.h>
#include <string.h>

/* Does the get's first line with these words have the peer's address? */
static bool names(const struct story_get *get, const char *words, unsigned peer)
{
    const char *line = strstr(get->words, words);
    char name[32];

    (void)snprintf(name, sizeof(name), "10.0.0.%u:", peer + 1);
    const char *found = line != NULL ? strstr(line, name) : NULL;

    return found != NULL && found < line + strcspn(line, "\n");
}

/*
 * Has the peer first started well after the get's first lists, while no server was out?
 * A peer that the user has named is known to the get from the start.
 */
static bool is_latecomer(const struct story_get *get, unsigned peer)
{
    const struct story_history *h = &history[peer];
    const struct story_request *r = &plot.machine[get->machine].request;
    const bool is_named = peer == r->from || (r->past == PAST_ASKED_ONE && peer == plot.servers);

    if (get->origin > BY_SCREEN || is_named || h->outage_count > 0 ||
        story_had_lost_contact(get->machine, 0, w.now_us))
        return false;
    for (unsigned s = 0; s < plot.servers; s++) {
        const int64_t listed_us = history[get->machine].at[s].first_list_us;

        if (listed_us == 0 || h->started_us < listed_us + SECOND)
            return false;
    }
    return true;
}

void story_judge_crowd(const struct story_get *get, struct story_result *result)
{
    for (unsigned peer = plot.servers; peer < plot.machines; peer++) {
        if (!is_latecomer(get, peer))
            continue;
        result->latecomers++;
        CHECK(!names(get, "error: no response from", peer),
              "false alarm: host %u blames the latecomer %u", get->machine, peer);
    }
}
