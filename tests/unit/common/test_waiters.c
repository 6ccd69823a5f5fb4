/* Long polls that wait for news, and cookies that nobody may see. */
#include "../../support/test.h"

#include "p2pdi/common/service/service.h"

#include <stdlib.h>
#include <string.h>

struct seen {
    unsigned offered, expired;
    uint32_t answer_slot; /* this one is answered, and so are expired ones */
};

static bool decide(void *arg, struct server_token token, void *request, bool expired)
{
    struct seen *seen = arg;
    assert_int_equal(*(uint32_t *)request, token.slot);
    seen->offered++;
    seen->expired += expired ? 1 : 0;
    return expired || token.slot == seen->answer_slot;
}

static void add(struct waiters *w, uint32_t slot, uint32_t generation, int64_t deadline_us,
                enum di_err want)
{
    uint32_t *request = malloc(sizeof(*request));
    assert_non_null(request);
    *request = slot;
    enum di_err err = waiters_add(w, (struct server_token){.slot = slot, .generation = generation},
                                  deadline_us, request);
    assert_int_equal(err, want);
    if (err != DI_OK)
        free(request);
}

static struct seen offer(struct waiters *w, int64_t now_us, uint32_t answer_slot)
{
    struct seen seen = {.answer_slot = answer_slot};
    waiters_walk(w, now_us, decide, &seen);
    return seen;
}

TEST(a_request_waits_until_it_is_answered)
{
    struct waiters *w = NULL;
    assert_int_equal(waiters_new(&w), DI_OK);
    add(w, 1, 1, 100, DI_OK);
    add(w, 2, 1, 200, DI_OK);
    add(w, 3, 1, 300, DI_OK);
    assert_int_equal(offer(w, 0, 2).offered, 3);
    assert_int_equal(offer(w, 0, 99).offered, 2);
    assert_int_equal(offer(w, 100, 99).expired, 1);
    assert_int_equal(offer(w, 0, 99).offered, 1);
    waiters_free(w); /* the leak check sees that the last one's request is freed */
}

TEST(a_connection_waits_for_one_answer_at_a_time)
{
    struct waiters *w = NULL;
    assert_int_equal(waiters_new(&w), DI_OK);
    add(w, 1, 1, 100, DI_OK);
    add(w, 1, 1, 100, DI_LIMIT);
    assert_int_equal(offer(w, 0, 1).offered, 1);
    add(w, 1, 1, 100, DI_OK);
    waiters_free(w);
}

TEST(a_closed_connection_is_forgotten_but_not_the_next_one_in_its_slot)
{
    struct waiters *w = NULL;
    assert_int_equal(waiters_new(&w), DI_OK);
    add(w, 1, 1, 100, DI_OK);
    waiters_drop(w, (struct server_token){.slot = 1, .generation = 1});
    assert_int_equal(offer(w, 0, 99).offered, 0);
    add(w, 1, 2, 100, DI_OK);
    waiters_drop(w, (struct server_token){.slot = 1, .generation = 1});
    waiters_drop(w, (struct server_token){.slot = 7, .generation = 1});
    assert_int_equal(offer(w, 0, 99).offered, 1);
    waiters_free(w);
    waiters_free(NULL);
}

static void keep(void *arg, bool received, const struct addr *remote, const char *bytes, size_t len)
{
    (void)received;
    (void)remote;
    buf_append(arg, bytes, len);
}

TEST(cookies_are_masked_anywhere_in_a_traced_message)
{
    static const struct {
        const char *in, *out;
    } cases[] = {
        {"LEAVE P2P-DI/1.0\r\nCookie: 123\r\nHost: x\r\n\r\n",
         "LEAVE P2P-DI/1.0\r\nCookie: ****\r\nHost: x\r\n\r\n"},
        {"cookie:   9", "cookie:   ****"},
        {"LEAVE P2P-DI/1.0 Host: 192.0.2.1 Cookie: 76 40001 ",
         "LEAVE P2P-DI/1.0 Host: 192.0.2.1 Cookie: **** 40001 "},
        {"COOKIE: 1\r\nCookie: 2\r\n", "COOKIE: ****\r\nCookie: ****\r\n"},
        {"Cookie:\t123\r\nCookie : 4\r\n", "Cookie:\t****\r\nCookie : ****\r\n"},
        {"Cookie: a=1; b=2\nHost: x\n", "Cookie: ****\nHost: x\n"},
        {"Proxy-Authorization: Basic eDp5\r\n", "Proxy-Authorization: ****\r\n"},
        {"Cookie-Tag: 7\r\n", "Cookie-Tag: 7\r\n"},
        {"no such field", "no such field"},
        {"", ""},
        {"cookie:", "cookie:****"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct buf b;
        struct service_tracer t = {.trace = keep, .arg = &b};
        lock_init(&t.lock);
        buf_init(&b, 1000);
        service_trace(&t, true, NULL, cases[i].in, strlen(cases[i].in), NULL, 0);
        assert_int_equal(b.len, strlen(cases[i].out));
        assert_memory_equal(buf_bytes(&b), cases[i].out, b.len);
        buf_fini(&b);
        lock_fini(&t.lock);
    }
}
