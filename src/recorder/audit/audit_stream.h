/* Finds the audit records in a stream of bytes, with bounded memory and without I/O.
 *
 * The stream holds JSON objects, on single lines or indented. They may be in an array, in an EventList or in
 * a cloud's envelope, and text such as a timestamp may precede them. It may be in UTF-16, and compressed with gzip.
 * After a damaged record, reading continues on the next line. */
#pragma once

#include "recorder/audit/audit_record.h"

typedef void audit_record_fn(void *ctx, const struct audit_record *r);

struct audit_stream { /* Set `found` and `ctx`, and zero the rest. */
    audit_record_fn *found;
    void *ctx;
    uint64_t records, damaged;
    bool has_other_text; /* There was something besides records, empty lists and whitespace. */

    struct buf packed, encoded; /* The bytes that wait for decompression and for decoding. */
    struct z_stream_s *gzip;
    bool knows_packing, is_broken;

    struct buf object, value;
    unsigned depth;
    bool in_envelope, in_string, is_escaped, skips_line, is_indented;
    char previous;
};

void audit_stream_feed(struct audit_stream *s, struct str bytes);
/* Counts an incomplete record as damaged, and frees the memory. The counters stay readable. */
void audit_stream_end(struct audit_stream *s);
