/* Quotes the words of suggested commands, so that bash, zsh and fish read them alike. Pure. */
#ifndef P2PDI_BASE_SHELL_WORD_H
#define P2PDI_BASE_SHELL_WORD_H

#define SHELL_WORD_SIZE 512
#define SHELL_ADVICE_SIZE (SHELL_WORD_SIZE + 256) /* fits a command with one quoted word */

struct shell_word {
    char text[SHELL_WORD_SIZE];
};

/*
 * Returns the word, quoted if a shell would alter it. Returns the placeholder, such as "DIR", if
 * the word is too long, or contains unprintable characters, a network key or a URL's password.
 */
struct shell_word shell_word(const char *word, const char *placeholder);
/* Like shell_word, but prefixes "./" to a path that looks like an option or starts with "~". */
struct shell_word shell_quote_path(const char *path, const char *placeholder);
/* Returns the text, truncated to fit, with the PASSWORD of "://USER:PASSWORD@" replaced by "***". */
struct shell_word hide_password(const char *text);

#endif
