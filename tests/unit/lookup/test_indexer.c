/* The indexer warns of its state directory only if that directory is at fault. */
#include "../../support/test.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/lookup/fulltext/indexer.h"

#include <limits.h>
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
    if (level == LOG_WARN && strstr(line, "cannot be indexed") != NULL)
        *(bool *)has_warned = true;
}

/* Does the indexer's first round end with a warning? */
static bool warns(const char *state, const char *library)
{
    struct indexer *indexer = NULL;
    bool has_warned = false;

    log_set_sink(note_warning, &has_warned);
    assert_int_equal(indexer_new(state, library, &indexer), DI_OK);
    indexer_hurry(indexer);
    indexer_start(indexer);
    WAIT_UNTIL(!indexer_is_behind(indexer));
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
