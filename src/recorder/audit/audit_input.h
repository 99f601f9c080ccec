/* Follows an audit log file through rotation and truncation, or reads a pipe. */
#pragma once

#include "recorder/audit/audit_stream.h"

struct audit_input;

/* Opens the file, or standard input for "-". `state_dir` remembers how far the file has been read. Returns an error if
 * the file is unreadable, or if it begins with something other than audit records. */
MUST_CHECK int audit_input_open(struct audit_input **out, const char *path, const char *state_dir,
                                audit_record_fn *found, void *ctx, struct error *err);
void audit_input_close(struct audit_input *in);
/* Reads a part of what is available, without blocking. Returns false if there was nothing. */
MUST_CHECK bool audit_input_read(struct audit_input *in);
/* Returns whether the input is a pipe whose writer is still running. */
bool audit_input_is_open_pipe(const struct audit_input *in);
/* Declares that whatever had been read at the previous call need not be read again after a restart. */
void audit_input_checkpoint(struct audit_input *in);
