/* The indexer warns of its state directory only if that directory is at fault, and loses no work. */
/* ld: -Wl,--wrap=fulltext_store_findings */
#include "../../support/test.h"
#include "../search_help.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/lookup/fulltext/fulltext.h"
#include "p2pdi/lookup/fulltext/indexer.h"

#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char directory[PATH_MAX], missing[PATH_MAX + 16];

static int make_directory(void **state)
{
    const char *tmp = getenv("TMPDIR");
    (void)state;
    (void)snprintf(directory, sizeof directory, "%s/indexer-XXXXXX", tmp != NULL ? tmp : "/tmp");
    assert_non_null(mkdtemp(directory));
    (void)snprintf(missing, sizeof missing, "%s/missing", directory);
    return symlink("absent/disk", missing);
}

static int remove_directory(void **state)
{
    (void)state;
    assert_int_equal(unlink(missing), 0);
    return rmdir(directory);
}

TEST_GROUP(make_directory, remove_directory)

static void note_warning(void *has_warned, enum log_level level, const char *line)
{
    if (level == LOG_WARN && strstr(line, "cannot build the search index in") != NULL)
        *(bool *)has_warned = true;
}

/* Does the indexer's first round end with a warning? */
static bool warns(const char *state, const char *library)
{
    struct indexer *indexer = NULL;
    bool has_warned = false;

    log_set_sink(note_warning, &has_warned);
    assert_int_equal(indexer_new(state, library, &indexer), DI_OK);
    indexer_run_now(indexer);
    indexer_start(indexer);
    WAIT_UNTIL(!indexer_has_pending_work(indexer));
    indexer_free(indexer);
    log_set_sink(NULL, NULL);
    return has_warned;
}

TEST(an_absent_library_is_not_blamed_on_the_state_directory)
{
    assert_false(warns(directory, missing));
}

TEST(an_absent_state_directory_is_reported)
{
    assert_true(warns(missing, directory));
}

static atomic_uint findings_rounds;
static sem_t findings_may_end;

typeof(fulltext_store_findings) __wrap_fulltext_store_findings;

/* The first round lasts until the test ends it. */
enum di_err __wrap_fulltext_store_findings(struct fulltext *f,
                                           const struct fulltext_callbacks *work)
{
    (void)f;
    (void)work;
    if (findings_rounds++ == 0)
        while (sem_wait(&findings_may_end) != 0)
            continue;
    return DI_OK;
}

TEST_WITH(the_findings_are_made_again_after_an_update_of_the_index, shelf_setup, shelf_teardown)
{
    const struct shelf *shelf = *state;
    struct indexer *indexer = NULL;

    assert_int_equal(sem_init(&findings_may_end, 0, 0), 0);
    assert_int_equal(indexer_new(shelf->state, shelf->library, &indexer), DI_OK);
    indexer_run_now(indexer);
    indexer_start(indexer);
    WAIT_UNTIL(findings_rounds == 1 && !indexer_has_pending_work(indexer));
    indexer_run_now(indexer);
    WAIT_UNTIL(!indexer_has_pending_work(indexer));
    assert_int_equal(sem_post(&findings_may_end), 0);
    WAIT_UNTIL(findings_rounds > 1);
    indexer_free(indexer);
}
