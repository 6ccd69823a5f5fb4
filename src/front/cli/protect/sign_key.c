/*
 * Has ssh-keygen sign a list, and finds out why it could not. p2pdi reads only the first bytes of the
 * key's file, which have no secret. Main thread.
 */
#include "sign_key.h"

#include "p2pdi/common/state/state.h"
#include "p2pdi/rfc/metadata/content_check.h"

#include "p2pdi/common/base/program.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define HEAD_BYTES 80
#define SECRET_KEY "-----BEGIN OPENSSH PRIVATE KEY-----"
#define NO_CIPHER "b3BlbnNzaC1rZXktdjEAAAAABG5vbmU" /* how a key without a passphrase begins */

/* ---- causes and advice ----------------------------------------------------------------------- */

static void fail(const struct sign_key *key, const char *why, const char *hint, struct problem *p)
{
    problem_set(p, hint, why, "cannot sign with %.150s", key->path);
}

/* Describes a failure, and advises running `command` on the key file. */
static void fail_with_fix(const struct sign_key *key, const char *why, const char *command,
                          struct problem *p)
{
    fail(key, why, "", p);
    problem_hint(p, "%s %s", command, shell_path(key->path, "FILE").text);
}

/*
 * Describes a failure that needs another key. A new key would cut off the peers that trust the last
 * signer, so it is advised only for a first list.
 */
static void fail_other_key(const struct sign_key *key, const char *why, struct problem *p)
{
    char signer[SSHSIG_SIGNER_SIZE];

    fail(key, why, "ssh-keygen -t ed25519 -f FILE, then p2pdi sign --with FILE", p);
    if (key->usual == NULL)
        return;
    sshsig_format_signer(key->usual, signer);
    problem_hint(p,
                 "pass the key that signed the previous list to --with; `ssh-keygen -lf FILE` "
                 "should print %s",
                 signer);
}

bool sign_key_is_readable(const struct sign_key *key, struct problem *p)
{
    if (access(key->path, R_OK) == 0)
        return true;
    if (errno == ENOENT)
        fail_other_key(key, strerror(errno), p);
    else
        fail_with_fix(key, strerror(errno), "ls -l", p);
    return false;
}

static bool has(struct slice s, const char *text)
{
    return memmem(s.p, s.n, text, strlen(text)) != NULL;
}

/* Finds out from the key file why ssh-keygen failed: its exit status is the same for all causes. */
static void find_cause(const struct sign_key *key, struct problem *p)
{
    char bytes[HEAD_BYTES];
    struct content_check seen = {0};
    struct stat st = {0};
    const int fd = open(key->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    const ssize_t len = fd >= 0 && fstat(fd, &st) == 0 ? pread(fd, bytes, sizeof(bytes), 0) : 0;
    const struct slice raw = {bytes, len > 0 ? (size_t)len : 0};

    if (fd >= 0)
        (void)close(fd);
    content_check_add(&seen, raw);

    const struct slice head = {seen.head, seen.head_len}; /* readable also if the file is UTF-16 */

    if (S_ISDIR(st.st_mode))
        fail_with_fix(key, "it is a directory, but --with requires a key file", "ls", p);
    else if (has(head, "PuTTY-User-Key-File"))
        fail_with_fix(key, "it is in PuTTY's format", "puttygen -O private-openssh-new -o FILE", p);
    else if (has(head, "ssh-ed25519 "))
        fail(key, "it is a public key, and no SSH agent could sign with it",
             "pass the private key (the file without .pub) to --with, or load it with ssh-add", p);
    else if (strncmp(seen.head, SECRET_KEY, strlen(SECRET_KEY)) != 0)
        fail_other_key(key,
                       content_check_why(&seen) != NULL
                           ? content_check_why(&seen)
                           : "it is not a private key in OpenSSH format",
                       p);
    else if (st.st_uid == getuid() && (st.st_mode & (S_IRWXG | S_IRWXO)) != 0)
        fail_with_fix(key, "other users can read or modify it", "chmod 600", p);
    else if (memchr(raw.p, '\0', raw.n) != NULL)
        fail_with_fix(key, "it was saved as UTF-16", "dos2unix", p);
    else if (has(raw, "\r"))
        fail_with_fix(key, "it has CRLF line endings", "dos2unix", p);
    else if (has(raw, "\xef\xbb\xbf"))
        fail_with_fix(key, "it has a byte order mark", "dos2unix", p);
    else if (has(head, NO_CIPHER))
        fail(key, "ssh-keygen rejected it; the file may be truncated or missing its final newline",
             "make a fresh copy of the original key file", p);
    else
        fail(key, "the passphrase is incorrect or missing, or the file is damaged",
             "run the same command in a terminal, or load the key with ssh-add first", p);
}

/* ---- ssh-keygen ------------------------------------------------------------------------------ */

/* Runs ssh-keygen, which keeps the terminal to ask for a passphrase. Returns whether it has signed. */
static bool run_ssh_keygen(const struct sign_key *key, const char *file, struct problem *p)
{
    const char *const words[] = {"ssh-keygen", "-q",      "-Y", "sign", "-n", SUMS_NAMESPACE,
                                 "-f",         key->path, "--", file,   NULL};
    pid_t pid = 0;
    int status = 0;

    const int errnum = program_start(words, &(struct program_setup){0}, &pid);
    if (errnum == ENOENT) {
        problem_set(p, "install the OpenSSH client", "it is not installed",
                    "cannot run ssh-keygen");
        return false;
    }
    if (errnum != 0) {
        problem_set(p, "run `ssh-keygen -l` manually to check that it works", strerror(errnum),
                    "cannot run ssh-keygen");
        return false;
    }
    program_reap(pid, &status);
    if (!WIFEXITED(status))
        fail(key, "ssh-keygen was killed by a signal", "run the same command again", p);
    else if (WEXITSTATUS(status) != 0)
        find_cause(key, p);
    return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

static void fail_temporary(const char *tmp, enum di_err err, struct problem *p)
{
    problem_set(p, "run the same command with TMPDIR=OTHER-DIR", di_err_text(err),
                "cannot write to %.150s", tmp);
}

static enum di_err write_file(const char *path, struct slice text)
{
    FILE *f = fopen(path, "wxe");

    if (f == NULL)
        return di_err_from_errno(errno);

    const bool is_written = fwrite(text.p, 1, text.n, f) == text.n;

    return fclose(f) == 0 && is_written ? DI_OK : di_err_from_errno(errno);
}

/* Signs in a private directory, where nobody can swap the text. */
struct sums *sign_key_sign(const struct sign_key *key, struct slice text, struct problem *p)
{
    const char *tmp = getenv("TMPDIR"), *why = NULL;
    char dir[STATE_PATH_SIZE], file[sizeof(dir) + sizeof(SUMS_FILE)];
    struct sums *list = NULL;

    if (tmp == NULL || *tmp == '\0')
        tmp = "/tmp";
    snprintf(dir, sizeof(dir), "%s/p2pdi-sign.XXXXXX", tmp);
    if (mkdtemp(dir) == NULL) {
        fail_temporary(tmp, di_err_from_errno(errno), p);
        return NULL;
    }
    snprintf(file, sizeof(file), "%s/" SUMS_FILE, dir);

    const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const enum di_err err = write_file(file, text);

    if (err != DI_OK)
        fail_temporary(tmp, err, p);
    else if (run_ssh_keygen(key, file, p) && (why = sums_read(fd, &list)) != NULL)
        fail_other_key(key, why, p);
    (void)unlinkat(fd, SUMS_FILE, 0);
    (void)unlinkat(fd, SUMS_SIGNATURE_FILE, 0);
    (void)close(fd);
    (void)rmdir(dir);
    return list;
}
