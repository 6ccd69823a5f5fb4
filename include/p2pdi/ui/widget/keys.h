/*
 * The key table, from which dispatch, the help and the manual page are generated. A new key needs a
 * row in KEYS_MAP, and a handler in input.c, or in command.c if it runs a command on a peer.
 * hints.c lists the keys that the bottom line shows. Pure.
 */
#ifndef P2PDI_WIDGET_KEYS_H
#define P2PDI_WIDGET_KEYS_H

#include <stddef.h>

/* The views in which a key works. */
enum key_context {
    KEY_IN_PEER = 1, /* the peer's dashboard */
    KEY_IN_RS = 2,   /* the RS's dashboard */
    KEY_IN_READER = 4,
    KEY_IN_HELP = 8,
    KEY_IN_DEMO = 16,
    KEY_IN_HITS = 32,   /* full-text search results */
    KEY_IN_LIBRARY = 64 /* the list of a library, without a peer */
};
#define KEY_IN_DASH (KEY_IN_PEER | KEY_IN_RS)
#define KEY_IN_TEXT (KEY_IN_READER | KEY_IN_HELP)
#define KEY_IN_TABLE (KEY_IN_DASH | KEY_IN_LIBRARY)
#define KEY_IN_ANY (KEY_IN_TABLE | KEY_IN_TEXT)
#define KEY_IN_ANY_OR_HITS (KEY_IN_ANY | KEY_IN_HITS)
#define KEY_IN_EVERYWHERE (KEY_IN_ANY_OR_HITS | KEY_IN_DEMO)
#define KEY_IN_NO_TEXT (KEY_IN_TABLE | KEY_IN_HITS | KEY_IN_DEMO)
#define KEY_IN_RFCS (KEY_IN_PEER | KEY_IN_LIBRARY | KEY_IN_HITS)
#define KEY_IN_PEER_OR_HITS (KEY_IN_PEER | KEY_IN_HITS)
#define KEY_IN_TEXT_OR_HITS (KEY_IN_TEXT | KEY_IN_HITS)
#define KEY_IN_TABLE_OR_DEMO (KEY_IN_TABLE | KEY_IN_DEMO)
#define KEY_IN_PEER_OR_READER (KEY_IN_PEER | KEY_IN_READER)

#define KEY_CTRL(c) ((c) & 0x1f)
#define KEY_ESC 27

/* The sections of the help. The keys of a section are adjacent in the table. */
#define KEYS_MOVE "Navigation"
#define KEYS_SEARCH "Searching"
#define KEYS_TABLE "Tables"
#define KEYS_PEER "Peer actions"
#define KEYS_READER "Reader"
#define KEYS_LESS "Scrolling a document, as in less"
#define KEYS_ALL "General"

/*
 * X(ACTION, section, contexts (KEY_IN_), three key codes (0: none), label, description)
 * The help shows only the first sentence of the description.
 */
#define KEYS_MAP(X)                                                                                \
    X(UP, MOVE, EVERYWHERE, 'k', KEY_UP, 0, "Up k", "move up one row")                             \
    X(DOWN, MOVE, EVERYWHERE, 'j', KEY_DOWN, 0, "Down j", "move down one row")                     \
    X(LEFT, MOVE, ANY_OR_HITS, 'h', KEY_LEFT, 0, "Left h",                                         \
      "scroll left, or go to the previous pane. In full-text search results, select the previous " \
      "section")                                                                                   \
    X(RIGHT, MOVE, ANY_OR_HITS, 'l', KEY_RIGHT, 0, "Right l",                                      \
      "scroll right, or go to the next pane. In full-text search results, select the next "        \
      "section")                                                                                   \
    X(PAGE_UP, MOVE, EVERYWHERE, KEY_PPAGE, KEY_CTRL('b'), 0, "PgUp ^B", "move up one page")       \
    X(PAGE_DOWN, MOVE, EVERYWHERE, KEY_NPAGE, KEY_CTRL('f'), 0, "PgDn ^F", "move down one page")   \
    X(TOP, MOVE, EVERYWHERE, 'g', KEY_HOME, 0, "Home g", "go to the first row")                    \
    X(BOTTOM, MOVE, EVERYWHERE, 'G', KEY_END, 0, "End G", "go to the last row")                    \
    X(PANE_NEXT, MOVE, DASH, '\t', 0, 0, "Tab", "go to the next pane")                             \
    X(PANE_PREV, MOVE, DASH, KEY_BTAB, 0, 0, "Shift-Tab", "go to the previous pane")               \
    X(PANE_1, MOVE, DASH, '1', 0, 0, "1", "go to the peer list")                                   \
    X(PANE_2, MOVE, DASH, '2', 0, 0, "2", "go to the RFC index (on a server: the request rates)")  \
    X(PANE_3, MOVE, DASH, '3', 0, 0, "3",                                                          \
      "go to the transfers (on a server: the recent requests)")                                    \
    X(PANE_4, MOVE, DASH, '4', 0, 0, "4", "go to the log")                                         \
    X(PLOT, MOVE, PEER, '5', 0, 0, "5",                                                            \
      "maximise the plot of download times, or restore the panes")                                 \
    X(ZOOM, MOVE, DASH, 'z', 0, 0, "z", "maximise the current pane, or restore all panes")         \
    X(SEARCH, SEARCH, ANY, '/', 0, 0, "/", "search as you type")                                   \
    X(SEARCH_NEXT, SEARCH, ANY, 'n', 0, 0, "n", "go to the next match")                            \
    X(SEARCH_PREV, SEARCH, ANY, 'N', 0, 0, "N", "go to the previous match")                        \
    X(FIND, SEARCH, RFCS, 'f', 0, 0, "f",                                                          \
      "search the full text of RFCs as you type. On a peer, the finished query is also sent to "   \
      "other peers")                                                                               \
    X(NUMBER, SEARCH, LIBRARY, 0, 0, 0, "0-9", "in the library list, go to an RFC by number")      \
    X(FILTER, TABLE, TABLE, '\\', 0, 0, "\\",                                                      \
      "filter rows by text; RFC lists accept a range (A-B) or words")                              \
    X(SORT_LEFT, TABLE, TABLE, '<', 0, 0, "<", "sort by the column to the left")                   \
    X(SORT_RIGHT, TABLE, TABLE, '>', 0, 0, ">", "sort by the column to the right")                 \
    X(SORT_REVERSE, TABLE, TABLE, '!', 0, 0, "!", "reverse the sort order")                        \
    X(MARK, TABLE, DASH, ' ', 0, 0, "Space", "mark or unmark the current row")                     \
    X(MARK_RANGE, TABLE, DASH, 'v', 0, 0, "v",                                                     \
      "mark rows as the cursor moves, until you press v again")                                    \
    X(MARK_UP, TABLE, DASH, KEY_SR, 0, 0, "Shift-Up", "mark this row and the one above")           \
    X(MARK_DOWN, TABLE, DASH, KEY_SF, 0, 0, "Shift-Down", "mark this row and the one below")       \
    X(MARK_SHOWN, TABLE, DASH, '*', 0, 0, "*", "mark or unmark all rows shown")                    \
    X(OPEN, TABLE, NO_TEXT, '\r', '\n', KEY_ENTER, "Enter",                                        \
      "open the selected item: an RFC, a peer's RFC list, or a log line with its messages. On a "  \
      "server, show a peer's recent requests, or a request and its response")                      \
    X(REGISTER, PEER, PEER, 'r', 0, 0, "r", "register with the registration server (RS)")          \
    X(PQUERY, PEER, PEER, 'p', 0, 0, "p", "request the peer list from the server")                 \
    X(RFCQUERY, PEER, PEER, 'i', 0, 0, "i",                                                        \
      "fetch the indexes of the marked peers, or of all peers")                                    \
    X(GET, PEER, PEER_OR_HITS, 'd', 0, 0, "d",                                                     \
      "download the marked or selected RFCs, or all of a peer's RFCs. If pressed right after `x` " \
      "or `X`, this key undoes the cancellation. An RFC that is already queued moves to the "      \
      "front of the queue. Downloads of more than 100 RFCs or 100 MB require confirmation")        \
    X(GET_ALL, PEER, PEER_OR_HITS, 'D', 0, 0, "D",                                                 \
      "download every RFC shown in pane 2 or in the search results")                               \
    X(CANCEL, PEER, PEER_OR_READER, 'x', 0, 0, "x",                                                \
      "cancel the marked downloads, or the selected one")                                          \
    X(CANCEL_ALL, PEER, PEER, 'X', 0, 0, "X", "cancel all downloads, including queued ones")       \
    X(PAUSE, PEER, PEER, 'P', 0, 0, "P", "pause or resume all downloads")                          \
    X(LEAVE, PEER, PEER, 'L', 0, 0, "L", "leave the registration server")                          \
    X(KEEPALIVE, PEER, PEER, 'K', 0, 0, "K", "send a keep-alive now")                              \
    X(TUNNEL, PEER, PEER, 'T', 0, 0, "T",                                                          \
      "allow or deny incoming connections relayed by the server. The setting lasts until the "     \
      "peer exits")                                                                                \
    X(SYNC, PEER, PEER, 's', 0, 0, "s",                                                            \
      "toggle sync, which downloads each RFC as soon as it is available")                          \
    X(SERVER, PEER, PEER, 'S', 0, 0, "S", "view the server's dashboard; press q to return")        \
    X(LINK_NEXT, READER, READER, '\t', 0, 0, "Tab", "select the next link to an RFC or section")   \
    X(LINK_PREV, READER, READER, KEY_BTAB, 0, 0, "Shift-Tab", "select the previous link")          \
    X(FOLLOW, READER, READER, '\r', '\n', KEY_ENTER, "Enter",                                      \
      "follow the selected link. On a peer, the linked RFC is downloaded if it is not in the "     \
      "library")                                                                                   \
    X(RETURN, READER, READER, KEY_BACKSPACE, 127, 8, "Backspace",                                  \
      "go back to the previous position")                                                          \
    X(CONTENTS, READER, READER, 't', 0, 0, "t", "select a section from the table of contents")     \
    X(ERRATA, READER, READER, 'e', 0, 0, "e", "show or hide unverified errata")                    \
    X(ERRATUM_NEXT, READER, READER, 'E', 0, 0, "E", "go to the next erratum")                      \
    X(CITE, READER, READER, 'C', 0, 0, "C",                                                        \
      "copy a citation of this section, with its public link")                                     \
    X(PAGER, READER, READER, 'P', 0, 0, "P", "continue reading in $PAGER")                         \
    X(CLOSE, READER, TEXT_OR_HITS, 'q', 'Q', 0, "q Q",                                             \
      "close the reader, the help or the search results")                                          \
    X(PAGE_SPACE, LESS, TEXT, ' ', 'f', 'z', "Space f z", "move down one page")                    \
    X(PAGE_BACK, LESS, TEXT, 'b', 'w', 0, "b w", "move up one page")                               \
    X(HALF_DOWN, LESS, TEXT, 'd', KEY_CTRL('d'), 0, "d ^D", "move down half a page")               \
    X(HALF_UP, LESS, TEXT, 'u', KEY_CTRL('u'), 0, "u ^U", "move up half a page")                   \
    X(LINE_DOWN, LESS, TEXT, KEY_CTRL('e'), KEY_CTRL('n'), 0, "^E ^N", "move down one line")       \
    X(LINE_UP, LESS, TEXT, 'y', KEY_CTRL('y'), KEY_CTRL('p'), "y ^Y ^P", "move up one line")       \
    X(FIRST, LESS, TEXT, '<', 'p', 0, "< p", "go to the first line")                               \
    X(LAST, LESS, TEXT, '>', 0, 0, ">", "go to the last line")                                     \
    X(COMMAND, ALL, DASH, ':', 0, 0, ":", "enter a batch command (press Tab to complete it)")      \
    X(BACK, ALL, ANY_OR_HITS, KEY_ESC, 0, 0, "Esc",                                                \
      "clear the search, filter or marks, or close the current view")                              \
    X(MOUSE, ALL, ANY_OR_HITS, 'm', 0, 0, "m", "turn the mouse on or off")                         \
    X(THEME, ALL, ANY_OR_HITS, 'c', 0, 0, "c",                                                     \
      "switch colour theme: dark background, light background or none")                            \
    X(HELP, ALL, ANY_OR_HITS, '?', KEY_F(1), 'H', "? F1 H", "show the list of keys")               \
    X(REPAINT, ALL, EVERYWHERE, KEY_CTRL('l'), 0, 0, "^L", "redraw the screen")                    \
    X(SUSPEND, ALL, EVERYWHERE, KEY_CTRL('z'), KEY_SUSPEND, 0, "^Z",                               \
      "suspend the program; run fg in the shell to resume it")                                     \
    X(QUIT, ALL, TABLE_OR_DEMO, 'q', 0, 0, "q",                                                    \
      "quit. Confirmation is required if downloads would be interrupted, or if peers are "         \
      "registered with this server")                                                               \
    X(QUIT_TOO, ALL, EVERYWHERE, KEY_F(10), KEY_CTRL('c'), 0, "F10 ^C", "quit from any screen")

enum key_action {
    KEY_NONE,
#define X(action, section, contexts, a, b, c, shown, what) KEY_DO_##action,
    KEYS_MAP(X)
#undef X
};

struct key_binding {
    enum key_action action;
    const char *help_section;
    unsigned contexts;
    int codes[3];
    const char *label, *description;
};

/* Returns the action of a key, or KEY_NONE if it is unbound in this context. */
enum key_action keys_find_action(int code, enum key_context context);
/* The table of keys, in the order of the actions: the row of action a is keys[a - 1]. */
extern const struct key_binding keys[];
extern const size_t keys_count;
/* Is keys[i] the first of its section? */
bool keys_starts_section(size_t i);
/* Applies a movement key to *position, within 0..last. Returns false for any other action. */
bool keys_apply_movement(enum key_action action, size_t page, size_t last, size_t *position);

#endif
