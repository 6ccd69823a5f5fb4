/*
 * What --help, --print-config, `p2pdi completion` and `p2pdi man` print, made from the tables of
 * commands, options, batch commands and events. All append to a buffer. Main thread.
 */
#ifndef P2PDI_HELP_HELP_H
#define P2PDI_HELP_HELP_H

#include "p2pdi/front/options/options.h"

#include "p2pdi/common/base/buf.h"

/* `p2pdi --help`: the commands. */
void help_program(struct buf *out);
/* `p2pdi COMMAND --help`: fits 80 x 24, ends with two examples. */
void help_command(struct buf *out, enum command c);
/* `p2pdi help options`: those that the help of a command only names. */
void help_shared_options(struct buf *out);
/* `p2pdi help tunnels`: what the manual says about an option or a batch command. false: none has that name. */
bool help_option(struct buf *out, const char *word);
/* `p2pdi help batch`: the batch commands, and how to give them. */
void help_batch(struct buf *out);
/* Each setting and its source, as a configuration file. */
void help_settings(struct buf *out, const struct options *o);
/* A completion script for bash, zsh or fish (completion.c); false: there is none for that shell. */
bool help_completion(struct buf *out, const char *shell);
/* The page p2pdi-TOPIC(7) in mdoc, or p2pdi(1) if there is no such page (manual.c). */
void help_man(struct buf *out, const char *topic);

#endif
