/* The store manages the data directory of one master, which contains these files:
 *
 *   lock             Locked with flock by the process that may write, and holds its PID. A second writer gets
 *                    E_LOCKED.
 *   identity         The cluster ID, server ID and format version, in msgpack. It is created at bootstrap.
 *   slots            Raft's hard state, which is the term and the vote.
 *   committed        The index up to which the log is known to be committed. It is not synced, so it may lag.
 *                    Readers use it to skip the uncommitted tail. If the log ends before this index, entries
 *                    were lost. The file also names the newest segment, so that its deletion is noticed.
 *   floor, holes     How far a log that has lost its end can have reached, and the entries that could not be
 *                    repaired (repair.h).
 *   repairs          The number of repairs, and the times of the last ones (history/repair/repair_record.h).
 *   lost-objects     The objects that the entries in `holes` are known to have changed (history/repair/loss.h).
 *   lives            The random start IDs of this master's most recent starts.
 *   past             Evidence for detecting stale disks: the known progress of this master and its peers.
 *   members          The newest member list that this master knows, once masters have been added or removed.
 *   addresses        A cache of the masters' last known API and node addresses (master/keys/addresses.h).
 *   backfill         The index of the last entry that Raft knows about. It exists only while the log is being
 *                    completed from another master's log.
 *   log/N.mdb        The log segments. Each is an LMDB environment (MDB_NOSUBDIR) named after its first index.
 *                    Appends go to the newest. The others are not modified, unless a truncation makes one of
 *                    them the newest. store_rewrite replaces a segment with a new file, and so does compression
 *                    (compression/compressor.h), which keeps the name.
 *   wal              The write-ahead log, with the entries after the newest segment (log/wal.h). It exists only
 *                    while a master runs, and after a crash.
 *   log/N.reset      The new log of an unfinished store_reset, which the next store_open completes.
 *   log/N.first      Marks the segments before N.mdb as dropped while their files are being deleted.
 *   keyframes/R.mdb  Snapshots of the whole state, named after their revision (keyframe/keyframe.h). They
 *                    may be compressed too.
 *   erased           The revision of the last erasure that was carried out on these files.
 *   clock-steps      The entries whose timestamp is earlier than the previous entry's because a wrong clock was
 *                    corrected. Searches by time need them.
 *   ages             How long this master has run, and how its clock has jumped (state/ages.h).
 *   scrub            The position of the scrub in a large directory (master/core/scrub_job.c). It can be deleted.
 *   past-index/      The index of the log (history/index/past_index.h), which can be deleted at any time.
 *   ballast          Reserved space that is freed when the disk is full, so that writes in progress still fit.
 *                    It is reserved again when there is enough space.
 *   site             Whether the master votes or follows another site (history/sites/site_file.h).
 *   settings         An encrypted copy of the cluster's settings (master/settings/sync/settings_copy.h).
 *   backup-schedule  An encrypted copy of the backup schedule, for repairs (master/backup/backup_copies.h).
 *   lost-N/          A backup with the changes that were lost when another site was promoted.
 *   backup           Exists only in a backup and describes its contents (history/backup/single/backup_info.h). A backup
 *                    can be read, but no master can run on it.
 *
 * A record is one Raft entry. It consists of a header (index, term, type, flags, payload length, first revision, time,
 * the previous chain digest, and a CRC32C of the whole record) and the payload.
 *
 * The hash chain links all entries from the first one on: each value is digest(previous digest, index, term, type,
 * payload). Every master computes it independently, so equal logs have equal chains. An entry from which old values
 * were erased stores the chain value of the original entry (proto/log/erased_entry.h).
 *
 * LMDB commits are atomic, and the write-ahead log recognizes its incomplete frames, so a record that fails its
 * checksum or breaks the chain is damaged, never a torn write. It is reported with its file and index, never returned
 * to a reader, and noted for repair (repair.h).
 *
 * LMDB trusts its pages and may crash on damaged ones. Therefore:
 *   - store_open reads the end of the log (the last 64 MiB of the newest segment, and the boundaries between the
 *     newest segments) in a child process. store_verify reads everything that way.
 *   - Before any other use of a segment, its pages are checked (log/segment_pages.c). Damage in an old segment is
 *     then an error for the cursor that reaches it, and the process keeps running.
 *   - A read-only store cannot check the newest segment while a running master writes to it, so damage in that
 *     segment may crash the reading process.
 *
 * Only one thread at a time (the committer) may append, truncate or reset. The hard state belongs to one thread (the
 * core thread). Functions that read the log may run on any thread, or in another process (read_only), concurrently with
 * the writer. A process can open a directory only once, whether for reading or writing, and gets E_LOCKED the second
 * time, so its threads must share the handle. All functions are synchronous, and "durable" means that the data is
 * synced when the function returns. */
#pragma once

#include "base/buf.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/str.h"

struct histogram;
struct store;

struct store_options {
    const char *dir;
    /* Opens the store without taking the lock, so that the log, replay and verify commands can run while the master
     * does. */
    bool read_only;
    /* Implies read_only, and also opens damaged directories. The handle may be used only for store_verify. */
    bool check_only;
    /* Implies read_only, and is for a directory that no process uses; store_open returns E_LOCKED otherwise. It checks
     * the whole log and ignores the other state files. The committed index is therefore unknown, and
     * store_committed_get cannot be used to skip the uncommitted tail. */
    bool log_only;
    bool accepts_losses; /* With log_only, final holes (repair.h) are no damage. */
    /* For a read_only caller that will read the log to its end anyway. If no process uses the directory, store_open
     * does not check the end of the log, which avoids reading it twice. store_finish_check completes the check. */
    bool check_later;
    /* Opens a damaged log too, and reads the intact records of damaged segments (repair.h). The caller must check
     * store_end_is_damaged before it writes. */
    bool repairs;
    /* Creates the directory if it does not exist. The caller then sets the identity. */
    bool create;
    size_t segment_bytes; /* The size at which a new segment is started. 0 means 128 MiB. */
    /* The size of the ballast file. 0 means 16 MiB. There is no ballast with read_only or no_sync. */
    size_t ballast_bytes;
    /* Disables all syncing. It is used by tests, and for backups until they are complete. */
    bool no_sync;
    bool no_fork; /* Checks for damage without a child process. Only the simulation uses it. */
    /* Allows a second vote in one term, which violates guard S5 (raft/guards/guards.h). Only the simulation uses it. */
    bool second_votes;
};

struct store_identity {
    char cluster[37]; /* The UUID of the cluster. */
    uint64_t server_id;
};

int store_open(struct store **out, const struct store_options *options, struct error *err);
/* Returns whether a process has this directory open for writing. */
bool store_is_in_use(const char *dir);
/* Completes the check that the check_later option deferred, and reports the same errors as store_open would have. The
 * entries from `first` to `last` are skipped, because a cursor has already returned and thus checked them. Pass first >
 * last if there are none. */
int store_finish_check(struct store *s, uint64_t first, uint64_t last, struct error *err);
void store_close(struct store *s);

/* Reads or stores the identity. store_identity_get returns E_NOTFOUND if none has been stored yet. store_identity_set
 * returns E_CONFLICT if a different one is stored. */
int store_identity_get(struct store *s, struct store_identity *out, struct error *err);
int store_identity_set(struct store *s, const struct store_identity *identity, struct error *err);
/* Changes the server ID in the identity, for a standby master that becomes a voter. */
int store_identity_renumber(struct store *s, uint64_t server_id, struct error *err);
/* The format versions of the data directory. Higher values, from 5 on, are the formats of the log (proto/log/event.h).
 * store_identity_raise_format raises the stored version to `format`. From then on, versions of Logship that do not know
 * that format refuse to open the directory, before they change anything. */
enum { STORE_FORMAT_FIRST = 1, STORE_FORMAT_MEMBER_LISTS = 2 };
int store_identity_raise_format(struct store *s, uint64_t format, struct error *err);
/* Reads or stores the newest member list, as encoded by raft/members/roster.h. store_members_get appends the list to
 * `out`, or returns E_NOTFOUND if there is none. store_members_set is durable and needs free disk space. */
int store_members_get(struct store *s, struct buf *out, struct error *err);
int store_members_set(struct store *s, struct str list, struct error *err);

/* Reads or stores Raft's term and vote. store_hard_state_set terminates the process if it would change the vote within
 * a term (guard S5). Raft stores a term before it appends entries of that term, so store_open treats a log with a newer
 * term than the hard state as damaged. */
void store_hard_state_get(const struct store *s, uint64_t *out_term, uint64_t *out_vote);
int store_hard_state_set(struct store *s, uint64_t term, uint64_t vote, struct error *err);
/* Returns the error that store_open would give a writer for the hard state in this directory. No repair helps then. */
int store_hard_state_check(const char *dir, struct error *err);

struct record {
    uint64_t index, term;
    uint8_t type; /* The entry type, such as RAFT_COMMAND, RAFT_BARRIER or RAFT_CHANGE. */
    /* The first revision in a command entry, or 0 for other entries. */
    uint64_t first_revision;
    int64_t time_ms; /* The timestamp of a command entry, or 0 for other entries. */
    struct str payload;
};

struct log_bounds {
    uint64_t first_index, last_index; /* The log is empty if last_index < first_index. */
    uint64_t last_term;
    struct digest chain; /* The hash chain value after the last record. */
};
struct log_bounds store_bounds(const struct store *s);

/* Appends the records atomically and durably. Their indexes must continue the log and their terms must not decrease, or
 * the result is E_INVALID. Returns E_TOOBIG for more than 64 MiB in one entry or 256 MiB in one call. E_FULL means that
 * the log is unchanged and the call can be retried, although a crash may bring the records back. After E_IO, the log
 * cannot be written until the store is reopened. */
int store_append(struct store *s, const struct record *records, size_t n, struct error *err);
/* Lets later appends use the write-ahead log. Any thread may call it, once the cluster can no longer be rolled back to
 * a version without that file. */
void store_use_wal(struct store *s);
/* Moves all entries into the segments and deletes the write-ahead log, for a clean stop. Nothing is lost if it fails.
 * It has the same threading rules as store_append. */
int store_remove_wal(struct store *s, struct error *err);
/* These functions return the latency histograms, in microseconds, of the commits (including their sync) and of
 * whole store_append calls. Any thread may read them. */
const struct histogram *store_commit_times(const struct store *s);
const struct histogram *store_append_times(const struct store *s);
/* Returns the total size of the records that were appended since the store was opened. Any thread may call it. */
uint64_t store_appended_bytes(const struct store *s);
/* Removes the entries from from_index to the end. A crash at any point leaves a prefix of the log. Does nothing if
 * from_index is last_index + 1. Returns E_INVALID if the entry is committed, and otherwise fails like store_append. */
int store_truncate(struct store *s, uint64_t from_index, struct error *err);
/* Removes the entries and keyframes after `index` even if they are committed, or the whole log if `index` is 0. It is
 * for a master whose branch of the log was abandoned. Nothing else may use the store meanwhile, and the call must be
 * repeated if it is interrupted. */
int store_rewind(struct store *s, uint64_t index, struct error *err);
/* Starts a new segment, unless the newest one is empty, and overwrites the write-ahead log. It has the same threading
 * rules and errors as store_append. */
int store_roll(struct store *s, struct error *err);
/* store_rewrite rewrites the segment that contains entry `index`. For each record, `fn` appends the new payload to
 * `out`, or appends nothing to keep the old one. `chain` is the hash chain value after the record, which the new
 * payload must preserve. The new file is verified against the old one and replaces it atomically, and the old file is
 * then overwritten with zeros. A compressed segment is compressed again.
 *
 * Any thread may call it, concurrently with readers and the writer, but only one call may run at a time. Returns E_BUSY
 * if the segment is in use or is the newest one (see store_roll), and E_FULL if there is no space for a copy. */
typedef int store_rewrite_fn(void *ctx, const struct record *r, const struct digest *chain,
                             struct buf *out, struct error *err);
int store_rewrite(struct store *s, uint64_t index, store_rewrite_fn *fn, void *ctx,
                  struct error *err);
/* Makes entry `index`, which must be committed, the first entry of the log, and deletes the files before it. After a
 * crash, the log is either unchanged, or starts at that entry or at the start of its segment. It has the same threading
 * rules and errors as store_rewrite. */
int store_drop_before(struct store *s, uint64_t index, struct error *err);
/* Returns E_FULL if store_drop_before would have no space to copy the remainder of the segment that contains `index`,
 * even if the caller freed `freed_bytes` first. */
int store_check_drop_space(struct store *s, uint64_t index, uint64_t freed_bytes,
                           struct error *err);
/* Returns the total size that the segments have without compression. Unlike their size on the disk, it is about the
 * same on all masters, and it bounds the space that a master needs after it has expanded or received its log. */
uint64_t store_log_bytes(struct store *s);
/* Unmaps the log pages that were read since the last call, so that they no longer count as this process's memory. They
 * stay in the kernel's page cache. Any thread may call it, concurrently with readers and the writer. It takes a few
 * milliseconds for each full segment. It also frees the cached blocks of compressed segments. */
void store_unmap_pages(struct store *s);
/* Reads or durably stores the revision of the last erasure that was carried out. store_erased_get returns 0 if there
 * was none or if it is unknown. */
uint64_t store_erased_get(struct store *s);
int store_erased_set(struct store *s, uint64_t revision, struct error *err);

/* Deletes all segments and starts an empty log that continues at index + 1 with the given term and chain. It is used
 * when a keyframe is installed, and is atomic across a crash. The committed index becomes `index`. */
int store_reset(struct store *s, uint64_t index, uint64_t term, const struct digest *chain,
                struct error *err);
/* These functions look up the hash chain value or the term at any index from first_index - 1 (the predecessor of the
 * first entry) to last_index. They return E_GONE for a lower index and E_NOTFOUND for a higher one. */
int store_chain_at(struct store *s, uint64_t index, struct digest *out, struct error *err);
int store_term_at(struct store *s, uint64_t index, uint64_t *out_term, struct error *err);

/* Records the committed index. It is cheap because it does not sync. */
void store_committed_set(struct store *s, uint64_t index);
uint64_t store_committed_get(struct store *s);

/* The evidence from which raft/members detects a stale disk: the known progress of this master and its peers, which
 * must never go backward.
 *
 * store_stale_disk_get returns E_NOTFOUND if nothing has been stored yet, and E_CORRUPT if both copies in the file are
 * damaged. store_stale_disk_set is durable, needs no free disk space, and may be called on any thread. If calls
 * overlap, the one with the highest `version` wins. */
enum { STORE_PEERS_MAX = 9 };
struct store_peer {
    uint64_t id;
    uint64_t incarnation; /* How many times the peer has started. */
    uint64_t start_id;    /* The random ID that the peer generated at its latest start. */
    /* The highest term and log index that this master has seen from the peer. */
    uint64_t term, index;
};
enum store_refusal {
    /* A peer proved that this disk is stale, or that its master was replaced. */
    STALE_DISK_PROVED = 1,
    STALE_DISK_REMOVED = 2, /* The master was removed from the cluster. */
};
struct stale_disk_evidence {
    /* The start count and the random start ID of this process. */
    uint64_t incarnation, start_id;
    uint32_t refused; /* Why this master must not run again (enum store_refusal), or 0. */
    uint32_t count;   /* The number of elements used in `peers`. */
    struct store_peer peers[STORE_PEERS_MAX];
    /* For each element of `peers`, the index of the committed entry that gave that peer its member slot, or 0 if none
     * is known. Founding members have no such entry. */
    uint64_t slot_entries[STORE_PEERS_MAX];
    /* The index of the entry that gave this master its member slot, or 0. */
    uint64_t slot_entry;
    /* 1 once this master has applied `slot_entry` and may therefore vote. */
    uint64_t slot_entry_applied;
};
int store_stale_disk_get(struct store *s, struct stale_disk_evidence *out, struct error *err);
int store_stale_disk_set(struct store *s, const struct stale_disk_evidence *evidence,
                         uint64_t version, struct error *err);

/* Replaces the evidence with that of a master that knows no peer yet, and that has applied the entry `slot_entry`,
 * which gave it its member slot. Only the count of starts is kept. Call it before Raft starts. */
int store_stale_disk_begin(struct store *s, uint64_t slot_entry, struct error *err);

/* The random start IDs of this master's most recent starts. store_incarnations_get returns E_NOTFOUND or E_CORRUPT if
 * none is known. store_incarnations_set is durable and needs free disk space. */
enum { STORE_INCARNATIONS_MAX = 1024 };
struct store_incarnations {
    uint64_t incarnation; /* The number of the newest start in start_ids. */
    uint64_t count;       /* The number of elements used in start_ids. */
    /* The IDs, oldest first. 0 stands for an unknown ID. */
    uint64_t start_ids[STORE_INCARNATIONS_MAX];
};
int store_incarnations_get(struct store *s, struct store_incarnations *out, struct error *err);
int store_incarnations_set(struct store *s, const struct store_incarnations *incarnations,
                           struct error *err);

/* While a lagging log is being completed from another master's log (raft/snapshot/backfill.h), it holds entries that
 * Raft does not know about yet. store_backfill_begin durably records the last entry that Raft knows, and
 * store_backfill_end removes that record. store_backfill_get reads it, and yields 0 if Raft knows the whole log. They
 * have the same threading rules as store_append. */
int store_backfill_begin(struct store *s, uint64_t last, struct error *err);
int store_backfill_end(struct store *s, struct error *err);
int store_backfill_get(struct store *s, uint64_t *out_last, struct error *err);

/* A cursor reads the log forward. It copies a batch of records (up to 256 KiB, or one larger record) in one short LMDB
 * transaction and returns records from that copy. It therefore holds no LMDB reader between calls, and a payload stays
 * valid until the next call, whatever the writer does. Any thread may use a cursor, but only one at a time.
 *
 * store_cursor_next returns 0 with a record, or one of these errors:
 *   E_NOTFOUND  The end of the log. A later call returns the entries that were appended since.
 *   E_CORRUPT   The log is damaged, and `err` says where.
 *   E_GONE      The index is below the first index of the log.
 *   E_CONFLICT  Entries that the cursor already returned were truncated and replaced. This cannot happen up to
 *               the committed index. */
struct store_cursor;
int store_cursor_open(struct store *s, uint64_t index, struct store_cursor **out,
                      struct error *err);
int store_cursor_next(struct store_cursor *c, struct record *out, struct error *err);
/* After E_CORRUPT, makes the next call continue after the damaged entry, or after the damaged block of a compressed
 * segment. */
void store_cursor_skip(struct store_cursor *c);
/* Lets the cursor copy up to 8 MiB at a time, which is faster per record for a long scan. */
void store_cursor_use_large_batches(struct store_cursor *c);
/* Makes the cursor verify only checksums and not the hash chain. Use it for committed entries whose chain another
 * cursor has just verified. */
void store_cursor_trust_chain(struct store_cursor *c);
/* Frees the cursor's buffer while the cursor is idle. The cursor keeps its position. */
void store_cursor_release_buffer(struct store_cursor *c);
void store_cursor_close(struct store_cursor *c);
/* Finds the last command entry that starts at or before `revision`, or the first command entry if there is no such
 * entry. If the log contains the revision, it is in the entry found. Returns E_NOTFOUND if there are no command
 * entries. */
int store_find_revision(struct store *s, uint64_t revision, uint64_t *out_index, struct error *err);
/* Finds the last command entry that was written at or before `time_ms`, even if the clock was set back at some point.
 * Returns E_NOTFOUND if all entries are newer. */
int store_find_time(struct store *s, int64_t time_ms, uint64_t *out_index, struct error *err);
/* Finds the highest index up to which all entries were written at or before `time_ms`, or 0 if there is none. If the
 * clock was set back, the result may be lower than that of store_find_time. */
int store_find_older(struct store *s, int64_t time_ms, uint64_t *out_index, struct error *err);
/* Finds the last entry that must be dropped to shrink store_log_bytes to about `bytes`, or 0 if there is none. */
int store_find_bytes(struct store *s, uint64_t bytes, uint64_t *out_index, struct error *err);

struct store_usage {
    /* The free and total size of the filesystem. disk_bytes is 0 if they are unknown. */
    uint64_t disk_free_bytes, disk_bytes;
    bool low;    /* The free space is below 64 MiB or a fifth of the disk, whichever is less. */
    bool scarce; /* The free space is below a quarter of the threshold for `low`. */
    bool ballast_spent;
};
/* Returns the current disk usage. It makes one statvfs call, which is cheap enough for every tick. */
struct store_usage store_usage(struct store *s);
/* Returns whether a disk with these sizes counts as `low` in struct store_usage. */
bool store_space_is_low(uint64_t free_bytes, uint64_t disk_bytes);
/* Returns false if someone has deleted or moved the directory or the newest segment, which would otherwise go unnoticed
 * because writes to open files still succeed. It also returns false briefly while the log is being truncated or
 * replaced. */
bool store_is_in_place(struct store *s);

/* store_verify checks the whole directory: checksums, the hash chain, the boundaries between segments, the hard state,
 * the identity and the keyframes. It reads each segment in a child process. It calls `report` for each problem and for
 * progress messages. Returns E_CORRUPT if it found damage, and otherwise any error that prevented a check. */
typedef void store_report_fn(void *ctx, bool damage, const char *line);
int store_verify(struct store *s, store_report_fn *report, void *ctx, struct error *err);
