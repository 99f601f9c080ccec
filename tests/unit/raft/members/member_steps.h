/* Hellos and membership entries for a scripted master. */
#pragma once

#include "raft/members/stale_disk.h"
#include "raft/script_steps.h"

/* A hello as members/stale_disk.c describes it. Without a list, it names the holder and the entry of three slots. The
 * defaults describe a founding master after its first start. */
struct script_hello {
    uint64_t own[4], seen[4]; /* The number of starts, the start ID, the term and the index. */
    uint64_t holders[3][2];
    uint64_t sender;
    const struct member_list *list;
    bool opens; /* The peer has opened the connection. */
};

static inline void put_hello(struct script_hello h, struct buf *out)
{
    if (!h.own[0]) h.own[0] = 1;
    for (unsigned i = 0; i < 3; i++)
        if (!h.holders[i][0]) h.holders[i][0] = i + 1;
    buf_append(out, h.own, sizeof h.own);
    buf_append(out, h.seen, sizeof h.seen);
    if (!h.list) {
        buf_append(out, h.holders, sizeof h.holders);
        return;
    }
    const uint64_t header[] = {0, h.sender};
    buf_append(out, header, sizeof header);
    member_list_write(h.list, out);
}

static inline int check_hello(uint64_t from, struct script_hello h)
{
    buf_auto struct buf bytes = BUF_INIT;
    if (!h.sender) h.sender = from;
    put_hello(h, &bytes);
    return quorum_hello_check(q, from, buf_str(&bytes), !h.opens, &err);
}

#define hello(from, ...) check_hello(from, (struct script_hello){__VA_ARGS__})

static inline struct stale_disk_evidence stored_evidence(void)
{
    struct stale_disk_evidence evidence;
    assert_ok(store_stale_disk_get(m.store, &evidence, &err));
    return evidence;
}

static inline void append_replacement(uint64_t member)
{
    const uint64_t words[3] = {member};
    append_stored(.count = 1, .type = RECORD_REPLACEMENT,
                  .payload = {(const char *)words, sizeof words});
}

static inline bool hears(uint64_t slot)
{
    forget_output();
    deliver(slot, APPLICATION, .application = STR("x"));
    return *take_text(&m.calls);
}
