/* The failure detector's verdict for every combination of evidence. */
#include "../../support/test.h"

#include "../../../src/rs/liveness_verdict.h"

#define ALIVE VERDICT_ALIVE
#define DEAD VERDICT_DEAD
#define EXITED VERDICT_EXITED

TEST(each_combination_of_evidence_has_its_verdict)
{
    /* clang-format off */
    static const struct {
        enum liveness_finding finding;
        bool has_hung_up;
        enum liveness_verdict after[3]; /* by the previous verdict */
    } cases[] = {
        /*                               ALIVE   DEAD    EXITED */
        {FINDING_ACCEPTED,       false, {ALIVE,  ALIVE,  EXITED}},
        {FINDING_ACCEPTED,       true,  {ALIVE,  ALIVE,  EXITED}},
        {FINDING_REFUSED,        false, {DEAD,   DEAD,   EXITED}},
        {FINDING_REFUSED,        true,  {EXITED, EXITED, EXITED}},
        {FINDING_SILENT,         false, {ALIVE,  ALIVE,  EXITED}},
        {FINDING_SILENT,         true,  {ALIVE,  ALIVE,  EXITED}},
        {FINDING_NONE,           false, {ALIVE,  DEAD,   EXITED}},
        {FINDING_NONE,           true,  {ALIVE,  DEAD,   EXITED}},
        {FINDING_ROUTES_CHANGED, false, {ALIVE,  ALIVE,  EXITED}},
        {FINDING_ROUTES_CHANGED, true,  {ALIVE,  ALIVE,  EXITED}},
    };
    /* clang-format on */

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        for (enum liveness_verdict previous = ALIVE; previous <= EXITED; previous++) {
            const enum liveness_verdict verdict = liveness_decide(
                (struct liveness_evidence){previous, cases[i].finding, cases[i].has_hung_up});

            if (verdict != cases[i].after[previous])
                fail_msg("case %zu after verdict %d: %d", i, (int)previous, (int)verdict);
        }
    }
}
