/*
 * Warns of wrong answers, once for each address. The addresses are global to the process, because
 * one command may ask the same program through several sinks. Any thread.
 */
#include "p2pdi/common/client/wrong_answers.h"

#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/thread.h"

#include <stdarg.h>
#include <stdio.h>

#define TOLD_MAX 1024 /* a further address replaces the oldest */

static struct lock told_lock = LOCK_INITIALIZER;
static struct addr told[TOLD_MAX];
static size_t told_count;

enum di_err explain_answer(const struct addr *from, const char *fmt, ...)
{
    char name[ADDR_TEXT_SIZE], reason[256];
    va_list ap;

    lock_acquire(&told_lock);
    const bool is_told = addr_is_among(told, told_count < TOLD_MAX ? told_count : TOLD_MAX, from);
    if (!is_told)
        told[told_count++ % TOLD_MAX] = *from;
    lock_release(&told_lock);
    if (is_told)
        return DI_PROTOCOL;
    va_start(ap, fmt);
    (void)vsnprintf(reason, sizeof(reason), fmt, ap);
    va_end(ap);
    addr_format(from, name);
    log_write(LOG_WARN, "answer of %s: %s", name, reason);
    return DI_PROTOCOL;
}

void explain_short_body(const struct addr *from, uint64_t came_bytes, uint64_t content_length)
{
    explain_answer(from, "Content-Length is %ju, but only %ju bytes of the body came",
                   (uintmax_t)content_length, (uintmax_t)came_bytes);
}

void explain_sha256(const struct addr *from, uint32_t rfc, bool has_field)
{
    explain_answer(from, "RFC %u: the field SHA-256 is %s", rfc,
                   has_field ? "not the hash of the body" : "missing");
}
