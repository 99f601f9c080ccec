/* The storage medium of a master: a disk with a page cache whose unsynced writes a crash can lose.
 *
 * The files on tmpfs are what the master sees, which is the page cache. Every file call of the
 * process on the directory of a master passes through file_calls.c. The medium saves what it needs
 * to undo all changes that are not durable yet: old pages and sizes of files, and changed entries
 * of directories without an fsync. It simulates
 *
 *   - a crash of the process: the page cache stays, and stays unsynced;
 *   - a loss of power: in each file any part of the unsynced writes is lost, by pages, by
 *     sectors, all or nothing; a sector may be torn from either end, and a page that was written
 *     twice may keep the first write; each directory loses its last changes;
 *   - either of them in the middle of an event (medium_freeze): from the chosen call on,
 *     nothing that the process still does has any effect;
 *   - calls that fail (EIO), and a full disk (ENOSPC from the writes that need space);
 *   - slow syncs, for which the calling thread waits.
 *
 * The medium guarantees what POSIX does, and no more: a synced page stays, a synced write
 * (O_DSYNC) is durable at once, an entry of a directory is durable after an fsync of the
 * directory, and changes of one directory become durable in order. */
#pragma once

#include "sim.h"

#include <sys/types.h>

enum { MEDIUM_PAGE = 4096, MEDIUM_SECTOR = 512 };
enum medium_call { MEDIUM_READS = 1, MEDIUM_WRITES = 2, MEDIUM_SYNCS = 4 };

struct medium_page {
    uint64_t number;
    char old[MEDIUM_PAGE];
};

/* What is needed to undo the changes of a file. */
struct medium_undo {
    bool touched;
    uint64_t size; /* before the changes */
    struct medium_page *pages;
    size_t count, capacity;
};

struct medium_file {
    struct list link;
    struct medium *medium;
    ino_t inode;
    int fd;                             /* the medium's own; it keeps the inode from being reused */
    struct medium_undo unsynced, after; /* after: changes since the freeze */
};

enum medium_change_kind { CHANGE_MADE, CHANGE_RENAMED, CHANGE_REMOVED };

struct medium_change { /* a change in a directory */
    struct list link;
    enum medium_change_kind kind;
    char *path, *to, *saved; /* saved: a hard link to the file that was removed or replaced */
};

struct medium {
    struct sim *sim;
    struct sim_master *master;
    struct list files;
    struct list changes, changes_after;
    bool frozen;
    uint64_t freeze_in; /* the call that freezes it, counted down; 0: none */
    /* Which calls fail (enum medium_call), and how many of them. */
    unsigned fail_calls, fail_times;
    uint64_t fail_in;
    uint64_t failed_us; /* time of the last failed call */
    uint64_t free_bytes;
    uint64_t sync_us; /* How long each sync takes, which is usually 0. */
    unsigned saved;   /* number of hard links made so far */
};

#define MEDIUM_FREE_BYTES (1ull << 40)

/* --- medium.c --- */
struct medium *medium_new(struct sim_master *m);
struct medium_file *medium_file_of(struct medium *md, int fd, const char *path);
/* Call these before a write to [offset, offset + n), and before a change of the size. */
void medium_note(struct medium_file *f, uint64_t offset, uint64_t n, bool durable,
                 const void *bytes);
void medium_note_size(struct medium_file *f, uint64_t new_size);
void medium_synced(struct medium_file *f);
/* Applies the effects of a crash. The process must not use its files afterwards. */
void medium_crash(struct medium *md, bool power);
/* The medium freezes after `calls` more changing calls. */
void medium_freeze(struct medium *md, uint64_t calls);
void medium_fail(struct medium *md, unsigned calls, uint64_t in, unsigned times);
void medium_heal(struct medium *md); /* no more failing calls, and free space */
/* Returns the errno with which this call fails, or 0. Counts down to the armed faults. */
int medium_before(struct medium *md, enum medium_call call);

/* --- medium_directories.c --- */
void medium_note_change(struct medium *md, enum medium_change_kind kind, const char *path,
                        const char *to, char *saved);
/* Keeps the file at `path` with a hard link, so that its removal can be undone. */
char *medium_keep_file(struct medium *md, const char *path);
void medium_directory_synced(struct medium *md, const char *dir);
void medium_directories_crash(struct medium *md, bool power);

/* --- disk_faults.c, disk_rot.c, disk_replace.c --- */
int disk_raw_open(const char *path, int flags); /* bypasses the medium */
bool disk_may_damage(struct sim *s, const struct sim_master *m);
void disk_mark_damaged(struct sim_master *m); /* its durable data is damaged */
bool disk_lose_segment(struct sim *s, struct sim_master *m);
void disk_clear(struct sim_master *m);            /* removes everything on it */
void disk_copy(const char *from, const char *to); /* It bypasses the medium. */
void disk_rot(struct sim *s, struct sim_master *m);
void disk_rot_copy(struct sim *s, struct sim_master *m); /* damages one copy of a pair */
void disk_scratch_old_file(struct sim *s, struct sim_master *m);
void disk_wipe(struct sim *s, struct sim_master *m);
/* A stopped master finds an empty directory, until its disk is mounted again. */
void disk_unmount(struct sim_master *m);
void disk_mount(struct sim_master *m); /* kills the master; does nothing if it is mounted */
void disk_restore_older_copy(struct sim *s, struct sim_master *m);

/* --- file_calls.c --- */
void file_calls_begin(struct sim *s);
void file_calls_close_all(struct medium *md); /* closes the files of a dead process */
