/*
 * The input line for commands, searches and filters, with history and completion, and for yes/no
 * questions. UI thread only.
 */
#ifndef P2PDI_WIDGET_PROMPT_H
#define P2PDI_WIDGET_PROMPT_H

#include <stddef.h>
#include <stdint.h>

#define PROMPT_SIZE 2049        /* size of the text, including the NUL */
#define PROMPT_PATTERN_SIZE 128 /* size of a filter or a search text, including the NUL */
#define PROMPT_HISTORY_MAX 100

enum prompt_kind {
    PROMPT_CLOSED,
    PROMPT_COMMAND,
    PROMPT_SEARCH,
    PROMPT_FILTER,
    PROMPT_FIND,
    PROMPT_QUESTION
};
#define PROMPT_KINDS 6

enum prompt_outcome {
    PROMPT_UNCHANGED,
    PROMPT_CHANGED,
    PROMPT_DONE,     /* closed with Enter or yes */
    PROMPT_CANCELLED /* closed with Escape or no */
};

/* Returns the i-th word that may follow `before`, the line so far, or NULL if there are no more. */
typedef const char *prompt_words_fn(void *arg, const char *before, size_t i);

struct prompt {
    enum prompt_kind kind;
    char label[160];
    char text[PROMPT_SIZE];                          /* UTF-8; kept when the prompt closes */
    size_t cursor;                                   /* byte offset in `text` */
    char *history[PROMPT_KINDS][PROMPT_HISTORY_MAX]; /* newest last */
    size_t history_count[PROMPT_KINDS];
    size_t history_index; /* the history entry shown; equals history_count for a new line */
    char hint[512];       /* shown above the line, such as the possible completions */
    prompt_words_fn *get_completion;
    void *completion_arg;
};

void prompt_init(struct prompt *p, prompt_words_fn *words, void *arg);
void prompt_fini(struct prompt *p);
void prompt_open(struct prompt *p, enum prompt_kind kind, const char *label);
/* Adds a copy of `text` to the history for `kind`, which the Up key recalls. */
void prompt_add_history(struct prompt *p, enum prompt_kind kind, const char *text);
/* Is the prompt open for typing? A yes/no question does not count. */
bool prompt_accepts_text(const struct prompt *p);
/* Handles a key, as returned by terminal_read_key or terminal_read_editing_key. */
enum prompt_outcome prompt_handle_key(struct prompt *p, int key, uint32_t ch);
/* Draws the prompt in row y, with its hint above, and sets the cursor. */
void prompt_draw(const struct prompt *p, int y, int w);

#endif
