/* Formats and parses the messages between the computers of an experiment. Pure. */
#include "message.h"

#include <string.h>

static const struct {
    const char *word;
    size_t numbers;
} kinds[] = {
#define X(name, word, numbers) [EXPERIMENT_MSG_##name] = {word, numbers},
    EXPERIMENT_MSG_MAP(X)
#undef X
};

void experiment_message_format(struct buf *out, const struct experiment_message *m)
{
    buf_append_str(out, kinds[m->kind].word);
    for (size_t i = 0; i < kinds[m->kind].numbers; i++) {
        buf_append_char(out, ' ');
        buf_append_u64(out, m->numbers[i]);
    }
    if (m->text != NULL && m->text[0] != '\0')
        buf_printf(out, " %s", m->text);
    buf_append_char(out, '\n');
}

enum di_err experiment_message_parse(const char *line, struct experiment_message *m)
{
    struct slice rest, word = slice_split(slice_of(line), ' ', &rest);

    *m = (struct experiment_message){0};
    while (m->kind < EXPERIMENT_MSG_KINDS && !slice_equal(word, slice_of(kinds[m->kind].word)))
        m->kind++;
    if (m->kind == EXPERIMENT_MSG_KINDS)
        return DI_PROTOCOL;
    for (size_t i = 0; i < kinds[m->kind].numbers; i++) {
        if (rest.p == NULL || !text_parse_u64(slice_split(rest, ' ', &rest),
                                              EXPERIMENT_MSG_NUMBER_MAX, &m->numbers[i]))
            return DI_PROTOCOL;
    }
    m->text = rest.p != NULL ? rest.p : "";
    return DI_OK;
}

char *experiment_next_line(struct buf *b)
{
    char *end = b->len == 0 ? NULL : memchr(b->data + b->start, '\n', b->len);

    if (end == NULL)
        return NULL;

    char *line = b->data + b->start;

    *end = '\0';
    buf_consume(b, (size_t)(end - line) + 1);
    return line;
}
