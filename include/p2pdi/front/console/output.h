/* Fits results to the terminal, if standard output is one. Pipes and files get plain text. Any thread. */
#ifndef P2PDI_CONSOLE_OUTPUT_H
#define P2PDI_CONSOLE_OUTPUT_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text.h"

/* Return the terminal's width and height, or 0 if standard output is not a terminal. */
size_t output_columns(void);
size_t output_rows(void);
/* Is standard error connected to the systemd journal? */
bool output_is_journal(void);

enum output_style { OUTPUT_PLAIN, OUTPUT_BOLD, OUTPUT_DIM, OUTPUT_ERROR, OUTPUT_MATCH };

/* Appends the text, in that style if the terminal can show it and NO_COLOR is not set. */
void output_styled(struct buf *out, enum output_style style, struct slice text);
/*
 * Returns how many bytes of the text fit into `cells` terminal cells, breaking at a word boundary.
 * The text has no control characters.
 */
size_t output_fitting_len(struct slice text, size_t cells);
/*
 * Appends `text`, which has no control characters, to a line that already occupies `used` cells.
 * Truncates it with "..." if it does not fit.
 */
void output_truncate(struct buf *out, size_t used, struct slice text);
/* Works like output_truncate, but wraps the text. Further lines are indented by `used` cells. */
void output_wrap(struct buf *out, size_t used, struct slice text);
/*
 * Appends lines so that the terminal on fd, if any, wraps them only between words. Wrapped rows are
 * padded with spaces, because a newline would stop the user from copying a command in one piece.
 */
void output_soft_wrap(struct buf *out, int fd, struct slice text);

#endif
