#include "setup/node/node_args.h"

#include "base/mem.h"

static struct node_options node = {.driver = "oci"};
static struct option_list node_masters, node_labels;

static const struct option_row rows[] = {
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
const struct option_rows node_rows = {rows, COUNT_OF(rows)};

bool node_args_name_masters(void)
{
    return node_masters.count || node.masters_file;
}

const struct node_options *node_args(void)
{
    return &node;
}

const struct node_options *node_args_complete(const struct config_file *config)
{
    struct error err = {0};
    node.masters = node_masters.items;
    node.labels = node_labels.items;
    if (!node_options_check(&node, &err)) return &node;
    config_locate_error(config, "node", &err);
    cli_fail("node", &err);
    return NULL;
}
