#include "setup/local/cluster_start.h"

#include "base/files.h"
#include "base/mem.h"
#include "net/tls/pki.h"
#include "setup/local/pod_range.h"

#include <stdio.h>

void cluster_join_options(const struct cluster_dir *d, struct arg_list *a)
{
    for (unsigned i = 1; i <= d->settings.masters; i++)
        if (cluster_has_master(d, i)) arg_list_add(a, "--master", cluster_node_port_address(d, i));
    arg_list_add(a, "--token-file", cluster_file(d, "join-token"));
    arg_list_add(a, "--ca", cluster_file(d, "pki/ca.crt"));
}

/* Pods cannot reach the masters' loopback addresses directly, so a node forwards their connections from its own
 * address. This requires that address in the master's certificate, and certificates issued by older versions lack
 * it. */
static void advertise_node(const struct cluster_dir *d, const char *certificate, struct arg_list *a)
{
    mem_auto char *address = pod_range_node_address(&d->settings, 1);
    if (d->settings.nodes && !strcmp(d->settings.runtime, "oci") &&
        pki_names_ip(certificate, address))
        arg_list_add(a, "--advertise-node", "n1");
}

/* Returns whether the master was down when a master was first added or removed. Its data then still refers to the
 * original list of masters. */
static bool missed_first_change(const struct cluster_dir *d, unsigned long long id)
{
    return id <= d->settings.last_founder && files_exists(cluster_file(d, "m%llu/identity", id)) &&
           !files_exists(cluster_file(d, "m%llu/members", id));
}

static void add_masters(const struct cluster_dir *d, unsigned k, struct arg_list *a)
{
    const struct cluster_settings *s = &d->settings;
    bool joins = s->changed && !missed_first_change(d, cluster_master(d, k));
    if (joins) arg_list_add(a, "--join", NULL);
    for (unsigned i = 1; i <= s->masters; i++) {
        if (cluster_has_master(d, i)) arg_list_add(a, "--api-of", cluster_api_address(d, i));
        /* The addresses of the skipped masters come from the log. */
        if (joins ? i != k : s->changed && i > s->founders) continue;
        arg_list_add(a, "--peer", cluster_peer_address(d, i));
        arg_list_add(a, "--node-port-of", cluster_node_port_address(d, i));
    }
}

static void master_argv(const struct cluster_dir *d, const struct passed_options *given, unsigned k,
                        struct arg_list *a)
{
    unsigned long long id = cluster_master(d, k);
    arg_list_add(a, "master", NULL);
    arg_list_add(a, "--dir", cluster_file(d, "m%llu", id));
    arg_list_add(a, "--id", mem_printf("%llu", id));
    arg_list_add(a, "--cluster", d->settings.id);
    add_masters(d, k, a);
    arg_list_add(a, "--api", cluster_api_address(d, k));
    arg_list_add(a, "--node", cluster_node_port_address(d, k));
    arg_list_add(a, "--ca", cluster_file(d, "pki/ca.crt"));
    istr certificate = cluster_file(d, "pki/m%llu.crt", id);
    arg_list_add(a, "--cert", certificate);
    advertise_node(d, certificate, a);
    arg_list_add(a, "--key", cluster_file(d, "pki/m%llu.key", id));
    arg_list_add(a, "--tokens", cluster_file(d, "tokens.csv"));
    const struct passed_options passed = passed_options_of_start(&d->settings.kept, given);
    passed_options_put_args(&passed, a);
    if (*d->settings.service_range)
        arg_list_add(a, "--service-cluster-ip-range", d->settings.service_range);
    if (passed_options_get(&passed, "audit-policy-file"))
        arg_list_add(a, "--audit-log-path", cluster_file(d, "logs/m%llu-audit.log", id));
    arg_list_add(a, "--join-tokens", cluster_file(d, "join-token"));
    arg_list_add(a, "--seal-key", cluster_file(d, "seal.key"));
    arg_list_add(a, "--account-key", cluster_file(d, "pki/accounts.key"));
    /* The administrator may have moved the CA key to a safe place. */
    istr ca_key = cluster_file(d, "pki/ca.key");
    if (files_exists(ca_key)) arg_list_add(a, "--ca-key", ca_key);
}

int cluster_start(const struct cluster_dir *d, struct processes *p, const char *name,
                  const struct arg_list *a, struct error *err)
{
    if (processes_find(p, name)) {
        printf("  %-4s is running (pid %d)\n", name, (int)processes_find(p, name));
        return 0;
    }
    int rc = process_start(d, p, name, a->words.items, err);
    if (!rc) printf("  %-4s started (pid %d)\n", name, (int)processes_find(p, name));
    return rc;
}

int cluster_start_master(const struct cluster_dir *d, const struct passed_options *given,
                         struct processes *p, unsigned k, struct error *err)
{
    struct arg_list a = {0};
    master_argv(d, given, k, &a);
    return cluster_start(d, p, cluster_master_name(d, k), &a, err);
}

bool cluster_master_is_lost(const struct cluster_dir *d, unsigned k)
{
    unsigned long long id = cluster_master(d, k);
    return d->settings.started && d->settings.joining != id &&
           !files_exists(cluster_file(d, "m%llu/identity", id));
}
