/* Each usual form of a key means that key, whatever TERM says. The screen runs in this process. */
#include "../support/test.h"

#include "p2pdi/ui/widget/keys.h"
#include "p2pdi/ui/widget/terminal.h"
#include "vt.h"

#include <ncurses.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PLAIN_KEYS                                                                                 \
    KEY_UP, KEY_DOWN, KEY_LEFT, KEY_RIGHT, KEY_HOME, KEY_END, KEY_DC, KEY_PPAGE, KEY_NPAGE, KEY_F(1)
#define ALT_LETTERS KEY_WORD_LEFT, KEY_WORD_RIGHT, KEY_WORD_DELETE, KEY_WORD_ERASE

/* The keys that tests/terminals/try presses. For four of them PuTTY sends plain keys. */
static const int pressed[] = {PLAIN_KEYS,      ALT_LETTERS,    KEY_WORD_DELETE,
                              KEY_WORD_DELETE, KEY_WORD_LEFT,  KEY_WORD_RIGHT,
                              KEY_WORD_LEFT,   KEY_WORD_RIGHT, 0};
static const int in_putty[] = {PLAIN_KEYS,    ALT_LETTERS,   KEY_DC,
                               KEY_BACKSPACE, KEY_WORD_LEFT, KEY_WORD_RIGHT,
                               KEY_LEFT,      KEY_RIGHT,     0};

/* What real terminals have sent for those keys, with blanks between them. */
static const struct {
    const int *keys;
    const char *bytes;
} recorded[] = {
    /* xterm, kitty, mosh, dtach */
    {pressed,
     "\033OA \033OB \033OD \033OC \033OH \033OF \033[3~ \033[5~ \033[6~ \033OP "
     "\033b \033f \033d \033\177 \033[3;3~ \033[3;5~ \033[1;3D \033[1;3C \033[1;5D \033[1;5C"},
    /* GNU screen, tmux */
    {pressed,
     "\033OA \033OB \033OD \033OC \033[1~ \033[4~ \033[3~ \033[5~ \033[6~ \033OP "
     "\033b \033f \033d \033\177 \033[3;3~ \033[3;5~ \033[1;3D \033[1;3C \033[1;5D \033[1;5C"},
    /* urxvt */
    {pressed, "\033[A \033[B \033[D \033[C \033[7~ \033[8~ \033[3~ \033[5~ \033[6~ \033[11~ "
              "\033b \033f \033d \033\177 \033\033[3~ \033[3^ \033\033[D \033\033[C \033Od \033Oc"},
    /* pterm */
    {in_putty, "\033OA \033OB \033OD \033OC \033[1~ \033[4~ \033[3~ \033[5~ \033[6~ \033[11~ "
               "\033b \033f \033d \033\177 \033[3~ \177 \033\033OD \033\033OC \033[D \033[C"},
};

static int master, slave;

/* Sends the bytes, and checks that they are that key and then the next one; -1: no further one. */
static void expect(const char *bytes, size_t len, int key, int next)
{
    uint32_t ch = 0;

    assert_int_equal(write(master, bytes, len), len);
    assert_int_equal(poll(&(struct pollfd){.fd = slave, .events = POLLIN}, 1, -1), 1);
    int got = terminal_read_editing_key(&ch);

    if (got == 0x7f)
        got = KEY_BACKSPACE;
    if (got != key || terminal_read_editing_key(&ch) != next)
        fail_msg("%s: Esc %.*s is %#x, not %#x", terminal_type(), (int)len - 1, bytes + 1,
                 (unsigned)got, (unsigned)key);
}

static void expect_all(void)
{
    for (const struct key_sequences *row = terminal_key_sequences; row->key != 0; row++)
        for (const char *const *form = row->sequences; *form != NULL; form++)
            expect(*form, strlen(*form), row->key, -1);
    for (size_t i = 0; i < sizeof(recorded) / sizeof(recorded[0]); i++) {
        const char *bytes = recorded[i].bytes;

        for (const int *key = recorded[i].keys; *key != 0; key++) {
            const size_t len = strcspn(bytes, " ");

            expect(bytes, len, *key, -1);
            bytes += len + 1;
        }
    }
    expect(ESC "OS", 3, '-', -1); /* the minus of PuTTY's keypad */
    expect(ESC "D", 2, KEY_ESC, 'D');
    expect(ESC ESC "[A", 4, KEY_ESC, KEY_UP);
}

TEST(the_wait_for_the_rest_of_a_key_follows_escdelay)
{
    static const struct {
        const char *value;
        int least_ms, most_ms;
    } cases[] = {{"700", 700, 700}, {"0", 0, 0}, {"", 60, 300}, {"soon", 60, 300}};

    setenv("TERM", "xterm", 1);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char why[DI_WHY_SIZE];

        master = vt_terminal(24, 80, &slave);
        setenv("ESCDELAY", cases[i].value, 1);
        assert_int_equal(terminal_start(slave, slave, why), DI_OK);
        assert_in_range(get_escdelay(), cases[i].least_ms, cases[i].most_ms);
        terminal_end();
        close(slave);
        close(master);
    }
    unsetenv("ESCDELAY");
}

TEST(each_form_means_its_key_with_each_term)
{
    /* Those that this system does not describe count as xterm. */
    static const char *const terms[] = {"xterm",        "screen", "tmux-256color", "rxvt",
                                        "rxvt-unicode", "linux",  "vt100",         "vt220",
                                        "putty",        "nsterm", "iTerm2.app",    "xterm-kitty"};

    for (size_t i = 0; i < sizeof(terms) / sizeof(terms[0]); i++) {
        char why[DI_WHY_SIZE];

        master = vt_terminal(24, 80, &slave);
        setenv("TERM", terms[i], 1);
        assert_int_equal(terminal_start(slave, slave, why), DI_OK);
        expect_all();
        terminal_end();
        close(slave);
        close(master);
    }
}
