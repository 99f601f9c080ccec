/* Copies a master's data into an archive. The store may be written concurrently, and is never blocked. */
#pragma once

#include "history/backup/archive/inventory.h"
#include "store/store.h"

struct upload_options {
    struct store *store;
    /* The description of the state to back up, as for backup_reader_open. The store must have its last entry. */
    struct backup_info info;
    struct str key_bundle;
    struct str site_view; /* The encoded view for authorship.h, which is empty without sites. */
    /* These two values are recorded in the manifest. */
    uint64_t schedule_id;
    int64_t restored_ms;
    uint64_t since; /* The revision from which history is needed, as for backup_reader_open. */
    int64_t now_ms;
    /* Shared parts that were last downloaded before this time are checked again. */
    int64_t checked_since_ms;
    /* Called when a part cannot be stored, with the number of consecutive failures. It may wait, and returns whether to
     * try again. A short outage then does not waste the parts that are stored already. It may be NULL. */
    bool (*retry)(void *ctx, unsigned failures, const struct error *err);
    void *ctx;
};
/* Takes a full backup. If it has all history, it shares that with earlier backups, and repairs their shared parts. On
 * failure, an incomplete backup may remain. */
int upload_backup(struct archive *a, const struct upload_options *o, struct error *err);

/* The progress of the continuous copy of the log into one backup. */
struct log_copy {
    struct backup_name backup;
    struct log_point end;
};
/* Finds where the backup's log ends. Returns E_GONE if the store's log does not continue from there, so that a new
 * backup is needed, and E_BUSY if the store has not reached that point yet. `erasure` is the revision of an
 * erasure that the backup's last writer may have carried out before this master, or 0. */
int upload_log_resume(struct archive *a, struct store *s, struct archived_backup *b,
                      uint64_t erasure, struct log_copy *out, struct error *err);
/* Copies the entries up to `through`, which must be committed. Returns E_GONE if some of them are dropped or lost. */
int upload_log(struct archive *a, struct store *s, struct log_copy *copy, uint64_t through,
               struct error *err);
