#include "master/keys/renewal.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/trace.h"
#include "proto/codec/base64.h"

#include <inttypes.h>

const char *const master_usual_names[] = {"localhost",
                                          "127.0.0.1",
                                          "kubernetes",
                                          "kubernetes.default",
                                          "kubernetes.default.svc",
                                          "kubernetes.default.svc.cluster.local",
                                          NULL};

int holder_load(struct key_list *holder, const char *cert_file, const char *key_file,
                struct error *err)
{
    int rc = key_list_load(holder, cert_file, err);
    struct error why = {0};
    if (!rc && !holder->key_count && key_list_load(holder, key_file, &why))
        trace_warn("core", "the certificate needs a new private key: %s", why.text);
    return rc;
}

/* A crash between writing the two files leaves a key that does not match the certificate, so the next start renews
 * both. */
int holder_save(const struct key_list *holder, const char *cert_file, const char *key_file,
                struct error *err)
{
    buf_auto struct buf certificates = BUF_INIT, key = BUF_INIT;
    if (strcmp(cert_file, key_file) == 0) return key_list_save(holder, cert_file, err);
    key_list_put_certificates(holder, &certificates);
    key_list_put_keys(holder, &key);
    int rc = files_update(key_file, buf_str(&key), 0600, err);
    return rc ? rc : files_update(cert_file, buf_str(&certificates), 0644, err);
}

int renewal_renew_master(const struct master_options *o, struct authority *a, bool *renewed,
                         struct error *err)
{
    key_list_auto struct key_list own = {0};
    *renewed = authority_renew(a, clock_wall_s());
    int rc = *renewed ? authority_save(a, o->ca_file, o->ca_key_file, err) : 0;
    if (!rc && *renewed) trace_info("core", "renewed the CA certificate");
    if (!rc) rc = holder_load(&own, o->cert_file, o->key_file, err);
    if (rc || !authority_needs_reissue(&a->trusted, &own, clock_wall_s())) return rc;
    rc = authority_issue_again(a, &own, NULL, err);
    if (!rc) rc = holder_save(&own, o->cert_file, o->key_file, err);
    if (rc) return error_wrap(err, rc, "renewing %s", o->cert_file);
    trace_info("core", "renewed this master's certificate");
    *renewed = true;
    return 0;
}

static void put_embedded(struct buf *out, const char *field, const struct key_list *l,
                         void (*put)(const struct key_list *l, struct buf *pem))
{
    buf_auto struct buf pem = BUF_INIT;
    put(l, &pem);
    buf_printf(out, "    %s-data: ", field);
    base64_encode(buf_str(&pem), out);
    buf_putc(out, '\n');
}

static void put_server(struct buf *clusters, struct buf *contexts, const struct authority *a,
                       const char *name, const char *address)
{
    buf_printf(clusters, "- name: %s\n  cluster:\n    server: https://%s\n", name, address);
    put_embedded(clusters, "certificate-authority", &a->trusted, key_list_put_certificates);
    buf_printf(contexts, "- name: %s\n  context: {cluster: %s, user: admin}\n", name, name);
}

static void put_kubeconfig(struct buf *out, const struct authority *a, const struct key_list *admin,
                           const struct master_places *places, unsigned own_slot,
                           const char *cluster_address)
{
    buf_auto struct buf contexts = BUF_INIT;
    mem_auto char *own = mem_printf("m%" PRIu64, places->slots[own_slot - 1].id);
    buf_printf(out,
               "# The master of this machine rewrites this file when something in it changes.\n"
               "apiVersion: v1\nkind: Config\ncurrent-context: %s\nclusters:\n",
               *cluster_address ? SHARED_CONTEXT : own);
    if (*cluster_address) put_server(out, &contexts, a, SHARED_CONTEXT, cluster_address);
    for (unsigned i = 0; i < GATE_MEMBERS_MAX; i++) {
        const struct master_place *p = &places->slots[i];
        if (i + 1 != own_slot && !master_place_is_listed(p)) continue;
        mem_auto char *name = mem_printf("m%" PRIu64, p->id);
        put_server(out, &contexts, a, name, p->api);
    }
    buf_printf(out, "contexts:\n%susers:\n- name: admin\n  user:\n", contexts.data);
    put_embedded(out, "client-certificate", admin, key_list_put_certificates);
    put_embedded(out, "client-key", admin, key_list_put_keys);
}

/* Returns whether the file holds a key and certificate that need no renewal. */
static bool administrator_load(const char *file, const struct authority *a, struct key_list *admin)
{
    /* Earlier versions made an EC key, which some clients cannot load. */
    return !key_list_load(admin, file, NULL) && key_list_is_rsa(admin) &&
           !authority_needs_reissue(&a->trusted, admin, clock_wall_s());
}

bool renewal_administrator_is_due(const char *kubeconfig, const struct authority *a)
{
    key_list_auto struct key_list admin = {0};
    mem_auto char *file = mem_printf("%s.pem", kubeconfig);
    return !administrator_load(file, a, &admin);
}

int renewal_renew_administrator(const char *kubeconfig, const struct authority *a,
                                struct spare_key *spare, struct key_list *admin, struct error *err)
{
    static const char *const groups[] = {"system:masters", NULL};
    mem_auto char *file = mem_printf("%s.pem", kubeconfig);
    int rc = 0;
    if (!administrator_load(file, a, admin)) {
        key_list_auto struct key_list fresh = {0};
        spare_key_take(spare, &fresh);
        const struct pki_request request = {
            .common_name = "kubernetes-admin", .organizations = groups, .key = fresh.keys[0]};
        rc = authority_issue(a, &request, admin, err);
        if (!rc) rc = key_list_save(admin, file, err);
        if (!rc) trace_info("core", "issued a new client certificate for %s", kubeconfig);
    }
    return rc;
}

int renewal_write_kubeconfig(const char *kubeconfig, const struct authority *a,
                             const struct key_list *admin, const struct master_places *places,
                             unsigned own_slot, const char *cluster_address, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    if (!own_slot || !places->slots[own_slot - 1].id) return 0;
    put_kubeconfig(&text, a, admin, places, own_slot, cluster_address);
    return files_update(kubeconfig, buf_str(&text), 0600, err);
}
