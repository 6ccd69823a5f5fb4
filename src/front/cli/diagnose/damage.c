/*
 * Examines RFC files that are unusable or have rotted on disk, for `verify`. Main thread.
 *
 * The cached hash may be the wrong one. It is corrected silently if the file matches a trusted
 * list, or if more of the other holders have the file's current hash.
 */
#include "damage.h"

#include "p2pdi/front/setup/signed_list.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum unusable_reason damage_unusable_reason(const char *library, uint32_t rfc)
{
    char path[STATE_PATH_SIZE], bytes[1 << 14];
    struct stat st;
    ssize_t got = 1;

    snprintf(path, sizeof(path), "%s/rfc%" PRIu32 ".txt", library, rfc);
    if (lstat(path, &st) != 0 || !S_ISREG(st.st_mode))
        return UNUSABLE_NONE;
    if (st.st_size == 0)
        return UNUSABLE_EMPTY;

    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

    if (fd < 0)
        return errno == EACCES ? UNUSABLE_FORBIDDEN : UNUSABLE_READ_ERROR;
    for (off_t at = 0; got > 0; at += got)
        got = pread(fd, bytes, sizeof(bytes), at);
    (void)close(fd);
    return got < 0 ? UNUSABLE_READ_ERROR : UNUSABLE_NOT_TEXT;
}

/* Do more of the other holders have the new hash than the cached one? */
static bool is_new_hash_confirmed(struct peer *peer, const struct survey_entry *f,
                                  const struct bit_rot *rot)
{
    uint32_t rfc = f->file_number;
    struct holding *offers = NULL;
    size_t count = 0;
    /* Peers running on this library count as holders but prove nothing, so subtract them. */
    int for_new = -(int)rot->new_offer_count, for_cached = -(int)rot->cached_offer_count;

    if (peer == NULL ||
        select_offers(peer_modules(peer).catalog, &(struct rfc_numbers){.items = &rfc, .count = 1},
                      &offers, &count) != DI_OK)
        return false;
    for (size_t i = 0; i < count; i++) {
        if (sha256_equal(&offers[i].sha256, &f->sha256))
            for_new++;
        else if (sha256_equal(&offers[i].sha256, &rot->cached_sha256))
            for_cached++;
    }
    free(offers);
    return for_new > 0 && for_new > for_cached;
}

void damage_check_file(struct damage_report *d, const struct survey_entry *f, bool is_signed)
{
    struct bit_rot rot;

    if (!bit_rot_check_text(d->rot_check, f, &rot))
        return;
    if (is_signed || is_new_hash_confirmed(d->peer, f, &rot)) {
        bit_rot_check_accept(d->rot_check, f);
        return;
    }
    d->damaged_count++;
    d->last_damaged_rfc = f->file_number;
    (void)snprintf(d->last_damaged_path, sizeof(d->last_damaged_path), "%s/%s", d->library,
                   f->path);
    signed_list_print_file_state(d->events, "damaged", f->file_number, BIT_ROT_PROBLEM);
}

enum cli_exit damage_report_summary(const struct damage_report *d)
{
    struct problem p;

    if (d->damaged_count == 0)
        return CLI_EXIT_OK;
    if (d->damaged_count == 1) {
        problem_set(&p, "", "the disk may be failing", "the file for RFC %" PRIu32 " is damaged",
                    d->last_damaged_rfc);
        problem_set_hint(
            &p,
            "to accept the file as it is, run `touch %s`; to replace it, run `p2pdi update %" PRIu32
            "`",
            shell_quote_path(d->last_damaged_path, "FILE").text, d->last_damaged_rfc);
    } else {
        problem_set(
            &p,
            "to accept a file as it is, run `touch FILE`; to replace it, run `p2pdi update NUMBER`",
            "the disk may be failing", "%zu files are damaged", d->damaged_count);
    }
    events_report_problem(d->events, &p);
    return CLI_EXIT_MISMATCH;
}
