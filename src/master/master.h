/* Runs a master process, which has these threads:
 *
 *   core        runs Raft, the cluster state, the actors, the controllers and the scheduler (core.h), in one
 *               event loop with the connections to the other masters (process/master.c)
 *   committer   writes to LMDB (store/lifecycle/committer.h)
 *   edges       serve the HTTP API and the nodes, each with its own event loop (process/edge.c)
 *   bulk        libuv's thread pool, which writes keyframes and replays history (core/keyframe_job.c, history/)
 *
 * The threads share only inboxes. Edges send queries and commands through the gate (core/core_gate.c), and the core
 * sends all changes to the edges (core/feed_publisher.c). */
#pragma once

#include "api/api.h"
#include "master/core.h"
#include "master/settings/rules/settings.h"

struct master_options {
    /* The options of each component. The process adds the settings that are in effect, and the event loops, keys, disk
     * and other resources. */
    struct core_options core;
    struct api_options api;
    /* The canonical values of the settings that were given as options, and their texts as they were last read. The
     * spelling matters because older masters compare --keep-past as text, and the log names a token by its line. */
    struct settings given, spelled;
    const char *setting_files[SETTING_COUNT]; /* The paths that those options name. */
    bool ignores_cluster_settings;
    const char *dir; /* The master's data directory. */
    bool no_sync;    /* Writes are not flushed to the disk, which only suits tests. */
    const char *node_address;
    /* Behind NAT, the IP address at which other machines reach this master. Otherwise it is NULL. */
    const char *advertised_address;
    unsigned edges; /* The number of edge threads. With 0, it follows the usable cores. */
    const char *ca_file, *cert_file, *key_file;
    /* Unless they are NULL, these replace the files above for the API. */
    const char *client_ca_file, *api_cert_file, *api_key_file;
    /* The CA key that signs approved certificates. If NULL, this master signs none. */
    const char *ca_key_file;
    const char *join_token_file; /* The file with the token that nodes use to join. */
    const char *seal_key_file;   /* The file with the 32-byte key that encrypts Secrets. */
    /* The key that signs service account tokens, or NULL if there is none. */
    const char *account_key_file;
    /* Whether the master manages its key files and certificates (see keys/keyring.h). */
    bool manages_keys;
    /* Whether API addresses are learned from the other masters, rather than from --api-of. */
    bool learns_addresses;
    /* The administrator's kubeconfig, which the master renews, or NULL. */
    const char *admin_kubeconfig;
    /* A NULL-terminated list of the options that a joining master inherits. */
    const char *const *shared;
    /* A NULL-terminated list of the options that scheduled backups contain (history/backup/archive/key_bundle.h). */
    const char *const *backed_up;
    /* If this is not NULL, it is called on the core thread when the master serves its API. It must not block. */
    void (*started)(void *ctx, struct gate *gate, struct store *store,
                    const struct seal_keys *keys);
    void *started_ctx;
    atomic_bool has_network_plugin; /* The setting pod-network is external. */
};

enum { MASTER_REMOVED = 1, MASTER_CHANGES_ROLE };
/* Runs the master until SIGTERM, which lets running requests finish, or SIGINT, which does not. Returns only if the
 * master cannot start. The result is an error code, or MASTER_REMOVED if the cluster has removed this master, so that
 * it can never start again. It also returns, with MASTER_CHANGES_ROLE, when a site has taken over and the master must
 * start again as a voter or standby master, or when a new master must start again with the cluster's settings. Its
 * threads still run then, so the caller must replace the process. */
int master_run(const struct master_options *options, struct error *err);
/* Takes the first steps of master_run, which read the keys, certificates and tokens, and compare the data directory
 * with the options. It may be called only once. */
MUST_CHECK int master_check_files(const struct master_options *options, struct error *err);
