/*
 * Parses a list of RFCs as people keep it in a file: with bullets, ordinals, titles, rules and
 * comments (docs/GET.md, "Lists"). Pure.
 */
#ifndef P2PDI_RFC_RFC_LIST_H
#define P2PDI_RFC_RFC_LIST_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/text.h"

struct rfc_list_error {
    size_t line_number;
    struct slice line; /* points into the text */
    const char *why;   /* completes "line N ..." */
    const char *hint;
};

/*
 * Appends the list's numbers, ranges and series to `out`, as in "791,8600-8605,bcp14,". Returns
 * false at the first line whose meaning is uncertain, and describes that line in *error.
 */
[[nodiscard]] bool rfc_list_parse(struct slice text, struct buf *out, struct rfc_list_error *error);

#endif
