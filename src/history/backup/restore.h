/* Makes a new quorum from a backup, or from what is left of a lost one.
 *
 * The new masters begin with equal logs: that of the source, and behind it
 *   - a replacement for each member slot (raft/members/membership.h). So the new masters have new
 *     ids, and those of the lost quorum can never take part again, should they come back;
 *   - an entry without events, which leaves out all revisions that the lost cluster can have given
 *     out since, also after other restores (revision_bound.h, proto/log/event.h).
 * The id of the cluster stays, and with it the uids of all objects. */
#ifndef LOGSHIP_HISTORY_BACKUP_RESTORE_H
#define LOGSHIP_HISTORY_BACKUP_RESTORE_H

#include "history/backup/backup_source.h"

struct world;

struct restore_preview {
    struct world *world;
    const char *masters[STORE_PEERS_MAX]; /* the addresses at which the voters of that time met */
    size_t master_count;
};

struct restore_result {
    struct backup_info info; /* what was restored */
    uint64_t revision;       /* the new cluster continues after this one */
    unsigned masters;
    uint64_t ids[STORE_PEERS_MAX]; /* by member slot */
};

struct restore_options {
    const char *into;     /* gets m4, m5 and so on */
    unsigned masters;     /* how many there must be; 0: as many as there were */
    bool alone;           /* only one master, whatever there were; others can be added later */
    uint64_t last_master; /* the highest id that is taken, besides those that the source knows */
    int64_t now_ms;
    /* May be NULL: looks at the restored state before any directory gets its name. */
    int (*check)(void *ctx, const struct restore_preview *preview, struct error *err);
    void *ctx;
};
/* The directories get their names when all are whole and on the disk, and nothing is overwritten. */
int restore_masters(const struct backup_source *from, const struct restore_options *options,
                    struct restore_result *out, struct error *err);
/* Warns on stderr if the clock is behind the last restored change, in which case revisions may repeat. */
void restore_check_clock(const struct restore_result *result, int64_t now_ms);

#endif
