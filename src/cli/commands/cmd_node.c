/* `logship node` runs a node agent, which runs pods. `logship simnodes` runs agents that only simulate their pods. */
#include "base/printable.h"
#include "cli/commands/commands.h"
#include "node/network/dns/dns_process.h"
#include "node/network/explain_node.h"
#include "node/node.h"

#include <limits.h>
#include <netinet/in.h>
#include <stdio.h>

static const char about_node[] =
    "Run the node agent, which joins a cluster as a node and runs the pods that are bound to\n"
    "it. After SIGTERM, the containers keep running, and the next agent that starts with the\n"
    "same --dir adopts them. When the machine shuts down, the agent terminates its pods first.\n\n"
    "To find out why a connection fails on this node, see 'logship node explain --help'.";

static struct node_options node = {.driver = "oci"};
static struct option_list node_masters, node_labels;

static const struct option_row node_rows[] = {
    {.name = "name", OPTION_IN(node.name), .help = "NAME  name of the node", .required = true},
    {.name = "dir",
     OPTION_IN(node.dir),
     .help = "DIR  data directory; created if it does not exist",
     .required = true},
    {.name = "master",
     OPTION_IN(node_masters),
     .help = "ADDR  address at which a master accepts nodes; repeat for each master"},
    {.name = "token", OPTION_IN(node.token), .help = "TOKEN  join token"},
    {.name = "token-file",
     OPTION_IN(node.token_file),
     .help = "FILE  file with the join token on its first line"},
    {.name = "certificate",
     OPTION_IN(node.certificate_file),
     .help = "FILE  node certificate and key from 'logship join', used instead of a token; the "
             "agent renews this file and the --ca file"},
    {.name = "masters-file",
     OPTION_IN(node.masters_file),
     .help = "FILE  file with the masters' addresses, used with --certificate instead of --master; "
             "the agent keeps it up to date"},
    {.name = "ca",
     OPTION_IN(node.ca_file),
     .help = "FILE  the cluster's CA certificate",
     .required = true},
    {.name = "label", OPTION_IN(node_labels), .help = "KEY=VALUE  node label; may be repeated"},
    {.name = "driver",
     OPTION_IN(node.driver),
     .help = "NAME  oci (containers, the default) or sim (simulated)"},
    {.name = "address",
     OPTION_IN(node.address),
     .help = "IP  the node's address (default: the address from which it reaches the masters, or "
             "the first address of its pod range if the masters are on this machine)"},
    {.name = "port",
     OPTION_IN(node.port),
     .help = "PORT  port for logs, exec and metrics (default: 10250 if it is free, otherwise any "
             "free port)"},
    {.name = "images",
     OPTION_IN(node.images),
     .help = "DIR  directory with image archives or an OCI layout (default: 'images' in --dir)"},
    {.name = "pod-cidr",
     OPTION_IN(node.pod_cidr),
     .help = "CIDR[,CIDR]  IP range for this node's pods (default: assigned by the masters)"},
    {.name = "mtu",
     OPTION_IN(node.mtu),
     .help = "BYTES  MTU of the network between the nodes, which new pods get (default: that of "
             "the interface with the node's address)"},
    {.name = "cni-conf",
     OPTION_IN(node.cni_conf),
     .help = "FILE  CNI configuration list to use instead of the cluster's network"},
    {.name = "cni-bin",
     OPTION_IN(node.cni_bin),
     .help = "DIR  directory of the CNI plugins (default: /usr/lib/cni, /usr/libexec/cni or "
             "/opt/cni/bin)"},
    {.name = "resolv-conf",
     OPTION_IN(node.resolv_conf),
     .help = "FILE  name servers and search domains for pods (default: /etc/resolv.conf)"},
    {.name = "runtime",
     OPTION_IN(node.runtime),
     .help = "NAME  runc, crun or a path (default: the first that works here)"},
    {.name = "cri",
     OPTION_IN(node.cri),
     .help = "SOCKET  CRI socket of the container runtime to use (default: start a dedicated "
             "containerd)"},
    {.name = "cgroup-driver",
     OPTION_IN(node.cgroup_driver),
     .help = "NAME  cgroupfs or systemd, if the runtime at --cri does not report its driver "
             "(default: cgroupfs)"},
    {.name = "pod-manifest-path",
     OPTION_IN(node.manifests),
     .help = "DIR  directory with manifests of static pods, which this node runs independently of "
             "the masters"},
    {.name = "kubelet-dir",
     OPTION_IN(node.kubelet_dir),
     .help = "DIR  directory where storage drivers register and mount volumes (default: "
             "/var/lib/kubelet if --dir is under /var/lib, otherwise 'kubelet' in --dir)"},
    {.name = "pod-logs-dir",
     OPTION_IN(node.pod_logs_dir),
     .help = "DIR  directory for the logs of pods (default: /var/log/pods after 'logship init' or "
             "'join', or if --dir is under /var/lib; otherwise 'logs' in --dir)"},
    {.name = "eviction-hard",
     OPTION_IN(node.eviction_hard),
     .help =
         "LIST  thresholds for evicting pods (default: "
         "memory.available<100Mi,nodefs.available<10%,nodefs.inodesFree<5%,imagefs.available<15%)"},
    {.name = "pod-max-pids",
     OPTION_IN(node.pod_max_pids),
     .help = "N  maximum number of processes and threads in a pod, or -1 for no limit (default: "
             "nearly all that the machine has left)"},
    {.name = "cpu",
     OPTION_IN(node.cpu),
     .help = "QTY  CPU capacity (default: all of this machine's CPUs)"},
    {.name = "memory",
     OPTION_IN(node.memory),
     .help = "QTY  memory capacity (default: all of this machine's memory)"},
    {.name = "system-reserved",
     OPTION_IN(node.system_reserved),
     .help = "LIST  resources that pods may not use, such as "
             "cpu=500m,memory=1Gi,ephemeral-storage=10Gi,pid=1000"},
    {.name = "kube-reserved",
     OPTION_IN(node.kube_reserved),
     .help = "LIST  resources for Logship and the container runtime, added to --system-reserved"},
    {.name = "shutdown-grace-period",
     OPTION_IN(node.shutdown_grace_period),
     .help = "DURATION  time for terminating pods when the machine shuts down, or 0 to disable "
             "that (default: 30s after 'logship init' or 'join', otherwise 0)"},
    {.name = "shutdown-grace-period-critical-pods",
     OPTION_IN(node.shutdown_grace_period_critical_pods),
     .help = "DURATION  the last part of that time, which is for critical pods (default: a third)"},
    {.name = "pods", OPTION_IN(node.pods), .help = "N  maximum number of pods (default: 110)"},
};

int cmd_node(struct invocation *c, struct error *err)
{
    int rc = CLI_PARSE(c, about_node, node_rows);
    if (rc) return rc;
    if (!node_masters.count && !node.masters_file)
        return cli_usage(c, "option --master is required");
    node.masters = node_masters.items;
    node.labels = node_labels.items;
    return node_run(&node, err);
}

int cmd_node_dns(struct invocation *c, struct error *err)
{
    (void)err;
    int rc = cli_parse(
        c, "Run the unprivileged DNS server of a node. Only the node agent runs this command.",
        NULL, 0);
    if (!rc) dns_process_run();
    return rc;
}

static const char about_simnodes[] =
    "Run many simulated nodes in one process, each with its own connection to the cluster.\n"
    "Their pods are reported as running, but no containers are started.";

int cmd_simnodes(struct invocation *c, struct error *err)
{
    struct simnodes_options o = {0};
    struct option_list masters = {0}, labels = {0};
    unsigned long long count = ULLONG_MAX;
    const struct option_row rows[] = {
        {.name = "count", OPTION_IN(count), .help = "N  number of nodes"},
        {.name = "like",
         OPTION_IN(o.like),
         .help = "FILE  simulate the ready nodes of another cluster, with their names, labels, "
                 "taints and resources, from the output of 'kubectl get nodes -o json'; --count "
                 "adds further nodes"},
        {.name = "prefix",
         OPTION_IN(o.prefix),
         .help = "TEXT  name the nodes TEXT0, TEXT1, ... (default: sim-)"},
        {.name = "first",
         OPTION_IN(o.first),
         .help = "N  number in the first node's name (default: 0)"},
        {.name = "master",
         OPTION_IN(masters),
         .help = "ADDR  address at which a master accepts nodes; repeat for each master",
         .required = true},
        {.name = "token", OPTION_IN(o.token), .help = "TOKEN  join token"},
        {.name = "token-file",
         OPTION_IN(o.token_file),
         .help = "FILE  file with the join token on its first line"},
        {.name = "ca",
         OPTION_IN(o.ca_file),
         .help = "FILE  the cluster's CA certificate",
         .required = true},
        {.name = "label",
         OPTION_IN(labels),
         .help = "KEY=VALUE  label for every node; may be repeated"},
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
         .help = "MS  maximum random delay added to the start time (default: 0)"},
        {.name = "stop-ms",
         OPTION_IN(o.stop_ms),
         .help = "MS  time that a pod takes to stop (default: 0)"},
    };
    int rc = CLI_PARSE(c, about_simnodes, rows);
    if (rc) return rc;
    bool counted = count != ULLONG_MAX;
    if (!counted && !o.like) return cli_usage(c, "give --count or --like");
    if (counted && count > UINT_MAX) return cli_usage(c, "--count can be at most 4294967295");
    o.count = counted ? (unsigned)count : 0;
    o.masters = masters.items;
    o.labels = labels.items;
    return simnodes_run(&o, err);
}

static const char about_explain[] =
    "Explain how this node handles a connection to a Service or pod: which Service owns the\n"
    "address, which endpoints receive the connection, and what rejects or drops it. Give the\n"
    "destination as an address or name with a port, such as 10.96.0.1:443 or web.shop:80 (the\n"
    "Service web in the namespace shop). Requires root. Exits with status 1 if no endpoint is\n"
    "reachable.\n\n"
    "    logship node explain --dir /var/lib/logship/node --from shop/client web.shop:80";

int cmd_node_explain(struct invocation *c, struct error *err)
{
    const char *dir = NULL, *protocol = "tcp";
    struct explain_question q = {.protocol = IPPROTO_TCP};
    const struct option_row rows[] = {
        {.name = "dir", OPTION_IN(dir), .help = "DIR  the node's data directory", .required = true},
        {.name = "from",
         OPTION_IN(q.from),
         .help = "CLIENT  source of the connection: an address, or a pod as NAMESPACE/NAME "
                 "(default: the node itself)"},
        {.name = "protocol", OPTION_IN(protocol), .help = "NAME  tcp (the default), udp or sctp"},
    };
    int rc = CLI_PARSE(c, about_explain, rows);
    if (rc) return rc;
    if (strcmp(protocol, "udp") == 0) q.protocol = IPPROTO_UDP;
    if (strcmp(protocol, "sctp") == 0) q.protocol = IPPROTO_SCTP;
    if (q.protocol == IPPROTO_TCP && strcmp(protocol, "tcp") != 0)
        return cli_usage(c, "--protocol must be tcp, udp or sctp");
    q.to = c->operands[0];
    struct explain_answer answer = {0};
    rc = explain_node(dir, &q, &answer, err);
    if (rc) return rc;
    printable_escape(&answer.text, 0, PRINTABLE_LINES);
    fputs(answer.text.data, stdout);
    buf_free(&answer.text);
    return answer.result > EXPLAIN_PARTLY;
}
