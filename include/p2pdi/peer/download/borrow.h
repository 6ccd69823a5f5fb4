/* Brings a text from other peers into memory, to show it without storing it. The calling thread. */
#ifndef P2PDI_DOWNLOAD_BORROW_H
#define P2PDI_DOWNLOAD_BORROW_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/peer/catalog/select.h"

#define BORROW_MAX ((uint64_t)8 << 20) /* a larger text is not asked for; no RFC has 2 MB */

struct asker;

/*
 * Asks one holder after another until the deadline. All offers are of one RFC. If they differ, the
 * edition is chosen as for a download (rfc/verdict.h). The bytes that it appends have the
 * SHA-256 of their offer. DI_NOT_FOUND: nobody offers a sound text that the signed list allows.
 * Otherwise the error of the last holder that was asked.
 */
enum di_err borrow_text(struct asker *asker, const struct holding *offers, size_t count,
                        int64_t deadline_us, struct buf *out) DI_MUST_CHECK;

#endif
