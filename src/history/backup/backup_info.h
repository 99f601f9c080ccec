/* What a backup holds: the file `backup` in its directory, and the first thing that a master sends
 * when it is asked for one. JSON, for people and programs. */
#ifndef LOGSHIP_HISTORY_BACKUP_BACKUP_INFO_H
#define LOGSHIP_HISTORY_BACKUP_BACKUP_INFO_H

#include "base/buf.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/fingerprint.h"

#define BACKUP_FILE "backup"

struct backup_info {
    char cluster[37];
    uint64_t revision;          /* of its state */
    int64_t time_ms;            /* of the last change */
    uint64_t index, term;       /* of its last entry */
    struct digest state, chain; /* state: all zero in what a stopped master's files say */
    uint64_t last_master; /* the highest id that a master of this cluster is known to have had */
    struct fingerprint seal_key; /* with which Secrets can be read; all zero: not known */
};

void backup_info_write(const struct backup_info *info, struct buf *out);
/* E_INVALID: not the description of a backup, or damaged. E_UNSUPPORTED: from a newer build. */
int backup_info_read(struct str json, struct backup_info *out, struct error *err);
/* Of the backup in this directory. E_NOTFOUND: it is none. */
int backup_info_load(const char *dir, struct backup_info *out, struct error *err);

#endif
