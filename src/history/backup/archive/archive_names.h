/* The names of backups and of their log files. They carry enough to order backups and to find gaps from a listing
 * alone. This code does no I/O. */
#pragma once

#include "base/str.h"

#include <stdint.h>

enum { ARCHIVE_NAME_TEXT = 96, ARCHIVE_CLUSTER_CHARS = 8 };

/* A backup is named like 20261229-180000.123_1a2b3c4d_1042: the UTC time at which it was started, the beginning of the
 * cluster's ID, and the revision of its state. */
struct backup_name {
    char text[ARCHIVE_NAME_TEXT];
    int64_t time_ms;
    char cluster[ARCHIVE_CLUSTER_CHARS + 1];
    uint64_t revision;
};
struct backup_name backup_name_make(int64_t time_ms, const char *cluster, uint64_t revision);
/* Returns false for any text that backup_name_make cannot produce. Such files belong to someone else. */
MUST_CHECK bool backup_name_parse(const char *text, struct backup_name *out);
bool backup_name_is_of(const struct backup_name *name, const char *cluster);
/* Orders backups by revision, because a clock can be wrong, and then by time. */
int backup_name_compare(const struct backup_name *a, const struct backup_name *b);

/* A shared part is named BACKUP_FIRST, after the backup that uploaded it and its first entry. The parser also accepts
 * the temporary file that an interrupted upload leaves in a directory. */
void shared_name_format(const struct backup_name *uploader, uint64_t first,
                        char out[ARCHIVE_NAME_TEXT]);
MUST_CHECK bool shared_name_parse(struct str text, struct backup_name *uploader, uint64_t *first);

/* A position in the log: an entry's index, and the revision and time of the last change up to that entry. */
struct log_point {
    uint64_t index, revision;
    int64_t time_ms;
};

/* A log file is named FIRST-LAST-REVISION-TIME after its first index and its end. Files are never replaced, so those of
 * a deposed leader may overlap with the new leader's. They hold only committed entries, and therefore agree. */
struct log_span {
    uint64_t first;
    struct log_point end;
};
void log_span_format(const struct log_span *span, char out[ARCHIVE_NAME_TEXT]);
MUST_CHECK bool log_span_parse(const char *text, struct log_span *out);
