/* What writing a backup and making new masters of one share: a directory that is being written. */
#ifndef LOGSHIP_HISTORY_BACKUP_BACKUP_INTERNAL_H
#define LOGSHIP_HISTORY_BACKUP_BACKUP_INTERNAL_H

#include "history/backup/backup_writer.h"
#include "history/replay/replay.h"

/* In the identity of a backup, which belongs to no master. */
#define BACKUP_SERVER ((uint64_t)INT64_MAX)

struct backup_writer {
    char *path, *partial;
    struct buf input; /* bytes of a frame that is not complete */
    bool begun;       /* the backup_info has arrived */
    struct backup_info info;
    struct store *store;
    struct keyframe_incoming *keyframe; /* being received */
    uint64_t keyframe_bytes, keyframe_size;
    struct buf configuration; /* of the quorum, as Raft encodes it */
    uint64_t configuration_index;
    unsigned masters;                  /* member slots in it */
    uint64_t members[STORE_PEERS_MAX]; /* id of the last known master, by slot - 1 */
    struct replay *replay;             /* the state, once all has arrived */
};

/* All has arrived: checks it and folds the log, so that w->replay has the last state. Completes
 * w->info. */
int backup_writer_complete(struct backup_writer *w, struct error *err);
/* Saves the state that w->replay has now as a keyframe. */
int backup_writer_save_state(struct backup_writer *w, struct error *err);
int backup_writer_save_world(struct backup_writer *w, struct world *world, struct error *err);
/* Closes the store and removes the files that only a running master needs. */
int backup_writer_close(struct backup_writer *w, struct error *err);
void backup_writer_free(struct backup_writer *w);
/* Before the last state is saved: masters that are made from this copy begin as a single one. */
int backup_writer_keep_one_master(struct backup_writer *w, struct error *err);

#endif
