/* Holds a get against the rules for a bad file (docs/GET.md). One thread. */
#include "story.h"

bool story_is_damaged(unsigned asker, unsigned peer, uint32_t rfc)
{
    const unsigned machine = plot.damage.kind == DAMAGE_UNWRITABLE ? asker : peer;

    return rfc == plot.damage.rfc && machine == plot.damage.machine;
}

/* story_judge.c demands all other RFCs. */
void story_judge_damage(const struct story_get *get, bool is_lacking)
{
    const uint32_t bad = plot.damage.rfc;

    for (uint32_t rfc = 1; rfc < STORY_RFC_END; rfc++)
        CHECK(rfc == bad || !get->has_blamed[rfc], "false blame: host %u blames the sound RFC %u",
              get->machine, rfc);
    if (is_lacking && get->status != STATUS_WAITS)
        CHECK(get->has_failed[bad], "silence: host %u does not name the bad RFC %u", get->machine,
              bad);
}
