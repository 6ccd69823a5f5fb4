/* Shows a document or the help, and keeps a history of visited locations. UI thread only. */
#ifndef P2PDI_READER_READER_H
#define P2PDI_READER_READER_H

#include "p2pdi/lookup/query/forms.h"
#include "p2pdi/rfc/text/anchor.h"
#include "p2pdi/rfc/text/phrase.h"
#include "p2pdi/ui/reader/document.h"
#include "p2pdi/ui/reader/flow.h"
#include "p2pdi/ui/widget/cells.h"
#include "p2pdi/ui/widget/keys.h"
#include "p2pdi/ui/widget/prompt.h"

#define READER_HISTORY_MAX 64
#define READER_CITATION_SIZE 512

struct reader_location {
    uint32_t rfc;
    int width_cells;    /* terminal width that the line numbers refer to; 0: the original lines */
    size_t top_line;    /* the first visible line */
    size_t jump_target; /* last jump target; may be the top line even on the last page */
    char section[RFC_ANCHOR_SIZE]; /* the section to open at; "": open at `top_line` */
    bool should_open_at_hit;       /* open at the sentence of the selected search hit */
    bool shows_all_errata;         /* unverified errata are shown, too */
    bool has_selected_link;        /* link_line and link_index identify the selected link */
    size_t link_line, link_index;
};

struct reader {
    struct document *document;   /* NULL: closed */
    const struct rfc_text *text; /* the text shown: the document's, or the flow's */
    struct flow flow;
    struct reader_location location; /* location.rfc is not used */
    size_t page_lines;               /* number of visible lines */
    int scroll_x;                    /* horizontal scroll offset, in cells */
    bool has_match;                  /* match_line is the result of the last search */
    size_t match_line;
    bool is_toc_open;
    size_t toc_cursor, toc_top;
    char search_text[PROMPT_PATTERN_SIZE];
    struct search_query query; /* the query of the search hit that was opened */
    /* Single-bit mask that selects the term of `query` to search for; 0: use `search_text`. */
    unsigned term_mask;
    struct rfc_phrase hit_sentence; /* the sentence of the opened search hit; all zero: none */
    struct reader_location history[READER_HISTORY_MAX]; /* locations to go back to */
    size_t history_count;
    struct rect body; /* where the text was last drawn */
};

void reader_init(struct reader *r);
/* Shows a document, and pushes the previous location onto the history. Takes ownership of `d`. */
void reader_show(struct reader *r, struct document *d);
/*
 * Replaces the open document with `d`, taking ownership. Returns false if `d` does not contain
 * at->section.
 */
bool reader_replace_document(struct reader *r, struct document *d,
                             const struct reader_location *at);
/* Moves to the matching sentence of a search hit, and starts a search for the words of `q`. */
void reader_show_hit(struct reader *r, const struct search_query *q, const char *context);
/* Moves to a location in the open document. */
void reader_go_to_location(struct reader *r, const struct reader_location *at);
/* Reflows the text for a terminal that is `cells` wide, preserving the location. */
void reader_reflow(struct reader *r, int cells);
/* Pushes the current location onto the history. */
void reader_push_history(struct reader *r);
/* Makes a line the first visible one. */
void reader_jump_to_line(struct reader *r, size_t line);
/*
 * Returns a pointer to the position that a search changes: the first visible line, or the selected
 * row of the table of contents.
 */
size_t *reader_search_position(struct reader *r);
/* Returns the section of the visible match, or else of the first visible line; NULL if none. */
const struct rfc_section *reader_current_section(const struct reader *r);
/* Formats a citation of the current section, with its RFC Editor URL (omitted for a draft). */
void reader_cite(const struct reader *r, char out[READER_CITATION_SIZE]);
/* Moves to the next erratum, wrapping around. Returns false if there is none. */
bool reader_next_erratum(struct reader *r);
/* Pops the last location from the history. Returns false if the history is empty. */
bool reader_pop_history(struct reader *r, struct reader_location *out);
void reader_close(struct reader *r);
/* Handles a key that moves within the document. Returns false for any other key. */
bool reader_handle_key(struct reader *r, enum key_action action);
/* Returns the selected link if it is visible, or else NULL. */
const struct rfc_link *reader_selected_link(const struct reader *r);
/*
 * Moves to the next or previous line that matches r->search_text, wrapping around. If the table of
 * contents is open, searches its rows instead. Returns false if nothing matches.
 */
bool reader_search(struct reader *r, bool forward, bool from_here);
/*
 * Sets *total to the number of lines that match r->search_text, and *current to the current match's
 * position among them.
 */
void reader_count_matches(const struct reader *r, size_t *current, size_t *total);
/* Handles a click on a link or on a row of the contents. Returns true if it selected a link. */
bool reader_handle_click(struct reader *r, int y, int x);
/* Draws the header, the text and, except in the help, the key hints. */
void reader_draw(struct reader *r, struct rect area);

#endif
