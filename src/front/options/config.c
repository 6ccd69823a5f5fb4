/* Reads and writes the lines of configuration files. Main thread. */
#include "p2pdi/front/options/config.h"

#include "p2pdi/common/base/user_text.h"

#include <string.h>

static bool starts_with_any(struct slice s, const char *set)
{
    size_t len = 0;

    return s.n > 0 && strchr(set, user_text_peek_ascii(s, &len)) != NULL;
}

/*
 * Strips a comment that follows white space, and trims both ends. With keeps_numbers, "#" starts no
 * comment if a digit follows it.
 */
static struct slice strip_comment(struct slice s, bool keeps_numbers)
{
    bool after_space = false;
    size_t len = 0;

    for (size_t at = 0; at < s.n; at += len) {
        char c = user_text_peek_ascii((struct slice){s.p + at, s.n - at}, &len);
        const bool is_number = c == '#' && at + len < s.n && text_is_digit(s.p[at + len]);
        if (after_space && strchr("#;", c) != NULL && !(keeps_numbers && is_number))
            s.n = at;
        after_space = strchr(USER_TEXT_SPACES, c) != NULL;
    }
    return user_text_trim(s);
}

/*
 * Sets *out to the text between the quotes. Returns false if the closing quote is missing, or if
 * anything but a comment follows it; *trailing is then set to that extra text.
 */
static bool find_quoted(struct slice s, struct slice *out, struct slice *trailing)
{
    size_t first = 0, len = 0;
    char quote = user_text_peek_ascii(s, &first);

    for (size_t at = first; at < s.n; at += len) {
        if (user_text_peek_ascii((struct slice){s.p + at, s.n - at}, &len) != quote)
            continue;
        struct slice after = user_text_trim((struct slice){s.p + at + len, s.n - at - len});
        *out = (struct slice){s.p + first, at - first};
        if (after.n == 0 || starts_with_any(after, "#;"))
            return true;
        after = strip_comment(after, false);
        *trailing = (struct slice){s.p + at + len, (size_t)(after.p + after.n - s.p) - at - len};
    }
    return false;
}

/* NUL-terminates a part of the line, and returns it as a string. */
static char *nul_terminate_slice(char *line, struct slice part)
{
    char *start = line + (part.p - line);

    start[part.n] = '\0';
    return start;
}

/* Parses the text after a line's "=". Modifies the text in place, so that *value points into it. */
static enum config_line_kind parse_value(char *text, char **value)
{
    const struct slice trimmed = user_text_trim(slice_of(text));
    struct slice quoted = trimmed, trailing = {0};

    if (!starts_with_any(trimmed, "\"'")) {
        const struct slice shorter = strip_comment(slice_of(text), false);
        const struct slice longer = strip_comment(slice_of(text), true);

        *value = nul_terminate_slice(text, longer);
        return longer.n > shorter.n ? CONFIG_AMBIGUOUS : CONFIG_SETTING;
    }
    const bool is_valid = find_quoted(trimmed, &quoted, &trailing);

    *value = nul_terminate_slice(text, quoted);
    if (is_valid)
        return CONFIG_SETTING;
    if (trailing.n == 0)
        return CONFIG_BAD;
    memmove(*value + quoted.n, nul_terminate_slice(text, trailing), trailing.n + 1);
    return CONFIG_HALF_QUOTED;
}

enum config_line_kind config_line_next(char **text, char **key, char **value)
{
    char *line = strsep(text, "\n");
    struct slice all = user_text_trim(slice_of(line));

    *value = NULL;
    if (all.n == 0 || starts_with_any(all, "#;"))
        return CONFIG_EMPTY;
    *key = nul_terminate_slice(line, all);
    char *equals = strchr(*key, '=');
    if (equals == NULL || equals == *key)
        return CONFIG_BAD;
    nul_terminate_slice(line, user_text_trim((struct slice){*key, (size_t)(equals - *key)}));
    return parse_value(equals + 1, value);
}

void config_strip_comment(char *value)
{
    /* The value is trimmed, so a "#" at its start followed white space. */
    value[value[0] == '#' ? 0 : strip_comment(slice_of(value), false).n] = '\0';
}

void config_append_value(struct buf *out, const char *value)
{
    struct slice s = slice_of(value);
    bool plain = s.n > 0 && !starts_with_any(s, "\"'#;") && slice_equal(strip_comment(s, false), s);

    if (plain)
        buf_append_str(out, value);
    else if (strchr(value, '"') == NULL)
        buf_printf(out, "\"%s\"", value);
    else
        buf_printf(out, "'%s'", value);
}
