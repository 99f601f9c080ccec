/* What the parts of `logship verify` share: the directories that were checked. */
#ifndef LOGSHIP_CLI_COMMANDS_VERIFY_H
#define LOGSHIP_CLI_COMMANDS_VERIFY_H

#include "cli/access/access.h"
#include "history/verify/compare.h"

#include <stdio.h>

struct verified {
    char *dir;
    const char *name;    /* the end of dir, such as m1 */
    struct store *store; /* NULL: it cannot be opened */
    bool damaged;
    bool running;           /* a master writes it */
    uint64_t id;            /* of the master */
    struct chain_head head; /* of the last committed entry; entry 0: none */
    struct digest state;    /* at head.revision; all zero: the log could not be folded */
};

/* Checks all files of one directory, and leaves its store open. Prints what it finds to `to`. */
void verify_directory(const char *dir, FILE *to, struct verified *out);
void verify_close(struct verified *v);
/* Folds the log from the newest keyframe at or before the revision `from` up to `to`. E_NOTFOUND: the
 * log ends before `to`; *out and *out_revision are those of its end. */
int verify_fold(struct store *s, uint64_t from, uint64_t to, struct digest *out,
                uint64_t *out_revision, struct error *err);
/* Appends what these entries hold, as ": revisions 5 to 9, TIME to TIME". Nothing if there are no events,
 * or the log is damaged there. */
void verify_put_entries(struct store *s, uint64_t first, uint64_t last, struct buf *out);

/* Compares the logs and states of masters. Returns how many differences it has reported. */
unsigned verify_masters(struct verified *masters, size_t n, FILE *to);

/* A file with heads that `logship verify --sign` has printed, one a line. */
struct anchors {
    struct chain_head *heads;
    size_t count;
};
int anchors_load(struct anchors *out, const char *file, const char *public_key, struct error *err);
/* Compares them with the logs of these masters. False: something was changed. */
bool verify_anchors(const struct anchors *a, struct verified *masters, size_t n, FILE *to);
/* The same with a running master, whose head goes to *out. a: may be empty. */
int verify_server(const struct access_options *access, const struct anchors *a, FILE *to,
                  struct chain_head *out, struct error *err);

/* Prints the events between two moments (NULL: all), up to the head, to the standard output. Appends the
 * object that is to be signed and printed as the last line. */
int verify_export(struct store *s, const char *since, const char *until,
                  const struct chain_head *head, struct buf *out, struct error *err);

#endif
