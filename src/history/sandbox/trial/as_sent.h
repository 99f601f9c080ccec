/* The log has objects as they were admitted. To admit one again under other rules, what the old rules gave it has to
 * go first. Pure. These return new references. */
#ifndef LOGSHIP_HISTORY_SANDBOX_TRIAL_AS_SENT_H
#define LOGSHIP_HISTORY_SANDBOX_TRIAL_AS_SENT_H

#include "proto/object/object.h"

/* A new pod loses its priority, overhead, and the defaults of limit ranges; a Service its cluster addresses, whose
 * range the log does not tell. */
struct doc *body_as_sent(const struct kind *kind, struct doc *stored);
/* A Service that was admitted again gets back the addresses that it had. */
struct doc *body_with_addresses(const struct kind *kind, struct doc *admitted,
                                const struct doc *stored);

#endif
