/* Quotes the words of suggested commands. Pure. */
#include "p2pdi/common/base/shell_word.h"

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/key.h"
#include "p2pdi/common/base/text.h"

#include <stdio.h>
#include <string.h>

/* Characters that need no quoting. Excludes "=" and "%": zsh expands "=word", and fish "%self". */
#define SAFE_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:,@+-"
/* These are escaped outside the quotes, since only fish honours backslashes in single quotes. */
#define ESCAPED_CHARS "'\\"

struct shell_word hide_password(const char *text)
{
    struct shell_word result;
    const char *scheme_end = strstr(text, "://");
    const char *colon = scheme_end != NULL ? strchr(scheme_end + 1, ':') : NULL;
    /* Use the last "@", since people forget to escape "@" and "/" in a password. */
    const char *at = colon != NULL ? strrchr(colon, '@') : NULL;

    if (at == NULL)
        (void)snprintf(result.text, sizeof(result.text), "%s", text);
    else
        (void)snprintf(result.text, sizeof(result.text), "%.*s:***%s", (int)(colon - text), text,
                       at);
    return result;
}

/* Can the word appear unchanged in a message, without revealing a key or a password? */
static bool is_safe_to_display(const char *word)
{
    char clean[SHELL_WORD_SIZE];

    (void)text_sanitise(clean, sizeof(clean), slice_of(word));
    return strcmp(clean, word) == 0 && !key_appears_in(word) &&
           strcmp(hide_password(word).text, word) == 0;
}

static void append_quoted(struct buf *out, const char *word)
{
    buf_append_char(out, '\'');
    for (const char *c = word; *c != '\0'; c++) {
        if (strchr(ESCAPED_CHARS, *c) != NULL)
            buf_printf(out, "'\\%c'", *c);
        else
            buf_append_char(out, *c);
    }
    buf_append_char(out, '\'');
}

struct shell_word shell_word(const char *word, const char *placeholder)
{
    struct shell_word result;
    struct buf quoted;

    buf_init(&quoted, sizeof(result.text));
    if (*word != '\0' && word[strspn(word, SAFE_CHARS)] == '\0')
        buf_append_str(&quoted, word);
    else
        append_quoted(&quoted, word);
    buf_append_char(&quoted, '\0');
    const bool is_usable = buf_status(&quoted) == DI_OK && is_safe_to_display(word);

    (void)snprintf(result.text, sizeof(result.text), "%s",
                   is_usable ? buf_bytes(&quoted) : placeholder);
    buf_fini(&quoted);
    return result;
}

struct shell_word shell_quote_path(const char *path, const char *placeholder)
{
    char dotted[SHELL_WORD_SIZE + 1]; /* a path truncated here is also too long for shell_word */

    if (*path != '-' && *path != '~')
        return shell_word(path, placeholder);
    (void)snprintf(dotted, sizeof(dotted), "./%.*s", SHELL_WORD_SIZE - 2, path);
    return shell_word(dotted, placeholder);
}
