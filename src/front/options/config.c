/* Reads and writes the lines of configuration files. Main thread. */
#include "p2pdi/front/options/config.h"

#include "p2pdi/common/base/user_text.h"

#include <stdbool.h>
#include <string.h>

static bool starts_with(struct slice s, const char *set)
{
    size_t len = 0;

    return s.n > 0 && strchr(set, user_text_char(s, &len)) != NULL;
}

/* Leaves out a comment behind a blank, and the blanks at both ends. */
static struct slice without_comment(struct slice s)
{
    bool after_blank = false;
    size_t len = 0;

    for (size_t at = 0; at < s.n; at += len) {
        char c = user_text_char((struct slice){s.p + at, s.n - at}, &len);
        if (after_blank && strchr("#;", c) != NULL)
            s.n = at;
        after_blank = strchr(USER_TEXT_SPACES, c) != NULL;
    }
    return user_text_trim(s);
}

/*
 * Sets *out to the text between the quotes. Returns false if the closing quote is missing, or if more
 * than a comment follows it; *behind is then set to that extra text.
 */
static bool find_quoted(struct slice s, struct slice *out, struct slice *behind)
{
    size_t first = 0, len = 0;
    char quote = user_text_char(s, &first);

    for (size_t at = first; at < s.n; at += len) {
        if (user_text_char((struct slice){s.p + at, s.n - at}, &len) != quote)
            continue;
        struct slice after = user_text_trim((struct slice){s.p + at + len, s.n - at - len});
        *out = (struct slice){s.p + first, at - first};
        if (after.n == 0 || starts_with(after, "#;"))
            return true;
        after = without_comment(after);
        *behind = (struct slice){s.p + at + len, (size_t)(after.p + after.n - s.p) - at - len};
    }
    return false;
}

/* Writes a NUL after a part of the line, and returns the part as a string. */
static char *cut(char *line, struct slice part)
{
    char *start = line + (part.p - line);

    start[part.n] = '\0';
    return start;
}

/* Reads the text after a line's "=". Changes the text, so that *value is a string inside it. */
static enum config_line read_value(char *text, char **value)
{
    const struct slice trimmed = user_text_trim(slice_of(text));
    struct slice quoted = trimmed, behind = {0};

    if (!starts_with(trimmed, "\"'")) {
        *value = cut(text, without_comment(slice_of(text)));
        return CONFIG_SETTING;
    }
    const bool is_good = find_quoted(trimmed, &quoted, &behind);

    *value = cut(text, quoted);
    if (is_good)
        return CONFIG_SETTING;
    if (behind.n == 0)
        return CONFIG_BAD;
    memmove(*value + quoted.n, cut(text, behind), behind.n + 1);
    return CONFIG_HALF_QUOTED;
}

enum config_line config_line_next(char **text, char **key, char **value)
{
    char *line = strsep(text, "\n");
    struct slice all = user_text_trim(slice_of(line));

    *value = NULL;
    if (all.n == 0 || starts_with(all, "#;"))
        return CONFIG_NOTHING;
    *key = cut(line, all);
    char *equals = strchr(*key, '=');
    if (equals == NULL || equals == *key)
        return CONFIG_BAD;
    cut(line, user_text_trim((struct slice){*key, (size_t)(equals - *key)}));
    return read_value(equals + 1, value);
}

void config_append_value(struct buf *out, const char *value)
{
    struct slice s = slice_of(value);
    bool plain = s.n > 0 && !starts_with(s, "\"'#;") && slice_equal(without_comment(s), s);

    if (plain)
        buf_append_str(out, value);
    else if (strchr(value, '"') == NULL)
        buf_printf(out, "\"%s\"", value);
    else
        buf_printf(out, "'%s'", value);
}
