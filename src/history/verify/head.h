/* Heads of the log's hash chain. The chain value at an entry covers all entries up to it (store/store.h), so anyone who
 * stores a head elsewhere can later verify that the log up to that entry is unchanged.
 *
 * In text form, a head is a JSON object on one line. An anchor is a head with a signature as its last member, and the
 * signed text is the same line without that member. */
#pragma once

#include "base/buf.h"
#include "store/store.h"

struct chain_head {
    char cluster[37];
    uint64_t entry, term;
    /* The last revision assigned at or before the entry, or 0 if there is none yet. */
    uint64_t revision;
    int64_t time_ms; /* The time of `revision`. */
    struct digest chain;
};

/* Computes the head at an entry of the log. Returns E_NOTFOUND if the log ends before that entry, and E_GONE if it
 * starts after it. */
int head_at(struct store *s, uint64_t entry, struct chain_head *out, struct error *err);

/* Appends the head as JSON, without a newline. */
void head_write(const struct chain_head *head, struct buf *out);
/* Parses a head. Returns E_INVALID if the text is not one, and E_UNSUPPORTED if a newer version wrote it. */
MUST_CHECK int head_read(struct str json, struct chain_head *out, struct error *err);

struct signature_key;
/* Appends the JSON object with its signature added, and a newline. The object is a head, possibly with additional
 * members. */
int anchor_write(struct str object, const struct signature_key *key, struct buf *out,
                 struct error *err);
/* Verifies and parses one line. Returns E_DENIED if it is not signed with this key. */
MUST_CHECK int anchor_read(struct str line, const struct signature_key *key, struct chain_head *out,
                           struct error *err);

/* These parse members that a backup's description also has. head_read_hex returns false unless the text is exactly n
 * bytes in hexadecimal, and head_read_cluster returns false unless it is a cluster ID. */
MUST_CHECK bool head_read_hex(struct str hex, void *out, size_t n);
MUST_CHECK bool head_read_cluster(struct str id, char out[37]);
