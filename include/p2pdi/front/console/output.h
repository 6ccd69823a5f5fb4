/* Fits results to the terminal, if standard output is one. Pipes and files get plain text. Any thread. */
#ifndef P2PDI_CONSOLE_OUTPUT_H
#define P2PDI_CONSOLE_OUTPUT_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text.h"

/* The size of the terminal; 0 if there is none. */
size_t output_columns(void);
size_t output_rows(void);
/* Does standard error lead to systemd's journal? */
bool output_is_journal(void);

enum output_style { OUTPUT_PLAIN, OUTPUT_BOLD, OUTPUT_DIM, OUTPUT_BAD, OUTPUT_MATCH };

/* Appends the text, in that style if the terminal can show it and NO_COLOR is not set. */
void output_styled(struct buf *out, enum output_style style, struct slice text);
/* Returns how many bytes of a clean text make a line of at most so many cells. It ends at a word. */
size_t output_fit(struct slice text, size_t cells);
/* Appends a clean text whose line has `used` cells already. What does not fit becomes "...". */
void output_cut(struct buf *out, size_t used, struct slice text);
/* Does the same, but what does not fit goes on below it, in the same column. */
void output_wrap(struct buf *out, size_t used, struct slice text);
/*
 * Appends lines so that the terminal at fd, if it is one, breaks them only between words. Blanks fill
 * the rest of such a row. With a line feed there, a command could not be copied in one piece.
 */
void output_fold(struct buf *out, int fd, struct slice text);

#endif
