/* `logship node` runs a node agent, which runs pods. `logship simnodes` runs agents that only simulate their pods. */
#include "cli/commands/commands.h"

#include "node/node.h"

#include <limits.h>
#include <stdio.h>

#include <string.h>

static const char about_node[] =
    "Joins a cluster as a node and runs the pods that are bound to it. After SIGTERM the\n"
    "containers keep running, and an agent that starts with the same --dir takes them over.\n\n"
    "'logship node explain --help': why does a connection fail on this node?";

static struct node_options node = {.driver = "oci"};
static struct option_list node_masters, node_labels;

static const struct option_row node_rows[] = {
    {.name = "name", OPTION_IN(node.name), .help = "NAME  name of the node", .required = true},
    {.name = "dir",
     OPTION_IN(node.dir),
     .help = "DIR  directory for its files; created if it does not exist",
     .required = true},
    {.name = "master",
     OPTION_IN(node_masters),
     .help = "ADDR  address at which a master accepts nodes; give it for each"},
    {.name = "token", OPTION_IN(node.token), .help = "TOKEN  join token"},
    {.name = "token-file",
     OPTION_IN(node.token_file),
     .help = "FILE  file with the join token in its first line"},
    {.name = "certificate",
     OPTION_IN(node.certificate_file),
     .help = "FILE  its own certificate and key from 'logship join', in the place of a token; it "
             "renews them, and --ca"},
    {.name = "masters-file",
     OPTION_IN(node.masters_file),
     .help = "FILE  with --certificate, in the place of --master: the masters' addresses, which it "
             "keeps up to date"},
    {.name = "ca",
     OPTION_IN(node.ca_file),
     .help = "FILE  certificate of the cluster's CA",
     .required = true},
    {.name = "label",
     OPTION_IN(node_labels),
     .help = "KEY=VALUE  a label of the node; may be repeated"},
    {.name = "driver",
     OPTION_IN(node.driver),
     .help = "NAME  oci (containers, the default) or sim (simulated)"},
    {.name = "address",
     OPTION_IN(node.address),
     .help = "IP  its address (default: that from which it reaches the masters, or the first one "
             "of its pods' range if they are on this machine)"},
    {.name = "port",
     OPTION_IN(node.port),
     .help = "PORT  port for logs, exec and metrics (default: 10250 if it is free, else any)"},
    {.name = "images",
     OPTION_IN(node.images),
     .help = "DIR  OCI layout with the images (default: images in --dir)"},
    {.name = "pod-cidr",
     OPTION_IN(node.pod_cidr),
     .help = "CIDR[,CIDR]  addresses of its pods (default: the masters give it a range)"},
    {.name = "cni-conf",
     OPTION_IN(node.cni_conf),
     .help = "FILE  CNI configuration list to use instead of the cluster's network"},
    {.name = "cni-bin",
     OPTION_IN(node.cni_bin),
     .help = "DIR  directory of the CNI plugins (default: /usr/lib/cni)"},
    {.name = "runtime",
     OPTION_IN(node.runtime),
     .help = "NAME  runc, crun or a path (default: the first that works here)"},
    {.name = "cri",
     OPTION_IN(node.cri),
     .help = "SOCKET  container runtime to use (default: a containerd of its own)"},
    {.name = "cgroup-driver",
     OPTION_IN(node.cgroup_driver),
     .help = "NAME  cgroupfs or systemd, for a runtime at --cri that does not tell its driver "
             "(default: cgroupfs)"},
    {.name = "pod-manifest-path",
     OPTION_IN(node.manifests),
     .help = "DIR  files of static pods, which this node runs without the masters"},
    {.name = "kubelet-dir",
     OPTION_IN(node.kubelet_dir),
     .help = "DIR  where storage drivers register and mount (default: /var/lib/kubelet if --dir is "
             "below /var/lib, else kubelet in --dir)"},
    {.name = "eviction-hard",
     OPTION_IN(node.eviction_hard),
     .help =
         "LIST  when to evict pods (default: "
         "memory.available<100Mi,nodefs.available<10%,nodefs.inodesFree<5%,imagefs.available<15%)"},
    {.name = "cpu",
     OPTION_IN(node.cpu),
     .help = "QTY  allocatable CPU (default: all of this machine)"},
    {.name = "memory",
     OPTION_IN(node.memory),
     .help = "QTY  allocatable memory (default: all of this machine)"},
    {.name = "pods", OPTION_IN(node.pods), .help = "N  maximum number of pods (default: 110)"},
};

static int cmd_node(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "explain") == 0) return cmd_node_explain(argc - 1, argv + 1);
    int rc = OPTIONS_PARSE("node", about_node, node_rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    if (!node_masters.count && !node.masters_file) {
        fputs("logship node: option --master is required\nTry 'logship node --help'.\n", stderr);
        return 2;
    }
    node.masters = node_masters.items;
    node.labels = node_labels.items;
    struct error err = {0};
    return node_run(&node, &err) ? cli_fail("node", &err) : 0;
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
        {.name = "count", OPTION_IN(count), .help = "N  number of nodes"},
        {.name = "like",
         OPTION_IN(o.like),
         .help = "FILE  simulate the nodes of another cluster, from 'kubectl get nodes -o json': "
                 "those that are ready, under their names, with their labels, taints and "
                 "resources; --count says how many others"},
        {.name = "prefix",
         OPTION_IN(o.prefix),
         .help = "TEXT  the nodes are called TEXT0, TEXT1, ... (default: sim-)"},
        {.name = "first", OPTION_IN(o.first), .help = "N  number of the first node (default: 0)"},
        {.name = "master",
         OPTION_IN(masters),
         .help = "ADDR  address at which a master accepts nodes; give it for each",
         .required = true},
        {.name = "token", OPTION_IN(o.token), .help = "TOKEN  join token"},
        {.name = "token-file",
         OPTION_IN(o.token_file),
         .help = "FILE  file with the join token in its first line"},
        {.name = "ca",
         OPTION_IN(o.ca_file),
         .help = "FILE  certificate of the cluster's CA",
         .required = true},
        {.name = "label",
         OPTION_IN(labels),
         .help = "KEY=VALUE  a label of each node; may be repeated"},
        {.name = "cpu",
         OPTION_IN(o.cpu),
         .help = "QTY  allocatable CPU of each node (default: 32)"},
        {.name = "memory",
         OPTION_IN(o.memory),
         .help = "QTY  allocatable memory of each node (default: 64Gi)"},
        {.name = "pods",
         OPTION_IN(o.pods),
         .help = "N  maximum number of pods on each node (default: 110)"},
        {.name = "start-ms",
         OPTION_IN(o.start_ms),
         .help = "MS  time that a pod takes to start (default: 0)"},
        {.name = "start-jitter-ms",
         OPTION_IN(o.start_jitter_ms),
         .help = "MS  additional random time, up to this (default: 0)"},
        {.name = "stop-ms",
         OPTION_IN(o.stop_ms),
         .help = "MS  time that a pod takes to stop (default: 0)"},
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

const struct verb verb_node = {
    .name = "node", .summary = "runs a node agent, which runs pods", .run = cmd_node};
const struct verb verb_simnodes = {
    .name = "simnodes", .summary = "joins simulated nodes to a cluster", .run = cmd_simnodes};
