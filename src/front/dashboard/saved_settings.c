/* Reads and writes the user's dashboard settings in the file "screen". Main thread. */
#include "saved_settings.h"

#include "p2pdi/common/base/log.h"
#include "p2pdi/common/state/dashboard_file.h"

#include <stdio.h>
#include <stdlib.h>

static void load_setting(void *ctx, const char *name, char value[TUI_SETTING_SIZE])
{
    const struct saved_settings *k = ctx;
    struct slice rest = slice_of(k->text == NULL ? "" : k->text), key, set;

    value[0] = '\0';
    while (dashboard_file_next_setting(&rest, &key, &set))
        if (slice_equal(key, slice_of(name)))
            snprintf(value, TUI_SETTING_SIZE, "%.*s", (int)set.n, set.p);
}

static void save_setting(void *ctx, const char *name, const char *value)
{
    struct saved_settings *k = ctx;
    enum di_err err = k->state_dir == NULL ? DI_OK : dashboard_file_set(k->state_dir, name, value);

    if (err == DI_OK)
        return;
    log_write(LOG_WARN, "cannot save the dashboard settings in %s: %s", k->state_dir,
              di_err_text(err));
    k->state_dir = NULL; /* stop saving, so that the warning appears only once */
}

void saved_settings_open(struct saved_settings *k, const char *root, struct tui_config *cfg)
{
    *k = (struct saved_settings){.state_dir = root};

    enum di_err err = root == NULL ? DI_NOT_FOUND : dashboard_file_read(root, &k->text);

    if (err != DI_OK && err != DI_NOT_FOUND)
        log_write(LOG_WARN, "cannot read %s/screen: %s; using the default dashboard settings", root,
                  di_err_text(err));
    cfg->load_setting = load_setting;
    cfg->save_setting = save_setting;
    cfg->settings_ctx = k;
}

void saved_settings_close(struct saved_settings *k)
{
    free(k->text);
}
