/*
 * Signs a list with ssh-keygen, and diagnoses its failures. p2pdi itself reads only the first bytes
 * of the key file, which contain no secret. Main thread.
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
#define PRIVATE_KEY_HEADER "-----BEGIN OPENSSH PRIVATE KEY-----"
#define UNENCRYPTED_KEY_PREFIX                                                                     \
    "b3BlbnNzaC1rZXktdjEAAAAABG5vbmU" /* start of a key without a passphrase */

/* ---- diagnosing failures --------------------------------------------------------------------- */

static void set_key_problem(const struct sign_key *key, const char *why, const char *hint,
                            struct problem *p)
{
    problem_set(p, hint, why, "cannot sign with %.150s", key->path);
}

/* Describes a failure, and advises running `command` on the key file. */
static void fail_with_fix_command(const struct sign_key *key, const char *why, const char *command,
                                  struct problem *p)
{
    set_key_problem(key, why, "", p);
    problem_set_hint(p, "%s %s", command, shell_quote_path(key->path, "FILE").text);
}

/*
 * Describes a failure that requires a different key. Suggests creating a key only if there is no
 * previous list, because peers that trust the previous signer would reject a new key.
 */
static void fail_needs_other_key(const struct sign_key *key, const char *why, struct problem *p)
{
    char signer[SSHSIG_SIGNER_SIZE];

    set_key_problem(key, why, "ssh-keygen -t ed25519 -f FILE, then p2pdi sign --with FILE", p);
    if (key->previous_signer == NULL)
        return;
    sshsig_format_signer(key->previous_signer, signer);
    problem_set_hint(p,
                     "pass the key that signed the previous list to --with; `ssh-keygen -lf FILE` "
                     "should print %s",
                     signer);
}

bool sign_key_is_readable(const struct sign_key *key, struct problem *p)
{
    if (access(key->path, R_OK) == 0)
        return true;
    if (errno == ENOENT)
        fail_needs_other_key(key, strerror(errno), p);
    else
        fail_with_fix_command(key, strerror(errno), "ls -l", p);
    return false;
}

/*
 * Infers from the key file why ssh-keygen failed, since its exit status is the same for all causes.
 */
static void diagnose_key_file(const struct sign_key *key, struct problem *p)
{
    char bytes[HEAD_BYTES];
    struct content_check seen = {0};
    struct stat st = {0};
    const int fd = open(key->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    const ssize_t len = fd >= 0 && fstat(fd, &st) == 0 ? pread(fd, bytes, sizeof(bytes), 0) : 0;
    const struct slice raw = {bytes, len > 0 ? (size_t)len : 0};

    if (fd >= 0)
        (void)close(fd);
    content_check_feed(&seen, raw);

    const struct slice head = {seen.head, seen.head_len};
    const char *conversion = content_check_conversion(raw, true);

    if (S_ISDIR(st.st_mode))
        fail_with_fix_command(key, "it is a directory, but --with requires a key file", "ls", p);
    else if (slice_has_substring(head, "PuTTY-User-Key-File"))
        fail_with_fix_command(key, "it is in PuTTY's format",
                              "puttygen -O private-openssh-new -o FILE", p);
    else if (slice_has_substring(head, "ssh-ed25519 "))
        set_key_problem(
            key, "it is a public key, and no SSH agent could sign with it",
            "pass the private key (the file without .pub) to --with, or load it with ssh-add", p);
    else if (!content_check_is_utf16(raw) &&
             strncmp(seen.head, PRIVATE_KEY_HEADER, strlen(PRIVATE_KEY_HEADER)) != 0)
        fail_needs_other_key(key,
                             content_check_reject_reason(&seen) != NULL
                                 ? content_check_reject_reason(&seen)
                                 : "it is not a private key in OpenSSH format",
                             p);
    else if (st.st_uid == getuid() && (st.st_mode & (S_IRWXG | S_IRWXO)) != 0)
        fail_with_fix_command(key, "other users can read or modify it", "chmod 600", p);
    else if (conversion != NULL)
        fail_with_fix_command(key, conversion, "dos2unix", p);
    else if (slice_has_substring(head, UNENCRYPTED_KEY_PREFIX))
        set_key_problem(
            key, "ssh-keygen rejected it; the file may be truncated or missing its final newline",
            "make a fresh copy of the original key file", p);
    else
        set_key_problem(key, "the passphrase is incorrect or missing, or the file is damaged",
                        "run the same command in a terminal, or load the key with ssh-add first",
                        p);
}

/* ---- ssh-keygen ------------------------------------------------------------------------------ */

/* Runs ssh-keygen, which may prompt for a passphrase on the terminal. Returns true on success. */
static bool run_ssh_keygen(const struct sign_key *key, const char *file, struct problem *p)
{
    const char *const words[] = {"ssh-keygen", "-q",      "-Y", "sign", "-n", SUMS_NAMESPACE,
                                 "-f",         key->path, "--", file,   NULL};
    pid_t pid = 0;
    int status = 0;

    const int errnum = program_start(words, &(struct program_options){0}, &pid);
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
        set_key_problem(key, "ssh-keygen was killed by a signal", "run the same command again", p);
    else if (WEXITSTATUS(status) != 0)
        diagnose_key_file(key, p);
    return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

static void fail_temp_directory(const char *tmp, enum di_err err, struct problem *p)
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

/*
 * Signs in a private temporary directory, so that nobody can replace the list before it is signed.
 */
struct sums *sign_key_sign(const struct sign_key *key, struct slice text, struct problem *p)
{
    const char *tmp = getenv("TMPDIR"), *why = NULL;
    char dir[STATE_PATH_SIZE], file[sizeof(dir) + sizeof(SUMS_FILE)];
    struct sums *list = NULL;

    if (tmp == NULL || *tmp == '\0')
        tmp = "/tmp";
    snprintf(dir, sizeof(dir), "%s/p2pdi-sign.XXXXXX", tmp);
    if (mkdtemp(dir) == NULL) {
        fail_temp_directory(tmp, di_err_from_errno(errno), p);
        return NULL;
    }
    snprintf(file, sizeof(file), "%s/" SUMS_FILE, dir);

    const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const enum di_err err = write_file(file, text);

    if (err != DI_OK)
        fail_temp_directory(tmp, err, p);
    else if (run_ssh_keygen(key, file, p) && (why = sums_read(fd, &list)) != NULL)
        fail_needs_other_key(key, why, p);
    (void)unlinkat(fd, SUMS_FILE, 0);
    (void)unlinkat(fd, SUMS_SIGNATURE_FILE, 0);
    (void)close(fd);
    (void)rmdir(dir);
    return list;
}
