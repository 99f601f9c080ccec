/* Encodes and decodes the frames that masters exchange. Each frame is one msgpack array, [type, fields...].
 *
 * Raft messages of libraft:
 *     APPEND       term, previous index, previous term, commit, [[term, type, bytes], ...]
 *     APPENDED     term, rejected, last index, abstains (sent only by a learner that would not vote yet)
 *     VOTE         term, last index, last term, pre-vote
 *     VOTED        term, granted, pre-vote
 * Sending a keyframe to a follower (raft/snapshot/install.h):
 *     OFFER        term, stream, revision, index, index term, size, configuration index,
 *                  configuration, members
 *     PULL         stream, offset
 *     CHUNK        stream, offset, bytes
 * Linearizable reads (raft/quorum/reads.h):
 *     PING, PONG   incarnation, nonce, term
 *     ASK          incarnation, nonce
 *     ANSWER       incarnation, nonce, status, index
 * Messages of the application (quorum_send):
 *     APPLICATION  bytes
 * Fetching the history before a keyframe (raft/snapshot/backfill.h):
 *     FETCH        stream, after, last, limit, chain
 *     RECORDS      stream, after, verdict, [[term, type, first revision, time, bytes], ...]
 * Catching up across an erasure (raft/snapshot/horizon.h):
 *     HORIZON      term, horizon, erased index
 * APPEND, OFFER and RECORDS may end with the same two numbers.
 * APPEND, CHUNK and RECORDS may be sent inside a compressed frame (compressed_frame.h).
 *
 * libraft trusts its input, so wire_read checks the structure, the value ranges, the order of terms and the sizes.
 * Peers are authenticated, and the checks protect against bugs and corruption as much as against attacks. The protocol
 * omits libraft's TimeoutNow message and its "disrupt leader" flag, because leadership is never transferred (guard S5
 * in raft/guards/guards.h). */
#pragma once

#include "base/error.h"
#include "proto/codec/mp.h"
#include "raft/wire/member_list.h"
#include "store/store.h"

struct raft_entry;
struct raft_configuration;

enum wire_type {
    WIRE_APPEND = 1,
    WIRE_APPENDED,
    WIRE_VOTE,
    WIRE_VOTED,
    WIRE_OFFER,
    WIRE_PULL,
    WIRE_CHUNK,
    WIRE_PING,
    WIRE_PONG,
    WIRE_ASK,
    WIRE_ANSWER,
    WIRE_APPLICATION,
    WIRE_FETCH,
    WIRE_RECORDS,
    WIRE_HORIZON = WIRE_RECORDS + 2, /* The number before it marks a compressed frame. */
};

/* The result that a WIRE_RECORDS frame reports: the requested records follow, the two logs differ at the requested
 * index, or the leader no longer has the records. */
enum wire_verdict { RECORDS_FOLLOW, RECORDS_DIFFER, RECORDS_GONE };

enum {
    WIRE_ENTRY_MAX = 8 * 1024 * 1024, /* The maximum size of one entry in bytes. */
    WIRE_ENTRIES_MAX = 16384,         /* The maximum number of entries in one frame. */
    WIRE_FRAME_MAX = 16 * 1024 * 1024,
    WIRE_CONFIGURATION_MAX = 8192,
    /* The size of a command's header, which holds the first revision and the time in little-endian order. */
    ENTRY_HEADER = 16,
    /* The record type of the entry that replaces a member (raft/members/membership.h). Its payload is the new ID, the
     * old ID and the time, 8 bytes each. libraft sees the entry as a command with the impossible revision
     * REPLACEMENT_REVISION. On disk it has a separate type, so that no reader mistakes it for a command of the
     * application. */
    RECORD_REPLACEMENT = 16,
    REPLACEMENT_BYTES = 24,
    /* The record type of an entry that holds a new member list (member_list.h). libraft sees the entry as a command
     * with the impossible revision MEMBERS_REVISION. */
    RECORD_MEMBERS = 17,
    WIRE_MEMBERS_MAX = 4096,
};
#define REPLACEMENT_REVISION UINT64_MAX
#define MEMBERS_REVISION     (UINT64_MAX - 1)

/* How far erasures may have changed the sender's data, and how far they are complete. It is not sent if `horizon` is
 * 0, as it always is below the level of FEATURE_DELTAS. */
struct wire_stamp {
    uint64_t horizon, erased_index;
};

/* A decoded frame. After wire_read, its strings and msgpack values point into the bytes of the frame. */
struct wire {
    enum wire_type type;
    uint64_t term;
    struct wire_stamp stamp;
    union {
        struct {
            uint64_t prev_index, prev_term, commit;
            uint32_t count;
            struct mp entries;
        } append;
        struct {
            uint64_t rejected, last_index;
            bool abstains;
        } appended;
        struct {
            uint64_t last_index, last_term;
            bool pre;
        } vote;
        struct {
            bool granted, pre;
        } voted;
        struct {
            uint64_t stream, revision, index, index_term, size, conf_index;
            struct str conf, members;
        } offer;
        /* The fields of WIRE_CHUNK and WIRE_PULL. */
        struct {
            uint64_t stream, offset;
            struct str bytes; /* Only WIRE_CHUNK has this field. */
        } chunk;
        struct {
            uint64_t incarnation, nonce, index;
            int64_t status;
        } read;
        struct {
            /* Only WIRE_FETCH has `last`, `limit` and `chain`. */
            uint64_t stream, after, last, limit;
            struct str chain;
            uint64_t verdict;
            uint32_t count;
            struct mp records;
        } log;
        struct str application;
    };
};

/* Decodes and validates a frame. Returns 0, or E_INVALID with an explanation in `err`. */
MUST_CHECK int wire_read(struct str frame, struct wire *out, struct error *err);
/* Copies the entries of a WIRE_APPEND into the form that libraft expects: one array of entries and one batch that holds
 * their bytes. Both are allocated with libraft's allocator. Returns NULL if there are no entries. */
struct raft_entry *wire_entries(const struct wire *append);
/* Reads the next command among the entries of a WIRE_APPEND, without its header. Returns false at the end. */
bool wire_command_next(struct mp_iter *it, struct str *out);
/* Reads the next record of a WIRE_RECORDS frame. The record's index is not set, and its payload points into the frame.
 * Returns false at the end or if the record is malformed. */
bool wire_record_next(struct mp_iter *it, struct record *out);
void wire_put_record(struct buf *out, const struct record *r);
/* Encodes any frame except a WIRE_APPEND with entries, which needs wire_write_append. */
void wire_write(struct buf *out, const struct wire *w);
void wire_write_append(struct buf *out, const struct wire *w, const struct raft_entry *entries,
                       unsigned count);

/* Returns whether the command replaces a member. `command` must include its header. */
bool wire_is_replacement(struct str command);
bool wire_is_member_list(struct str command);

/* Decodes a Raft configuration in libraft's encoding. Use it instead of libraft's decoder, which reads past the end of
 * a short buffer. In a keyframe, the member list follows the configuration if the log contains a member list. */
MUST_CHECK int configuration_read(struct str bytes, struct raft_configuration *out,
                                  struct error *err);
/* Decodes the member list that follows a configuration. Returns E_NOTFOUND if there is none. */
MUST_CHECK int configuration_read_list(struct str bytes, struct member_list *out);
/* Encodes a configuration into memory from raft_malloc. The padding is zeroed, so that equal configurations have
 * identical bytes. */
void *configuration_write(const struct raft_configuration *conf, size_t *out_n);
