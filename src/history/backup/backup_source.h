/* What a backup or a restore reads: a backup, the directory of a master, or that of a cluster with
 * several masters. None of them may be in use. */
#ifndef LOGSHIP_HISTORY_BACKUP_BACKUP_SOURCE_H
#define LOGSHIP_HISTORY_BACKUP_BACKUP_SOURCE_H

#include "history/backup/backup_info.h"
#include "store/store.h"

enum { SOURCE_MASTERS = 64 }; /* in a cluster's directory, m1 to m64 are tried */

struct backup_source {
    struct store *store;
    struct backup_info info; /* as backup_reader_open wants it */
    char *dir;               /* what is read */
    bool is_backup;
    /* Of the last masters of the cluster, so many were found with a whole log. 0: it is a backup. */
    unsigned masters;
    uint64_t members; /* a bit for each of the last masters: bit 0 for m1 */
};

/* Reads the logs of all masters that it finds, and takes the one that Raft would take: the newest
 * term, then the longest. It has every acknowledged write if most masters were found, and their
 * files are those of one moment. Damaged ones are passed over with a line on stderr.
 * E_LOCKED: in use. E_NOTFOUND: no data. E_CORRUPT: no log is whole. */
int backup_source_open(struct backup_source *out, const char *dir, struct error *err);
/* Fills in s->info from the files of a master, which may be running: s->store is open. */
int backup_source_describe(struct backup_source *s, struct error *err);
void backup_source_close(struct backup_source *s);

#endif
