/* How long a document waits for a holder that it has lost, and for a locked file. In virtual time. */
#include "../../support/test.h"

#include "../sched_help.h"

#include "p2pdi/common/base/timeout.h"

static struct sched *wanting(enum sched_timeout timeout)
{
    struct sched *s = make();

    assert_int_equal(sched_add_wanted(s, 5, &(struct sched_options){.timeout = timeout}), DI_OK);
    return s;
}

static bool fails_at(struct sched *s, int64_t now_us)
{
    sched_begin_search(s);
    sched_apply_timeouts(s, now_us, &(struct addr){0});
    return is_exhausted(s);
}

TEST(the_timeout_and_the_cause_decide_when_a_document_fails)
{
    enum { NEVER = 100 };
    static const struct {
        enum sched_timeout timeout;
        bool is_offered;
        enum sched_why why;
        int after_s; /* with a timeout factor of 3 */
    } cases[] = {
        {SCHED_NO_WAIT, true, SCHED_LEFT, 0},
        {SCHED_SHORT_WAIT, true, SCHED_LEFT, 30},
        {SCHED_FOREVER, true, SCHED_LEFT, NEVER},
        {SCHED_FOREVER, true, SCHED_MISMATCH, 0},
        {SCHED_FOREVER, true, SCHED_LOCAL, 0},
        {SCHED_FOREVER, false, SCHED_LEFT, 0},
        {SCHED_FOREVER_EVEN_UNKNOWN, false, SCHED_LEFT, NEVER},
        {SCHED_FOREVER_EVEN_UNKNOWN, true, SCHED_MISMATCH, 0},
    };

    timeout_set_factor(3);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct sched *s = wanting(cases[i].timeout);
        int after_s = 0;

        if (cases[i].is_offered) {
            offer(s, 5, 1);
            const struct opened o = up_at(s, S);
            failed(s, o, next_at(s, o, S), cases[i].why, 0, S);
            sched_conn_closed(s, o.link, SCHED_CLOSED, S);
        }
        while (after_s < NEVER && !fails_at(s, S + after_s * S))
            after_s++;
        assert_int_equal(after_s, cases[i].after_s);
        if (after_s == NEVER) {
            offer(s, 5, 2);
            assert_int_equal(sched_parked_count(s), 0);
            assert_int_equal(up_at(s, NEVER * S).holder, 2);
        }
        sched_free(s);
    }
    assert_true(timeout_read_factor());
}

/* Returns in which second a document fails whose locked file grows for a minute; 200: it does not. */
static int64_t fails_when_locked(enum sched_timeout timeout)
{
    struct sched *s = wanting(timeout);
    int64_t at_s = 1;

    offer(s, 5, 1);
    for (; at_s < 200; at_s++) {
        const struct opened o = up_at(s, at_s * S); /* so the holder was not blamed */

        sched_on_file_blocked(s, o.link, next_at(s, o, at_s * S).id,
                              (uint64_t)(at_s < 60 ? at_s : 60), at_s * S);
        assert_false(has_next(s, o, at_s * S));
        sched_conn_closed(s, o.link, SCHED_CLOSED, at_s * S);
        if (fails_at(s, at_s * S))
            break;
    }
    sched_free(s);
    return at_s;
}

TEST(a_script_waits_for_a_locked_file_while_that_grows)
{
    assert_int_equal(fails_when_locked(SCHED_SHORT_WAIT), 100);
    assert_int_equal(fails_when_locked(SCHED_FOREVER), 200);
}
