#include "setup/master/master_args.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/trace.h"
#include "history/backup/archive/key_bundle.h"
#include "master/audit/audit_path.h"
#include "master/broker/broker_rules.h"
#include "master/master.h"
#include "proto/node/join_token.h"
#include "proto/object/legacy_behavior.h"
#include "setup/master/setting_args.h"
#include "terminal/print.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static struct master_options o;
/* The option values that must be converted before they go into struct master_options. */
static struct {
    struct option_list peers, node_addresses, api_addresses;
    unsigned keyframe_mib;
    const char *audit_log_format;
    bool debug;
} w;

static bool read_legacy_behavior(const char *verb, const char *text)
{
    o.core.legacy_behavior = text;
    if (!text || strcmp(text, LEGACY_BEHAVIOR_ENABLED) == 0 ||
        strcmp(text, LEGACY_BEHAVIOR_DISABLED) == 0)
        return true;
    fprintf(stderr, "logship %s: --legacy-behavior must be enabled or disabled, not %s\n", verb,
            text);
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
    {.name = "join-tokens",
     OPTION_IN(o.join_token_file),
     .help = "FILE  join tokens for nodes, one per line; required without --manage-keys"},
    {.name = "seal-key",
     OPTION_IN(o.seal_key_file),
     .help = "FILE  encryption key for Secrets (seal.key): 32 bytes, identical on all masters",
     .required = true},
    {.name = "account-key",
     OPTION_IN(o.account_key_file),
     .help = "FILE  RSA or P-256 key that signs service account tokens"},
    {.name = "manage-keys",
     OPTION_IN(o.manages_keys),
     .help = "renew this master's certificates, accept 'logship join', and let 'logship keys' "
             "update its key files; requires --ca-key and --account-key"},
    {.name = "admin-kubeconfig",
     OPTION_IN(o.admin_kubeconfig),
     .help = "FILE  administrator kubeconfig to write and renew; requires --manage-keys"},
    {.name = "edges",
     OPTION_IN(o.edges),
     .help = "N  number of threads that serve clients and nodes (default: one for every four "
             "usable cores, from 1 to 4)"},
    {.name = "keyframe-entries",
     OPTION_IN(o.core.keyframe_entries),
     .help = "N  write a snapshot of the state to keyframes/ every N log entries"},
    {.name = "keyframe-mib",
     OPTION_IN(w.keyframe_mib),
     .help = "N  write a snapshot to keyframes/ after every N MiB of log, or after the size of a "
             "snapshot if that is larger"},
    {.name = "max-log-format",
     OPTION_IN(o.core.peer_status.format),
     .help = "N  keep the cluster from moving to a later log format, so that it can still be "
             "rolled back (default: the newest)"},
    {.name = "ignore-cluster-settings",
     OPTION_IN(o.ignores_cluster_settings),
     .help =
         "use only this master's options, in order to repair the cluster's settings through it"},
    {.name = "", .type = OPTION_ROWS, .value = &setting_option_rows, .help = ""},
    {.name = "audit-log-format",
     OPTION_IN(w.audit_log_format),
     .help = "FORMAT  audit log format: json (the default)"},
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

static int check_id(struct error *err)
{
    mem_auto char *identity = mem_printf("%s/identity", o.dir);
    uint64_t id = o.core.id;
    /* With a single --peer, a higher ID is valid only if the master was restored or is joining. */
    bool replaces =
        id > w.peers.count && (w.peers.count > 1 || files_exists(identity) || o.core.joins);
    if (id >= 1 && (id <= w.peers.count || replaces) && w.node_addresses.count == w.peers.count)
        return 0;
    return error_set(err, E_INVALID,
                     "--id must be one of the %zu masters, counted from 1, and each master needs "
                     "one --peer and one --node-port-of",
                     w.peers.count);
}

static int check_advertised_address(struct error *err)
{
    size_t own = quorum_slot_of(o.core.id, (unsigned)w.peers.count) - 1;
    struct ip ip, peer, node;
    if (!o.advertised_address) return 0;
    if (ip_parse(str_of(o.advertised_address), &ip) &&
        ip_parse(address_host(w.peers.items[own]), &peer) && ip_equal(ip, peer) &&
        ip_parse(address_host(w.node_addresses.items[own]), &node) && ip_equal(ip, node)) {
        if (!w.api_addresses.count)
            option_list_add(&w.api_addresses,
                            address_with_host(o.api.address, str_of(o.advertised_address)));
        return 0;
    }
    return error_set(err, E_INVALID,
                     "--advertise-address must be the IP address in this master's --peer and "
                     "--node-port-of");
}

static int check_key_options(struct error *err)
{
    if (!o.manages_keys && !o.join_token_file)
        return error_set(err, E_INVALID,
                         "option --join-tokens is required\nTry 'logship master --help'.");
    if (o.manages_keys ? o.ca_key_file && o.account_key_file : !o.admin_kubeconfig) return 0;
    return error_set(err, E_INVALID,
                     o.manages_keys ? "--manage-keys needs --ca-key and --account-key"
                                    : "--admin-kubeconfig needs --manage-keys");
}

/* Returns the options that a joining master inherits: those that should be the same on all masters and do not name a
 * file. */
static const char *const *shared_options(void)
{
    static struct arg_list shared;
    setting_args_put_shared(&shared);
    if (o.core.legacy_behavior) arg_list_add(&shared, "--legacy-behavior", o.core.legacy_behavior);
    return shared.words.items;
}

static void backed_up_add(struct arg_list *list, const char *option)
{
    const char *value = option_text(options_find(master_rows, str_of(option + strlen("--"))));
    if (value && *value) arg_list_add(list, option, value);
}

/* Returns the options that scheduled backups contain (history/backup/archive/key_bundle.h): the `shared` ones, those
 * that name files, and others that do not depend on the machine. */
static const char *const *backed_up_args(const char *const *shared)
{
    static struct arg_list list;
    for (; shared && *shared; shared++) arg_list_add(&list, *shared, NULL);
    for (const struct bundled_file *f = bundled_files; f->option; f++)
        backed_up_add(&list, f->option);
    setting_args_put_backed_up(&list);
    return list.words.items;
}

static int check_formats(struct error *err)
{
    uint64_t format = o.core.peer_status.format;
    if (w.audit_log_format && strcmp(w.audit_log_format, "json") != 0)
        return error_set(err, E_INVALID,
                         "--audit-log-format must be json, the only supported format");
    if (!format || (format >= feature_level(FEATURE_SITES) && format <= LEVEL_NEWEST)) return 0;
    return error_set(err, E_INVALID,
                     "--max-log-format must be 7, or a later format that this version supports");
}

bool master_args_complete(const struct config_file *config)
{
    struct error err = {0};
    o.shared = shared_options();
    o.backed_up = backed_up_args(o.shared);
    o.learns_addresses = o.manages_keys && !w.api_addresses.count;
    if (check_key_options(&err) || check_formats(&err) || check_id(&err) ||
        check_advertised_address(&err) || setting_args_read(&o, &err)) {
        if (config) config_locate_error(config, "master", &err);
        return !cli_fail("master", &err);
    }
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

/* A master sends each value as a word of its own. "--name=value" would be split later, and the value could then be
 * another option. */
static bool word_may_name_a_path(const char *word)
{
    if (!str_starts(str_of(word), "--")) return false;
    if (strchr(word, '=')) return true;
    const struct option_row *row = options_find(master_rows, str_of(word + 2));
    return row && (option_takes(row, "FILE") || option_takes(row, "DIR"));
}

static bool log_path_is_harmless(const char *path)
{
    if (strcmp(path, "-") == 0 || strcmp(path, "/dev/stdout") == 0) return true;
    mem_auto char *real = audit_path_resolve(path);
    if (*path != '/' || strstr(path, "//") || broker_check_new_place(path) ||
        broker_check_new_place(real))
        return false;
    /* With any other name, the file could be one that root runs, such as a package's script. */
    if (broker_classify((struct str){0}, path) != BROKER_AUDIT_LOG) return false;
    int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) return errno == ENOENT;
    struct stat st;
    bool is_log = !fstat(fd, &st) && S_ISREG(st.st_mode) && audit_path_holds_events(fd);
    close(fd);
    return is_log;
}

void received_args_add(struct mp words, struct option_list *out)
{
    mp_each(it, words) {
        istr word = istr_get(mp_str(it.value));
        if (!word_may_name_a_path(word)) {
            option_list_add(out, word);
            continue;
        }
        istr path = !strchr(word, '=') && mp_iter_next(&it) ? istr_get(mp_str(it.value)) : "";
        bool is_log = strcmp(word, "--audit-log-path") == 0;
        if (!is_log || !log_path_is_harmless(path))
            print_line(stderr,
                       "warning: the option %s %s of another master is not used, because it would "
                       "expose that path. If you want it, add it to the master's options",
                       word, path);
        /* A master with an audit policy needs some place for the log, so it gets standard output. */
        if (!is_log) continue;
        option_list_add(out, word);
        option_list_add(out, log_path_is_harmless(path) ? path : "-");
    }
}
