/* Heads of the hash chain. The chain value of one entry stands for all entries up to it (store/store.h),
 * so whoever keeps a head elsewhere can tell later whether the log before it is still the same.
 *
 * As text, a head is a JSON object on one line. An anchor is a head with a signature as its last member:
 * the signed text is the same line without that member. */
#ifndef LOGSHIP_HISTORY_VERIFY_HEAD_H
#define LOGSHIP_HISTORY_VERIFY_HEAD_H

#include "base/buf.h"
#include "store/store.h"

struct chain_head {
    char cluster[37];
    uint64_t entry, term;
    uint64_t revision; /* the last one that the entry or those before it gave out; 0: none yet */
    int64_t time_ms;   /* of that revision */
    struct digest chain;
};

/* The head at an entry of the log. E_NOTFOUND: the log ends before it. E_GONE: it begins after it. */
int head_at(struct store *s, uint64_t entry, struct chain_head *out, struct error *err);

void head_write(const struct chain_head *head, struct buf *out); /* without a line break */
/* E_INVALID: not a head. E_UNSUPPORTED: a newer build wrote it. */
int head_read(struct str json, struct chain_head *out, struct error *err);

struct signature_key;
/* Appends a JSON object with its signature, and a line break. To a head others may have added members. */
int anchor_write(struct str object, const struct signature_key *key, struct buf *out,
                 struct error *err);
/* One line. E_DENIED: it is not signed with this key. */
int anchor_read(struct str line, const struct signature_key *key, struct chain_head *out,
                struct error *err);

/* Members that the description of a backup has, too. False: not exactly n bytes in hexadecimal; no cluster's id. */
bool head_read_hex(struct str hex, void *out, size_t n);
bool head_read_cluster(struct str id, char out[37]);

#endif
