/*
 * Copies text in two ways. xterm's OSC 52 sequence also works through ssh, but some terminals
 * ignore it, as tmux does by default. So the text is also piped to the usual clipboard programs. UI
 * thread only.
 */
#include "p2pdi/ui/widget/clipboard.h"

#include "p2pdi/common/base/program.h"
#include "p2pdi/ui/widget/terminal.h"

#include <openssl/evp.h>
#include <string.h>

/*
 * Pipes $1 to the clipboard programs. They run in the background, since a display may not respond.
 */
static const char script[] =
    "text=$1; to() { printf %s \"$text\" | \"$@\"; }; exec >/dev/null 2>&1; {"
    " [ -z \"$TMUX\" ] || to tmux load-buffer -w - || to tmux load-buffer -;"
    " to pbcopy || to wl-copy || to xclip -selection clipboard || to xsel -ib; } &";

static void send_base64(const char *text)
{
    for (size_t n = 0; (n = strnlen(text, 3)) > 0; text += n) {
        char group[5];

        (void)EVP_EncodeBlock((unsigned char *)group, (const unsigned char *)text, (int)n);
        terminal_send_control(group);
    }
}

void clipboard_copy(const char *text)
{
    const char *argv[] = {"/bin/sh", "-c", script, "sh", text, NULL};
    pid_t pid = 0;

    terminal_send_control("\033]52;c;");
    send_base64(text);
    terminal_send_control("\033\\");
    if (program_start(argv, &(struct program_options){.has_own_session = true}, &pid) == 0)
        program_reap(pid, NULL);
}
