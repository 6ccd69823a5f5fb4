/* Writes JSON to a buffer, inserting commas as needed. Sanitise untrusted strings first. Pure. */
#ifndef P2PDI_BASE_JSON_WRITE_H
#define P2PDI_BASE_JSON_WRITE_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/number_set.h"
#include "p2pdi/common/base/text.h"

#include <stdint.h>

/* Pass NULL as the key inside an array, and for the outermost value. */
void json_write_object_begin(struct buf *b, const char *key);
void json_write_object_end(struct buf *b);
void json_write_array_begin(struct buf *b, const char *key);
void json_write_array_end(struct buf *b);
void json_write_text(struct buf *b, const char *key, const char *value);
void json_write_slice(struct buf *b, const char *key, struct slice value);
void json_write_u64(struct buf *b, const char *key, uint64_t value);
void json_write_i64(struct buf *b, const char *key, int64_t value);
void json_write_bool(struct buf *b, const char *key, bool value);
void json_write_numbers(struct buf *b, const char *key, const uint32_t *numbers, size_t count);
/* Writes a string of ranges, such as "1-5,7". */
void json_write_ranges(struct buf *b, const char *key, const struct number_set *set);
/* Writes microseconds as seconds with six decimals. */
void json_write_seconds(struct buf *b, const char *key, int64_t us);

#endif
