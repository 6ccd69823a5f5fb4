/* Maps keys to actions, and applies the movement keys to a position. Pure. */
#include "p2pdi/ui/widget/keys.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"

#include <ncurses.h>
#include <string.h>

const struct key_binding keys[] = {
#define X(action, section, contexts, a, b, c, shown, what)                                         \
    {KEY_DO_##action, KEYS_##section, KEY_IN_##contexts, {(a), (b), (c)}, shown, what},
    KEYS_MAP(X)
#undef X
};
const size_t keys_count = ARRAY_COUNT(keys);

bool keys_starts_section(size_t i)
{
    return i == 0 || strcmp(keys[i].help_section, keys[i - 1].help_section) != 0;
}

enum key_action keys_find_action(int code, enum key_context context)
{
    /* A key binding holds only three codes, so the ten digits are handled here. */
    if (context == KEY_IN_LIBRARY && code >= '0' && code <= '9')
        return KEY_DO_NUMBER;
    for (size_t i = 0; i < keys_count; i++)
        for (size_t c = 0; c < 3 && (keys[i].contexts & context) != 0; c++)
            if (code != 0 && keys[i].codes[c] == code)
                return keys[i].action;
    return KEY_NONE;
}

bool keys_apply_movement(enum key_action action, size_t page, size_t last, size_t *position)
{
    const size_t up = *position;
    const size_t down = last > *position ? last - *position : 0;

    if (action == KEY_DO_HALF_UP || action == KEY_DO_HALF_DOWN)
        page = (page + 1) / 2;

    switch (action) {
    case KEY_DO_UP:
    case KEY_DO_LINE_UP:
        if (up > 0)
            --*position;
        return true;
    case KEY_DO_DOWN:
    case KEY_DO_LINE_DOWN:
        if (down > 0)
            ++*position;
        return true;
    case KEY_DO_PAGE_UP:
    case KEY_DO_PAGE_BACK:
    case KEY_DO_HALF_UP:
        *position -= DI_MIN(up, page);
        return true;
    case KEY_DO_PAGE_DOWN:
    case KEY_DO_PAGE_SPACE:
    case KEY_DO_HALF_DOWN:
        *position += DI_MIN(down, page);
        return true;
    case KEY_DO_TOP:
    case KEY_DO_FIRST:
        *position = 0;
        return true;
    case KEY_DO_BOTTOM:
    case KEY_DO_LAST:
        *position = last;
        return true;
    default:
        return false;
    }
}
