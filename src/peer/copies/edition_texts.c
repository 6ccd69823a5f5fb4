/*
 * Reads or downloads the texts of a document's editions into memory. Runs on the caller's
 * thread.
 */
#include "edition_texts.h"

#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/client.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/peer/discover/neighbours.h"
#include "p2pdi/peer/download/download.h"

#include <stdlib.h>

enum di_err texts_read_own(struct peer_env *env, uint32_t rfc, const struct edition_candidate *c,
                           struct buf *out)
{
    const struct library_doc *doc = library_get_for_owner(env->library, rfc, LIBRARY_TXT);
    struct library_file *file = NULL;
    const void *text = NULL;
    void *owned = NULL;

    enum di_err err = DI_IN_USE;
    if (doc != NULL && sha256_equal(&doc->sha256, &c->sha256))
        err = library_file_open(env->library, doc, &file);
    if (err == DI_OK)
        err = library_file_text(file, &text, &owned);
    if (err == DI_OK) {
        buf_init(out, VERDICT_TEXT_MAX);
        buf_append(out, text, (size_t)doc->size_bytes);
        err = buf_status(out);
    }
    free(owned);
    library_file_release(file);
    library_doc_unref(doc);
    return err;
}

bool copies_seems_intact(struct peer_env *env, uint32_t rfc)
{
    const struct library_doc *doc = library_get_for_owner(env->library, rfc, LIBRARY_TXT);
    struct library_file *file = NULL;
    char end[2] = "";

    const bool is_open =
        doc != NULL && doc->size_bytes >= 2 && library_file_open(env->library, doc, &file) == DI_OK;
    if (is_open && !library_file_read(file, doc->size_bytes - 2, end, 2))
        end[1] = '\0';
    const bool is_published = is_open && verdict_is_published_unterminated(rfc, doc->size_bytes);
    library_file_release(file);
    library_doc_unref(doc);
    return is_published || (end[0] != '\r' && (end[1] == '\n' || end[1] == '\f'));
}

static enum di_err receive_text(struct client *conn, const struct edition_candidate *c,
                                struct fetched_text *out)
{
    const int64_t deadline_us = clock_mono_us() + timeout_scaled(WAIT_CALL);
    struct wire_response head;

    enum di_err err = client_read_head(conn, &head, deadline_us);
    if (err != DI_OK)
        return err;
    if (head.status != 200 || head.content_length != c->size_bytes)
        return DI_PROTOCOL;
    out->date_s = head.modified_s;
    buf_clear(&out->body);
    err = client_read(conn, c->size_bytes, &out->body, deadline_us);
    if (err == DI_OK && !candidate_has_text(c, buf_slice(&out->body)))
        return DI_MISMATCH;
    return err;
}

static enum di_err fetch_text_from_holder(struct peer_env *env, const struct copies_deps *parts,
                                          uint32_t rfc, const struct edition_candidate *c,
                                          struct fetched_text *out)
{
    struct client *conn =
        client_keep_if_alive(downloads_take_idle_conn(parts->downloads, &out->from));
    enum di_err err = DI_OK;

    if (conn == NULL)
        err = client_open(&env->client_env, &out->from, CLIENT_BUFFER, env->stop.waker,
                          clock_mono_us() + timeout_scaled(WAIT_CALL), &conn);
    if (err == DI_OK && !neighbours_may_ask(parts->neighbours, &out->from))
        err = DI_NOT_FOUND;
    if (err == DI_OK) {
        client_set_rate_limit(conn, env->down_limit);
        /* Send no Port field, so that the holder does not redirect us to another peer. */
        err = client_request(conn, (struct wire_request){.method = WIRE_GET_RFC, .rfc = rfc},
                             clock_mono_us() + timeout_scaled(WAIT_CALL));
    }
    if (err == DI_OK)
        err = receive_text(conn, c, out);
    if (err == DI_OK)
        downloads_put_idle_conn(parts->downloads, conn);
    else
        client_close(conn);
    return err;
}

enum di_err texts_fetch(struct peer_env *env, const struct copies_deps *parts, uint32_t rfc,
                        const struct edition_candidate *c, struct fetched_text *out)
{
    enum di_err err = DI_NOT_FOUND;

    if (c->size_bytes > VERDICT_TEXT_MAX)
        return DI_LIMIT;
    buf_init(&out->body, VERDICT_TEXT_MAX);
    for (size_t i = 0; i < c->holder_count && i < CANDIDATE_ADDRS_MAX && err != DI_OK; i++) {
        out->from = c->holder_addrs[i];
        /* Check each holder again: it may have left while we tried the earlier ones. */
        if (stop_is_requested(&env->stop))
            err = DI_CANCELLED;
        else if (neighbours_may_ask(parts->neighbours, &out->from))
            err = fetch_text_from_holder(env, parts, rfc, c, out);
    }
    out->has_arrived = err == DI_OK;
    if (!out->has_arrived)
        buf_fini(&out->body);
    return err;
}
