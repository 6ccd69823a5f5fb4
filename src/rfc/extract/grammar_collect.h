/* Gathers the rules of a grammar from several RFCs, for grammar.c to write. Pure. */
#ifndef P2PDI_RFC_GRAMMAR_COLLECT_H
#define P2PDI_RFC_GRAMMAR_COLLECT_H

#include "grammar_rules.h"
#include "p2pdi/rfc/extract/grammar.h"
#include "p2pdi/rfc/notes/errata_place.h"

#define CORE_RFC 5234
#define SOURCES_MAX 48
#define ITEMS_MAX 4096
#define CASE_VARIANTS_MAX 32

struct grammar_source {
    uint32_t rfc;
    const struct rfc_text *text; /* NULL if the RFC is unavailable */
    const struct rfc_notes *notes;
    const struct rfc_section *preferred_section;
    struct grammar_rules rules;
    struct rfc_erratum_place *errata_places;
    struct rfc_text *own_text;
    struct rfc_notes own_notes;
    struct slice
        case_variants[CASE_VARIANTS_MAX]; /* names that differ from another rule's only in case */
    bool has_scanned_case_variants;
};

/* A rule name as used in one RFC. */
struct grammar_item {
    struct grammar_source *source;
    struct slice name;
    const struct grammar_rule *rule; /* the rule to print; NULL if the source has none */
    /* The best-ranked copy of `rule` in the text. Names in the body resolve to rules near it. */
    const struct grammar_rule *best_copy;
    struct grammar_item
        *imported_item; /* the item in another RFC that defines this name, or NULL */
    struct grammar_item
        *canonical; /* the item that is printed for this name; often this item itself */
    bool is_renamed;
    unsigned
        case_variant_index; /* number of earlier names in this source that differ only in case */
};

struct grammar_collection {
    rfc_open_fn *open_rfc;
    void *arg;
    struct buf *out;
    enum di_err err; /* the first error; all later lookups fail */
    size_t work_done, import_depth, source_count, item_count;
    const struct grammar_rule *last_printed;
    struct grammar_source sources[SOURCES_MAX];
    struct grammar_item items[ITEMS_MAX];
};

/*
 * Charges `steps` against the work limit. Returns false once the limit is exceeded, or after any
 * error.
 */
bool grammar_charge_work(struct grammar_collection *c, size_t steps);
/* Finds the rules of a source and the locations of its errata. Sets c->err. */
void grammar_prepare_source(struct grammar_collection *c, struct grammar_source *s);
bool grammar_rule_in_section(const struct grammar_rule *r, const struct rfc_section *s);
/*
 * Returns the next name that a rule refers to, or an empty slice. Initialise *rest to the rule's
 * body.
 */
struct slice grammar_next_name(const char **rest);
const char *grammar_rule_body(const struct grammar_source *s, const struct grammar_rule *r);
/*
 * Compares rule names. ABNF ignores case, but "Host" and "host" differ in an RFC that defines both.
 */
bool grammar_is_same_name(const struct grammar_source *s, struct slice a, struct slice b);
/* Finds a word in a text, ignoring case. Returns NULL if it does not occur. */
const char *grammar_find_word(const char *text, struct slice word);
/* Finds or adds the item for a name. Returns NULL if the collection has failed. */
struct grammar_item *grammar_resolve_name(struct grammar_collection *c, struct grammar_source *s,
                                          struct slice name, const struct grammar_rule *user);
/* Is r the item's own rule, or a rule that extends it with "=/"? */
bool grammar_rule_defines_item(const struct grammar_item *it, const struct grammar_rule *r);
/* Adds an item for each rule that `g` requests. */
void grammar_add_requested_rules(struct grammar_collection *c, const struct rfc_grammar *g);
/* Adds all rules that the items refer to, transitively. Then marks colliding names for renaming. */
void grammar_add_referenced_rules(struct grammar_collection *c);

#endif
