/* A configuration file that a master applies again whenever its text changes. An invalid text is never applied, so the
 * last valid one stays in effect. */
#ifndef LOGSHIP_MASTER_WATCHED_FILE_H
#define LOGSHIP_MASTER_WATCHED_FILE_H

#include "base/buf.h"
#include "base/error.h"

struct watched_file {
    const char *path;
    /* Parses the text, and puts it into effect unless it is invalid. */
    int (*apply)(struct watched_file *f, struct str text, struct error *err);
    /* The remaining fields belong to watched_file.c. */
    struct buf text;    /* The contents of the file when it was last read. */
    struct error wrong; /* The error in `text`, if it has one. */
};

/* Reads the file, and applies it if it has changed. Returns an error for as long as it is unreadable or invalid. */
int watched_file_check(struct watched_file *f, struct error *err);
void watched_file_free(struct watched_file *f);

#endif
