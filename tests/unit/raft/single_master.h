/* A single master of three. The test plays the other two and sends it their frames. */
#pragma once

#include "raft/cluster.h"

#include "raft/members/membership.h"

#include <sys/wait.h>

/* Selects what a test expects with a guard turned off. libraft 0.22 has fixed several defects, and
 * the tests prove that too. */
#define FIXED_IN_0_22(with_defect, without) (LIBRAFT_MINOR < 22 ? (with_defect) : (without))

struct single {
    struct cluster c;
    struct master *m;
    struct wire last[WIRE_HORIZON + 1]; /* what it last sent to a peer, by type */
    unsigned sent[WIRE_HORIZON + 1];
    char *bytes; /* of a keyframe file that the test serves */
    uint64_t size;
};

static inline void single_sniff(void *arg, unsigned from, unsigned to, const void *bytes, size_t n)
{
    struct single *l = container_of((struct cluster *)arg, struct single, c);
    struct wire w;
    (void)from, (void)to;
    assert_int_equal(wire_read((struct str){bytes, n}, &w, NULL), 0);
    l->last[w.type] = w;
    l->sent[w.type]++;
}

static inline void single_open(struct single *l, unsigned guard_off)
{
    memset(l, 0, sizeof *l);
    cluster_open(&l->c, 3, 41);
    l->c.net.sniff = single_sniff;
    if (guard_off) l->c.options.guards_off = 1u << (guard_off - 1);
    l->m = &l->c.masters[0];
    master_start(l->m);
}

static inline void single_close(struct single *l)
{
    cluster_close(&l->c);
    mem_free(l->bytes);
}

static inline void single_deliver(struct single *l, uint64_t from, const struct wire *w)
{
    struct buf buf_auto frame = BUF_INIT;
    wire_write(&frame, w);
    quorum_deliver(l->m->q, from, frame.data, frame.len);
}

/* AppendEntries with n commands of one term after prev. */
static inline void single_append(struct single *l, uint64_t from, uint64_t term, uint64_t prev,
                                 uint64_t prev_term, uint64_t commit, unsigned n,
                                 uint64_t entry_term)
{
    char payload[ENTRY_HEADER + 8] = {0};
    struct raft_entry entries[32];
    assert_true(n <= 32);
    payload[ENTRY_HEADER] = (char)entry_term;
    for (unsigned i = 0; i < n; i++)
        entries[i] = (struct raft_entry){
            .term = entry_term, .type = RAFT_COMMAND, .buf = {payload, sizeof payload}};
    struct wire w = {.type = WIRE_APPEND, .term = term};
    w.append.prev_index = prev;
    w.append.prev_term = prev_term;
    w.append.commit = commit;
    struct buf buf_auto frame = BUF_INIT;
    wire_write_append(&frame, &w, entries, n);
    quorum_deliver(l->m->q, from, frame.data, frame.len);
}
