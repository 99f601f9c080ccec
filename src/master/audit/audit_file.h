/* The log backend for Kubernetes audit events. It writes one event per line to a rotating file (rotating_file.h). */
#ifndef LOGSHIP_MASTER_AUDIT_AUDIT_FILE_H
#define LOGSHIP_MASTER_AUDIT_AUDIT_FILE_H

#include "master/audit/audit_worker.h"
#include "master/audit/rotating_file.h"

/* Opens the audit log and starts its worker thread. `file` supplies only the path and the rotation limits, and is
 * copied. */
int audit_file_start(struct audit_worker **out, const struct rotating_file *file,
                     struct error *err);

#endif
