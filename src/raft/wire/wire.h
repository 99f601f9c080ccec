/* The frames that masters exchange: one msgpack array each, [type, fields...].
 *
 * Of libraft:
 *     APPEND       term, previous index, previous term, commit, [[term, type, bytes], ...]
 *     APPENDED     term, rejected, last index, [abstains]: of a learner that would not vote yet
 *     VOTE         term, last index, last term, pre-vote
 *     VOTED        term, granted, pre-vote
 * A keyframe for a follower (snapshot/install.h):
 *     OFFER        term, stream, revision, index, index term, size, configuration index,
 *                  configuration, members
 *     PULL         stream, offset
 *     CHUNK        stream, offset, bytes
 * Linearizable reads (quorum/reads.h):
 *     PING, PONG   incarnation, nonce, term
 *     ASK          incarnation, nonce
 *     ANSWER       incarnation, nonce, status, index
 * Of the application (quorum_send):
 *     APPLICATION  bytes
 * The history before a keyframe (snapshot/backfill.h):
 *     FETCH        stream, after, last, limit, chain
 *     RECORDS      stream, after, verdict, [[term, type, first revision, time, bytes], ...]
 *
 * libraft trusts what it gets, so wire_read checks shape, ranges, order of terms and sizes. The
 * peers are authenticated; the checks are against defects and damage as much as against malice.
 * libraft's TimeoutNow and its "disrupt leader" flag do not exist here: leadership is never
 * transferred (guard S5). */
#ifndef LOGSHIP_RAFT_WIRE_WIRE_H
#define LOGSHIP_RAFT_WIRE_WIRE_H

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
};

enum wire_verdict { RECORDS_FOLLOW, RECORDS_DIFFER, RECORDS_GONE }; /* of WIRE_RECORDS */

enum {
    WIRE_ENTRY_MAX = 8 * 1024 * 1024, /* bytes of one entry */
    WIRE_ENTRIES_MAX = 16384,         /* in one message */
    WIRE_FRAME_MAX = 16 * 1024 * 1024,
    WIRE_CONFIGURATION_MAX = 8192,
    ENTRY_HEADER = 16, /* of a command: first revision and time, little-endian */
    /* The entry that replaces a member (members/membership.h): new id, old id and time, 8 bytes
     * each. To libraft it is a command with the impossible revision REPLACEMENT_REVISION; on disk
     * it has this type of its own, so that no reader takes it for a command of the application. */
    RECORD_REPLACEMENT = 16,
    REPLACEMENT_BYTES = 24,
    /* The entry that lists the masters anew (member_list.h), likewise with a revision and a type of its own. */
    RECORD_MEMBERS = 17,
    WIRE_MEMBERS_MAX = 4096,
};
#define REPLACEMENT_REVISION UINT64_MAX
#define MEMBERS_REVISION     (UINT64_MAX - 1)

/* A frame that was read points into its bytes. */
struct wire {
    enum wire_type type;
    uint64_t term;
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
        struct {
            uint64_t stream, offset;
            struct str bytes; /* of a chunk */
        } chunk;              /* and pull */
        struct {
            uint64_t incarnation, nonce, index;
            int64_t status;
        } read;
        struct {
            uint64_t stream, after, last, limit; /* last, limit and chain: of a fetch */
            struct str chain;
            uint64_t verdict;
            uint32_t count;
            struct mp records;
        } log;
        struct str application;
    };
};

/* 0, or E_INVALID with a sentence. */
int wire_read(struct str frame, struct wire *out, struct error *err);
/* The entries of a WIRE_APPEND as libraft wants them: one array, one batch, both from
 * raft_malloc. */
struct raft_entry *wire_entries(const struct wire *append);
/* The next record of a WIRE_RECORDS, without its index; the payload points into the frame. */
bool wire_record_next(struct mp_iter *it, struct record *out);
void wire_put_record(struct buf *out, const struct record *r);
void wire_write(struct buf *out, const struct wire *w); /* all but WIRE_APPEND with entries */
void wire_write_append(struct buf *out, const struct wire *w, const struct raft_entry *entries,
                       unsigned count);

bool wire_is_replacement(struct str command); /* a command with its header */
bool wire_is_member_list(struct str command);

/* Configurations as libraft encodes them. libraft's own decoder reads past the end of a short
 * buffer. In a keyframe, the list of masters follows if an entry of the log has one. */
int configuration_read(struct str bytes, struct raft_configuration *out, struct error *err);
int configuration_read_list(struct str bytes, struct member_list *out); /* E_NOTFOUND: without */
/* Into memory of raft_malloc; padding is zero, so that equal configurations are equal bytes. */
void *configuration_write(const struct raft_configuration *conf, size_t *out_n);

#endif
