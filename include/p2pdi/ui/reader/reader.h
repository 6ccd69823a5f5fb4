/* Shows a document or the help, and keeps a history of visited places. In the thread of tui_run. */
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
    int cells;    /* the screen width to which the line numbers refer; 0: the original lines */
    size_t top;   /* the first visible line */
    size_t reach; /* the target of the last jump; `top` may go this far even on the last page */
    char section[RFC_ANCHOR_SIZE]; /* the section at which the document opens; "": at `top` */
    bool is_hit;                   /* the document opens at the sentence of the chosen search hit */
    bool all_errata;               /* unverified errata are shown, too */
    bool has_link;                 /* link_line and link_index name the chosen link */
    size_t link_line, link_index;
};

struct reader {
    struct document *document;   /* NULL: closed */
    const struct rfc_text *text; /* what is shown: the document's text, or that of the flow */
    struct flow flow;
    struct reader_place at; /* the current place; at.rfc is not used */
    size_t page;            /* how many lines are visible */
    int shift;              /* cells scrolled away to the left */
    bool has_found;         /* found_line is the line that the last search found */
    size_t found_line;
    bool contents; /* the table of contents is open */
    size_t contents_at, contents_top;
    char search[128];
    struct search_query query; /* the query of the search hit that was opened */
    /* The bit of the term of `query` that is searched for; 0: search for the text in `search`. */
    unsigned term;
    struct rfc_phrase sentence; /* the sentence of the opened search hit; all zero: none */
    struct reader_place stack[READER_STACK]; /* the history of places to go back to */
    size_t depth;
    struct rect body; /* the area of the text at the last drawing */
};

void reader_init(struct reader *r);
/* Shows a document and remembers the place in the one before. Takes the document. */
void reader_show(struct reader *r, struct document *d);
/* Replaces the open document by d, and takes d. false: d has no section at->section. */
bool reader_show_again(struct reader *r, struct document *d, const struct reader_place *at);
/* Goes from the heading of a hit's section to its sentence, and searches for the words of q. */
void reader_show_hit(struct reader *r, const struct search_query *q, const char *context);
/* Goes to a place in the document that is open. */
void reader_go(struct reader *r, const struct reader_place *at);
/* Breaks the text into lines for a screen of so many cells, and keeps the place. */
void reader_fit(struct reader *r, int cells);
/* Pushes the current place onto the history. */
void reader_remember(struct reader *r);
/* Makes a line the first visible one. */
void reader_jump(struct reader *r, size_t line);
/* Returns the position that a search moves: the first visible line, or the row of the contents. */
size_t *reader_position(struct reader *r);
/* Returns the section of the match that is in sight, or else of the first line; NULL: none. */
const struct rfc_section *reader_section(const struct reader *r);
/* Writes a citation of the current section, with its link at the RFC Editor. A draft has no link. */
void reader_cite(const struct reader *r, char out[READER_CITATION_SIZE]);
/* Goes to the next erratum, wrapping around. false: there is none. */
bool reader_next_erratum(struct reader *r);
/* Pops the last place from the history. false: the history is empty. */
bool reader_back(struct reader *r, struct reader_place *out);
void reader_close(struct reader *r);
/* Handles a key that moves within the document. Returns false for any other key. */
bool reader_key(struct reader *r, enum key_action action);
/* Returns the link that is chosen and visible; NULL: there is none. */
const struct rfc_link *reader_link(const struct reader *r);
/*
 * Goes to the next or previous line that matches r->search, wrapping around. If the table of
 * contents is open, searches its rows instead. false: nothing matches.
 */
bool reader_search(struct reader *r, bool forward, bool from_here);
/* Sets *of to the number of lines that match r->search, and *at to the current match's number. */
void reader_matches(const struct reader *r, size_t *at, size_t *of);
/* Handles a click on a link or on a row of the contents. Returns true if it has chosen a link. */
bool reader_click(struct reader *r, int y, int x);
/* Draws a line about the document, the text, and, except for the help, the keys. */
void reader_draw(struct reader *r, struct rect all);

#endif
