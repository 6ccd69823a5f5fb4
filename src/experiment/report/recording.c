/* Writes the recorded peer index, RFC index and protocol messages. Pure. */
#include "page.h"

static void put_table(struct page *p, const struct buf *rows, size_t text_columns)
{
    page_printf(p, "%.*s", (int)rows->len, buf_bytes(rows));
    page_table(p, text_columns);
}

void put_recorded_indexes(struct page *p, const struct experiment *e)
{
    const struct experiment_recording *rec = e->recording;

    page_heading(p, "Peer index and RFC index");
    if (rec == NULL || rec->failure[0] != '\0') {
        page_printf(p, "The indexes and the protocol messages could not be recorded: %s.",
                    rec == NULL ? "the experiment ended first" : rec->failure);
        page_paragraph(p);
        return;
    }
    page_printf(
        p,
        "After the timed part of the first run (%s), an extra peer joined the others to record "
        "the indexes and the messages below. It counts in no figure of this report. %s",
        experiment_task_title(rec->task),
        e->up_bps != 0 ? "P0's upload limit was lifted for the recording." : "");
    page_paragraph(p);
    page_printf(p, "The registration server keeps the peer index. It listed these peers:");
    page_paragraph(p);
    put_table(p, &rec->peer_index, 2);
    page_printf(p,
                "ID: the public number that the server gave the peer. Active: 1 means yes. TTL: "
                "seconds until the registration expires. The server never lists the peers' secret "
                "cookies.");
    page_legend(p);
    page_printf(p,
                "Each peer keeps an RFC index, with an entry for each copy of a document that it "
                "knows of. P0's index had %zu entries%s:",
                rec->entry_count,
                rec->shown_entry_count < rec->entry_count ? ", beginning with these" : "");
    page_paragraph(p);
    put_table(p, &rec->rfc_index, 2);
    page_printf(p, "Host, Port: the peer that has the copy. TTL: seconds until the entry expires.");
    page_legend(p);
}

void put_recorded_messages(struct page *p, const struct experiment *e)
{
    static const char *const titles[] = {
#define X(name, start, purpose) start ": " purpose,
        EXPERIMENT_EXCHANGE_MAP(X)
#undef X
    };
    const struct experiment_recording *rec = e->recording;

    if (rec == NULL || rec->failure[0] != '\0')
        return;
    page_heading(p, "Protocol messages");
    page_printf(p, "The extra peer sent these requests and received these responses. Its cookie is "
                   "shown as ****. A body is shown without its empty lines, "
                   "and [...] marks where a long one is cut.");
    page_paragraph(p);
    for (size_t i = 0; i < EXPERIMENT_EXCHANGES; i++)
        page_exchange(p, titles[i], buf_slice(&rec->exchange[i].request),
                      buf_slice(&rec->exchange[i].response));
}
