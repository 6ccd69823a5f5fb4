/* Exit codes and error descriptions, shared by all commands. */
#ifndef P2PDI_CONSOLE_PROBLEM_H
#define P2PDI_CONSOLE_PROBLEM_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/hint.h"
#include "p2pdi/common/base/shell_word.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/common/base/user_text.h"

#include <string.h>

/* X(name, code, meaning) */
#define CLI_EXIT_MAP(X)                                                                            \
    X(OK, 0, "The command succeeded.")                                                             \
    X(INCOMPLETE, 1,                                                                               \
      "The command did not complete. For example, a download failed, a peer did not respond, or "  \
      "a `wait` timed out.")                                                                       \
    X(USAGE, 2, "The command line, a batch command or the configuration is invalid.")              \
    X(RS, 3, "The registration server could not be reached.")                                      \
    X(NOBODY, 4, "Nothing was found, for example because no peer has the requested documents.")    \
    X(MISMATCH, 5, "A document did not match its SHA-256 hash, or `verify` found a difference.")   \
    X(OPEN, 6, "A port, file or directory could not be opened.")                                   \
    X(FINDINGS, 7, "`check` found citations that need attention.")                                 \
    X(INTERRUPTED, 130,                                                                            \
      "The program was interrupted by SIGINT. It unregistered from its server and closed its "     \
      "files before exiting.")                                                                     \
    X(TERMINATED, 143,                                                                             \
      "The program was terminated by SIGTERM or SIGHUP. It shut down cleanly, as with SIGINT.")

enum [[nodiscard]] cli_exit {
#define X(name, code, meaning) CLI_EXIT_##name = (code),
    CLI_EXIT_MAP(X)
#undef X
};

/* An error: what failed, the likely cause, and a command to try. `why` and `hint` may be empty. */
struct problem {
    char what[256];
    char why[DI_LONG_WHY_SIZE];
    char hint[SHELL_ADVICE_SIZE];
};

/* Fills in `p`. `fmt` and its arguments describe what failed. */
void problem_set(struct problem *p, const char *hint, const char *why, const char *fmt, ...)
    DI_PRINTF(4, 5);
void problem_set_hint(struct problem *p, const char *fmt, ...) DI_PRINTF(2, 3);

/* Returns how many bytes of a word to quote in a message, as the precision for "%.*s". */
static inline int quote_len(struct slice word)
{
    return (int)(word.n < 80 ? word.n : 80);
}

/* Returns the message for an error of text_file_read. */
const char *cli_read_error_text(enum di_err err);

/* Returns the candidate closest to a misspelt word, or NULL if none is close enough. */
const char *nearest_word(struct slice word, const char *const *candidates, size_t count);

#endif
