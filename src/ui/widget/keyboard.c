/*
 * Decodes the terminal's input into keys and mouse reports. UI thread only.
 *
 * curses decodes the keys that terminfo knows. This file parses all other escape sequences
 * (ECMA-48). That includes mouse reports: if several arrive together, each version of curses
 * merges, reorders or drops them differently.
 */
#include "keyboard.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/ui/widget/keys.h"
#include "p2pdi/ui/widget/terminal.h"

#include <langinfo.h>
#include <stdlib.h>
#include <string.h>

#define ESCAPE_DELAY_MS 100    /* the wait for the byte after Esc, unless ESCDELAY is set */
#define BURST_DELAY_MS 20      /* the wait within a sequence whose bytes could also be typed text */
#define SEQUENCE_DELAY_MS 1000 /* a slow connection may split an escape sequence */
#define LOOKAHEAD_MAX 64
#define EXTENDED_KEYS_MAX 512
#define MODIFIER_BITS 28 /* Shift, Alt and Ctrl bits of a mouse button code */

static struct {
    WINDOW *window;
    FILE *in;
    struct {
        int key;
        uint32_t ch;
    } lookahead[LOOKAHEAD_MAX]; /* keys that were read, but not yet returned */
    size_t count;
    int key_after_esc;     /* a key that terminal_read_editing_key has read ahead; 0: none */
    uint32_t after_esc_ch; /* the character of the key in key_after_esc */
    bool reads_utf8;
    bool has_mouse;
    struct mouse_press last_mouse_press;
} self;

/* In "1;3D", 2 is Shift, 3 Alt, 5 Ctrl and 9 Meta. A final lowercase letter or ^ is rxvt's form. */
const struct key_sequences terminal_key_sequences[] = {
    {KEY_UP, {"\033[A", "\033OA"}},
    {KEY_DOWN, {"\033[B", "\033OB"}},
    {KEY_RIGHT, {"\033[C", "\033OC"}},
    {KEY_LEFT, {"\033[D", "\033OD"}},
    {KEY_HOME, {"\033[H", "\033OH", "\033[1~", "\033[7~"}},
    {KEY_END, {"\033[F", "\033OF", "\033[4~", "\033[8~"}},
    {KEY_DC, {"\033[3~"}},
    {KEY_PPAGE, {"\033[5~"}},
    {KEY_NPAGE, {"\033[6~"}},
    {KEY_F(1), {"\033OP", "\033[11~", "\033[[A"}},
    {KEY_SR, {"\033[1;2A", "\033[a"}},
    {KEY_SF, {"\033[1;2B", "\033[b"}},
    {KEY_WORD_LEFT, {"\033[1;3D", "\033[1;5D", "\033[1;9D", "\033[5D", "\033Od"}},
    {KEY_WORD_RIGHT, {"\033[1;3C", "\033[1;5C", "\033[1;9C", "\033[5C", "\033Oc"}},
    {KEY_WORD_DELETE, {"\033[3;3~", "\033[3;5~", "\033[3;9~", "\033[3^"}},
    {'-', {"\033OS"}}, /* the minus of PuTTY's numeric keypad */
    {KEY_PASTE_BEGIN, {"\033[200~"}},
    {KEY_PASTE_END, {"\033[201~"}},
    {0},
};

static void define_keys(void)
{
    /* Undefine terminfo's extended keys: their codes vary, and some look like Esc plus a key. */
    for (int key = KEY_MAX; key < KEY_MAX + EXTENDED_KEYS_MAX; key++)
        define_key(NULL, key);
    for (const struct key_sequences *row = terminal_key_sequences; row->key != 0; row++) {
        for (const char *const *form = row->sequences; *form != NULL; form++) {
            define_key(*form, 0);
            define_key(*form, row->key);
        }
    }
    /* In application mode, a key of the numeric keypad sends "Esc O" and its character plus 64. */
    for (const char *c = "\r*+,-./0123456789"; *c != '\0'; c++) {
        const char form[] = {'\033', 'O', (char)(*c + 64), '\0'};

        define_key(form, 0);
        define_key(form, *c);
    }
}

/* Is the locale's encoding UTF-8 or ASCII? With ASCII, UTF-8 is the best guess for other bytes. */
static bool expects_utf8(void)
{
    const char *name = nl_langinfo(CODESET);

    return strcmp(name, "UTF-8") == 0 || strcmp(name, "ANSI_X3.4-1968") == 0 ||
           strstr(name, "ASCII") != NULL;
}

static int escape_delay_ms(void)
{
    const char *text = getenv("ESCDELAY");
    uint32_t ms = 0;

    return text != NULL && text_parse_u32(slice_of(text), INT32_MAX, &ms) ? (int)ms
                                                                          : ESCAPE_DELAY_MS;
}

void keyboard_start(WINDOW *window, FILE *in)
{
    self.window = window;
    self.in = in;
    self.count = 0;
    self.key_after_esc = 0;
    self.reads_utf8 = expects_utf8();
    set_escdelay(escape_delay_ms());
    keypad(window, TRUE);
    keyok(KEY_MOUSE, FALSE);
    define_keys();
}

bool terminal_set_mouse(bool on)
{
    self.has_mouse = mousemask(on ? ALL_MOUSE_EVENTS : 0, NULL) != 0 && on;
    keyok(KEY_MOUSE, FALSE); /* mousemask may have enabled curses' own decoding of the mouse */
    return self.has_mouse;
}

void keyboard_reenable_mouse(void)
{
    if (self.has_mouse) {
        terminal_set_mouse(false); /* toggle, since curses sends only changes */
        terminal_set_mouse(true);
    }
}

/* Reads the rest of a UTF-8 character. The leading 1 bits of `first` give its length. */
static uint32_t read_utf8_remainder(int first)
{
    char bytes[4] = {(char)first};
    size_t len = 1;
    uint32_t ch = 0;

    wtimeout(self.window, SEQUENCE_DELAY_MS);
    while (len < sizeof(bytes) && (first & (0x80 >> len)) != 0) {
        const int byte = wgetch(self.window);

        if (byte == ERR)
            break;
        if (byte < 0x80 || byte > 0xbf) {
            ungetch(byte);
            break;
        }
        bytes[len++] = (char)byte;
    }
    (void)text_utf8_next((struct slice){bytes, len}, &ch);
    return ch;
}

/* Replaces wget_wch, which drops bytes that the locale cannot decode, and some bytes after them. */
static int read_key(wint_t *c)
{
    if (!self.reads_utf8)
        return wget_wch(self.window, c);
    const int key = wgetch(self.window);

    if (key == ERR)
        return ERR;
    *c = (wint_t)key;
    if (key > 0xff)
        return KEY_CODE_YES;
    if (key >= 0x80)
        *c = (wint_t)read_utf8_remainder(key);
    return OK;
}

/* Returns the key at index `at` (at most self.count) of the look-ahead buffer, or -1 on timeout. */
static int peek_key(size_t at, int wait_ms)
{
    if (at == self.count) {
        wint_t c;

        wtimeout(self.window, wait_ms);
        const int rc = read_key(&c);

        if (rc == ERR)
            return -1;
        self.lookahead[at].key = rc == KEY_CODE_YES || c < 0x80 ? (int)c : KEY_CHARACTER;
        self.lookahead[at].ch = rc == KEY_CODE_YES ? 0 : (uint32_t)c;
        self.count++;
    }
    return self.lookahead[at].key;
}

static void consume_keys(size_t count)
{
    self.count -= count;
    memmove(self.lookahead, self.lookahead + count, self.count * sizeof(self.lookahead[0]));
}

/* Does `key` end an escape sequence that began with Esc and `kind`? `last` is the previous key. */
static bool ends_sequence(int kind, int last, int key)
{
    if (kind == '[' || kind == 'O') /* in the Linux console's "Esc [ [ A", "[" is not final */
        return key >= '@' && key <= '~' && !(key == '[' && last == '[');
    return key == '\a' || (last == KEY_ESC && key == '\\');
}

static bool continues_sequence(int kind, int last, int key)
{
    const bool is_printable = key >= ' ' && key <= '~';

    if (kind == '[' || kind == 'O')
        return is_printable;
    return last != KEY_ESC && (is_printable || key == KEY_CHARACTER || key == KEY_ESC);
}

/* Returns the length of the next escape sequence if it is complete, or else 0. */
static size_t measure_sequence(void)
{
    /* Do not wait for the byte after Esc: curses has already done so. */
    const int kind = peek_key(0, 0) == KEY_ESC ? peek_key(1, 0) : -1;
    int last = kind;

    if (kind < ' ' || kind > '~' || strchr("[O]P^_", kind) == NULL)
        return 0;
    for (size_t at = 2;; at++) {
        if (at == LOOKAHEAD_MAX) /* too long to be typed text: keep only its end */
            at = --self.count;
        const int key =
            peek_key(at, kind == '[' || kind == 'O' ? SEQUENCE_DELAY_MS : BURST_DELAY_MS);

        if (ends_sequence(kind, last, key))
            return at + 1;
        if (!continues_sequence(kind, last, key))
            return kind == '[' && last == '$' ? at : 0; /* rxvt ends shifted keys with $ */
        last = key;
    }
}

/*
 * Is the next sequence a mouse press? If so, sets self.last_mouse_press. xterm has two encodings
 * for the button, column and row: "Esc [ < 0 ; 20 ; 5 M", and "Esc [ M" with one byte per number.
 */
static bool read_mouse_press(size_t length)
{
    int numbers[3] = {0};

    if (self.lookahead[1].key != '[' || self.lookahead[length - 1].key != 'M')
        return false;
    if (length == 3) {
        wtimeout(self.window, self.has_mouse ? SEQUENCE_DELAY_MS : BURST_DELAY_MS);
        for (size_t i = 0; i < 3; i++) {
            /* Raw bytes, which must not be decoded as UTF-8. */
            const int byte = wgetch(self.window);

            numbers[i] = (byte == KEY_BACKSPACE ? 0x7f : byte) - ' ';
        }
    } else if (self.lookahead[2].key == '<') {
        for (size_t at = 3, i = 0; at < length - 1 && i < 3; at++) {
            const int key = self.lookahead[at].key;

            if (key == ';')
                i++;
            else if (key >= '0' && key <= '9' && numbers[i] < INT16_MAX)
                numbers[i] = 10 * numbers[i] + (key - '0');
            else
                return false;
        }
    }
    const int button = numbers[0] & ~MODIFIER_BITS;

    self.last_mouse_press = (struct mouse_press){button, .x = numbers[1] - 1, .y = numbers[2] - 1};
    return self.has_mouse && self.last_mouse_press.x >= 0 && self.last_mouse_press.y >= 0 &&
           (button == MOUSE_LEFT || button == MOUSE_WHEEL_UP || button == MOUSE_WHEEL_DOWN);
}

/* Decodes a buffered sequence that may have arrived too slowly for curses. Returns 0 if unknown. */
static int decode_sequence(size_t length)
{
    char bytes[LOOKAHEAD_MAX + 1] = "";

    for (size_t i = 0; i < length; i++)
        bytes[i] = (char)self.lookahead[i].key;
    return DI_MAX(key_defined(bytes), 0);
}

int terminal_read_key(uint32_t *ch)
{
    int key = self.key_after_esc;

    *ch = key != 0 ? self.after_esc_ch : 0;
    self.key_after_esc = 0;
    while (key == 0) { /* skip NUL padding and unknown sequences */
        if (peek_key(0, 0) < 0)
            return feof(self.in) || ferror(self.in) ? -2 : -1;
        const size_t length = measure_sequence();

        if (length > 0) {
            key = read_mouse_press(length) ? KEY_MOUSE_PRESS : decode_sequence(length);
            consume_keys(length);
        } else {
            key = self.lookahead[0].key;
            *ch = self.lookahead[0].ch;
            consume_keys(1);
        }
    }
    return key;
}

/* Returns the line-editing key that `key` becomes with Alt, or 0 if there is none. */
static int map_alt_key(int key)
{
    switch (key) {
    case 'b':
    case KEY_LEFT:
        return KEY_WORD_LEFT;
    case 'f':
    case KEY_RIGHT:
        return KEY_WORD_RIGHT;
    case KEY_BACKSPACE:
    case '\b':
    case 0x7f:
        return KEY_WORD_ERASE;
    case 'd':
    case KEY_DC:
        return KEY_WORD_DELETE;
    default:
        return 0;
    }
}

int terminal_read_editing_key(uint32_t *ch)
{
    const int key = terminal_read_key(ch);

    if (key != KEY_ESC)
        return key;
    uint32_t next_ch = 0;
    const int next = terminal_read_key(&next_ch);
    const int word_key = map_alt_key(next);

    if (word_key != 0) {
        *ch = 0;
        return word_key;
    }
    if (next > 0) {
        self.key_after_esc = next;
        self.after_esc_ch = next_ch;
    }
    return KEY_ESC;
}

struct mouse_press terminal_mouse_press(void)
{
    return self.last_mouse_press;
}
