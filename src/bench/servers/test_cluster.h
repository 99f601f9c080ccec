/* Provides the cluster on which a workload runs, by starting one or connecting to one that is already running. */
#pragma once

#include "base/arena.h"
#include "bench/builtin/builtin.h"
#include "bench/servers/kubernetes.h"
#include "client/credentials.h"
#include "client/session.h"

enum cluster_source {
    CLUSTER_NEW_LOGSHIP,
    CLUSTER_NEW_KUBERNETES,
    CLUSTER_IN_DIR,
    CLUSTER_IN_KUBECONFIG,
};

/* One side of a benchmark, for which a cluster is opened for each run. */
struct cluster_choice {
    enum cluster_source source;
    const char *title;
    const char *program; /* The logship binary that starts a new cluster, or NULL for this one. */
    struct passed_options passed;
    unsigned long long port; /* The API port of a new Logship cluster, or 0 for a free one. */
    const char *dir;
    struct access_options access;
    const char *processes; /* The program names of a kubeconfig's control plane, or NULL. */
    /* A cleanup has found that nothing finishes the deletion of namespaces. */
    bool lacks_namespace_controller;
};

/* Replaces the choice's program, if it has one, with its absolute path in the arena. `option` is used in the error. */
int cluster_choice_check_program(struct cluster_choice *choice, const char *option,
                                 struct arena *arena, struct error *err);
/* Sets *other to the side that `--against PATH` names, and moves the options that describe that side out of `first`. */
int cluster_choice_against(struct cluster_choice *first, const char *path, struct arena *arena,
                           struct cluster_choice *other, struct error *err);
/* Returns a message if the options of these sides contradict each other, and otherwise NULL. */
const char *cluster_choices_contradiction(const struct cluster_choice *sides, size_t count);

enum { SIMULATORS_MAX = 32 };

struct test_cluster {
    struct cluster_choice *choice;
    struct bench_target target;
    bool temporary; /* The cluster exists only for this run. */
    char *dir;      /* The temporary directory, or NULL. */
    struct cluster_dir logship;
    struct kubernetes kubernetes;
    struct kubeconfig *files;
    struct credentials credentials;
    pid_t simulators[SIMULATORS_MAX];
    size_t simulator_count;
};

/* `controllers` says whether a new Kubernetes cluster needs kube-controller-manager. The caller must close the cluster
 * even if this fails. */
int test_cluster_open(struct test_cluster *c, struct cluster_choice *choice, bool controllers,
                      struct error *err);
/* Stops a temporary cluster and removes its directory. */
void test_cluster_close(struct test_cluster *c);

bool test_cluster_can_simulate(const struct test_cluster *c);
/* Starts simulated nodes like those in a JSON NodeList. They run until the cluster is closed. */
int test_cluster_simulate(struct test_cluster *c, struct str nodes, struct error *err);

/* Each total is 0 if it is unknown. */
struct cluster_usage {
    double cpu_s;
    /* The resident memory of an average Logship master, or the total of any other control plane. */
    double memory_mb;
    double disk_mb; /* The disk space that an average Logship master uses. */
};
struct cluster_usage test_cluster_usage(const struct test_cluster *c);
