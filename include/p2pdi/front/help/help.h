/*
 * Generates the output of --help, --print-config, `p2pdi completion` and `p2pdi man` from the
 * tables of commands, options, batch commands and events. All functions append to a buffer. Main
 * thread.
 */
#ifndef P2PDI_HELP_HELP_H
#define P2PDI_HELP_HELP_H

#include "p2pdi/front/options/options.h"

#include "p2pdi/common/base/buf.h"

/* Writes `p2pdi --help`, which lists the commands. */
void help_program(struct buf *out);
/* Writes `p2pdi COMMAND --help`, which fits in 80 columns and ends with two examples. */
void help_command(struct buf *out, enum command c);
/* Writes `p2pdi help options`, which explains the options that many commands share. */
void help_shared_options(struct buf *out);
/*
 * Writes the manual's entry for an option or batch command, as in `p2pdi help tunnels`. Returns
 * false if the word is neither.
 */
bool help_explain_word(struct buf *out, const char *word);
/* Writes `p2pdi help batch`, which lists the batch commands and explains how to run them. */
void help_batch(struct buf *out);
/* Writes each setting and its source, in the format of a configuration file. */
void help_settings(struct buf *out, const struct options *o);
/* Writes the completion script for bash, zsh or fish (completion.c). Returns false for other shells. */
bool help_completion_script(struct buf *out, const char *shell);
/* Writes p2pdi-TOPIC(7) in mdoc, or p2pdi(1) for "" (manual.c). Returns false for other topics. */
bool help_man_page(struct buf *out, const char *topic);

#endif
