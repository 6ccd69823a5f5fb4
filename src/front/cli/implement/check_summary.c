/* Finds and prints the RFCs that have the most findings. Main thread. */
#include "check_summary.h"

#include <stdio.h>

#define FEW_FINDINGS_MAX 20 /* this many can be read without a summary */

void check_summary_add(struct check_summary *s, uint32_t rfc, size_t finding_count)
{
    size_t at = s->row_count;

    s->finding_count += finding_count;
    for (; at > 0 && s->rows[at - 1].finding_count < finding_count; at--)
        if (at < CHECK_SUMMARY_ROWS)
            s->rows[at] = s->rows[at - 1];
    if (finding_count == 0 || at == CHECK_SUMMARY_ROWS)
        return;
    s->rows[at] = (struct summary_row){.rfc = rfc, .finding_count = finding_count};
    if (s->row_count < CHECK_SUMMARY_ROWS)
        s->row_count++;
}

static uint32_t titled_rfc(const struct summary_row *r)
{
    return r->successors.count > 0 ? r->successors.rfcs[0] : r->rfc;
}

/* A lookup that fails only leaves a row without its successor or title. */
void check_summary_describe(struct check_summary *s, struct lookup *lookup)
{
    if (s->finding_count <= FEW_FINDINGS_MAX)
        return;
    for (struct summary_row *r = s->rows; r < s->rows + s->row_count; r++) {
        struct lookup_rfc doc = {.rfc = r->rfc};

        (void)lookup_open(lookup, LOOKUP_STANDING, &doc);
        r->successors = doc.notes.current_replacements;
        lookup_close(&doc);
    }
    for (const struct summary_row *r = s->rows; r < s->rows + s->row_count; r++)
        (void)lookup_open(lookup, LOOKUP_INFO | LOOKUP_ANNOUNCE,
                          &(struct lookup_rfc){.rfc = titled_rfc(r)});
    for (struct summary_row *r = s->rows; r < s->rows + s->row_count; r++)
        (void)lookup_title(lookup, titled_rfc(r), true, r->title);
}

void check_summary_print(const struct check_summary *s, struct events *e)
{
    if (s->finding_count <= FEW_FINDINGS_MAX)
        return;
    events_info(e, "RFCs with the most findings:");
    for (const struct summary_row *r = s->rows; r < s->rows + s->row_count; r++) {
        char successor[48] = "", more[48] = "";

        if (r->successors.count > 0)
            (void)snprintf(successor, sizeof(successor), ", replaced by RFC %u", titled_rfc(r));
        if (r->successors.count > 1)
            (void)snprintf(more, sizeof(more), " (and %zu more)", r->successors.count - 1);
        events_info(e, "%6zu  RFC %u%s%s%s%s", r->finding_count, r->rfc, successor,
                    r->title[0] != '\0' ? ": " : "", r->title, more);
    }
}
