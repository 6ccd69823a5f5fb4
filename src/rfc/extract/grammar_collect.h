/* Gathers the rules of a grammar from several RFCs, for grammar.c to write. Pure. */
#ifndef P2PDI_RFC_GRAMMAR_COLLECT_H
#define P2PDI_RFC_GRAMMAR_COLLECT_H

#include "grammar_rules.h"
#include "p2pdi/rfc/extract/grammar.h"
#include "p2pdi/rfc/notes/errata_place.h"

#define CORE_RFC 5234
#define SOURCES_MAX 48
#define ITEMS_MAX 4096
#define TWINS_MAX 32

struct source {
    uint32_t rfc;
    const struct rfc_text *text; /* NULL if the RFC is unavailable */
    const struct rfc_notes *notes;
    const struct rfc_section *preferred;
    struct grammar_rules rules;
    struct rfc_erratum_place *places;
    struct rfc_text *own_text;
    struct rfc_notes own_notes;
    struct slice twins[TWINS_MAX]; /* names that differ from another rule's only in case */
    bool has_sought_twins;
};

/* A name as one text uses it. */
struct item {
    struct source *source;
    struct slice name;
    const struct grammar_rule *rule; /* the rule to print; NULL if the source has none */
    /* The best-placed copy of `rule`. Names in the body refer to the rules near this copy. */
    const struct grammar_rule *chosen;
    struct item *import; /* the item in another RFC that defines this name, or NULL */
    struct item *same;   /* the item that is printed for this name; often this item itself */
    bool is_renamed;
    unsigned twin; /* how many earlier names of the same source differ from this one only in case */
};

struct collection {
    rfc_open_fn *open;
    void *arg;
    struct buf *out;
    enum di_err err; /* the first error; all later lookups fail */
    size_t work, depth, source_count, item_count;
    const struct grammar_rule *last; /* the rule that was printed last */
    struct source sources[SOURCES_MAX];
    struct item items[ITEMS_MAX];
};

/* Charges steps to the work limit. Returns false once the limit is passed, or after any error. */
bool grammar_may_work(struct collection *c, size_t steps);
/* Finds the rules of a source, and the places of its errata. Sets c->err. */
void grammar_prepare_source(struct collection *c, struct source *s);
bool grammar_is_within(const struct grammar_rule *r, const struct rfc_section *s);
/* Takes the next name that a rule refers to, or an empty one. *rest begins as the rule's body. */
struct slice grammar_next_name(const char **rest);
const char *grammar_body_of(const struct source *s, const struct grammar_rule *r);
/* ABNF ignores case, but "Host" and "host" are two names in a text that has a meaning for each. */
bool grammar_is_same_name(const struct source *s, struct slice a, struct slice b);
/* Returns where a text has the word, in any case; NULL: nowhere. */
const char *grammar_find_word(const char *text, struct slice word);
/* Finds or adds the item for a name. NULL: the collection has failed. */
struct item *grammar_resolve(struct collection *c, struct source *s, struct slice name,
                             const struct grammar_rule *user);
/* Is r the item's own rule, or a rule that extends it with "=/"? */
bool grammar_is_rule_of(const struct item *it, const struct grammar_rule *r);
/* Adds an item for each rule that g asks for. */
void grammar_add_roots(struct collection *c, const struct rfc_grammar *g);
/* Adds all rules that the items refer to, transitively. Then marks colliding names for renaming. */
void grammar_add_referenced(struct collection *c);

#endif
