/* curl brings the companions that the source of the texts lacks, as it does from the RFC Editor. */
#include "../../support/test.h"

#include "../store_help.h"

#include "../../../src/peer/update/run.h"

#include <stdio.h>
#include <string.h>

static void on_progress(void *arg, size_t done, size_t total)
{
    (void)arg, (void)done, (void)total;
}

TEST(curl_is_asked_only_for_what_rsync_did_not_find)
{
    char texts[256], web[256], library[256], incoming[256], errata[300];
    struct update_failure failure = {0};
    help_make_dir(texts, "texts");
    help_make_dir(web, "web");
    help_make_dir(library, "library");
    help_make_dir(incoming, "incoming");
    help_write_text(texts, "rfc1.txt", "one\n");
    help_write_text(texts, "rfc-index.txt", "an index\n");
    (void)snprintf(errata, sizeof errata, "file://%s/errata.json", web);
    const struct update_config cfg = {
        .source = {texts, {[COMPANION_INDEX] = "file:///nowhere", [COMPANION_ERRATA] = errata}},
        .cancel_fd = -1,
        .progress = on_progress};
    struct update u = {.cfg = &cfg, .failure = &failure};
    (void)snprintf(u.library, sizeof u.library, "%s", library);
    (void)snprintf(u.incoming, sizeof u.incoming, "%s", incoming);

    const enum di_err err = update_fetch(&u);
    if (failure.missing != NULL)
        skip();
    assert_int_equal(err, DI_REMOTE);
    assert_non_null(strstr(failure.what, errata));
    assert_true(help_exists(incoming, "rfc1.txt"));

    help_write_text(web, "errata.json", "[]");
    assert_int_equal(update_fetch(&u), DI_OK);
    assert_true(help_exists(incoming, "errata.json"));
}
