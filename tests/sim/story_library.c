/* Writes the files of a story's libraries, and finds out which files they have later. One thread. */
#include "story.h"

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/library/companion/trust.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LARGE_BYTES 400000 /* large enough to be downloaded in ranges */
#define CUT_BYTES 5
#define COMPANION_ENTRIES 60

/* ---- contents -------------------------------------------------------------------------------- */

static void write_rfc(uint32_t rfc, struct buf *out)
{
    buf_printf(out, "Request for Comments: %u\n\n     A Title\n\n", rfc);
    do
        buf_append_str(out, STORY_SENTENCE);
    while (rfc == plot.large_rfc && out->len < LARGE_BYTES);
}

/* The random numbers keep a companion from shrinking to nothing when it is compressed. */
static void write_index(unsigned day, struct prng *prng, struct buf *out)
{
    buf_printf(out, "(CREATED ON: 01/%02u/2020.)\n\n", day);
    for (int rfc = 1; rfc <= COMPANION_ENTRIES; rfc++)
        buf_printf(out, "%d Fish %jx. A. Pike. May 2019. (Format: TXT) (Status: UNKNOWN)\n\n", rfc,
                   (uintmax_t)prng_next(prng));
}

static void write_errata(unsigned day, struct prng *prng, struct buf *out)
{
    for (int id = 1; id <= COMPANION_ENTRIES; id++)
        buf_printf(out,
                   "%c{\"errata_id\":\"%d\",\"doc-id\":\"RFC1\","
                   "\"update_date\":\"2020-01-%02u 10:00:00\",\"notes\":\"%jx\"}",
                   id == 1 ? '[' : ',', id, day, (uintmax_t)prng_next(prng));
    buf_append_char(out, ']');
}

bool story_is_companion(uint32_t number)
{
    return number >= STORY_COMPANION(0, 0) && number < STORY_COMPANION(COMPANION_COUNT, 0);
}

static enum companion companion_of(uint32_t number)
{
    return (enum companion)((number - STORY_COMPANION(0, 0)) / STORY_EDITIONS);
}

/* Initialises `out` with the contents of an RFC, or of an edition of a companion. */
static void write_file(uint32_t number, struct buf *out)
{
    const unsigned day = 1 + (number - STORY_COMPANION(0, 0)) % STORY_EDITIONS;
    struct prng prng;

    prng_seed(&prng, number);
    buf_init(out, SIZE_MAX);
    if (!story_is_companion(number))
        write_rfc(number, out);
    else if (companion_of(number) == COMPANION_INDEX)
        write_index(day, &prng, out);
    else
        write_errata(day, &prng, out);
}

/* ---- writing --------------------------------------------------------------------------------- */

/* The file is an hour old, since a peer does not trust a file that has just been written. */
void story_put_file(unsigned machine, uint32_t number)
{
    const size_t cut_bytes = number == plot.machine[machine].cut_rfc ? CUT_BYTES : 0;
    char path[32];
    struct buf text;

    if (story_is_companion(number))
        (void)snprintf(path, sizeof(path), "/lib/%s", companion_name(companion_of(number)));
    else
        (void)snprintf(path, sizeof(path), "/lib/rfc%u.txt", number);
    write_file(number, &text);
    w.host[machine].wall_offset_s = -3600;
    disk_put(w.host[machine].disk, path, buf_bytes(&text), text.len - cut_bytes);
    w.host[machine].wall_offset_s = 0;
    buf_fini(&text);
}

/* The test takes any signature for that of the trusted signer. */
static void put_signed_list(struct disk *d)
{
    static struct sums_entry entries[STORY_RFC_END];
    struct sums list = {.serial = WALL_S, .entries = entries};
    struct buf text;

    for (uint32_t rfc = 1; rfc < STORY_RFC_END; rfc++) {
        if (!plot.is_listed[rfc])
            continue;
        write_file(rfc, &text);
        entries[list.count].file_number = rfc;
        sha256_of(buf_bytes(&text), text.len, &entries[list.count++].sha256);
        buf_fini(&text);
    }
    buf_init(&text, SUMS_MAX);
    sums_format(&list, &text);
    disk_put(d, "/lib/" SUMS_FILE, buf_bytes(&text), text.len);
    disk_put(d, "/lib/" SUMS_SIGNATURE_FILE, "signed" SSHSIG_END, strlen("signed" SSHSIG_END));
    buf_fini(&text);
}

/* A newer edition of a companion replaces the older one. */
void story_fill_library(unsigned machine)
{
    for (uint32_t number = 1; number < STORY_RFC_END; number++)
        if (plot.machine[machine].has[number])
            story_put_file(machine, number);
    if (plot.is_signed && machine < plot.first_asker)
        put_signed_list(w.host[machine].disk);
}

/* ---- reading --------------------------------------------------------------------------------- */

struct inventory {
    unsigned machine;
    int64_t *written_us;
    uint32_t end; /* all numbers so far are lower */
};

/* Does the file have the right contents, apart from at most `cut_bytes` missing at its end? */
static bool has_contents(const struct inode *file, uint32_t number, size_t cut_bytes)
{
    const size_t size = (size_t)inode_size(file);
    char *found = must(malloc(size + 1));
    struct buf wanted;

    write_file(number, &wanted);
    const bool is_right = size <= wanted.len && size + cut_bytes >= wanted.len &&
                          inode_read(file, found, size, 0) == (ssize_t)size &&
                          memcmp(found, buf_bytes(&wanted), size) == 0;

    buf_fini(&wanted);
    free(found);
    return is_right;
}

static void record(struct inventory *inv, uint32_t number, const struct inode *file)
{
    struct stat st;

    inode_stat(file, &st);
    inv->written_us[number] = (st.st_ctim.tv_sec - WALL_S) * SECOND + st.st_ctim.tv_nsec / 1000;
    inv->end = DI_MAX(inv->end, number + 1);
}

static void record_companion(struct inventory *inv, enum companion c, const struct inode *file)
{
    struct story_history *h = &history[inv->machine];

    for (uint32_t number = STORY_COMPANION(c, 0); number < STORY_COMPANION(c + 1, 0); number++) {
        record(inv, number, file);
        h->progress_us = DI_MAX(h->progress_us, inv->written_us[number]); /* it has no event */
        if (has_contents(file, number, 0))
            return;
    }
    world_broken("wrong file: host %u has an unknown %s", inv->machine, companion_name(c));
}

static void record_file(void *inventory, const char *name, struct inode *file)
{
    struct inventory *inv = inventory;
    enum companion c = COMPANION_INDEX;
    char *end = NULL;

    if (companion_find(slice_of(name), &c)) {
        record_companion(inv, c, file);
        return;
    }
    if (strncmp(name, "rfc", 3) != 0)
        return;
    const uint32_t rfc = (uint32_t)strtoul(name + 3, &end, 10);

    if (strcmp(end, ".txt") != 0)
        return;
    record(inv, rfc, file);
    CHECK(rfc != plot.large_rfc || has_contents(file, rfc, CUT_BYTES),
          "wrong file: host %u has a wrong RFC %u", inv->machine, rfc);
}

uint32_t story_read_library(unsigned machine, int64_t written_us[STORY_RFC_END])
{
    struct inventory inv = {.machine = machine, .written_us = written_us};

    disk_walk(w.host[machine].disk, "/lib", record_file, &inv);
    for (uint32_t rfc = 1; rfc < STORY_GAIN_END; rfc++)
        if (history[machine].gained_us[rfc] != 0)
            written_us[rfc] = history[machine].gained_us[rfc];
    return inv.end;
}
