/* The webhook backend for Kubernetes audit events. It posts them to an HTTP server in batches, each as an EventList. */
#ifndef LOGSHIP_MASTER_AUDIT_AUDIT_WEBHOOK_H
#define LOGSHIP_MASTER_AUDIT_AUDIT_WEBHOOK_H

#include "master/audit/audit_worker.h"
#include "master/audit_options.h"

/* Starts the backend's worker thread. Everything that the options point to must outlive the worker. */
struct audit_worker *audit_webhook_start(const struct audit_webhook_options *o);

/* Appends an EventList to `json` that contains the events in `lines`, which has one event per line. It does no I/O. */
void audit_put_list(struct str lines, struct buf *json);

#endif
