/* logship node: an agent that runs pods. logship simnodes: agents that simulate them. */
#include "cli/commands/commands.h"

#include "node/node.h"

#include <limits.h>
#include <stdio.h>

#include <string.h>

static const char about_node[] =
    "Joins a cluster as a node and runs the pods that are bound to it. After SIGTERM the\n"
    "containers keep running, and an agent that starts with the same --dir takes them over.\n\n"
    "'logship node explain --help': why does a connection fail on this node?";

static int cmd_node(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "explain") == 0) return cmd_node_explain(argc - 1, argv + 1);
    struct node_options o = {.driver = "oci"};
    struct option_list masters = {0}, labels = {0};
    const struct option_row rows[] = {
        {"name", OPTION_TEXT, &o.name, "NAME  name of the node", true},
        {"dir", OPTION_TEXT, &o.dir, "DIR  directory for its files; created if it does not exist",
         true},
        {"master", OPTION_LIST, &masters,
         "ADDR  address at which a master accepts nodes; give it for each", false},
        {"token", OPTION_TEXT, &o.token, "TOKEN  join token", false},
        {"token-file", OPTION_TEXT, &o.token_file,
         "FILE  file with the join token in its first line", false},
        {"certificate", OPTION_IN(o.certificate_file),
         "FILE  its own certificate and key from 'logship join', in the place of a token; it "
         "renews them, and --ca",
         false},
        {"masters-file", OPTION_IN(o.masters_file),
         "FILE  with --certificate, in the place of --master: the masters' addresses, which it "
         "keeps up to date",
         false},
        {"ca", OPTION_TEXT, &o.ca_file, "FILE  certificate of the cluster's CA", true},
        {"label", OPTION_LIST, &labels, "KEY=VALUE  a label of the node; may be repeated", false},
        {"driver", OPTION_TEXT, &o.driver, "NAME  oci (containers, the default) or sim (simulated)",
         false},
        {"address", OPTION_TEXT, &o.address,
         "IP  its address (default: that from which it reaches the masters, or the first one of "
         "its "
         "pods' range if they are on this machine)",
         false},
        {"port", OPTION_IN(o.port),
         "PORT  port for logs, exec and metrics (default: 10250 if it is free, else any)", false},
        {"images", OPTION_TEXT, &o.images,
         "DIR  OCI layout with the images (default: images in --dir)", false},
        {"pod-cidr", OPTION_TEXT, &o.pod_cidr,
         "CIDR[,CIDR]  addresses of its pods (default: the masters give it a range)", false},
        {"cni-conf", OPTION_TEXT, &o.cni_conf,
         "FILE  CNI configuration list to use instead of the cluster's network", false},
        {"cni-bin", OPTION_TEXT, &o.cni_bin,
         "DIR  directory of the CNI plugins (default: /usr/lib/cni)", false},
        {"runtime", OPTION_TEXT, &o.runtime,
         "NAME  runc, crun or a path (default: the first that works here)", false},
        {"cri", OPTION_TEXT, &o.cri,
         "SOCKET  container runtime to use (default: a containerd of its own)", false},
        {"cgroup-driver", OPTION_TEXT, &o.cgroup_driver,
         "NAME  cgroupfs or systemd, for a runtime at --cri that does not tell its driver "
         "(default: cgroupfs)",
         false},
        {"pod-manifest-path", OPTION_TEXT, &o.manifests,
         "DIR  files of static pods, which this node runs without the masters", false},
        {"kubelet-dir", OPTION_TEXT, &o.kubelet_dir,
         "DIR  where storage drivers register and mount (default: /var/lib/kubelet if --dir is "
         "below /var/lib, else kubelet in --dir)",
         false},
        {"eviction-hard", OPTION_TEXT, &o.eviction_hard,
         "LIST  when to evict pods (default: memory.available<100Mi,nodefs.available<10%,"
         "nodefs.inodesFree<5%,imagefs.available<15%)",
         false},
        {"cpu", OPTION_TEXT, &o.cpu, "QTY  allocatable CPU (default: all of this machine)", false},
        {"memory", OPTION_TEXT, &o.memory, "QTY  allocatable memory (default: all of this machine)",
         false},
        {"pods", OPTION_IN(o.pods), "N  maximum number of pods (default: 110)", false},
    };
    int rc = OPTIONS_PARSE("node", about_node, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    if (!masters.count && !o.masters_file) {
        fputs("logship node: option --master is required\nTry 'logship node --help'.\n", stderr);
        return 2;
    }
    o.masters = masters.items;
    o.labels = labels.items;
    struct error err = {0};
    return node_run(&o, &err) ? cli_fail("node", &err) : 0;
}

static const char about_simnodes[] =
    "Joins many simulated nodes from one process, each with a connection of its own. Their pods\n"
    "run no containers; they only report that they are running.";

static int cmd_simnodes(int argc, char **argv)
{
    struct simnodes_options o = {0};
    struct option_list masters = {0}, labels = {0};
    unsigned long long count = ULLONG_MAX;
    const struct option_row rows[] = {
        {"count", OPTION_NUMBER, &count, "N  number of nodes", false},
        {"like", OPTION_TEXT, &o.like,
         "FILE  simulate the nodes of another cluster, from 'kubectl get nodes -o json': those "
         "that "
         "are ready, under their names, with their labels, taints and resources; --count says how "
         "many others",
         false},
        {"prefix", OPTION_TEXT, &o.prefix,
         "TEXT  the nodes are called TEXT0, TEXT1, ... (default: sim-)", false},
        {"first", OPTION_IN(o.first), "N  number of the first node (default: 0)", false},
        {"master", OPTION_LIST, &masters,
         "ADDR  address at which a master accepts nodes; give it for each", true},
        {"token", OPTION_TEXT, &o.token, "TOKEN  join token", false},
        {"token-file", OPTION_TEXT, &o.token_file,
         "FILE  file with the join token in its first line", false},
        {"ca", OPTION_TEXT, &o.ca_file, "FILE  certificate of the cluster's CA", true},
        {"label", OPTION_LIST, &labels, "KEY=VALUE  a label of each node; may be repeated", false},
        {"cpu", OPTION_TEXT, &o.cpu, "QTY  allocatable CPU of each node (default: 32)", false},
        {"memory", OPTION_TEXT, &o.memory, "QTY  allocatable memory of each node (default: 64Gi)",
         false},
        {"pods", OPTION_IN(o.pods), "N  maximum number of pods on each node (default: 110)", false},
        {"start-ms", OPTION_IN(o.start_ms), "MS  time that a pod takes to start (default: 0)",
         false},
        {"start-jitter-ms", OPTION_IN(o.start_jitter_ms),
         "MS  additional random time, up to this (default: 0)", false},
        {"stop-ms", OPTION_IN(o.stop_ms), "MS  time that a pod takes to stop (default: 0)", false},
    };
    int rc = OPTIONS_PARSE("simnodes", about_simnodes, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    bool counted = count != ULLONG_MAX;
    if (!counted && !o.like) {
        fputs("logship simnodes: give --count or --like\nTry 'logship simnodes --help'.\n", stderr);
        return 2;
    }
    if (counted && count > UINT_MAX) {
        fputs("logship simnodes: --count can be at most 4294967295\n", stderr);
        return 2;
    }
    o.count = counted ? (unsigned)count : 0;
    o.masters = masters.items;
    o.labels = labels.items;
    struct error err = {0};
    return simnodes_run(&o, &err) ? cli_fail("simnodes", &err) : 0;
}

const struct verb verb_node = {"node", "runs a node agent, which runs pods", cmd_node};
const struct verb verb_simnodes = {"simnodes", "joins simulated nodes to a cluster", cmd_simnodes};
