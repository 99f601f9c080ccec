/* The directory of a local cluster (--dir).
 *
 *   cluster        settings, one name=value a line: id, masters, nodes, runtime, port, replaced
 *                  masters
 *   pids           one line `name pid` for each process
 *   kubeconfig     for the administrator, with a context for each master (m1 is current)
 *   pki/           .crt and .key of the CA, the masters (m1, ...) and the administrator
 *   tokens.csv     bearer tokens for the API
 *   join-token     with which nodes join
 *   seal.key       encrypts Secrets
 *   nodes.json     of a fork: the Nodes whose places simulated ones take
 *   images/        OCI layout from which nodes take images
 *   m1/ .. n1/ ..  data of each process
 *   logs/          output of each process */
#ifndef LOGSHIP_CLI_CLUSTER_CLUSTER_DIR_H
#define LOGSHIP_CLI_CLUSTER_CLUSTER_DIR_H

#include "cli/cluster/passed_options.h"

#include <stdbool.h>

enum { CLUSTER_MASTERS_MAX = 7 };
#define CLUSTER_FORKED_NODES "nodes.json"

struct cluster_settings {
    char id[37];
    unsigned long long masters, nodes, sim_nodes, api_port;
    char runtime[16]; /* of the nodes: "oci" or "sim" */
    /* By member slot: id of the master that replaced the first one, or 0. */
    unsigned long long successors[CLUSTER_MASTERS_MAX];
    unsigned long long joining; /* id of a new master that has not caught up yet, or 0 */
    unsigned long long vacant;  /* bit K-1: the master in slot K was removed */
    unsigned long long changed; /* 1: masters were added or removed, so the log lists them */
    unsigned long long founders, last_founder; /* before that: their number, and the highest id */
    char service_range[104];      /* --service-cluster-ip-range of the masters; "": the default */
    struct passed_options kept;   /* other options of the masters */
    unsigned long long pod_range; /* pod_range.h; 0: by the port */
    unsigned long long started;   /* 1: every master has run, so each must have data */
    unsigned long long forked;    /* the first revision of a fork (logship fork), or 0 */
};

struct cluster_dir {
    char *path; /* absolute */
    struct cluster_settings settings;
    bool created; /* by this call of cluster_dir_open */
};

/* Opens it. If there is none, creates it with the settings `wanted`, unless that is NULL. */
int cluster_dir_open(struct cluster_dir *out, const char *path,
                     const struct cluster_settings *wanted, struct error *err);
void cluster_note_change(struct cluster_dir *d); /* before a master is added or removed */
int cluster_dir_save(const struct cluster_dir *d, struct error *err); /* the settings */

/* A member slot K (from 1) belongs to master K, and after its replacement to a master with another
 * id (raft/members/membership.h). */
unsigned long long cluster_master(const struct cluster_dir *d, unsigned k);
bool cluster_has_master(const struct cluster_dir *d, unsigned k); /* false: it was removed */
unsigned cluster_master_count(const struct cluster_dir *d);
/* Addresses on loopback of the master in slot K. The caller frees them. */
char *cluster_api_address(const struct cluster_dir *d, unsigned k);
char *cluster_peer_address(const struct cluster_dir *d, unsigned k);
char *cluster_node_port_address(const struct cluster_dir *d, unsigned k);
char *cluster_file(const struct cluster_dir *d, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
