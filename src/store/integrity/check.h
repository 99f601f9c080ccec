/* Checks log segments for damage. The checks can run in a child process, because LMDB trusts its pages and a damaged
 * page may crash the process that reads it. */
#pragma once

#include "store/findings.h"
#include "store/log/log_internal.h"

struct check_result {
    /* The state of the log before the segment's first record, and after the last record that could be read. */
    struct record_base base, last;
    uint64_t records;
    uint64_t damaged; /* The number of damaged entries. The other entries were still checked. */
    /* `last` is the segment's final entry, so the next segment can be checked against it. */
    bool whole_end;
};

struct check_job {
    const struct segment *segment;
    /* A range of entries that is known to be good. It is skipped if the check would start inside it. */
    uint64_t good_first, good_last;
    /* About how many bytes to read at the end of the segment. 0 means only the last record. */
    uint64_t tail_bytes;
    const struct log_holes *accepted; /* The final holes that are no damage, or NULL. */
    bool at_rest; /* The segment is not being written, so its pages can be checked too. */
};

/* Checks a segment through a separate handle of its file. It is a probe_fn, and `ctx` is a struct check_job. */
int check_segment(struct store *s, const void *ctx, struct check_result *out, struct error *err);
/* Works like check_segment for an uncompressed segment whose pages have been checked. It does not use LMDB's lock file,
 * so this process may have the segment open. */
int check_unlocked(const struct check_job *job, struct check_result *out, struct error *err);
/* Checks the pages of a sealed segment, or all bytes of a compressed one, but not the records (examine.c). */
int check_segment_file(const struct segment *seg, struct error *err);
/* Returns E_CORRUPT unless the segment `newer`, which starts after `base`, continues exactly where the previous segment
 * ended (`end`). */
int check_segment_boundary(const struct segment *newer, const struct record_base *end,
                           const struct record_base *base, struct error *err);
/* Distinguishes a failing disk from damaged data, which look the same through LMDB's memory map. If `found` is
 * E_CORRUPT, it reads the file with pread and returns E_IO if that fails. Otherwise it returns `found`. */
int check_disk(const struct segment *seg, int found, struct error *err);
/* Checks that the hard state's term and the committed index are consistent with the bounds of the log. Returns
 * E_CORRUPT if they are not, which means that data was lost. */
int check_agreement(const struct store *s, uint64_t committed, uint64_t term, struct error *err);

/* Checks all segments, each in a child process, and adds every problem to `f`. If there is one, returns
 * f->worst.code. `accepted` is as in struct check_job. */
int check_log(struct store *s, const struct log_holes *accepted, struct store_findings *f);

/* store_probe_run runs `fn` in a child process, so that a crash inside LMDB becomes E_CORRUPT for the caller. A child
 * that is killed or lacks memory yields E_IO. *out is copied to the child, and the child's result is copied back. */
typedef int probe_fn(struct store *s, const void *ctx, struct check_result *out, struct error *err);
int store_probe_run(struct store *s, const char *name, probe_fn *fn, const void *ctx,
                    struct check_result *out, struct error *err);
/* Checks that the entries of the write-ahead log are readable and continue the newest segment, which must be safe to
 * read. `out` may be NULL. */
int check_wal(struct store *s, struct check_result *out, struct error *err);
