/*
 * What the manual says about each option and example, in whole sentences. Literal text stands in
 * backquotes, and a newline begins a paragraph. Main thread.
 */
#ifndef P2PDI_HELP_MANUAL_TEXT_H
#define P2PDI_HELP_MANUAL_TEXT_H

#include "p2pdi/front/options/options.h"

/* The text for each option. The manual adds a sentence that names the commands which take the option. */
extern const char *const manual_options[OPTION_COUNT];
/* The explanations of each command's two examples, in the order of COMMAND_MAP. */
extern const char *const manual_examples[COMMAND_COUNT][2];

#endif
