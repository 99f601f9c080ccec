/* A master process and its threads:
 *
 *   core        quorum, world, actors, controllers and scheduler (core.h), in a loop with the links
 *               to the other masters (process/master.c)
 *   committer   writes to LMDB (store/lifecycle/committer.h)
 *   edges       serve the HTTP API and the nodes, each with a loop of its own (process/edge.c)
 *   bulk        libuv's pool: writes keyframes, replays the past (core/keyframe_job.c, history/)
 *
 * They share only inboxes: edges send queries and commands through the gate (core/core_gate.c), and
 * the core sends all changes to the edges (core/feed_publisher.c). */
#ifndef LOGSHIP_MASTER_MASTER_H
#define LOGSHIP_MASTER_MASTER_H

#include "api/api.h"
#include "master/audit_options.h"
#include "master/core.h"

struct master_options {
    /* What the command line says to these parts. The process adds loops, keys, the disk and the like. */
    struct core_options core;
    struct api_options api;
    struct audit_options audit_log; /* Kubernetes' */
    const char *dir;                /* its data directory */
    const char *node_address;
    unsigned edges; /* 0: 1 */
    const char *ca_file, *cert_file, *key_file;
    const char *ca_key_file;      /* signs approved certificates; NULL: nobody signs them here */
    const char *join_token_file;  /* with which nodes join */
    const char *seal_key_file;    /* encrypts Secrets: 32 bytes */
    const char *account_key_file; /* RSA, signs tokens of service accounts; NULL: none */
    bool manages_keys;            /* see keys/keyring.h */
    bool learns_addresses;        /* of the API: from the other masters, not from --api-of */
    const char *admin_kubeconfig; /* that it keeps fresh, or NULL */
    const char *const *shared; /* options that a master which joins takes over; NULL-terminated */
};

enum { MASTER_REMOVED = 1 };
/* Runs until SIGTERM, which lets running requests finish, or SIGINT, which does not. Returns only if the master cannot
 * start: with an error code, or with MASTER_REMOVED if it never will, because its cluster has removed it. */
int master_run(const struct master_options *options, struct error *err);

#endif
