/* What all parts of the store share: the handle, its table of segments, free space, small files.
 * Only for the store itself (and tests that damage it).
 *
 * One mutex guards the table of segments and the bounds of the log. It is held only for moments,
 * never across a commit, a read or a check of pages. LMDB must not open an environment twice in a
 * process (closing one handle would drop the file locks of the other), so all readers and the
 * writer share the handle in `struct segment`. Its references keep it open after the segment has
 * left the table. */
#ifndef LOGSHIP_STORE_STORE_INTERNAL_H
#define LOGSHIP_STORE_STORE_INTERNAL_H

#include "base/files.h"
#include "base/histogram.h"
#include "base/list.h"
#include "base/mem.h"
#include "store/store.h"

#include <lmdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/types.h>

#define STORE_DBI 1 /* LMDB's main database; our environments have no other */

struct segment {
    uint64_t first; /* index of its first record; also its file name */
    ino_t inode;    /* tells it from another file that took its name */
    char *path;
    char name[64];    /* "log/00000000000000000001.mdb", for messages */
    MDB_env *env;     /* NULL: not open now */
    unsigned refs;    /* readers, and the writer */
    unsigned waiting; /* of them: until it is no longer checked or seized */
    uint64_t used;    /* when it was last used, by store->clock */
    /* Any address in the memory map, whose place LMDB does not expose; 0: no reader has seen one yet. */
    _Atomic uintptr_t in_map;
    bool touched;  /* used since its pages were last unmapped */
    bool removed;  /* no longer in the table: closed with the last reference */
    bool checking; /* a thread checks its pages; others wait for store->pages_checked */
    bool
        checked; /* its pages were good, and nobody writes them: it is opened again without a look */
    bool unchecked; /* its pages must be checked (again) before the next reader gets it */
};

struct hard_state {
    int fd;
    uint64_t sequence, term, vote;
};

struct store {
    struct list link; /* of the stores that are open in this process */
    char *dir, *log_dir, *keyframe_dir;
    dev_t device;
    ino_t inode;
    bool read_only, no_sync, no_fork, second_votes;
    bool check_later;               /* the end of the log was not checked yet */
    uint64_t good_first, good_last; /* these entries need no check */
    size_t segment_bytes, ballast_bytes;
    int lock_fd, committed_fd;
    struct hard_state hard_state;
    _Atomic uint64_t committed;
    _Atomic bool ballast_spent;
    bool failed; /* an earlier commit failed for good; writer only */

    pthread_mutex_t evidence_lock; /* guards the next line and the file of stale-disk evidence */
    uint64_t evidence_sequence, evidence_version; /* on disk; of the last store_stale_disk_set */

    pthread_mutex_t names; /* held while old segments are removed, or replaced by others */
    pthread_mutex_t lock;  /* guards the table (segments, count, clock) and bounds */
    pthread_cond_t pages_checked;
    struct segment **segments; /* ascending; at least one once open */
    size_t count;
    uint64_t clock;
    struct log_bounds bounds;
    bool last_time_known; /* writer only, as the next line */
    int64_t last_time_ms; /* of the last command entry (log/clock_steps.c) */
    unsigned appends;     /* since the last look for dead LMDB readers; writer only */
    struct histogram commit_times, append_times;
};

/* directory.c: the small files of a data directory. */
bool store_is_stopped(const struct store *s); /* no process holds the lock for writing */
int store_replace_file(struct store *s, const char *name, const void *bytes, size_t n,
                       struct error *err);
/* Removes all files that end in suffix: what a crash left behind. */
int store_remove_leftovers(const char *dir, const char *suffix, struct error *err);

/* Overwrites a file that has no name any more, unless another process reads it. */
void store_wipe(int fd, const char *name);

/* space.c: free space on the disk, and the ballast that is given up when there is none. */
void space_ballast_fill(struct store *s);
bool space_ballast_release(struct store *s); /* true: there was ballast to release */
/* Makes sure that the file has room for these bytes behind its end, so that E_FULL comes from here
 * and not from LMDB. */
int space_reserve(struct store *s, struct segment *seg, size_t bytes, struct error *err);
bool space_nearly_none(const char *dir);

/* How to get rid of a master whose data cannot be trusted. */
#define STORE_REPLACE_ADVICE                                                                       \
    "`logship master replace` replaces it by an empty master under a new id"

#endif
