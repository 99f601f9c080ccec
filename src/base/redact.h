/* Removes credentials from text that is going to leave a machine. This code does no I/O.
 *
 * Logship does not log credentials. These functions catch those that an operator's option or another program's message
 * has brought in anyway. */
#pragma once

#include "base/buf.h"

#define REDACTED "(hidden)"

/* Appends the text without private keys in PEM format, JSON web tokens, join tokens, bearer tokens, and the users and
 * passwords of URLs. Valid JSON stays valid. */
void redact_put(struct str text, struct buf *out);
/* Appends only those lines of a service's output that are Logship's or systemd's own messages, and then says how many
 * others there were. The output may also hold the Kubernetes audit log, which has the bodies of requests. It hides
 * credentials as redact_put does, and also the error text of a container that did not start. */
void redact_put_log(struct str text, struct buf *out);
