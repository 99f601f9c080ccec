#include "cli/master/master_args.h"

#include "actors/admission/addresses/service_range.h"
#include "api/auth/access_events.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/trace.h"
#include "cli/master/audit_args.h"
#include "cli/master/authentication_args.h"
#include "cli/master/backed_up_args.h"
#include "history/retention/policy.h"
#include "master/master.h"
#include "node/node.h"
#include "proto/node/join_token.h"
#include "proto/object/legacy_behavior.h"

#include <stdio.h>
#include <string.h>

static struct master_options o;
/* The option values that must be converted before they go into struct master_options. */
static struct {
    struct option_list peers, node_addresses, api_addresses;
    const char *cluster_cidr;
    struct ip_range pod_ranges[2], service_ranges[2];
    unsigned keyframe_mib;
    struct audit_args audit;
    bool debug;
} w;

/* Parses an option that has two possible values, of which `usual` is the default. Prints an error and returns false for
 * any other value. */
static bool read_choice(const char *verb, const char *option, const char *text, const char *usual,
                        const char *other, bool *is_other)
{
    *is_other = text && strcmp(text, other) == 0;
    if (!text || *is_other || strcmp(text, usual) == 0) return true;
    fprintf(stderr, "logship %s: --%s must be %s or %s, not %s\n", verb, option, usual, other,
            text);
    return false;
}

static bool read_authorization(const char *verb, const char *text)
{
    return read_choice(verb, "authorization", text, "rbac", "open", &o.api.open_access);
}

static bool read_kubernetes_version(const char *verb, const char *text)
{
    return read_choice(verb, "kubernetes-version", text, "1.36", "1.20", &o.api.version_1_20);
}

static bool read_legacy_behavior(const char *verb, const char *text)
{
    bool is_disabled;
    o.core.legacy_behavior = text;
    return read_choice(verb, "legacy-behavior", text, LEGACY_BEHAVIOR_ENABLED,
                       LEGACY_BEHAVIOR_DISABLED, &is_disabled);
}

static bool read_scoring_strategy(const char *verb, const char *text)
{
    bool most, good = read_choice(verb, "scoring-strategy", text, "LeastAllocated", "MostAllocated",
                                  &most);
    o.core.scoring_strategy = most ? MOST_ALLOCATED : LEAST_ALLOCATED;
    return good;
}

static bool read_history_compression(const char *verb, const char *text)
{
    return read_choice(verb, "history-compression", text, "enabled", "disabled",
                       &o.core.expands_history);
}

static bool read_controllers(const char *verb, const char *text)
{
    buf_auto struct buf known = BUF_INIT;
    struct str unknown = controllers_find_unknown(text, &known);
    o.core.controllers = text;
    if (!unknown.p) return true;
    fprintf(stderr,
            "logship %s: --controllers: there is no controller '%.*s' to select, but these: %s\n",
            verb, (int)unknown.n, unknown.p, known.data);
    return false;
}

static bool read_keep_past(const char *verb, const char *text)
{
    struct keep_policy policy;
    struct error err = {0};
    o.core.keep_past = text;
    if (!text) return true;
    schema_init();
    if (!keep_policy_parse(text, &policy, &err)) return true;
    fprintf(stderr, "logship %s: --keep-past: %s\n", verb, err.text);
    return false;
}

static bool read_service_ranges(const char *verb, const char *text)
{
    o.core.service_ranges = w.service_ranges;
    if (!text || service_ranges_parse(str_of(text), w.service_ranges, &o.core.service_range_count))
        return true;
    fprintf(
        stderr,
        "logship %s: --service-cluster-ip-range must be a range like 10.96.0.0/16, or one and an "
        "IPv6 range, like fd00:10:96::/108, with a comma between them. Its size "
        "is " SERVICE_RANGE_LIMITS "\n",
        verb);
    return false;
}

static bool read_history_query_ms(const char *verb, const char *text)
{
    /* The diagnosis reserves 4 s for finding causes, so with less time it would not read the log at all. */
    enum { LEAST_MS = 5000, MOST_MS = 600000 };
    uint64_t ms = 0;
    bool good = !text || (str_to_u64(str_of(text), &ms) && ms >= LEAST_MS && ms <= MOST_MS);
    o.history_query_ms = (unsigned)ms;
    if (!good)
        fprintf(stderr, "logship %s: --history-query-ms must be from %d to %d, not %s\n", verb,
                LEAST_MS, MOST_MS, text);
    return good;
}

static bool read_pod_gc_threshold(const char *verb, const char *text)
{
    int64_t n = 0;
    o.core.times.terminated_pods_max = 0;
    if (!text || !*text) return true;
    if (!str_to_i64(str_of(text), &n) || n > INT32_MAX) {
        fprintf(stderr,
                "logship %s: --terminated-pod-gc-threshold must be a number up to %d, not %s\n",
                verb, INT32_MAX, text);
        return false;
    }
    o.core.times.terminated_pods_max = n > 0 ? (uint32_t)n : UINT32_MAX;
    return true;
}

static bool read_audit_words(const char *verb, const char *text)
{
    if (audit_words_parse(text, &o.api.audit)) return true;
    fprintf(stderr,
            "logship %s: --audit has a word that is none of tokens, node-tokens, "
            "refused-writes, refused-reads, past, shells, port-forwards, secret-reads, all and "
            "none\n",
            verb);
    return false;
}

static const struct option_row rows[] = {
    {.name = "dir",
     OPTION_IN(o.dir),
     .help = "DIR  data directory; created if it does not exist",
     .required = true},
    {.name = "id", OPTION_IN(o.core.id), .help = "N  ID of this master", .required = true},
    {.name = "name",
     OPTION_IN(o.core.name),
     .help = "NAME  name of this master (default: m followed by the ID)"},
    {.name = "cluster",
     OPTION_IN(o.core.cluster),
     .help = "UUID  cluster ID: any UUID, identical on all masters",
     .required = true},
    {.name = "peer",
     OPTION_IN(w.peers),
     .help = "ADDR  address at which a master accepts other masters; repeat for each master",
     .required = true},
    {.name = "join",
     OPTION_IN(o.core.joins),
     .help = "join a running cluster and receive its data"},
    {.name = "node-port-of",
     OPTION_IN(w.node_addresses),
     .help = "ADDR  address at which a master accepts nodes; repeat for each master",
     .required = true},
    {.name = "api-of",
     OPTION_IN(w.api_addresses),
     .help =
         "ADDR  API address of a master, for use by pods; repeat for each master (default: --api)"},
    {.name = "advertise-address",
     OPTION_IN(o.advertised_address),
     .help =
         "IP  address at which other machines reach this master through 1:1 NAT; use it in this "
         "master's --peer and --node-port-of too. The master then accepts other masters on the "
         "host of --node"},
    {.name = "advertise-node",
     OPTION_IN(o.core.advertised_node),
     .help = "NAME  node on this machine through whose address pods reach masters that listen on "
             "loopback"},
    {.name = "api",
     OPTION_IN(o.api.address),
     .help = "ADDR  address at which this master serves the API",
     .required = true},
    {.name = "node",
     OPTION_IN(o.node_address),
     .help = "ADDR  address at which this master accepts nodes",
     .required = true},
    {.name = "node-mtu",
     OPTION_IN(o.node_mtu),
     .help = "BYTES  the --mtu that 'logship join' gives to nodes (default: none)"},
    {.name = "cluster-cidr",
     OPTION_IN(w.cluster_cidr),
     .help = "CIDR[,CIDR]  IP range for pods, from which each node gets a /24, or a /64 for IPv6 "
             "(default: 10.244.0.0/16)"},
    {.name = "service-cluster-ip-range",
     OPTION_READ_BY(read_service_ranges),
     .help = "CIDR[,CIDR]  IP range for Services (default: 10.96.0.0/12); give one range per IP "
             "family to allow dual-stack Services"},
    {.name = "ca",
     OPTION_IN(o.ca_file),
     .help = "FILE  the cluster's CA certificate",
     .required = true},
    {.name = "cert",
     OPTION_IN(o.cert_file),
     .help = "FILE  certificate of this master",
     .required = true},
    {.name = "key",
     OPTION_IN(o.key_file),
     .help = "FILE  private key of this master",
     .required = true},
    {.name = "ca-key",
     OPTION_IN(o.ca_key_file),
     .help = "FILE  private key of the CA, for signing approved certificate requests (kubectl "
             "certificate approve)"},
    {.name = "tokens",
     OPTION_IN(o.api.tokens_file),
     .help = "FILE  API tokens, one per line: token,user,uid,\"groups\""},
    {.name = "", .type = OPTION_ROWS, .value = &authentication_rows, .help = ""},
    {.name = "authorization",
     OPTION_READ_BY(read_authorization),
     .help = "MODE  rbac (the default): role-based access control; open: allow every API client to "
             "do everything"},
    {.name = "audit",
     OPTION_READ_BY(read_audit_words),
     .help = "LIST  activity to record in addition to changes: tokens (issued tokens), "
             "node-tokens, refused-writes, refused-reads, past (history reads), shells (exec, "
             "attach, cp, debug), port-forwards, secret-reads (get, list, watch); or all or none "
             "(default: tokens,refused-writes,past)"},
    {.name = "audit-policy-file",
     OPTION_IN(w.audit.policy_file),
     .help = "FILE  audit policy (audit.k8s.io/v1) that selects the requests for the audit log; "
             "reloaded when the file changes"},
    {.name = "audit-log-path",
     OPTION_IN(w.audit.log_path),
     .help = "FILE  file to write the audit log to, one event per line; - means standard output"},
    {.name = "audit-log-format",
     OPTION_IN(w.audit.log_format),
     .help = "FORMAT  audit log format: json (the default)"},
    {.name = "audit-log-maxsize",
     OPTION_IN(w.audit.log_maxsize),
     .help = "MIB  size at which the audit log is rotated (default: 100)"},
    {.name = "audit-log-maxage",
     OPTION_IN(w.audit.log_maxage),
     .help = "DAYS  number of days to keep rotated files (default: forever)"},
    {.name = "audit-log-maxbackup",
     OPTION_IN(w.audit.log_maxbackup),
     .help = "N  number of rotated files to keep (default: all)"},
    {.name = "audit-webhook-config-file",
     OPTION_IN(w.audit.webhook_config),
     .help = "FILE  kubeconfig for an HTTP server that receives the audit log"},
    {.name = "audit-webhook-batch-max-size",
     OPTION_IN(w.audit.webhook_batch),
     .help = "N  maximum number of events per batch (default: 400)"},
    {.name = "audit-webhook-batch-max-wait",
     OPTION_IN(w.audit.webhook_wait),
     .help = "TIME  time to wait before sending an incomplete batch (default: 30s)"},
    {.name = "audit-webhook-batch-buffer-size",
     OPTION_IN(w.audit.webhook_buffer),
     .help = "N  maximum number of buffered events; further events are dropped (default: 10000)"},
    {.name = "join-tokens",
     OPTION_IN(o.join_token_file),
     .help = "FILE  join tokens for nodes, one per line; required without --manage-keys"},
    {.name = "seal-key",
     OPTION_IN(o.seal_key_file),
     .help = "FILE  key that encrypts Secrets: 32 bytes, identical on all masters",
     .required = true},
    {.name = "account-key",
     OPTION_IN(o.account_key_file),
     .help = "FILE  RSA key that signs service account tokens"},
    {.name = "manage-keys",
     OPTION_IN(o.manages_keys),
     .help = "renew this master's certificates, accept 'logship join', and let 'logship keys' "
             "update its key files; requires --ca-key and --account-key"},
    {.name = "admin-kubeconfig",
     OPTION_IN(o.admin_kubeconfig),
     .help = "FILE  administrator kubeconfig to write and renew; requires --manage-keys"},
    {.name = "edges",
     OPTION_IN(o.edges),
     .help = "N  number of threads that serve clients and nodes (default: 1)"},
    {.name = "heartbeat-ms",
     OPTION_IN(o.core.heartbeat_ms),
     .help = "MS  Raft heartbeat interval (default: 100)"},
    {.name = "election-ms",
     OPTION_IN(o.core.election_ms),
     .help = "MS  Raft election timeout (default: 1000)"},
    {.name = "keyframe-entries",
     OPTION_IN(o.core.keyframe_entries),
     .help = "N  write a keyframe (a snapshot of the state) every N log entries"},
    {.name = "keyframe-mib",
     OPTION_IN(w.keyframe_mib),
     .help = "N  write a keyframe after every N MiB of log, or after the size of a keyframe if "
             "that is larger"},
    {.name = "node-grace-ms",
     OPTION_IN(o.core.times.node_grace_ms),
     .help = "MS  time without a heartbeat before a node is marked not ready (default: 40000)"},
    {.name = "max-lag-ms",
     OPTION_IN(o.max_lag_ms),
     .help = "MS  lag above which /readyz fails while the master follows another site (default: "
             "60000)"},
    {.name = "autoscaler-sync-ms",
     OPTION_IN(o.core.times.autoscaler_sync_ms),
     .help = "MS  interval between evaluations of a HorizontalPodAutoscaler (default: 15000)"},
    {.name = "history-query-ms",
     OPTION_READ_BY(read_history_query_ms),
     .help = "MS  time for which a history query may search, from 5000 to 600000 (default: 8000)"},
    {.name = "controllers",
     OPTION_READ_BY(read_controllers),
     .help = "LIST  controllers to run, in kube-controller-manager's syntax: '*,-job,-scheduler' "
             "leaves Jobs and pod scheduling to external controllers (default: *)"},
    {.name = "terminated-pod-gc-threshold",
     OPTION_READ_BY(read_pod_gc_threshold),
     .help = "N  number of finished pods above which the oldest are deleted; 0 keeps all (default: "
             "12500)"},
    {.name = "scoring-strategy",
     OPTION_READ_BY(read_scoring_strategy),
     .help = "NAME  whether the scheduler prefers the emptiest nodes (LeastAllocated, the default) "
             "or the fullest (MostAllocated)"},
    {.name = "keep-past",
     OPTION_READ_BY(read_keep_past),
     .help = "LIST  history retention, identical on all masters: an age, a size, and separate ages "
             "for changes by people and for specific kinds, as in "
             "30d,size=20Gi,people=5y,events=1d (default: keep everything forever)"},
    {.name = "history-compression",
     OPTION_READ_BY(read_history_compression),
     .help = "MODE  enabled (the default): compress old log segments and keyframes; disabled: "
             "expand them again, so that versions without compression can open the directory"},
    {.name = "kubernetes-version",
     OPTION_READ_BY(read_kubernetes_version),
     .help = "VERSION  version reported to clients: 1.36 (the default) or 1.20; the API is the "
             "same for both"},
    {.name = "legacy-behavior",
     OPTION_READ_BY(read_legacy_behavior),
     .help = "MODE  enabled (the default): keep behavior that programs for Kubernetes 1.20 rely "
             "on, such as token Secrets and removed API versions; disabled: behave like 1.36. The "
             "value is stored in the label " LEGACY_BEHAVIOR_LABEL
             " of the kube-system namespace. Once that namespace exists, change the label instead"},
    {.name = "debug", OPTION_IN(w.debug), .help = "print debug messages"},
};
const struct option_rows master_rows = {rows, COUNT_OF(rows)};

const struct master_options *master_args(void)
{
    return &o;
}

static bool overlaps_with_services(struct ip_range pods)
{
    if (!o.core.service_range_count) return ip_ranges_overlap(pods, service_range_default);
    for (unsigned i = 0; i < o.core.service_range_count; i++)
        if (ip_ranges_overlap(pods, w.service_ranges[i])) return true;
    return false;
}

/* Parses --cluster-cidr. Each range must be large enough to give a node a /24, or a /64 for IPv6. */
static bool read_pod_ranges(void)
{
    const char *text = w.cluster_cidr ? w.cluster_cidr : DEFAULT_POD_RANGE;
    bool good = ip_ranges_parse(str_of(text), w.pod_ranges, &o.core.pod_range_count);
    o.core.pod_ranges = w.pod_ranges;
    for (unsigned i = 0; good && i < o.core.pod_range_count; i++)
        good = w.pod_ranges[i].bits <= (w.pod_ranges[i].first.size == 4 ? 24 : 64) &&
               !overlaps_with_services(w.pod_ranges[i]);
    if (!good)
        fputs(
            "logship master: --cluster-cidr must be a range like 10.244.0.0/16, at least a /24, or "
            "one and an IPv6 range, at least a /64, with a comma between them; it must not overlap "
            "with --service-cluster-ip-range (default: 10.96.0.0/12)\n",
            stderr);
    return good;
}

static bool id_is_valid(void)
{
    mem_auto char *identity = mem_printf("%s/identity", o.dir);
    uint64_t id = o.core.id;
    /* With a single --peer, a higher ID is valid only if the master was restored or is joining. */
    bool replaces =
        id > w.peers.count && (w.peers.count > 1 || files_exists(identity) || o.core.joins);
    if (id >= 1 && (id <= w.peers.count || replaces) && w.node_addresses.count == w.peers.count)
        return true;
    fprintf(stderr,
            "logship master: --id must be one of the %zu masters, and --peer and "
            "--node-port-of must name each\n",
            w.peers.count);
    return false;
}

static bool advertised_address_is_valid(void)
{
    size_t own = quorum_slot_of(o.core.id, (unsigned)w.peers.count) - 1;
    struct ip ip, peer, node;
    if (!o.advertised_address) return true;
    if (ip_parse(str_of(o.advertised_address), &ip) &&
        ip_parse(address_host(w.peers.items[own]), &peer) && ip_equal(ip, peer) &&
        ip_parse(address_host(w.node_addresses.items[own]), &node) && ip_equal(ip, node)) {
        if (!w.api_addresses.count)
            option_list_add(&w.api_addresses,
                            address_with_host(o.api.address, str_of(o.advertised_address)));
        return true;
    }
    fputs("logship master: --advertise-address must be the IP address in this master's --peer and "
          "--node-port-of\n",
          stderr);
    return false;
}

static bool key_options_are_valid(void)
{
    if (!o.manages_keys && !o.join_token_file) {
        fputs("logship master: option --join-tokens is required\nTry 'logship master --help'.\n",
              stderr);
        return false;
    }
    if (o.manages_keys ? o.ca_key_file && o.account_key_file : !o.admin_kubeconfig) return true;
    fputs(o.manages_keys ? "logship master: --manage-keys needs --ca-key and --account-key\n"
                         : "logship master: --admin-kubeconfig needs --manage-keys\n",
          stderr);
    return false;
}

/* Returns the options that a joining master inherits: those that should be the same on all masters and do not name a
 * file. */
static const char *const *shared_options(void)
{
    static const char *const names[] = {"cluster-cidr",       "service-cluster-ip-range",
                                        "authorization",      "audit",
                                        "controllers",        "scoring-strategy",
                                        "heartbeat-ms",       "election-ms",
                                        "node-grace-ms",      "kubernetes-version",
                                        "autoscaler-sync-ms", "keep-past",
                                        "legacy-behavior",    "node-mtu",
                                        "max-lag-ms",         "terminated-pod-gc-threshold"};
    static struct arg_list shared;
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        const char *value = option_text(options_find(master_rows, str_of(names[i])));
        if (value) arg_list_add(&shared, mem_printf("--%s", names[i]), value);
    }
    authentication_args_put_shared(&shared);
    return shared.words.items;
}

bool master_args_complete(void)
{
    if (!key_options_are_valid()) return false;
    if (o.node_mtu && (o.node_mtu < NODE_MTU_MIN || o.node_mtu > NODE_MTU_MAX)) {
        fprintf(stderr, "logship master: --node-mtu must be from %d to %d\n", NODE_MTU_MIN,
                NODE_MTU_MAX);
        return false;
    }
    o.shared = shared_options();
    o.backed_up = backed_up_args(master_rows, o.shared);
    o.learns_addresses = o.manages_keys && !w.api_addresses.count;
    if (!id_is_valid() || !advertised_address_is_valid() || !read_pod_ranges() ||
        !audit_args_read(&w.audit, &o.audit_log) ||
        !authentication_args_read("master", &o.authentication))
        return false;
    if (w.debug) trace_level = TRACE_DEBUG;
    struct quorum_server *servers = mem_zalloc(w.peers.count * sizeof *servers);
    for (size_t i = 0; i < w.peers.count; i++)
        servers[i] = (struct quorum_server){i + 1, w.peers.items[i]};
    if (!w.api_addresses.count) option_list_add(&w.api_addresses, o.api.address);
    if (!o.core.name) o.core.name = mem_printf("m%llu", (unsigned long long)o.core.id);
    o.core.servers = servers;
    o.core.server_count = (unsigned)w.peers.count;
    o.core.node_addresses = w.node_addresses.items;
    o.core.api_addresses = w.api_addresses.items;
    o.core.api_count = (unsigned)w.api_addresses.count;
    o.core.keyframe_bytes = (uint64_t)w.keyframe_mib << 20;
    return true;
}
