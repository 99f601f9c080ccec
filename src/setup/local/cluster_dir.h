/* The directory (--dir) of a local cluster, which is a cluster that `logship up` runs on one machine. It contains:
 *
 *   cluster        The settings, one name=value per line: ID, masters, nodes, runtime, port, replaced masters.
 *   pids           One line `name pid` for each process.
 *   kubeconfig     The administrator's kubeconfig, with a context for each master (m1 is the current one).
 *   pki/           The .crt and .key files of the CA, the masters (m1, ...) and the administrator.
 *   tokens.csv     Bearer tokens for the API.
 *   join-token     The token with which nodes join.
 *   seal.key       The key that encrypts Secrets.
 *   nodes.json     Only in a fork: the original cluster's Nodes, which simulated nodes replace.
 *   recording      Only in a recording (`logship record`): an empty file, which the recorder locks.
 *   images/        The OCI layout from which nodes load images.
 *   m1/ .. n1/ ..  The data of each process.
 *   logs/          The output of each process. */
#pragma once

#include "base/intern.h"
#include "master/members/peer_status.h"
#include "setup/local/passed_options.h"

enum { CLUSTER_MASTERS_MAX = 7 };
#define CLUSTER_FORKED_NODES "nodes.json"
#define CLUSTER_RECORDING    "recording"

struct cluster_settings {
    char id[37];
    unsigned long long masters, nodes, sim_nodes, api_port;
    char runtime[16]; /* The container runtime of the nodes, "oci" or "sim". */
    /* For each member slot, the ID of the master that replaced the slot's original master, or 0 if none did. */
    unsigned long long successors[CLUSTER_MASTERS_MAX];
    /* The ID of a new master that has not caught up yet, or 0 if there is none. */
    unsigned long long joining;
    /* A bit mask in which bit K-1 is set if the master in slot K was removed. */
    unsigned long long vacant;
    /* This is 1 once masters have been added or removed. From then on, the log holds the list of masters. */
    unsigned long long changed;
    /* The number of masters and their highest ID, both from before the first master was added or removed. */
    unsigned long long founders, last_founder;
    /* The masters' --service-cluster-ip-range, or "" for the default. */
    char service_range[104];
    struct passed_options kept; /* The other master options that are saved for later starts. */
    /* The set of cluster settings whose saved options have changed since all masters were last started together. */
    unsigned long long pending;
    /* The N of the pod network 10.N.0.0/16 (see pod_range.h). If it is 0, N is derived from the API port. */
    unsigned long long pod_range;
    /* This is 1 once every master has run. From then on, a master without data must have lost it. */
    unsigned long long started;
    /* The first revision of a fork (`logship fork`), or 0 if the cluster is not a fork. */
    unsigned long long forked;
};

struct cluster_dir {
    char *path; /* The absolute path of the directory. */
    struct cluster_settings settings;
    /* Whether the call of cluster_dir_open that filled this struct created the cluster. */
    bool created;
};

/* Opens the cluster in `path`. If there is none, creates it with the settings `wanted`, or returns E_NOTFOUND if
 * `wanted` is NULL. */
int cluster_dir_open(struct cluster_dir *out, const char *path,
                     const struct cluster_settings *wanted, struct error *err);
/* Sets `changed`, and records the original masters in the settings. Call it before adding or removing a master. */
void cluster_mark_membership_changed(struct cluster_dir *d);
/* Writes the settings file. */
int cluster_dir_save(const struct cluster_dir *d, struct error *err);

/* Returns the ID of the master in member slot K, counted from 1. The slot first belongs to master K, and after a
 * replacement to a master with another ID (raft/members/membership.h). */
unsigned long long cluster_master(const struct cluster_dir *d, unsigned k);
/* Returns the name of that master, such as "m2". */
istr cluster_master_name(const struct cluster_dir *d, unsigned k);
/* Returns false if slot K does not exist or its master was removed. */
bool cluster_has_master(const struct cluster_dir *d, unsigned k);
unsigned cluster_master_count(const struct cluster_dir *d);
/* These three functions return the loopback addresses of the master in slot K. */
istr cluster_api_address(const struct cluster_dir *d, unsigned k);
istr cluster_peer_address(const struct cluster_dir *d, unsigned k);
istr cluster_node_port_address(const struct cluster_dir *d, unsigned k);
/* Returns the absolute path of a file in the cluster's directory. */
istr cluster_file(const struct cluster_dir *d, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Returns the fingerprint of DIR/seal.key, or all zeros if that file cannot be read. `cluster` is the cluster's ID. */
struct fingerprint cluster_key_fingerprint(const char *dir, const char *cluster);
