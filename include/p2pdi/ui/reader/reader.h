/* Shows a document, or the help, and knows the way back. In the thread of tui_run. */
#ifndef P2PDI_READER_READER_H
#define P2PDI_READER_READER_H

#include "p2pdi/lookup/query/forms.h"
#include "p2pdi/rfc/text/anchor.h"
#include "p2pdi/rfc/text/phrase.h"
#include "p2pdi/ui/reader/document.h"
#include "p2pdi/ui/reader/flow.h"
#include "p2pdi/ui/widget/cells.h"
#include "p2pdi/ui/widget/keys.h"

#include <stdbool.h>

#define READER_STACK 64
#define READER_CITATION_SIZE 512

struct reader_place {
    uint32_t rfc;
    int cells;    /* the width for which the text was broken into lines; 0: it has its own */
    size_t top;   /* the first visible line */
    size_t reach; /* top may go this far even if the text ends on that page: a jump led there */
    char section[RFC_ANCHOR_SIZE]; /* where the document is to open, in place of top */
    bool is_hit;                   /* it is to open at the sentence of the chosen hit */
    bool all_errata;               /* also those that are not verified */
    bool has_link;                 /* a link is chosen: */
    size_t link_line, link_index;
};

struct reader {
    struct document *document;   /* NULL: closed */
    const struct rfc_text *text; /* what is shown: the document's text, or that of the flow */
    struct flow flow;
    struct reader_place at; /* its rfc is not used */
    size_t page;            /* how many lines are visible */
    int shift;              /* cells scrolled away to the left */
    bool has_found;         /* the last search found this line: */
    size_t found_line;
    bool contents; /* the table of contents is open */
    size_t contents_at, contents_top;
    char search[128];
    struct search_query query; /* of the hit that was opened */
    unsigned term; /* of that query, which is searched for; 0: `search` is, as it is typed */
    struct rfc_phrase sentence;              /* of that hit; all zero: none */
    struct reader_place stack[READER_STACK]; /* the way back */
    size_t depth;
    struct rect body; /* of the last drawing */
};

void reader_init(struct reader *r);
/* Shows a document and remembers the place in the one before. Takes the document. */
void reader_show(struct reader *r, struct document *d);
/* Shows a document in place of the one that is open. Takes it. false: it lacks at->section. */
bool reader_show_again(struct reader *r, struct document *d, const struct reader_place *at);
/* Goes from the heading of a hit's section to its sentence, and searches for the words of q. */
void reader_show_hit(struct reader *r, const struct search_query *q, const char *context);
/* Goes to a place in the document that is open. */
void reader_go(struct reader *r, const struct reader_place *at);
/* Breaks the text into lines for a screen of so many cells, and keeps the place. */
void reader_fit(struct reader *r, int cells);
/* Puts this place on the way back. */
void reader_remember(struct reader *r);
/* Makes a line the first visible one. */
void reader_jump(struct reader *r, size_t line);
/* What a search moves: the first visible line, or the chosen row of the contents. */
size_t *reader_position(struct reader *r);
/* Returns the section of the match that is in sight, or else of the first line; NULL: none. */
const struct rfc_section *reader_section(const struct reader *r);
/* Writes the RFC and that section, with their link at the RFC Editor. A draft has no link. */
void reader_cite(const struct reader *r, char out[READER_CITATION_SIZE]);
/* Goes to the next erratum, around the end. false: there is none. */
bool reader_next_erratum(struct reader *r);
/* Takes the last place off the way back. false: there is none. */
bool reader_back(struct reader *r, struct reader_place *out);
void reader_close(struct reader *r);
/* Carries out a key that moves within the document. false: it is another key. */
bool reader_key(struct reader *r, enum key_action action);
/* Returns the link that is chosen and visible; NULL: there is none. */
const struct rfc_link *reader_link(const struct reader *r);
/*
 * Goes to the next line with r->search, or the one before, around the end. In the contents it goes
 * to such a row. false: there is none.
 */
bool reader_search(struct reader *r, bool forward, bool from_here);
/* Counts the lines with r->search: *of them, and *at is the one found last. */
void reader_matches(const struct reader *r, size_t *at, size_t *of);
/* Chooses the link at that cell (true), or goes to that line of the contents (false). */
bool reader_click(struct reader *r, int y, int x);
/* Draws a line about the document, the text, and, except for the help, the keys. */
void reader_draw(struct reader *r, struct rect all);

#endif
