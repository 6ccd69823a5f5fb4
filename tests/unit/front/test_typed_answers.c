/* A typed command gets its own answer. A dashboard knows an answer by the thread that prints it. */
/* ld: -Wl,--wrap=peer_pquery,--wrap=peer_is_registered,--wrap=peer_status */
#include "../../support/test.h"

#include "p2pdi/front/batch/batch_run.h"

static struct events events;
static thread_local int printed;

enum di_err overtaken_pquery(struct peer *p, int64_t timeout_us) __asm__("__wrap_peer_pquery");
bool is_registered(struct peer *p) __asm__("__wrap_peer_is_registered");
void empty_status(struct peer *p, struct peer_status *out) __asm__("__wrap_peer_status");

static void tell_peers(void *arg)
{
    events_on_peer_event(arg, &(struct peer_event){.kind = PEER_EV_PEERS});
}

/* The long poll of another thread brings the same list first. */
enum di_err overtaken_pquery(struct peer *p, int64_t timeout_us)
{
    struct thread poll = {0};

    (void)p, (void)timeout_us;
    assert_int_equal(thread_start(&poll, "poll", tell_peers, &events), DI_OK);
    thread_join(&poll);
    tell_peers(&events);
    return DI_OK;
}

bool is_registered(struct peer *p)
{
    (void)p;
    return true;
}

void empty_status(struct peer *p, struct peer_status *out)
{
    (void)p;
    *out = (struct peer_status){0};
}

static void count_line(void *arg, enum log_level level, struct slice line)
{
    (void)arg, (void)level, (void)line;
    printed++;
}

TEST(only_a_typed_pquery_repeats_the_number_that_a_poll_has_printed)
{
    const struct batch_command pquery = {.verb = BATCH_PQUERY};
    struct batch_session script = {.events = &events};
    struct batch_session typed = {.events = &events, .at_prompt = true};

    events_init(&events, 0);
    events_redirect(&events, count_line, NULL);
    assert_int_equal(batch_run(&script, &pquery), CLI_EXIT_OK);
    assert_int_equal(printed, 0);
    assert_int_equal(batch_run(&typed, &pquery), CLI_EXIT_OK);
    assert_int_equal(printed, 1);
    tell_peers(&events);
    assert_int_equal(printed, 1);
    assert_true(events_fini(&events));
}
