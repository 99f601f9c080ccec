/* Sets up Kubernetes audit logging in a master. It loads the audit policy file, reloads it when it changes, and runs
 * the backends. */
#ifndef LOGSHIP_MASTER_AUDIT_MASTER_AUDIT_H
#define LOGSHIP_MASTER_AUDIT_MASTER_AUDIT_H

#include "master/audit_options.h"
#include "master/core.h"

struct master_audit;
/* Loads the policy and starts the configured backends. If no policy file is configured, it returns 0 and leaves *out
 * unchanged, so the caller must initialize *out to NULL. */
int master_audit_open(struct master_audit **out, const struct audit_options *o, struct error *err);
/* Returns the audit trail to which the API server sends events, or NULL if `a` is NULL (auditing is off). */
struct audit_trail *master_audit_trail(const struct master_audit *a);
/* Reloads the policy if it has changed, and reports audit failures to the core as health problems. Call it on every
 * heartbeat, on the core thread. `a` may be NULL. */
void master_audit_tick(struct master_audit *a, struct core *core);
/* Delivers the remaining events and stops the backends. `a` may be NULL. */
void master_audit_close(struct master_audit *a);

#endif
