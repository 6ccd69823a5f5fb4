/*
 * The one-line form: requests, and pickles. What is believed keeps its bounds, and a request that is
 * written out again is the same. A pickle tells no more values than it has bytes.
 */
#include "p2pdi/common/wire/line.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must(bool holds)
{
    if (!holds)
        abort();
}

static void check_request(const char *data, size_t size)
{
    struct wire_request r, again;
    struct wire_frame frame = {0};
    struct wire_fault fault;
    struct buf out;
    enum wire_parse_status v = wire_frame_any_form(&frame, data, size);

    must(v != WIRE_COMPLETE || (frame.head_len > 0 && frame.head_len <= size));
    if (frame.form != WIRE_LINE)
        return;
    int status = wire_parse_any_form(data, v == WIRE_COMPLETE ? frame.head_len : size, &r, &fault);
    must(r.form == WIRE_LINE && (status == 0) == (fault.status == 0));
    if (status != 0)
        return;
    must(r.rfc <= WIRE_RFC_MAX && r.cookie <= INT64_MAX && (!r.has_port || r.port > 0));
    r.host = SLICE("192.0.2.1");
    buf_init(&out, WIRE_HEAD_MAX);
    wire_line_format(&out, &r);
    must(wire_parse_any_form(buf_bytes(&out), out.len, &again, &fault) == 0);
    must(again.form == WIRE_LINE && again.method == r.method && again.rfc == r.rfc);
    must(r.method != WIRE_REGISTER || (again.port == r.port && again.cookie == r.cookie));
    buf_fini(&out);
}

struct seen {
    struct slice all;
    size_t values;
};

static void check_value(void *arg, uint64_t key, struct slice name, struct slice value)
{
    struct seen *s = arg;

    must(++s->values <= s->all.n);
    must(name.p >= s->all.p && name.p + name.n <= s->all.p + s->all.n);
    (void)slice_equal(value, SLICE("hostname"));
    (void)text_parse_u64(value, UINT64_MAX, &key);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct seen s = {.all = {(const char *)data, size}};
    uint64_t cookie;
    size_t end;

    check_request((const char *)data, size);
    for (enum wire_method m = 0; m <= WIRE_PQUERY; m++)
        if (wire_line_parse_response(s.all, m, &cookie, &end) == WIRE_COMPLETE)
            must(end <= size && cookie <= INT64_MAX);
    /* How it ends does not depend on who looks, and a part of it never ends otherwise. */
    enum wire_parse_status verdict = wire_pickle_read(s.all, check_value, &s);
    must(verdict == wire_pickle_read(s.all, NULL, NULL));
    if (size > 0 && verdict == WIRE_INCOMPLETE)
        must(wire_pickle_read((struct slice){s.all.p, size - 1}, NULL, NULL) == WIRE_INCOMPLETE);
    return 0;
}
