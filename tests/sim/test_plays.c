/*
 * Plays the examples in tests/sim/plays with real servers, peers and commands, in virtual time.
 * A play is a line "# title", and then steps (play.h), which ", " or a new line separates. A play with
 * choices such as {stops|dies} runs once with each first choice, once with each second, and so on.
 * A play with many cases has a line "- steps" for each in place of choices. Indented lines continue
 * such a case, and all other lines belong to every case.
 * TELL=words plays only those with these words in their titles, and prints their traffic.
 */
/* ld: @tests/sim/play.ld */
#include "../support/test.h"

#include "play.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/shell_word.h"
#include "p2pdi/common/base/sshsig.h"
#include "p2pdi/front/console/input.h"
#include "p2pdi/library/companion/trust.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define STEP_SIZE 200

struct play {
    const char *file, *title, *steps;
};

static const char *steps; /* of the current play */
static char *step;        /* the current one, in memory that the scene's process shares */

typeof(fopen) __real_fopen;
typeof(input_sleep) __wrap_input_sleep;
typeof(sshsig_verify) __wrap_sshsig_verify;
typeof(trust_save_to_library) __wrap_trust_save_to_library;

/* The world has no signals. */
enum input_event __wrap_input_sleep(int64_t us)
{
    scene_sleep(us);
    return INPUT_TIMEOUT;
}

/* Each list has the trusted signer. */
const char *__wrap_sshsig_verify(struct slice signature, const char *namespace,
                                 struct slice message, struct sha256 *signer)
{
    (void)signature, (void)namespace, (void)message;
    *signer = (struct sha256){0};
    return NULL;
}

/* All peers share the list in memory. */
bool __wrap_trust_save_to_library(int dir_fd)
{
    (void)dir_fd;
    return true;
}

/* ---- one play -------------------------------------------------------------------------------- */

static void run_verb(void *words)
{
    const struct play_verb *const tables[] = {play_machine_verbs, play_user_verbs, play_call_verbs};
    char *text = words;
    const char *name = strsep(&text, " ");

    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        for (const struct play_verb *verb = tables[i]; verb->name != NULL; verb++) {
            if (strcmp(verb->name, name) == 0) {
                verb->run(task_proc()->host, text != NULL ? text : "");
                return;
            }
        }
    }
    scene_expect(false, "a verb", __FILE__, __LINE__);
}

/* Runs a step on its machine, and in that machine's program if it has one. */
static void run_step(const char *words)
{
    static const char machines[] = PLAY_MACHINES;
    static struct proc shells[HOSTS_MAX];
    const char *machine = strchr(machines, words[0]);
    struct host *h = &w.host[PEER];

    (void)snprintf(step, STEP_SIZE, "%s", words);
    world_tell("step: %s", words);
    if (machine != NULL) {
        h = &w.host[machine - machines];
        words += strlen("A ");
    }
    shells[h->at].host = h;
    shells[h->at].disk = h->disk;
    task_join(task_start(h->proc != NULL ? h->proc : &shells[h->at], "step", run_verb,
                         must(strdup(words))));
}

static void run_line(char *line)
{
    for (char *at = strstr(line, ", "); at != NULL; at = strstr(at, ", "))
        at[0] = at[1] = '\n';
    while (line != NULL) {
        const char *words = strsep(&line, "\n");

        if (words[0] != '\0')
            run_step(words);
    }
}

static int count_cases(void)
{
    int count = steps[0] == '-' ? 1 : 0;

    for (const char *at = strstr(steps, "\n-"); at != NULL; at = strstr(at + 1, "\n-"))
        count++;
    return count;
}

static int count_choices(void)
{
    int count = 1;

    for (const char *at = steps; *at != '\0' && *at != '}'; at++)
        if (*at == '|')
            count++;
    return count;
}

static int64_t play(int choice)
{
    char *chosen = must(calloc(1, strlen(steps) + 1));
    size_t len = 0;
    int current = choice, last_case = -1;

    for (const char *at = steps; *at != '\0'; at++) {
        if (*at == '{')
            current = 0;
        else if (*at == '|')
            current++;
        else if (*at == '}')
            current = choice;
        else if (current == choice)
            chosen[len++] = *at;
    }
    play_begin();
    run_step("S starts");
    for (char *rest = chosen; rest != NULL;) {
        char *line = strsep(&rest, "\n");
        const size_t indent = strspn(line, "- ");

        if (line[0] == '-')
            last_case++;
        if (indent == 0 || last_case == choice)
            run_line(line + indent);
    }
    free(chosen);
    return 0;
}

/* ---- all of them ----------------------------------------------------------------------------- */

static void report_failure(const struct play *p, int choice)
{
    const char *seed = getenv("SEED") != NULL ? getenv("SEED") : "1";

    printf("ERROR: %s, \"%s\": with seed %s, case %d fails at \"%s\"\n", p->file, p->title, seed,
           choice + 1, step);
    printf("repeat it: make check T=test_plays SEED=%s TELL=%s\n", seed,
           shell_word(p->title, "WORDS").text);
}

static void play_each_choice(void **state)
{
    const struct play *p = *state;
    int failures = 0;

    test_needs_linux("the kernel that the world simulates");
    steps = p->steps;
    if (count_cases() > 0 && count_choices() > 1)
        fail_msg("%s: a play has either cases or choices", p->file);
    for (int choice = 0; choice < DI_MAX(count_cases(), count_choices()); choice++) {
        if (scene_play(play, choice, 1) < 0) {
            report_failure(p, choice);
            failures++;
        }
    }
    if (failures > 0)
        fail();
}

/* Returns the title as one word, which is what tests/run expects of a test's name. */
static const char *name_test(const char *title)
{
    char *name = must(strdup(title));

    for (char *at = strchr(name, ' '); at != NULL; at = strchr(at, ' '))
        *at = '_';
    return name;
}

/* Makes a test of each play in the file. The tests keep the file's text. */
static void add_plays(const char *path)
{
    static int count;
    const char *words = getenv("TELL");
    FILE *file = must(__real_fopen(path, "r"));
    char *rest = NULL;
    size_t room = 0;

    if (getdelim(&rest, &room, '\0', file) <= 0 || strsep(&rest, "#")[0] != '\0')
        abort();
    (void)fclose(file); // NOLINT(clang-analyzer-unix.Malloc): the tests keep the text
    while (rest != NULL) {
        const char *title = strsep(&rest, "\n") + strlen(" ");
        char *text = must(strsep(&rest, "#"));

        if (words != NULL && !scene_has(title, words))
            continue;
        struct test *t = must(malloc(sizeof(*t)));
        struct play *p = must(malloc(sizeof(*p)));

        *p = (struct play){path, title, text};
        *t = (struct test){{name_test(title), play_each_choice, NULL, NULL, p}, count++, NULL};
        test_add(t);
    }
}

int main(void)
{
    glob_t files;

    step = mmap(NULL, STEP_SIZE, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (step == MAP_FAILED || glob("tests/sim/plays/*.txt", 0, NULL, &files) != 0)
        abort();
    for (size_t i = 0; i < files.gl_pathc; i++)
        add_plays(files.gl_pathv[i]);
    /* Each play has its own process, so a failure cannot disturb the later plays. */
    (void)unsetenv("CMOCKA_TEST_ABORT");
    const int failed = test_run();

    (void)fflush(stdout);
    /* What runs at the end of a program must not write to the world's disks. */
    _exit(failed > 0 ? 1 : 0);
}
