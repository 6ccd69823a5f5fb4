/* Quotes the words of suggested commands, so that bash, zsh and fish read them alike. Pure. */
#ifndef P2PDI_BASE_SHELL_WORD_H
#define P2PDI_BASE_SHELL_WORD_H

#define SHELL_WORD_SIZE 512
#define SHELL_ADVICE_SIZE (SHELL_WORD_SIZE + 256) /* a suggestion with one such word */

struct shell_word {
    char text[SHELL_WORD_SIZE];
};

/*
 * Returns the word, in quotes if a shell would change it. Returns the placeholder, such as "DIR", if
 * the word is too long, has characters that no message shows, or has a network's key in it.
 */
struct shell_word shell_word(const char *word, const char *placeholder);
/* Works like shell_word, but puts "./" before a path that begins like an option or with "~". */
struct shell_word shell_path(const char *path, const char *placeholder);

#endif
