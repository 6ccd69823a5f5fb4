/* Completion scripts for bash, zsh and fish. Main thread. */
#include "p2pdi/front/help/help.h"

#include <string.h>
#include <strings.h>

/* The words that an option's value may be; NULL: any text. */
static const char *words_of(enum option_kind k)
{
    if (k == KIND_WEB)
        return "local all off";
    if (k == KIND_FORMAT)
        return "text json sarif baseline";
    if (k == KIND_REFERENCES)
        return "normative all";
    return k == KIND_TASK       ? "centralised best worst swarm all"
           : k == KIND_COMPRESS ? "auto always never"
                                : NULL;
}

static bool is_optional(enum option_kind k)
{
    return k == KIND_FILE || k == KIND_REFERENCES || k == KIND_RULE;
}

static bool is_file(enum option_kind k)
{
    return k == KIND_FILE || k == KIND_KEY || k == KIND_SSH_KEY || k == KIND_BASELINE ||
           k == KIND_GLOBS;
}

#define KEY_WORDS "new add show drop"
#define GET_WORDS "all missing from serial" /* what `get` takes besides numbers */

/*
 * Names of files and directories are left to readline, since it knows "~", quotes and names with
 * blanks, and puts no blank behind a directory. "--share=DIR" arrives as three words.
 */
static void complete_bash(struct buf *out)
{
    buf_append_str(out, "# bash completion for p2pdi\n_p2pdi()\n{\n"
                        "    local cur=${COMP_WORDS[COMP_CWORD]} words=''\n"
                        "    local -i at=COMP_CWORD-1\n    COMPREPLY=()\n"
                        "    [[ $cur == = ]] && cur='' at+=1\n"
                        "    [[ ${COMP_WORDS[at]} == = ]] && at+=-1\n"
                        "    if ((COMP_CWORD == 1)); then\n        words='");
    for (enum command c = 0; c < COMMAND_COUNT; c++)
        buf_printf(out, "%s ", command_info(c)->name);
    buf_append_str(out,
                   "--help --version'\n        COMPREPLY=($(compgen -W \"$words\" -- \"$cur\"))\n"
                   "        return\n    fi\n    case ${COMP_WORDS[at]} in\n");
    for (enum option_id i = 0; i < OPTION_COUNT; i++) {
        const struct option_info *o = option_info(i);
        if (o->kind == KIND_DIR)
            buf_printf(out, "    --%s) compopt -o dirnames; return ;;\n", o->name);
        else if (words_of(o->kind) != NULL)
            buf_printf(out,
                       "    --%s) COMPREPLY=($(compgen -W '%s' -- \"$cur\")); "
                       "return ;;\n",
                       o->name, words_of(o->kind));
        else if (o->value != NULL)
            buf_printf(out, "    --%s) %sreturn ;;\n", o->name,
                       is_file(o->kind) ? "compopt -o default; " : "");
    }
    buf_append_str(out, "    esac\n    case ${COMP_WORDS[1]} in\n");
    for (enum command c = 0; c < COMMAND_COUNT; c++) {
        buf_printf(out, "    %s) words='", command_info(c)->name);
        for (enum option_id i = 0; i < OPTION_COUNT; i++)
            if (option_applies(i, c))
                buf_printf(out, "--%s ", option_info(i)->name);
        if (c == COMMAND_GET)
            buf_append_str(out, GET_WORDS);
        if (c == COMMAND_KEY)
            buf_append_str(out, KEY_WORDS);
        buf_append_str(out, c == COMMAND_PEER ? "'; compopt -o default ;;\n" : "' ;;\n");
    }
    buf_append_str(out, "    esac\n    COMPREPLY=($(compgen -W \"$words\" -- \"$cur\"))\n}\n"
                        "complete -F _p2pdi p2pdi\n");
}

static void complete_zsh(struct buf *out)
{
    buf_append_str(out, "#compdef p2pdi\n_p2pdi()\n{\nlocal -a commands\ncommands=(\n");
    for (enum command c = 0; c < COMMAND_COUNT; c++) {
        buf_printf(out, "  '%s:", command_info(c)->name);
        cli_append_quoted(out, command_info(c)->summary, ":");
        buf_append_str(out, "'\n");
    }
    buf_append_str(out, ")\nif ((CURRENT == 2)); then\n  _describe command commands\n  return\nfi\n"
                        "shift words\n((CURRENT--))\ncase $words[1] in\n");
    for (enum command c = 0; c < COMMAND_COUNT; c++) {
        buf_printf(out, "%s) _arguments", command_info(c)->name);
        for (enum option_id i = 0; i < OPTION_COUNT; i++) {
            const struct option_info *o = option_info(i);
            if (!option_applies(i, c))
                continue;
            /* "=" means: the value is the next word, or behind a "=". "=-": only behind it. */
            buf_printf(out, " \\\n  '--%s%s[", o->name,
                       is_optional(o->kind) ? "=-"
                       : o->value != NULL   ? "="
                                            : "");
            cli_append_quoted(out, o->help, "[]:\\");
            buf_append_char(out, ']');
            if (o->value != NULL) {
                buf_append_str(out, is_optional(o->kind) ? "::" : ":");
                cli_append_quoted(out, o->value, "[]:\\");
                if (words_of(o->kind) != NULL)
                    buf_printf(out, ":(%s)", words_of(o->kind));
                else
                    buf_append_str(out, o->kind == KIND_DIR ? ":_files -/"
                                        : is_file(o->kind)  ? ":_files"
                                                            : ":");
            }
            buf_append_char(out, '\'');
        }
        if (c == COMMAND_GET)
            buf_append_str(out, " \\\n  '*:word:(" GET_WORDS ")'");
        else if (c == COMMAND_KEY)
            buf_append_str(out, " \\\n  '1:what:(" KEY_WORDS ")'");
        else if (c == COMMAND_PEER)
            buf_append_str(out, " \\\n  '1:file:_files'");
        buf_append_str(out, " ;;\n");
    }
    /* The file is either found in $fpath, or read by `source`. */
    buf_append_str(out, "esac\n}\nif [[ $funcstack[1] == _p2pdi ]]; then\n  _p2pdi \"$@\"\nelse\n"
                        "  compdef _p2pdi p2pdi\nfi\n");
}

static void complete_fish(struct buf *out)
{
    buf_append_str(out, "# fish completion for p2pdi\ncomplete -c p2pdi -f\n");
    for (enum command c = 0; c < COMMAND_COUNT; c++) {
        buf_printf(out, "complete -c p2pdi -n __fish_use_subcommand -a %s -d '",
                   command_info(c)->name);
        cli_append_quoted(out, command_info(c)->summary, "");
        buf_append_str(out, "'\n");
    }
    for (enum option_id i = 0; i < OPTION_COUNT; i++) {
        const struct option_info *o = option_info(i);
        buf_append_str(out, "complete -c p2pdi -n '__fish_seen_subcommand_from");
        for (enum command c = 0; c < COMMAND_COUNT; c++)
            if (option_applies(i, c))
                buf_printf(out, " %s", command_info(c)->name);
        buf_printf(out, "' -l %s", o->name);
        if (o->letter != 0)
            buf_printf(out, " -s %c", o->letter);
        if (o->kind == KIND_DIR)
            buf_append_str(out, " -x -a '(__fish_complete_directories)'");
        else if (is_file(o->kind))
            buf_append_str(out, " -r -F");
        else if (words_of(o->kind) != NULL)
            buf_printf(out, " -x -a '%s'", words_of(o->kind));
        else if (o->value != NULL)
            buf_append_str(out, " -x");
        buf_append_str(out, " -d '");
        cli_append_quoted(out, o->help, "");
        buf_append_str(out, "'\n");
    }
    buf_append_str(out,
                   "complete -c p2pdi -n '__fish_seen_subcommand_from get' -a '" GET_WORDS "'\n"
                   "complete -c p2pdi -n '__fish_seen_subcommand_from key' -a '" KEY_WORDS "'\n"
                   "complete -c p2pdi -n '__fish_seen_subcommand_from peer' -F\n");
}

bool help_completion(struct buf *out, const char *shell)
{
    const char *slash = strrchr(shell, '/'); /* "$SHELL" is a path */
    const char *name = slash == NULL ? shell : slash + 1;

    if (strcasecmp(name, "bash") == 0)
        complete_bash(out);
    else if (strcasecmp(name, "zsh") == 0)
        complete_zsh(out);
    else if (strcasecmp(name, "fish") == 0)
        complete_fish(out);
    else
        return false;
    return true;
}
