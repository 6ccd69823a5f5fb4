/* Draws the key hints in the bottom line, using the labels in keys.h. UI thread only. */
#include "p2pdi/ui/widget/hints.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/ui/widget/fitted_line.h"
#include "p2pdi/ui/widget/keys.h"

#include <string.h>

#define PEER_TABLES (HINTS_PEERS | HINTS_INDEX | HINTS_TRANSFERS)
#define PEER_PANES (PEER_TABLES | HINTS_LOG)
#define RS_TABLES (HINTS_RECORDS | HINTS_REQUESTS | HINTS_RS_LOG | HINTS_REMOTE)
#define RS_PANES (RS_TABLES | HINTS_RATES)
#define READER_VIEWS (HINTS_READER | HINTS_CONTENTS)

/* The priority of the hint for the next pane while that pane is hidden. */
#define HIDDEN_PANE_PRIORITY 95

static const struct hint {
    enum key_action action, second_action; /* second_action: shown in the same brackets; 0: none */
    unsigned flags;
    int priority; /* a narrow line drops the lowest priority first */
    const char *label;
} hints[] = {
    {KEY_DO_REGISTER, 0, PEER_TABLES, 92, "register"},
    {KEY_DO_PQUERY, 0, PEER_TABLES, 92, "pquery"},
    {KEY_DO_RFCQUERY, 0, PEER_TABLES, 92, "indexes"},
    {KEY_DO_GET, 0, PEER_TABLES, 94, "download"},
    {KEY_DO_GET_ALL, 0, HINTS_PEERS | HINTS_INDEX, 91, "all"},
    {KEY_DO_PANE_NEXT, 0, PEER_PANES | RS_PANES, 55, "next pane"},
    {KEY_DO_OPEN, 0, HINTS_INDEX | HINTS_TRANSFERS | HINTS_HITS | HINTS_LIBRARY, 88, "read"},
    {KEY_DO_OPEN, 0, HINTS_PEERS, 88, "list RFCs"},
    {KEY_DO_OPEN, 0, HINTS_MESSAGES, 88, "messages"},
    {KEY_DO_OPEN, 0, HINTS_LINE, 88, "full line"},
    {KEY_DO_OPEN, 0, HINTS_RECORDS, 88, "details"},
    {KEY_DO_OPEN, 0, HINTS_REMOTE, 88, "open"},
    {KEY_DO_BACK, 0, HINTS_REQUESTS, 88, "all peers"},
    {KEY_DO_GET, 0, HINTS_DOWNLOAD, 86, "download"},
    {KEY_DO_PAUSE, 0, HINTS_DOWNLOADING, 87, "Pause"},
    {KEY_DO_PAUSE, 0, HINTS_PAUSED, 93, "resume"},
    {KEY_DO_CANCEL, 0, HINTS_TRANSFERS, 84, "cancel"},
    {KEY_DO_CANCEL_ALL, 0, HINTS_TRANSFERS, 70, "cancel all"},
    {KEY_DO_GET_ALL, 0, HINTS_DOWNLOAD, 76, "Download all"},
    {KEY_DO_FIND, 0, HINTS_INDEX_FIND | HINTS_HITS, 80, "find"},
    {KEY_DO_FIND, 0, HINTS_FIND, 87, "full-text search"},
    {KEY_DO_FILTER, 0, PEER_PANES | RS_TABLES | HINTS_LIBRARY, 78, "filter"},
    {KEY_DO_SEARCH, 0, PEER_PANES | RS_TABLES | HINTS_LIBRARY, 74, "search"},
    {KEY_DO_MARK, 0, HINTS_INDEX, 60, "mark"},
    {KEY_DO_SORT_LEFT, KEY_DO_SORT_RIGHT, PEER_TABLES | RS_TABLES | HINTS_LIBRARY, 50, "sort"},
    {KEY_DO_SERVER, 0, HINTS_SERVER, 79, "Server"},
    {KEY_DO_ZOOM, 0, PEER_PANES, 79, "zoom"},
    {KEY_DO_ZOOM, 0, RS_PANES, 40, "zoom"},
    {KEY_DO_COMMAND, 0, PEER_PANES, 30, "command"},
    {KEY_DO_OPEN, 0, HINTS_TYPING, 88, "select a result"},
    {KEY_DO_OPEN, 0, HINTS_TYPING_PEER, 88, "also search peers"},
    {KEY_DO_BACK, 0, HINTS_TYPING | HINTS_TYPING_PEER, 85, "back"},
    {KEY_DO_CLOSE, 0, HINTS_READER | HINTS_HITS, 85, "close"},
    {KEY_DO_RIGHT, 0, HINTS_HITS, 78, "next section"},
    {KEY_DO_FOLLOW, 0, HINTS_CONTENTS, 80, "go to section"},
    {KEY_DO_CONTENTS, 0, HINTS_READER, 70, "contents"},
    {KEY_DO_CONTENTS, 0, HINTS_CONTENTS, 70, "back to text"},
    {KEY_DO_SEARCH, 0, READER_VIEWS, 75, "search"},
    {KEY_DO_LINK_NEXT, 0, HINTS_READER, 65, "link"},
    {KEY_DO_FOLLOW, 0, HINTS_READER, 60, "follow"},
    {KEY_DO_RETURN, 0, HINTS_READER, 50, "back"},
    {KEY_DO_ERRATUM_NEXT, 0, HINTS_ERRATA, 45, "Erratum"},
    {KEY_DO_ERRATA, 0, HINTS_UNVERIFIED, 55, "errata"},
    {KEY_DO_CITE, 0, HINTS_READER, 62, "Cite"},
    {KEY_DO_PAGER, 0, HINTS_READER, 40, "Pager"},
    {KEY_DO_UP, KEY_DO_DOWN, HINTS_DEMO_SCROLLS, 80, "scroll"},
    {KEY_DO_PAGE_UP, KEY_DO_PAGE_DOWN, HINTS_DEMO_SCROLLS, 70, "page"},
    {KEY_DO_TOP, KEY_DO_BOTTOM, HINTS_DEMO_SCROLLS, 60, "top/end"},
    {KEY_DO_OPEN, 0, HINTS_DEMO_CONTINUE, 95, "run a peer yourself"},
    {KEY_DO_QUIT, 0, HINTS_DEMO, 90, "quit"},
    /* Help has low priority on a peer's tables, since the header shows this key too. */
    {KEY_DO_HELP, 0, PEER_TABLES, 35, "help"},
    {KEY_DO_HELP, 0, HINTS_LOG | RS_PANES | READER_VIEWS | HINTS_HITS | HINTS_LIBRARY, 90, "help"},
    {KEY_DO_QUIT, 0, RS_PANES | HINTS_LIBRARY, 85, "quit"},
};
#define HINT_COUNT ARRAY_COUNT(hints)

/* Points *key to the first key of an action, such as "?" in "? F1". Returns its length. */
static int first_key_label(enum key_action action, const char **key)
{
    *key = action == KEY_NONE ? "" : keys[action - 1].label;
    return (int)strcspn(*key, " ");
}

static void add_hint(struct fitted_line *p, const struct hint *h, int priority, const char *word)
{
    const char *key, *also;
    const int key_len = first_key_label(h->action, &key);
    const int also_len = first_key_label(h->second_action, &also);
    const char *gap = key_len > 1 && also_len > 0 ? " " : "";

    /* If the key is the label's first letter, merge them: "[d]ownload". */
    if (key_len == 1 && also_len == 0 && key[0] == word[0])
        word++;
    fitted_line_add(p, priority, STYLE_TEXT, "[%.*s%s%.*s]%s", key_len, key, gap, also_len, also,
                    word);
    fitted_line_highlight(
        p, (struct highlight){1, (size_t)(key_len + also_len) + strlen(gap), STYLE_TITLE});
}

void hints_draw(struct rect r, unsigned flags, const char *next)
{
    struct fitted_line p = {0};

    for (size_t i = 0; i < HINT_COUNT; i++) {
        const struct hint *h = &hints[i];

        if ((h->flags & flags) == 0 || (h->action == KEY_DO_ZOOM && (flags & HINTS_ZOOM) == 0))
            continue;
        if (h->action == KEY_DO_QUIT && (flags & HINTS_NESTED) != 0)
            add_hint(&p, h, h->priority, "back");
        else if (h->action != KEY_DO_PANE_NEXT || next == NULL)
            add_hint(&p, h, h->priority, h->label);
        else if (next[0] != '\0')
            add_hint(&p, h, HIDDEN_PANE_PRIORITY, next);
    }
    fitted_line_draw(&p, r, 1);
}
