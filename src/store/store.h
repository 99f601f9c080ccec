/* The store: the data directory of one master.
 *
 *   lock            flock'ed by the process that may write; holds its pid. A second writer gets
 *                   E_LOCKED
 *   identity        msgpack: cluster id, server id, format version; written once at bootstrap
 *   slots           hard state of Raft: term and vote
 *   committed       index up to which the log is known to be committed. Not synced, so it may lag.
 *                   Readers use it to leave out the uncommitted tail. A log that ends before it has
 *                   lost entries: E_CORRUPT at open
 *   lives           random numbers drawn by the last starts of this master
 *   past            evidence of stale disks: how far this master and its peers have come
 *   members         the newest list of masters that this one knows, once masters were added or removed
 *   addresses       cache of the masters' last known API and node addresses (master/keys/addresses.h)
 *   backfill        only while the log is being completed from another master's log: the last entry
 *                   that Raft knows of
 *   log/N.mdb       segments: LMDB environments (MDB_NOSUBDIR) named by their first index. The
 *                   newest takes appends. The others are not written again, unless a truncation
 *                   makes one of them the newest. store_rewrite puts another file in their place
 *   log/N.reset     the new log of an unfinished store_reset; the next open completes it
 *   log/N.first     the segments before N.mdb are dropped, and are being removed
 *   keyframes/R.mdb whole states, named by revision (keyframe/keyframe.h)
 *   erased          the revision of the last erasure that was carried out on these files
 *   clock-steps     the entries whose time is earlier than that of the entry before, because a
 *                   wrong clock was set right: a search by time needs them
 *   past-index/     the index of the log (history/index/past_index.h), which can be deleted at any time
 *   ballast         reserved space that is freed when the disk is full, so that writes under way
 *                   still fit; reserved again when there is room
 *   backup          only in a backup: what it holds (history/backup/backup_info.h). Such a directory
 *                   can be read, but no master runs on it
 *
 * Record: one Raft entry, as a header (index, term, type, flags, payload length, first revision,
 * time, previous chain digest, crc32c over all of it) and its payload.
 * Chain: digest(previous digest, index, term, type, payload), from the first entry on. Each master
 * computes it for itself, so equal logs have equal chains. An entry from which old values were erased
 * holds the value of the original (proto/log/erased_entry.h).
 * Damage: LMDB commits are atomic, so a record that fails its checksum or breaks the chain is never
 * a torn write. It is reported with segment and index, and never returned to a reader.
 *
 * LMDB trusts its pages and may crash on damaged ones. Therefore:
 *   - store_open reads the end of the log (the last 64 MiB of the newest segment, and where the
 *     newest segments join) in a child process; store_verify reads everything that way.
 *   - Before any other use of a segment its pages are checked (log/segment_pages.c). Damage in an
 *     old segment is then an error for the cursor that meets it, and the process goes on.
 *   - A read-only store beside a running master cannot check the newest segment, because it is
 *     being written: damage there may end the reading process.
 *
 * Threads: one writer at a time (the committer) for append, truncate and reset. The hard state
 * belongs to one thread (the core). Everything that reads the log may run in any thread, or in
 * another process (read_only), while the writer goes on. A process can open a directory only once,
 * for reading or writing (E_LOCKED): share the handle. All functions are synchronous; durable means
 * synced when the function returns. */
#ifndef LOGSHIP_STORE_STORE_H
#define LOGSHIP_STORE_STORE_H

#include "base/buf.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/str.h"

#include <stdbool.h>

struct histogram;
struct store;

struct store_options {
    const char *dir;
    bool read_only;  /* takes no lock, so it may run beside the master (log, replay, verify) */
    bool check_only; /* read_only, and opens damaged directories too: for store_verify only */
    /* read_only, for a directory that no process uses: reads the whole log to check it, and opens
     * the directory whatever the other files say. All of the log counts, store_committed_get knows
     * nothing. E_LOCKED: it is in use. */
    bool log_only;
    /* read_only, for who then reads the log to its end: the end is not checked twice, if no process uses the
     * directory. store_check_rest completes the check. */
    bool check_later;
    bool create;          /* make the directory if there is none; the caller sets the identity */
    size_t segment_bytes; /* size after which a new segment begins; 0: 128 MiB */
    size_t ballast_bytes; /* 0: 16 MiB; there is none with read_only or no_sync */
    bool no_sync;         /* nothing is made durable: for tests, and backups until they are whole */
    bool no_fork;         /* simulation only: looks for damage without a child process */
    bool second_votes;    /* simulation only: allows a second vote in a term (breaks rule S5) */
};

struct store_identity {
    char cluster[37]; /* cluster uuid */
    uint64_t server_id;
};

int store_open(struct store **out, const struct store_options *options, struct error *err);
bool store_is_in_use(const char *dir); /* does a process hold this directory for writing? */
/* After check_later: completes the check, with the same findings. A cursor has returned the entries from `first` to
 * `last`, which need no other look; first > last: none. */
int store_check_rest(struct store *s, uint64_t first, uint64_t last, struct error *err);
void store_close(struct store *s);

/* get: E_NOTFOUND before the first set. set: E_CONFLICT if another identity is stored. */
int store_identity_get(struct store *s, struct store_identity *out, struct error *err);
int store_identity_set(struct store *s, const struct store_identity *identity, struct error *err);
/* Builds that do not know this format refuse the directory from now on, before they change anything. After
 * these two come the formats of the log (proto/log/event.h), from 5 on. */
enum { STORE_FORMAT_FIRST = 1, STORE_FORMAT_MEMBER_LISTS = 2 };
int store_identity_raise(struct store *s, uint64_t format, struct error *err);
/* The newest list of masters, as raft/members/roster.h writes it. get: appends it to `out`; E_NOTFOUND:
 * none. set: durable on return, needs free space. */
int store_members_get(struct store *s, struct buf *out, struct error *err);
int store_members_set(struct store *s, struct str list, struct error *err);

/* Term and vote. set ends the process if it would change a vote within a term (rule S5). Raft
 * stores a term before it appends entries of that term, so a log with a newer term than the hard
 * state is refused as damaged at open. */
void store_hard_state_get(const struct store *s, uint64_t *out_term, uint64_t *out_vote);
int store_hard_state_set(struct store *s, uint64_t term, uint64_t vote, struct error *err);

struct record {
    uint64_t index, term;
    uint8_t type;            /* RAFT_COMMAND, RAFT_BARRIER, RAFT_CHANGE */
    uint64_t first_revision; /* of a command entry, else 0 */
    int64_t time_ms;         /* likewise */
    struct str payload;
};

struct log_bounds {
    uint64_t first_index, last_index; /* last < first: empty */
    uint64_t last_term;
    struct digest chain; /* of the last record */
};
struct log_bounds store_bounds(const struct store *s);

/* Durable on return, all or nothing. Indexes must follow the last one and terms never fall
 * (E_INVALID). At most 64 MiB an entry and 256 MiB a call (E_TOOBIG).
 * E_FULL: nothing was written, try again later. E_IO: the log cannot be written until reopened. */
int store_append(struct store *s, const struct record *records, size_t n, struct error *err);
/* How long its commits take, with their sync; and with all around them. In microseconds; any thread may read them. */
const struct histogram *store_commit_times(const struct store *s);
const struct histogram *store_append_times(const struct store *s);
/* Drops entries from from_index to the end; a crash at any moment leaves a prefix of the log.
 * last_index + 1 does nothing. E_INVALID: the entry is committed. Else errors as above. */
int store_truncate(struct store *s, uint64_t from_index, struct error *err);
/* Begins a new segment, unless the newest is empty. Threads and errors as for append. */
int store_roll(struct store *s, struct error *err);
/* Writes the segment of this entry anew, with the payloads that fn appends to `out`; nothing: it stays. `chain`:
 * after the record, and it must stay the same. The new file is compared with the old one and takes its place, all or
 * nothing. The old one is overwritten. One call at a time, any thread, beside readers and the writer. E_BUSY:
 * the segment is the newest, or in use: see store_roll. E_FULL: there is no space for a copy. */
typedef int store_rewrite_fn(void *ctx, const struct record *r, const struct digest *chain,
                             struct buf *out, struct error *err);
int store_rewrite(struct store *s, uint64_t index, store_rewrite_fn *fn, void *ctx,
                  struct error *err);
/* Makes the log begin with this entry, which is committed, and removes the files before. A crash leaves it as it was,
 * or beginning here or with the segment of this entry. Threads and errors as for store_rewrite. */
int store_drop_before(struct store *s, uint64_t index, struct error *err);
/* E_FULL: store_drop_before would find no room for its copy of the rest of a segment, even if the caller freed
 * `freed_bytes` first. */
int store_check_drop_room(struct store *s, uint64_t index, uint64_t freed_bytes, struct error *err);
uint64_t store_log_bytes(struct store *s); /* of all segments */
/* The pages of the log that were read since the last call no longer count as this process's memory. They stay in the
 * kernel's cache. Any thread, beside readers and the writer; takes some milliseconds for each full segment. */
void store_unmap_pages(struct store *s);
/* The revision of the last erasure that was carried out; 0: none, or not known. set: durable. */
uint64_t store_erased_get(struct store *s);
int store_erased_set(struct store *s, uint64_t revision, struct error *err);

/* After a keyframe was installed: empties the log, which goes on at index + 1 with this chain.
 * Removes the segments before. Atomic over a crash. The committed index becomes `index`. */
int store_reset(struct store *s, uint64_t index, uint64_t term, const struct digest *chain,
                struct error *err);
/* At any index from first_index - 1 (the entry that the first one continues) to last_index. E_GONE:
 * before that, E_NOTFOUND: after it. */
int store_chain_at(struct store *s, uint64_t index, struct digest *out, struct error *err);
int store_term_at(struct store *s, uint64_t index, uint64_t *out_term, struct error *err);

void store_committed_set(struct store *s, uint64_t index); /* cheap; not synced */
uint64_t store_committed_get(struct store *s);

/* Evidence from which raft/members detects a stale disk: how far this master and its peers are
 * known to have come, which must never go back.
 * get: E_NOTFOUND before the first set; E_CORRUPT: both copies are damaged.
 * set: durable on return, needs no free space, any thread. Of overlapping calls the one with the
 * highest version wins. */
enum { STORE_PEERS_MAX = 9 };
struct store_peer {
    uint64_t id;
    uint64_t incarnation; /* how often it has started */
    uint64_t start_id;    /* random number drawn by that start */
    uint64_t term, index; /* the furthest that this master has seen of it */
};
enum store_refusal {
    STALE_DISK_PROVED = 1,  /* by a peer: this disk is stale, or its master was replaced */
    STALE_DISK_REMOVED = 2, /* the master was removed from the cluster */
};
struct stale_disk_evidence {
    uint64_t incarnation, start_id; /* of this process */
    uint32_t refused;               /* enum store_refusal */
    uint32_t count;                 /* of peers */
    struct store_peer peers[STORE_PEERS_MAX];
    /* Index of the committed entry that gave a master its member slot. 0: none is known; founding
     * members have none. */
    uint64_t slot_entries[STORE_PEERS_MAX]; /* by position in peers */
    uint64_t slot_entry;                    /* of this master */
    uint64_t slot_entry_applied;            /* 1: this master has applied that entry, so it votes */
};
int store_stale_disk_get(struct store *s, struct stale_disk_evidence *out, struct error *err);
int store_stale_disk_set(struct store *s, const struct stale_disk_evidence *evidence,
                         uint64_t version, struct error *err);

/* The random numbers that the last starts of this master drew.
 * get: E_NOTFOUND, E_CORRUPT: none is known. set: durable on return, needs free space. */
enum { STORE_INCARNATIONS_MAX = 1024 };
struct store_incarnations {
    uint64_t incarnation;                       /* the newest one in start_ids */
    uint64_t count;                             /* of start_ids */
    uint64_t start_ids[STORE_INCARNATIONS_MAX]; /* oldest first; 0: not known */
};
int store_incarnations_get(struct store *s, struct store_incarnations *out, struct error *err);
int store_incarnations_set(struct store *s, const struct store_incarnations *incarnations,
                           struct error *err);

/* While a log that is far behind is completed from another master's (raft/snapshot/backfill.h), it
 * holds entries that Raft does not know of yet. begin notes durably the last entry that Raft knows;
 * end removes the note. get: 0 if Raft knows all of the log. Threads as for append. */
int store_backfill_begin(struct store *s, uint64_t last, struct error *err);
int store_backfill_end(struct store *s, struct error *err);
int store_backfill_get(struct store *s, uint64_t *out_last, struct error *err);

/* Reading the log forward. A cursor copies a stretch (up to 256 KiB or one record) out of one short
 * LMDB transaction and serves from the copy. So it holds no LMDB reader between calls, and a
 * payload stays valid until the next call whatever the writer does. One user per cursor; any
 * thread.
 * 0: a record. E_NOTFOUND: the end; a later call returns what was appended since. E_CORRUPT: err
 * names the damage. E_GONE: index below the first. E_CONFLICT: entries that were already returned
 * have been truncated and replaced (cannot happen up to the committed index). */
struct store_cursor;
int store_cursor_open(struct store *s, uint64_t index, struct store_cursor **out,
                      struct error *err);
int store_cursor_next(struct store_cursor *c, struct record *out, struct error *err);
/* After E_CORRUPT: the next call goes on behind that entry. */
void store_cursor_skip(struct store_cursor *c);
/* For a long way: copies up to 8 MiB at once, which takes less time for each record. */
void store_cursor_hurry(struct store_cursor *c);
/* For committed entries whose hash chain another cursor has just checked: checks only their checksums. */
void store_cursor_trust_chain(struct store_cursor *c);
void store_cursor_rest(struct store_cursor *c); /* frees the copy, for a cursor that will wait */
void store_cursor_close(struct store_cursor *c);
/* Index of the last command entry that begins at or before this revision, else of the first one
 * after it. If the log has the revision, it is in that entry. E_NOTFOUND: no command entries. */
int store_find_revision(struct store *s, uint64_t revision, uint64_t *out_index, struct error *err);
/* Index of the last command entry written at or before this time, also if clocks were set back.
 * E_NOTFOUND: all are younger. */
int store_find_time(struct store *s, int64_t time_ms, uint64_t *out_index, struct error *err);
/* Index of the last entry up to which all are written at or before this time; 0: none. After a clock was set, that may
 * be an earlier one than store_find_time gives. */
int store_find_older(struct store *s, int64_t time_ms, uint64_t *out_index, struct error *err);
/* Index of the last entry that has to go so that the log has about so many bytes; 0: none. */
int store_find_bytes(struct store *s, uint64_t bytes, uint64_t *out_index, struct error *err);

struct store_usage {
    uint64_t disk_free_bytes, disk_bytes; /* disk_bytes 0: not known */
    bool low;    /* less free than 64 MiB or a fifth of the disk, whichever is less */
    bool scarce; /* less than a quarter of that */
    bool ballast_spent;
};
struct store_usage store_usage(struct store *s); /* one statvfs: cheap enough for every tick */
/* Whether a disk of this size is `low` with so much free. */
bool store_space_is_low(uint64_t free_bytes, uint64_t disk_bytes);
/* False: somebody has removed or moved the directory, or the newest segment. Writes to open files succeed all the same.
 * Also false for a moment while the log is cut or replaced. */
bool store_is_in_place(struct store *s);

/* Reads everything: checksums, chain, joints of segments, hard state, identity, keyframes. Calls
 * report for each finding (damage true) and for progress. Returns 0 or E_CORRUPT. Reads each
 * segment in a child process. */
typedef void store_report_fn(void *ctx, bool damage, const char *line);
int store_verify(struct store *s, store_report_fn *report, void *ctx, struct error *err);

#endif
