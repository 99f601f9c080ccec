/* A real master on the fuzzers' machine (machine.h), started from its command line. It is the only one of its cluster.
 * RBAC, OpenID Connect, the audit log, joins and a cluster set are on. */
#pragma once

#include "visit.h"

#include "base/buf.h"

struct jwt_key;

enum { MASTER_API_PORT = 6443, MASTER_PEER_PORT = 7000, MASTER_NODE_PORT = 7001 };

/* Starts the master, and creates the node n1 with a pod, and marked data. It defines the values `static-token` and
 * `impersonator-token` for the API, and `listed-token` for nodes. */
void master_start(void);
/* Sends the administrator's POST request, which must succeed. The body may be YAML. `packed` gets the response as
 * msgpack, and may be NULL. */
void master_post(const char *path, const char *body, struct buf *packed);
/* Returns the key that signs tokens. */
const struct jwt_key *master_account_key(void);
/* Returns the revision, together with the number of events that are not committed yet. */
uint64_t master_state(void);
/* Plays the visit, and then deletes the objects that it has created. Other changes, such as a new master, stay. */
void master_visit(const struct port *port, struct str input);
