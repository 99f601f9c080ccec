/* What the peers and the application of a scripted master do (scripted_master.h). */
#pragma once

#include "raft/io/io.h"
#include "raft/members/membership.h"
#include "raft/members/roster.h"
#include "raft/recovery.h"
#include "raft/scripted_master.h"

#include <glob.h>

static inline void deliver_wire(uint64_t from, const struct wire *w)
{
    buf_auto struct buf frame = BUF_INIT;
    wire_write(&frame, w);
    quorum_deliver(q, from, frame.data, frame.len);
}

#define deliver(from, kind, ...)                                                                   \
    deliver_wire(from, &(struct wire){.type = WIRE_##kind, __VA_ARGS__})

static inline uint64_t current_term(void)
{
    return quorum_status(q).term;
}

static inline uint64_t last_index(void)
{
    return quorum_status(q).last_index;
}

/* The entries of an AppendEntries message. By default they come from slot 2 in term 2, and continue the log. */
struct script_entries {
    uint64_t from, term, after, after_term, commit;
    unsigned count;
    uint8_t type; /* The type of their records, by default a command. */
    struct str payload;
    struct wire_stamp stamp;
};

static inline void deliver_entries(struct script_entries e)
{
    struct wire w = {.type = WIRE_APPEND, .term = e.term ? e.term : 2, .stamp = e.stamp};
    w.append.prev_index = e.after ? e.after : last_index();
    w.append.prev_term = e.after_term ? e.after_term : libraft_term(q->raft, w.append.prev_index);
    w.append.commit = e.commit;
    struct raft_entry entry =
        io_entry_of(&(struct record){.term = w.term,
                                     .type = e.type ? e.type : RAFT_COMMAND,
                                     .payload = e.payload.n ? e.payload : STR("data")});
    mem_auto struct raft_entry *entries = mem_alloc((e.count + 1) * sizeof entry);
    for (unsigned i = 0; i < e.count; i++) entries[i] = entry;
    buf_auto struct buf frame = BUF_INIT;
    wire_write_append(&frame, &w, entries, e.count);
    raft_free(entry.buf.base);
    quorum_deliver(q, e.from ? e.from : 2, frame.data, frame.len);
}

#define append(...)        deliver_entries((struct script_entries){__VA_ARGS__})
#define append_stored(...) (append(__VA_ARGS__), run_disk())

/* Skips the ticks in between, without making the master believe that it was stalled. */
static inline void tick_after(uint64_t ms)
{
    q->last_tick_ms = m.now += ms;
    quorum_tick(q);
}

static inline void expire_election_timer(void)
{
    libraft_set_election_time(q->raft, m.now);
    tick_after(0);
}

static inline void grant_votes(void)
{
    const struct wire request = last_sent(WIRE_VOTE);
    for (uint64_t slot = 1, missing = libraft_voters(q->raft) / 2; missing; slot++) {
        if (slot == quorum_own_slot(q)) continue;
        deliver(slot, VOTED, .term = request.term, .voted = {true, request.vote.pre});
        missing--;
    }
}

/* Afterwards the master leads the next term, but its barrier is not stored yet. */
static inline void win_election(void)
{
    expire_election_timer();
    grant_votes();
    grant_votes();
    assert_role("leader");
}

static inline void acknowledge(uint64_t from, uint64_t index)
{
    deliver(from, APPENDED, .term = current_term(), .appended.last_index = index);
}

/* Stores the leader's log, and lets all connected peers acknowledge it. */
static inline void replicate(void)
{
    run_disk();
    for (uint64_t slot = 1, last = last_index(); slot <= quorum_slots(q); slot++)
        if (q->peers[slot - 1].up) acknowledge(slot, last);
    complete_writes(0);
}

/* Makes the master a working leader to which only this peer is connected, or all peers for 0. In a new cluster, the
 * term and the index of the barrier are both 2. */
static inline void lead_with(uint64_t peer)
{
    if (!q) start();
    for (uint64_t slot = 1; slot <= quorum_slots(q); slot++)
        if (quorum_member(q, slot) && (!peer || slot == peer)) quorum_peer_up(q, slot, true);
    win_election();
    replicate();
    assert_true(quorum_status(q).leads);
    forget_output();
}

static inline void lead(void)
{
    lead_with(0);
}

static inline void depose(void)
{
    deliver(2, APPENDED, .term = current_term() + 1);
}

static inline const char *status_name(int status)
{
    switch (status) {
    case 0:
        return "ok";
    case E_NOTLEADER:
        return "not leader";
    case E_UNKNOWN:
        return "unknown";
    case E_TIMEOUT:
        return "timeout";
    case E_CLOSED:
        return "closed";
    default:
        return error_string(status);
    }
}

static inline void note_proposed(void *arg, int status, uint64_t index)
{
    assert_ptr_equal(arg, &m);
    note_call("entry %" PRIu64 " %s", index, status_name(status));
}

static inline void note_read(void *name, int status)
{
    note_call("%s %s", (char *)name, status_name(status));
}

/* With its header, the entry has 20 bytes. */
static inline int propose(void)
{
    return quorum_propose(q, STR("data"), 11, 12, note_proposed, &m);
}

static inline void commit_entries(unsigned count)
{
    while (count--) {
        assert_ok(propose());
        replicate();
    }
}

/* The callback for send requests that a test makes in the place of libraft. The request's data is its name. */
static inline void note_send(struct raft_io_send *req, int status)
{
    note_call("%s %s", (char *)req->data,
              !status                   ? "sent"
              : status == RAFT_CANCELED ? "canceled"
                                        : "failed");
}

static inline struct digest chain_at(uint64_t index)
{
    struct digest chain;
    assert_ok(store_chain_at(m.store, index, &chain, &err));
    return chain;
}

/* Returns the encoded configuration of the first `count` masters, which is valid until the next call. */
static inline struct str configuration_of(unsigned count)
{
    static char copy[256];
    struct raft_configuration conf;
    size_t n;
    raft_configuration_init(&conf);
    for (unsigned i = 0; i < count; i++)
        assert_ok(raft_configuration_add(&conf, m.servers[i].id, m.servers[i].address, RAFT_VOTER));
    void *bytes = configuration_write(&conf, &n);
    memcpy(copy, bytes, n);
    raft_free(bytes);
    raft_configuration_close(&conf);
    return (struct str){copy, n};
}

/* Describes a keyframe of term 2. It matches the log if the log has that entry. */
static inline struct keyframe_meta meta_at(uint64_t index)
{
    struct keyframe_meta meta = {.revision = index * 10,
                                 .index = index,
                                 .term = 2,
                                 .configuration_index = 1,
                                 .configuration = configuration_of(3)};
    if (store_chain_at(m.store, index, &meta.chain, NULL)) meta.chain = digest_of("other", 5);
    return meta;
}

static inline void write_keyframe(struct keyframe_meta meta)
{
    struct keyframe_writer *w;
    assert_ok(keyframe_create(m.store, &meta, &w, &err));
    assert_ok(keyframe_add(w, STR("STATE"), &err));
    assert_ok(keyframe_finish(w, &err));
}

static inline void finish_keyframe(uint64_t bytes, int status)
{
    if (!status) write_keyframe(m.requested);
    quorum_keyframe_done(q, &m.requested, bytes, status);
    run_disk();
}

/* Changes every occurrence of the text in the first file that matches, because LMDB keeps older copies of pages. */
static inline void damage_file(const char *pattern, const char *text)
{
    static char bytes[256 * 1024];
    glob_t found;
    mem_auto char *path = mem_printf("%s/%s", m.dir, pattern);
    assert_ok(glob(path, 0, NULL, &found));
    FILE *f = fopen(found.gl_pathv[0], "r+");
    globfree(&found);
    size_t n = fread(bytes, 1, sizeof bytes, f), changed = 0;
    for (char *at = bytes; (at = memmem(at, n - (size_t)(at - bytes), text, strlen(text)));
         changed++) {
        assert_ok(fseek(f, at - bytes, SEEK_SET));
        fputc(*at ^= 1, f);
    }
    fclose(f);
    assert_true(changed > 0);
}

static inline uint64_t stored_backfill(void)
{
    uint64_t last;
    assert_ok(store_backfill_get(m.store, &last, &err));
    return last;
}

#define assert_hard_state(term, vote)                                                              \
    do {                                                                                           \
        uint64_t stored_term, stored_vote;                                                         \
        store_hard_state_get(m.store, &stored_term, &stored_vote);                                 \
        assert_int_equal(stored_term, term);                                                       \
        assert_int_equal(stored_vote, vote);                                                       \
    } while (0)
