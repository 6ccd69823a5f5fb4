/* Rules that hold for each option of each command. The tests loop over the tables in options.h. */
#include "../../support/test.h"

#include "p2pdi/front/batch/batch.h"
#include "p2pdi/front/help/help.h"
#include "p2pdi/front/options/options.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXPECT(condition)                                                                          \
    do {                                                                                           \
        if (!(condition))                                                                          \
            fail_msg("p2pdi %s --%s: expected %s", command_info(c)->name, option_info(id)->name,   \
                     #condition);                                                                  \
    } while (0)

/* For each kind, a valid value that is no default, and an invalid value if there is one. */
static const struct sample {
    const char *good, *bad;
} samples[] = {
    [KIND_FLAG] = {"on", "maybe"},
    [KIND_THREADS] = {"7", "257"},
    [KIND_COUNTED] = {"7", "100001"},
    [KIND_RESULTS] = {"7", "101"},
    [KIND_SEED] = {"7", "x"},
    [KIND_RATE] = {"7k", "999"},
    [KIND_SIZE] = {"7k", "1k"},
    [KIND_SERVERS] = {"a:7,b", "a:0"},
    [KIND_LISTEN] = {":7000", ":70000"},
    [KIND_PORT] = {"7000", "80"},
    [KIND_PEER] = {"a:7", "a"},
    [KIND_DIR] = {"/a", NULL},
    [KIND_FILE] = {"/a", NULL},
    [KIND_KEY] = {"/a", NULL},
    [KIND_WEB] = {"local", "some"},
    [KIND_SIGNERS] = {"SHA256:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA", "SHA256:A"},
    [KIND_SSH_KEY] = {"/a", NULL},
    [KIND_REFERENCES] = {"all", "some"},
    [KIND_RULE] = {"a", NULL},
    [KIND_RFCS] = {"793", "x"},
    [KIND_NAME] = {"Pike", NULL},
    [KIND_LABEL] = {"my_laptop", "a b"},
    [KIND_YEAR] = {"2007", "x"},
    [KIND_TASK] = {"swarm", "4"},
    [KIND_INVITATION] = {"a:7/b", NULL},
    [KIND_COMPRESS] = {"never", "yes"},
    [KIND_GLOBS] = {"*.a", NULL},
    [KIND_BASELINE] = {"/a", NULL},
    [KIND_FORMAT] = {"sarif", "xml"},
    [KIND_SCRIPT] = {"status", NULL},
};

static struct options o;

static const struct sample *sample_of(enum option_id id)
{
    assert_in_range(option_info(id)->kind, 0, sizeof(samples) / sizeof(samples[0]) - 1);
    assert_non_null(samples[option_info(id)->kind].good);
    return &samples[option_info(id)->kind];
}

static void for_each_option(void (*check)(enum command c, enum option_id id))
{
    for (enum command c = 0; c < COMMAND_COUNT; c++)
        for (enum option_id id = 0; id < OPTION_COUNT; id++)
            if (option_applies(id, c))
                check(c, id);
    options_fini(&o);
}

static void write_setting(const char *path, enum option_id id, const char *value)
{
    FILE *file = fopen(path, "w");

    assert_non_null(file);
    assert_true(fprintf(file, "%s = %s\n", option_info(id)->name, value) > 0);
    assert_int_equal(fclose(file), 0);
}

/* Loads the command's options into `o`, with a value for that option from that source. */
static enum di_err load(enum command c, enum option_id id, enum setting_source source,
                        const char *value)
{
    static char name[32], option[128], argument[] = "1", *argv[4];
    char variable[OPTION_ENVIRONMENT_SIZE], path[4096];
    struct problem problem = {0};
    int argc = 0;

    (void)snprintf(name, sizeof(name), "%s", command_info(c)->name);
    (void)snprintf(option, sizeof(option), "--%s=%s", option_info(id)->name, value);
    (void)snprintf(path, sizeof(path), "%s/each_option.conf", getenv("HOME"));
    option_environment_name(id, variable);
    argv[argc++] = name;
    if (command_info(c)->min_args > 0)
        argv[argc++] = argument;
    if (source == SOURCE_COMMAND_LINE)
        argv[argc++] = option;
    else if (source == SOURCE_ENVIRONMENT)
        assert_int_equal(setenv(variable, value, 1), 0);
    else
        write_setting(path, id, value);
    argv[argc] = NULL;
    options_fini(&o);
    const enum di_err err =
        options_load(&o, c, argc, argv, source == SOURCE_USER ? path : NULL,
                     source == SOURCE_SYSTEM ? path : NULL, batch_is_script, &problem);

    assert_int_equal(unsetenv(variable), 0);
    return err;
}

static int clear_environment(void **state)
{
    (void)state;
    return unsetenv("P2PDI_DISCOVER");
}

TEST_GROUP(clear_environment, NULL)

/* Is a general setting of this option meant for the command, too? Some are only for peers. */
static bool takes_setting(enum command c, enum option_id id)
{
    if (c == COMMAND_RS && (id == OPT_TUNNEL || id == OPT_UP))
        return false;
    return option_info(id)->is_configurable && (c != COMMAND_EXPERIMENT || id != OPT_LISTEN);
}

static void check_sources(enum command c, enum option_id id)
{
    const struct sample *sample = sample_of(id);

    for (enum setting_source source = SOURCE_COMMAND_LINE; source <= SOURCE_SYSTEM; source++) {
        const enum di_err err = load(c, id, source, sample->good);

        if (source != SOURCE_COMMAND_LINE && !takes_setting(c, id)) {
            EXPECT(o.settings[id].source != source);
            continue;
        }
        EXPECT(err == DI_OK && o.settings[id].source == source);
        EXPECT(strcmp(options_text(&o, id), sample->good) == 0);
        EXPECT(sample->bad == NULL || load(c, id, source, sample->bad) == DI_INVALID);
    }
}

TEST(each_option_is_read_from_its_sources_and_checked)
{
    for_each_option(check_sources);
}

static void check_printed(enum command c, enum option_id id)
{
    const char *name = option_info(id)->name, *value = sample_of(id)->good;
    char line[160];
    struct buf out;
    const bool has_prefix = id == OPT_LISTEN || (c == COMMAND_RS && !takes_setting(c, id));

    (void)snprintf(line, sizeof(line), "\n%s%s%s = %s  # --%s\n",
                   has_prefix ? command_info(c)->name : "", has_prefix ? "." : "", name, value,
                   name);
    EXPECT(load(c, id, SOURCE_COMMAND_LINE, value) == DI_OK);
    buf_init(&out, SIZE_MAX);
    buf_append_char(&out, '\n');
    help_settings(&out, &o);
    buf_append_char(&out, '\0');
    EXPECT((strstr(buf_bytes(&out), line) != NULL) ==
           (takes_setting(c, id) || (c == COMMAND_RS && option_info(id)->is_configurable)));
    buf_fini(&out);
}

TEST(print_config_shows_each_setting)
{
    for_each_option(check_printed);
}

/* Saves what the command prints without any configuration. */
static void save_defaults(enum command c, const char *path)
{
    struct problem problem = {0};
    struct buf out;
    FILE *file = fopen(path, "w");

    assert_non_null(file);
    assert_int_equal(options_load_file(&o, c, NULL, &problem), DI_OK);
    buf_init(&out, SIZE_MAX);
    help_settings(&out, &o);
    assert_int_equal(fwrite(buf_bytes(&out), 1, out.len, file), out.len);
    assert_int_equal(fclose(file), 0);
    buf_fini(&out);
    options_fini(&o);
}

static void check_unchanged(enum command c, const char *path)
{
    /* The program asks whether the user has set these, and not only for their values. */
    static const enum option_id choices[] = {OPT_SHARE, OPT_RS, OPT_LISTEN, OPT_PRECOMPRESS,
                                             OPT_LIMIT};
    struct problem problem = {0};
    struct options plain;

    assert_int_equal(options_load_file(&plain, c, NULL, &problem), DI_OK);
    assert_int_equal(options_load_file(&o, c, path, &problem), DI_OK);
    for (enum option_id id = 0; id < OPTION_COUNT; id++) {
        const char *before = options_text(&plain, id), *after = options_text(&o, id);

        if (id != OPT_KEY) /* its default lies beside the configuration file */
            EXPECT(before == after ||
                   (before != NULL && after != NULL && strcmp(before, after) == 0));
    }
    for (size_t i = 0; i < sizeof(choices) / sizeof(choices[0]); i++) {
        const enum option_id id = choices[i];

        EXPECT(o.settings[id].source == plain.settings[id].source);
    }
    options_fini(&o);
    options_fini(&plain);
}

TEST(the_saved_defaults_of_one_command_change_no_command)
{
    char path[4096];

    (void)snprintf(path, sizeof(path), "%s/printed.conf", getenv("HOME"));
    for (enum command printer = 0; printer < COMMAND_COUNT; printer++) {
        save_defaults(printer, path);
        for (enum command c = 0; c < COMMAND_COUNT; c++)
            check_unchanged(c, path);
    }
}

static bool selects_library_or_network(enum option_id id)
{
    static const char *const names[] = {"rs", "share", "state", "discover", "key", "trust"};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (strcmp(option_info(id)->name, names[i]) == 0)
            return true;
    return false;
}

/* Does options_append_reminder add that text to the advice? */
static bool appends(const char *advice, const char *text)
{
    struct buf out;

    buf_init(&out, SIZE_MAX);
    options_append_reminder(&o, advice, &out);
    const bool is_same = slice_equal(buf_slice(&out), slice_of(text));

    buf_fini(&out);
    return is_same;
}

static void check_advice(enum command c, enum option_id id)
{
    const char *name = option_info(id)->name;
    char advice[80], same[80];

    (void)snprintf(same, sizeof(same), " with the same --%s", name);
    EXPECT(load(c, id, SOURCE_COMMAND_LINE, sample_of(id)->good) == DI_OK);
    for (enum command advised = 0; advised < COMMAND_COUNT; advised++) {
        const bool is_other_server = advised == COMMAND_RS && c != COMMAND_RS;
        const bool is_needed =
            selects_library_or_network(id) && option_applies(id, advised) && !is_other_server;

        (void)snprintf(advice, sizeof(advice), "run p2pdi %s", command_info(advised)->name);
        EXPECT(appends(advice, is_needed ? same : ""));
        (void)snprintf(advice, sizeof(advice), "run p2pdi %s --%s=x", command_info(advised)->name,
                       name);
        EXPECT(appends(advice, ""));
    }
    (void)load(c, id, SOURCE_ENVIRONMENT, sample_of(id)->good);
    EXPECT(appends("run p2pdi get", "")); /* the advised command has that environment, too */
}

TEST(advice_names_each_typed_option_that_selects_a_library_or_network)
{
    for_each_option(check_advice);
}
