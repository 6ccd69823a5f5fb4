/*
 * An in-memory cache of compressed documents, so that each is compressed only once, on the first
 * request. A peer that receives a compressed document caches it, and forwards it unchanged. The
 * least recently used entries are evicted first. Entries also expire after 30 s without use, so
 * that an idle peer needs little memory.
 *
 * Each entry is one zstd frame (RFC 8878) or gzip stream, and is immutable and reference-counted.
 * Any thread; a lookup takes a lock briefly.
 */
#ifndef P2PDI_COMPRESSED_COMPRESSED_H
#define P2PDI_COMPRESSED_COMPRESSED_H

#include "p2pdi/common/base/coding.h"
#include "p2pdi/library/store/library.h"

#define COMPRESSED_DOCUMENT_MAX ((uint64_t)8 << 20) /* larger documents are sent uncompressed */
/*
 * This zstd level makes RFCs 3.65 times smaller. Level 9 takes five times as long and saves another
 * 8%.
 */
#define COMPRESSED_LEVEL 3

struct compressed_cache;
struct compressed;

/* max_bytes limits the cache's memory. Errors: DI_NOMEM, DI_LIMIT (cannot start a thread). */
enum di_err compressed_cache_new(size_t max_bytes, struct compressed_cache **out);
/* Entries that are still referenced stay valid until they are released. Accepts NULL. */
void compressed_cache_free(struct compressed_cache *c);

struct slice compressed_bytes(const struct compressed *d);
/* Drops a reference. Takes void * so that net can use it as a release callback. */
void compressed_unref(void *compressed);

/* Returns a reference to the compressed document, or NULL if it is not cached. */
struct compressed *compressed_get(struct compressed_cache *c, const struct sha256 *document,
                                  enum coding coding);

/*
 * Like compressed_get, but compresses the document on a cache miss. file is the document's open
 * file. Waits if another thread is compressing the same document, which takes only milliseconds.
 * DI_NOT_FOUND means that the document should be sent uncompressed: compression saves too little,
 * or it exceeds 2 MiB and another thread is compressing it. Other errors: DI_IN_USE (the file
 * changed), DI_NOMEM.
 */
enum di_err compressed_get_or_create(struct compressed_cache *c, const struct library_doc *doc,
                                     struct library_file *file, enum coding coding, int level,
                                     struct compressed **out);
/*
 * Like compressed_get_or_create, with zstd and the peer's own dictionary, which may be NULL. Uses the
 * strongest compression that the network speed and CPU load leave time for. Without spare time, the
 * dictionary is not used; check compressed_coding.
 */
enum di_err compressed_get_or_create_with_dict(struct compressed_cache *c,
                                               const struct library_doc *doc,
                                               struct library_file *file,
                                               const struct compressed *dictionary,
                                               struct compressed **out);
/* Returns the coding of a document that was compressed locally or found in the cache. */
enum coding compressed_coding(const struct compressed *d);
/* Was d compressed at a higher level than usual, because spare CPU time was available? */
bool compressed_used_spare_time(const struct compressed *d);

/*
 * Caches a copy of a zstd-compressed document. dictionary is NULL if none was used. The frame must
 * decode to a document of size_bytes with the given SHA-256. Does nothing if compression saves too
 * little, or if out of memory.
 */
void compressed_put(struct compressed_cache *c, const struct sha256 *document,
                    const struct sha256 *dictionary, uint64_t size_bytes, struct slice frame);
/* As compressed_get, for a document that was compressed against this dictionary. */
struct compressed *compressed_get_with_dict(struct compressed_cache *c,
                                            const struct sha256 *document,
                                            const struct sha256 *dictionary);
/* Copies a zstd frame or a dictionary, without caching it. Returns NULL if out of memory. */
struct compressed *compressed_copy(const struct sha256 *digest, struct slice bytes);

/*
 * A relayed body is cached verbatim, under its own SHA-256 and CODING_IDENTITY. Other threads may
 * read the start of it while one thread appends the rest.
 */
/*
 * Allocates a body of len bytes that begins with `first`, and caches it unless that digest is
 * already cached. Returns a reference, or NULL if out of memory.
 */
struct compressed *compressed_begin_relayed(struct compressed_cache *c, const struct sha256 *digest,
                                            size_t len, struct slice first);
/* Appends the next bytes, which must fit. */
void compressed_append(struct compressed *d, struct slice bytes);
/* Returns how many bytes compressed_append has appended so far. */
size_t compressed_filled_bytes(const struct compressed *d);
/* Removes d from the cache, if present. The caller's reference stays valid. */
void compressed_evict(struct compressed_cache *c, struct compressed *d);

/*
 * A dictionary is also a struct compressed, although it is plain text, and is identified by its
 * SHA-256. The cache holds the peer's own dictionary (precompress.h) and the one received last,
 * which is dropped when the cache becomes empty.
 */
#define COMPRESSED_DICTIONARY_MAX ((size_t)2 << 20)
/*
 * Downloads of fewer RFCs do not fetch a dictionary. The largest dictionary pays for itself after
 * about 130 RFCs.
 */
#define COMPRESSED_DICTIONARY_MIN_DOCS 256
enum dictionary_source { DICTIONARY_OWN, DICTIONARY_RECEIVED, DICTIONARY_SOURCES };

const struct sha256 *compressed_digest(const struct compressed *d);
/* Replaces the local or the received dictionary. Takes ownership of d, which may be NULL. */
void compressed_set_dictionary(struct compressed_cache *c, enum dictionary_source source,
                               struct compressed *d);
/* Returns a reference to the local or the received dictionary, or NULL if there is none. */
struct compressed *compressed_dictionary(struct compressed_cache *c, enum dictionary_source source);

#endif
