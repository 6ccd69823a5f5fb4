/*
 * Compressed documents, kept in memory so that each is compressed only once. The first request for one compresses
 * it; a peer that received it compressed keeps it, and sends it on as it came. The least recently used go first.
 * Those that were not used for half a minute go as well, so that an idle peer is small.
 *
 * Each is one zstd frame (RFC 8878) or gzip, immutable and reference-counted. Any thread; getting one takes a short
 * lock.
 */
#ifndef P2PDI_COMPRESSED_COMPRESSED_H
#define P2PDI_COMPRESSED_COMPRESSED_H

#include "p2pdi/common/base/coding.h"
#include "p2pdi/library/store/library.h"

#define COMPRESSED_DOCUMENT_MAX ((uint64_t)8 << 20) /* larger documents are sent as they are */
/*
 * This zstd level makes RFCs 3.65 times smaller. Level 9 takes five times as long and saves another
 * 8%.
 */
#define COMPRESSED_LEVEL 3

struct compressed_cache;
struct compressed;

/* max_bytes limits the memory of the whole cache. DI_NOMEM, DI_LIMIT (no thread). */
enum di_err compressed_cache_new(size_t max_bytes, struct compressed_cache **out) DI_MUST_CHECK;
/* What is still referenced stays valid until it is unreferenced. NULL is fine. */
void compressed_cache_free(struct compressed_cache *c);

struct slice compressed_bytes(const struct compressed *d);
/* Drops a reference. Takes void *, to serve as a release callback of net. */
void compressed_unref(void *compressed);

/* A reference to that compressed document; NULL: it is not in the cache. */
struct compressed *compressed_get(struct compressed_cache *c, const struct sha256 *document,
                                  enum coding coding);

/*
 * As compressed_get, but compresses the document if it is not in the cache. file is the document's
 * open file. If another thread is compressing that document, this waits for it: one core takes
 * milliseconds. DI_NOT_FOUND: send the document as it is, since compressing saves too little, or
 * another thread is compressing one above 2 MiB. DI_IN_USE: the file changed. DI_NOMEM.
 */
enum di_err compressed_make(struct compressed_cache *c, const struct library_doc *doc,
                            struct library_file *file, enum coding coding, int level,
                            struct compressed **out) DI_MUST_CHECK;
/*
 * As compressed_make, with zstd and the peer's own dictionary, which may be NULL. Compresses as
 * hard as the link and the processor leave time for. If they leave none, the dictionary is not
 * used; compressed_coding shows that.
 */
enum di_err compressed_make_against(struct compressed_cache *c, const struct library_doc *doc,
                                    struct library_file *file, const struct compressed *dictionary,
                                    struct compressed **out) DI_MUST_CHECK;
/* Returns the coding of a document that was compressed here, or got from the cache. */
enum coding compressed_coding(const struct compressed *d);
/* Was d compressed harder than usual, since there was time to spare? */
bool compressed_took_spare_time(const struct compressed *d);

/*
 * Keeps a copy of a document that was compressed with zstd, against that dictionary unless it is NULL.
 * It must decode to a document of size_bytes with that SHA-256. Not kept if it saves too little or memory
 * is short.
 */
void compressed_put(struct compressed_cache *c, const struct sha256 *document,
                    const struct sha256 *dictionary, uint64_t size_bytes, struct slice frame);
/* As compressed_get, for a document that was compressed against this dictionary. */
struct compressed *compressed_get_against(struct compressed_cache *c, const struct sha256 *document,
                                          const struct sha256 *dictionary);
/* Copies a zstd frame or a dictionary, without adding it to the cache. NULL: no memory. */
struct compressed *compressed_copy(const struct sha256 *name, struct slice bytes);

/*
 * A relayed body is kept as it is sent, under the SHA-256 of these bytes and CODING_IDENTITY. Other
 * threads may read its beginning while one thread fills it.
 */
/*
 * Makes a body of len bytes that begins with `first`, and then caches it unless the cache has that
 * name already. Returns a reference; NULL: no memory.
 */
struct compressed *compressed_begin(struct compressed_cache *c, const struct sha256 *name,
                                    size_t len, struct slice first);
/* Appends the next bytes, which must fit. */
void compressed_fill(struct compressed *d, struct slice bytes);
/* Returns how many bytes compressed_fill has appended so far. */
size_t compressed_filled(const struct compressed *d);
/* Takes d out of the cache, if it is there. The caller's reference stays. */
void compressed_drop(struct compressed_cache *c, struct compressed *d);

/*
 * A dictionary is a struct compressed too, though it is plain text; its name is its SHA-256. The
 * cache has the peer's own dictionary (precompress.h), and the one that the peer received last. The
 * cache drops the received one when it becomes empty.
 */
#define COMPRESSED_DICTIONARY_MAX ((size_t)2 << 20)
/*
 * A download of fewer RFCs fetches no dictionary. The largest dictionary pays for itself after
 * about 130 RFCs.
 */
#define COMPRESSED_DICTIONARY_FROM 256
enum dictionary_source { DICTIONARY_OWN, DICTIONARY_RECEIVED, DICTIONARY_SOURCES };

const struct sha256 *compressed_name(const struct compressed *d);
/* Replaces the own or the received dictionary. Takes d, which may be NULL. */
void compressed_set_dictionary(struct compressed_cache *c, enum dictionary_source source,
                               struct compressed *d);
/* Returns a reference to the own or the received dictionary; NULL: there is none. */
struct compressed *compressed_dictionary(struct compressed_cache *c, enum dictionary_source source);

#endif
