/* Gets the later texts from which the findings are made. Run by the thread that asks. */
#include "consult_impl.h"

#include "p2pdi/common/base/clock.h"

#define UPDATES_US CLOCK_US_PER_S /* after so long, no further text is downloaded for a hint */

struct finding {
    struct consult *consult;
    const struct rfc_notes *notes;
    int64_t waited_us; /* for updating RFCs */
};

static bool is_in_force(const struct rfc_notes *notes, uint32_t rfc)
{
    for (size_t i = 0; i < notes->current.count; i++)
        if (notes->current.rfcs[i] == rfc)
            return true;
    return false;
}

static enum di_err read_later(void *arg, uint32_t rfc, struct buf *out)
{
    struct finding *f = arg;
    struct consult *c = f->consult;
    const bool is_needed = is_in_force(f->notes, rfc);
    enum di_err err = consult_own_text(c, rfc, out);
    if ((err == DI_NOT_FOUND || err == DI_IO) && (is_needed || f->waited_us < UPDATES_US) &&
        consult_others(c, CONSULT_MAY_ADD) != NULL) {
        const int64_t began_us = clock_mono_us();
        buf_clear(out);
        err = consult_fetch(c, rfc, !is_needed, out);
        f->waited_us += is_needed ? 0 : clock_mono_us() - began_us;
    }
    consult_step(c, NULL);
    if (err != DI_OK && is_needed)
        (void)number_set_add(&c->uncompared, rfc);
    c->is_unchecked |= err == DI_OK && consult_is_unlisted(rfc);
    return err;
}

enum di_err consult_findings(struct consult *c, const struct rfc_text *t, unsigned kinds,
                             struct rfc_notes *notes)
{
    struct finding f = {.consult = c, .notes = notes};
    number_set_fini(&c->uncompared);
    return rfc_findings_add(notes, t, kinds, read_later, &f);
}

bool consult_kept_findings(struct consult *c, const struct rfc_text *t, struct rfc_notes *notes)
{
    return c->from.fulltext != NULL && fulltext_findings(c->from.fulltext, t, notes);
}
