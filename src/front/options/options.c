/* The tables of commands and options. Main thread. */
#include "p2pdi/front/options/options.h"

#include "p2pdi/common/base/text.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define ANYWHERE true
#define LINE false

static const struct command_info command_table[] = {
#define X(ID, name, arguments, fewest, most, summary, one, two)                                    \
    {#name, arguments, fewest, most, summary, {one, two}},
    COMMAND_MAP(X)
#undef X
};

#define WITH_MIRROR(id, commands)                                                                  \
    ((commands) | ((ON(PEER) & (commands)) != 0 && !ONLY_PEER(id) ? ON(MIRROR) : 0))

static const struct option_info option_table[] = {
#define X(ID, letter, name, kind, value, deflt, where, commands, help)                             \
    {name, letter, KIND_##kind, value, deflt, where, WITH_MIRROR(OPT_##ID, commands), help},
    OPTION_MAP(X)
#undef X
};

const struct command_info *command_info(enum command c)
{
    return &command_table[c];
}

const struct option_info *option_info(enum option_id o)
{
    return &option_table[o];
}

void option_environment_name(enum option_id o, char out[OPTION_ENVIRONMENT_SIZE])
{
    snprintf(out, OPTION_ENVIRONMENT_SIZE, "P2PDI_%s", option_table[o].name);
    for (char *c = out; *c != '\0'; c++) {
        if (*c == '-')
            *c = '_';
        else
            *c = (char)toupper((unsigned char)*c);
    }
}

/* ---- loaded options -------------------------------------------------------------------------- */

bool option_applies(enum option_id id, enum command c)
{
    return (option_table[id].command_mask >> c & 1U) != 0;
}

struct slice options_join_args(const struct options *o, struct buf *out)
{
    for (int i = 0; i < o->arg_count; i++)
        buf_printf(out, "%s%s", i > 0 ? " " : "", o->args[i]);
    return buf_slice(out);
}

const char *options_text(const struct options *o, enum option_id id)
{
    return o->settings[id].value;
}

bool options_flag(const struct options *o, enum option_id id)
{
    bool yes = false;
    return o->settings[id].value != NULL && options_parse_flag(o->settings[id].value, &yes) && yes;
}

uint64_t options_number(const struct options *o, enum option_id id)
{
    uint64_t n = 0;
    return o->settings[id].value != NULL && text_parse_size(slice_of(o->settings[id].value), &n)
               ? n
               : 0;
}
