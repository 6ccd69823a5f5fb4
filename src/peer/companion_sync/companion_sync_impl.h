/* State shared by the files of this module. */
#ifndef P2PDI_COMPANION_SYNC_IMPL_H
#define P2PDI_COMPANION_SYNC_IMPL_H

#include "p2pdi/library/companion/companions.h"
#include "p2pdi/peer/companion_sync/companion_sync.h"

#define OFFERS_MAX 16 /* offers stored per companion; newer editions take priority */
#define DOUBLINGS_MAX 10
#define LOGGED_CAUSES_MAX 64 /* maximum number of rejections logged per signed list */

struct companion_offer {
    struct addr holder;
    /* The offered edition. All zero if this slot is free, or after its download has begun. */
    struct companion_edition edition;
    unsigned failure_count, lost_hedge_count;
    int64_t retry_at_us;                    /* the holder's offers are ignored until this time */
    int64_t next_hedge_us;                  /* the holder gets no hedged request before this time */
    enum di_err err;                        /* the result of the last download from the holder */
    struct companion_edition tried_edition; /* the edition that the last download expected */
};

/* One of the two download threads, and its current download. */
struct download_lane {
    struct companion_sync *sync;
    struct download_lane *other_lane;
    struct thread thread;
    bool is_active; /* still downloading an edition that has not arrived yet */
    bool is_hedge;  /* a hedged request, which must outrun the other thread's download */
    enum companion companion;
    struct companion_edition edition;
    struct addr holder;
    struct addr sender; /* the holder, or the peer that relays its file */
    uint64_t size_bytes, received_bytes;
    uint64_t total_bytes; /* bytes received over all of this thread's downloads */
    int64_t started_at_us, measure_start_us;
};

struct companion_sync {
    struct peer_env *env;
    struct lock store_lock; /* serialises the storing of files; never held together with `lock` */

    struct lock lock;
    /* guarded by lock */
    struct cond changed;
    struct download_lane lanes[COMPANION_LANES];
    int64_t next_hedge_us;
    struct companion_offer offers[COMPANION_COUNT][OFFERS_MAX];
    struct companion_edition newest_offered[COMPANION_COUNT]; /* the newest of all offers so far */
    bool is_auto_download_on;
    size_t waiting_job_count;      /* number of callers blocked in companion_sync_download */
    size_t seeking_job_count;      /* number of those that are searching for faster holders */
    unsigned list_download_count;  /* downloads of signed lists in progress */
    int64_t next_list_download_us; /* when a further download of the signed list may begin */
    bool has_future_offer[COMPANION_COUNT];
    /* the holder of the last file received; preferred if offers are equal */
    struct addr last_holder;
    struct sha256 logged_causes[LOGGED_CAUSES_MAX];
    size_t logged_count;
    uint64_t logged_serial; /* the signed list's serial when logged_causes was filled */
};

/* Is a download in progress or due? */
bool lanes_are_busy_locked(struct companion_sync *t);
/* Wakes or starts the threads if a download is due. Returns whether one is running or will begin. */
bool lanes_start_locked(struct companion_sync *t);

/* Has the holder declined the request immediately, as it does while it restarts or rereads a file? */
static inline bool is_refusal(enum di_err err)
{
    return di_err_is_absence(err) || err == DI_REMOTE;
}

#endif
