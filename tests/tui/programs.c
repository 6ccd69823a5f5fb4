/* See programs.h. One thread. */
#include "../support/test.h"

#include "programs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utime.h>

int programs_prepare(void **state)
{
    const char *tmp = getenv("TMPDIR");
    char dir[300];

    (void)state;
    snprintf(dir, sizeof(dir), "%s/programs-XXXXXX", tmp != NULL ? tmp : "/tmp");
    return mkdtemp(dir) == NULL ? -1 : setenv("DIR", dir, 1);
}

static char next_setting[48];

void program_next_factor(int factor)
{
    snprintf(next_setting, sizeof(next_setting), "export P2PDI_TIMEOUT_FACTOR=%d; ", factor);
}

void program_shell(struct vt *v, int rows, int cols, const char *command)
{
    const char *program = getenv("P2PDI");
    char line[4000];
    const char *argv[] = {"/bin/sh", "-c", line, NULL};

    snprintf(line, sizeof(line), "%s%s", next_setting, command);
    next_setting[0] = '\0';
    if (program == NULL || access(program, X_OK) != 0)
        skip();
    vt_start_program(v, argv, rows, cols, "xterm-256color");
}

void program_run(struct vt *v, int rows, int cols, const char *arguments)
{
    char command[1000];

    snprintf(command, sizeof(command), "exec \"$P2PDI\" %s", arguments);
    program_shell(v, rows, cols, command);
}

void program_rs(struct vt *v)
{
    program_run(v, 24, 100, RS_COMMAND LOCAL);
    vt_wait(v, " active");
    program_address(v, "RS");
}

void program_rs_again(struct vt *v)
{
    program_run(v, 24, 100, RS_COMMAND " --listen $RS");
    vt_wait(v, " active");
}

void program_peer(struct vt *v, int rows, int cols, const char *name, const char *options)
{
    char command[500];

    snprintf(command, sizeof(command), "peer --rs $RS --share $DIR/%s --state $DIR/%s-state%s%s",
             name, name, LOCAL, options);
    program_run(v, rows, cols, command);
}

void program_address(struct vt *v, const char *variable)
{
    char row[VT_LINE];

    vt_wait(v, "127.0.0.1:");
    vt_row(v, vt_find(v, "127.0.0.1:"), row);

    char *at = strstr(row, "127.0.0.1:");

    at[strcspn(at, " ")] = '\0';
    v->port = (uint16_t)strtoul(strchr(at, ':') + 1, NULL, 10);
    assert_int_equal(setenv(variable, at, 1), 0);
}

static bool is_under_way(struct vt *v, void *arg)
{
    const int *all = arg;

    for (int done = 1; done < *all; done++) {
        char count[32];

        snprintf(count, sizeof(count), " %d/%d", done, *all);
        if (vt_find(v, count) >= 0)
            return true;
    }
    return false;
}

void program_wait_under_way(struct vt *v, int all)
{
    vt_wait_for(v, "a peer with some of its documents", is_under_way, &all);
}

void program_quit(struct vt *v)
{
    vt_send(v, "qy");
    vt_wait_end(v);
    assert_true(WIFEXITED(v->status));
    assert_int_equal(WEXITSTATUS(v->status), 0);
    assert_false(v->alternate);
    vt_stop(v);
}

void program_document(const char *name, int rfc, const char *title, const char *text, int lines)
{
    char path[400];

    snprintf(path, sizeof(path), "%s/%s", getenv("DIR"), name);
    (void)mkdir(path, 0700);
    snprintf(path, sizeof(path), "%s/%s/rfc%d.txt", getenv("DIR"), name, rfc);

    FILE *f = fopen(path, "w");

    assert_non_null(f);
    fprintf(f,
            "Network Working Group                          A. Author\n"
            "Request for Comments: %d                        Nobody\n\n"
            "                    %s\n\n1.  Introduction\n\n   %s\n",
            rfc, title, text);
    for (int i = 0; i < lines; i++)
        fputs("   There is no more to say.\n", f);
    fprintf(f, "\n2.  References\n\n   [RFC90077]  Nobody, N., \"The Lost\n"
               "               Document\", RFC 90077, May 2020.\n");
    fclose(f);
}

int program_library(const char *name, int count)
{
    for (int i = 1; i <= count; i++) {
        char title[40];

        snprintf(title, sizeof(title), "The Title of Number %d", i);
        program_document(name, 90000 + i, title, "See RFC 90002 and RFC 77777.", 200);
    }
    return 0;
}

static FILE *open_in(const char *name, const char *file, const char *mode)
{
    char path[400];

    snprintf(path, sizeof(path), "%s/%s/%s", getenv("DIR"), name, file);
    return fopen(path, mode);
}

void program_companions(const char *name)
{
    static const char *const files[][2] = {
        {"rfc-index.txt",
         "(CREATED ON: 01/02/2020.)\n\n8601 A Title. A. Author. May 2019. (Status: UNKNOWN)\n\n"},
        {"errata.json", "[{\"errata_id\":\"7\",\"doc-id\":\"RFC8601\",\"errata_status_code\":"
                        "\"Verified\",\"submit_date\":\"2020-01-02\"}]\n"}};

    for (size_t i = 0; i < 2; i++) {
        FILE *f = open_in(name, files[i][0], "w");

        assert_non_null(f);
        fputs(files[i][1], f);
        fclose(f);
    }
}

void program_cut_copy(const char *whole, const char *cut, int rfc)
{
    char path[400], file[32], bytes[1500];

    snprintf(path, sizeof(path), "%s/%s", getenv("DIR"), cut);
    (void)mkdir(path, 0700);
    snprintf(file, sizeof(file), "rfc%d.txt", rfc);
    FILE *from = open_in(whole, file, "r"), *to = open_in(cut, file, "w");

    assert_true(from != NULL && to != NULL);
    assert_int_equal(fwrite(bytes, 1, fread(bytes, 1, sizeof(bytes), from), to), sizeof(bytes));
    fclose(from);
    fclose(to);
    snprintf(path, sizeof(path), "%s/%s/%s", getenv("DIR"), cut, file);
    /* A peer would wait for the rest of a new file. */
    assert_int_equal(utime(path, &(struct utimbuf){.modtime = 1600000000}), 0);
}

bool program_same_file(const char *a, const char *b, const char *file)
{
    const char *slash = strrchr(file, '/');
    FILE *both[] = {open_in(a, slash != NULL ? slash + 1 : file, "r"), open_in(b, file, "r")};
    bool is_same = both[0] != NULL && both[1] != NULL;

    for (int c = 0; is_same && c != EOF;)
        is_same = (c = getc(both[0])) == getc(both[1]);
    for (size_t i = 0; i < 2; i++)
        if (both[i] != NULL)
            fclose(both[i]);
    return is_same;
}
