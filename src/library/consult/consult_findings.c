/* Gets the later texts from which the findings are made. Run by the thread that asks. */
#include "consult_impl.h"

#include "p2pdi/common/base/clock.h"

#define UPDATES_US (3 * CLOCK_US_PER_S) /* a hint is worth no longer wait for other peers */

struct finding {
    struct consult *consult;
    const struct rfc_notes *notes;
    int64_t until_us;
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
    const struct finding *f = arg;
    struct consult *c = f->consult;
    const bool is_needed = is_in_force(f->notes, rfc);
    enum di_err err = consult_own_text(c, rfc, out);
    if ((err == DI_NOT_FOUND || err == DI_IO) && (is_needed || clock_mono_us() < f->until_us) &&
        consult_others(c, CONSULT_MAY_ADD) != NULL) {
        buf_clear(out);
        err = consult_borrow(c, rfc, out);
    }
    consult_step(c, NULL);
    if (err != DI_OK && is_needed)
        (void)number_set_add(&c->uncompared, rfc);
    c->is_unchecked |= err == DI_OK && trust_judge(rfc, NULL) != TRUST_RIGHT;
    return err;
}

enum di_err consult_findings(struct consult *c, const struct rfc_text *t, unsigned kinds,
                             struct rfc_notes *notes)
{
    struct finding f = {c, notes, clock_mono_us() + UPDATES_US};
    number_set_fini(&c->uncompared);
    return rfc_findings_add(notes, t, kinds, read_later, &f);
}

bool consult_kept_findings(struct consult *c, const struct rfc_text *t, struct rfc_notes *notes)
{
    return c->from.fulltext != NULL && fulltext_findings(c->from.fulltext, t, notes);
}
