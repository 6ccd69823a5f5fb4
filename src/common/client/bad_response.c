/*
 * Warns about invalid responses, once per address and reason. The table of warnings is
 * process-wide, because one command may query the same program through several client_envs. Any
 * thread.
 */
#include "p2pdi/common/client/bad_response.h"

#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/client/client.h"

#include <stdarg.h>
#include <stdio.h>

#define ADDRESSES_MAX 1024 /* when full, the oldest address is evicted */
#define REASON_SIZE 256

struct addr_warnings {
    struct addr addr;
    size_t count;
    uint32_t reason_hashes[BAD_RESPONSE_WARNINGS_MAX]; /* hashes of the reasons that were logged */
};

static struct lock warned_lock = LOCK_INITIALIZER;
static struct addr_warnings warned[ADDRESSES_MAX];
static size_t warned_count;

/* Hashes a reason without its digits. Otherwise the same mistake would be logged for each RFC. */
static uint32_t hash_reason(const char reason[REASON_SIZE])
{
    char words[REASON_SIZE] = "";
    size_t len = 0;

    for (const char *c = reason; *c != '\0'; c++)
        if (!text_is_digit(*c))
            words[len++] = *c;
    return hash_bytes(words, len);
}

static struct addr_warnings *find_or_add_locked(const struct addr *addr)
{
    const size_t count = DI_MIN(warned_count, (size_t)ADDRESSES_MAX);

    for (size_t i = 0; i < count; i++)
        if (addr_equal(&warned[i].addr, addr))
            return &warned[i];
    struct addr_warnings *added = &warned[warned_count++ % ADDRESSES_MAX];

    *added = (struct addr_warnings){.addr = *addr};
    return added;
}

/* Records a reason. Returns false if it is a repeat, or the address has reached its limit. */
static bool add_reason(struct addr_warnings *w, uint32_t reason)
{
    for (size_t i = 0; i < w->count; i++)
        if (w->reason_hashes[i] == reason)
            return false;
    if (w->count == BAD_RESPONSE_WARNINGS_MAX)
        return false;
    w->reason_hashes[w->count++] = reason;
    return true;
}

enum di_err warn_bad_response(const struct addr *from, const char *fmt, ...)
{
    char name[ADDR_TEXT_SIZE], reason[REASON_SIZE];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(reason, sizeof(reason), fmt, ap);
    va_end(ap);

    lock_acquire(&warned_lock);
    struct addr_warnings *w = find_or_add_locked(from);
    const bool is_new = add_reason(w, hash_reason(reason));
    const bool is_last = w->count == BAD_RESPONSE_WARNINGS_MAX;
    lock_release(&warned_lock);

    if (is_new) {
        addr_format(from, name);
        log_write(
            LOG_WARN, "bad response from %s: %s%s", name, reason,
            is_last
                ? "; further errors from this address will not be logged until p2pdi is restarted"
                : "");
    }
    return DI_PROTOCOL;
}

void warn_short_body(const struct addr *from, uint64_t received_bytes, uint64_t content_length)
{
    (void)warn_bad_response(from,
                            "Content-Length is %ju, but only %ju bytes of the body were received",
                            (uintmax_t)content_length, (uintmax_t)received_bytes);
}

void warn_bad_sha256(const struct addr *from, uint32_t rfc, bool has_field)
{
    (void)warn_bad_response(from, "RFC %u: the SHA-256 field %s", rfc,
                            has_field ? "does not match the body" : "is missing");
}

enum di_err reply_status_error(const struct reply *r)
{
    int status = r->head.status;
    if (status == 429 || status == 503)
        return DI_BUSY;
    return status >= 500 ? DI_REMOTE : DI_PROTOCOL;
}

enum di_err reply_warn_unexpected(const struct reply *r, const struct addr *from,
                                  const char *request)
{
    const enum di_err err = reply_status_error(r);
    if (err == DI_PROTOCOL)
        (void)warn_bad_response(from, "%s returned status %d instead of 200", request,
                                r->head.status);
    return err;
}
