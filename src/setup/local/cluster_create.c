#include "setup/local/cluster_create.h"

#include "actors/admission/addresses/service_range.h"
#include "base/files.h"
#include "base/mem.h"
#include "net/tls/jwt.h"
#include "net/tls/key_list.h"
#include "net/tls/pki.h"
#include "proto/codec/base64.h"
#include "setup/local/pod_range.h"

#include <sodium.h>
#include <stdio.h>

enum { CERTIFICATE_DAYS = 3650, TOKEN_BYTES = 24 };

void cluster_make_id(char out[37])
{
    unsigned char b[16];
    randombytes_buf(b, sizeof b);
    b[6] = (unsigned char)((b[6] & 0x0f) | 0x40);
    b[8] = (unsigned char)((b[8] & 0x3f) | 0x80);
    char hex[33];
    sodium_bin2hex(hex, sizeof hex, b, sizeof b);
    snprintf(out, 37, "%.8s-%.4s-%.4s-%.4s-%.12s", hex, hex + 8, hex + 12, hex + 16, hex + 20);
}

static void make_token(char out[TOKEN_BYTES * 2 + 1])
{
    unsigned char b[TOKEN_BYTES];
    randombytes_buf(b, sizeof b);
    sodium_bin2hex(out, TOKEN_BYTES * 2 + 1, b, sizeof b);
}

static int issue(const struct cluster_dir *d, const char *name, const struct pki_request *request,
                 struct error *err)
{
    return pki_issue(cluster_file(d, "pki/ca.crt"), cluster_file(d, "pki/ca.key"), request,
                     cluster_file(d, "pki/%s.crt", name), cluster_file(d, "pki/%s.key", name), err);
}

static const char *const master_groups[] = {"system:masters", NULL};

static int make_master(const struct cluster_dir *d, unsigned long long id, struct error *err)
{
    struct ip_range services[2] = {service_range_default};
    unsigned count;
    const char *given = d->settings.service_range;
    if (*given && !service_ranges_parse(str_of(given), services, &count))
        return error_set(err, E_INVALID, "--service-cluster-ip-range %s is not a valid range",
                         given);
    char service[IP_TEXT]; /* The cluster IP of the `kubernetes` Service. */
    ip_text(ip_range_at(services[0], SERVICE_PLACE_MASTERS), service);
    /* Pods reach the masters through this address of the first node. */
    mem_auto char *node = pod_range_node_address(&d->settings, 1);
    const char *const names[] = {"localhost",
                                 "127.0.0.1",
                                 "::1",
                                 service,
                                 node,
                                 "kubernetes",
                                 "kubernetes.default",
                                 "kubernetes.default.svc",
                                 "kubernetes.default.svc.cluster.local",
                                 NULL};
    mem_auto char *common = mem_printf("logship-master-%llu", id), *name = mem_printf("m%llu", id);
    struct pki_request request = {.common_name = common,
                                  .organizations = master_groups,
                                  .names = names,
                                  .days = CERTIFICATE_DAYS};
    return issue(d, name, &request, err);
}

int cluster_create_certificate(const struct cluster_dir *d, unsigned long long id,
                               struct error *err)
{
    return files_exists(cluster_file(d, "pki/m%llu.crt", id)) ? 0 : make_master(d, id, err);
}

/* Like the key for service accounts, one that is already in place is used. */
static int make_administrator(const struct cluster_dir *d, struct error *err)
{
    key_list_auto struct key_list own = {0};
    istr path = cluster_file(d, "pki/admin.key");
    int rc = files_exists(path) ? key_list_load(&own, path, err) : 0;
    if (rc) return rc;
    if (!own.key_count) key_list_make_key(&own, KEY_RSA);
    const struct pki_request request = {.common_name = "kubernetes-admin",
                                        .organizations = master_groups,
                                        .days = CERTIFICATE_DAYS,
                                        .key = own.keys[0]};
    return issue(d, "admin", &request, err);
}

static int make_certificates(const struct cluster_dir *d, struct error *err)
{
    int rc = pki_make_ca(cluster_file(d, "pki/ca.crt"), cluster_file(d, "pki/ca.key"), "logship-ca",
                         err);
    for (unsigned k = 1; !rc && k <= d->settings.masters; k++) rc = make_master(d, k, err);
    return rc ? rc : make_administrator(d, err);
}

static int write_text(const struct cluster_dir *d, const char *name, const char *text,
                      struct error *err)
{
    return files_replace(cluster_file(d, "%s", name), text, strlen(text), 0600, true, err);
}

static int make_secrets(const struct cluster_dir *d, struct error *err)
{
    char token[TOKEN_BYTES * 2 + 1];
    make_token(token);
    mem_auto char *admin = mem_printf("%s,kubernetes-admin,admin,\"system:masters\"\n", token);
    int rc = write_text(d, "tokens.csv", admin, err);
    make_token(token);
    mem_auto char *join = mem_printf("%s\n", token);
    if (!rc) rc = write_text(d, "join-token", join, err);
    unsigned char key[32];
    randombytes_buf(key, sizeof key);
    return rc ? rc : files_replace(cluster_file(d, "seal.key"), key, sizeof key, 0600, true, err);
}

static int put_base64(struct buf *out, const struct cluster_dir *d, const char *file,
                      struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    int rc = files_read_all(cluster_file(d, "pki/%s", file), &text, err);
    if (rc) return rc;
    base64_encode(buf_str(&text), out);
    return 0;
}

/* The kubeconfig has a context for each master. Any master serves every request, so `kubectl --context m2` works while
 * m1 is down. */
int cluster_create_kubeconfig(const struct cluster_dir *d, struct error *err)
{
    buf_auto struct buf out = BUF_INIT, ca = BUF_INIT;
    int rc = put_base64(&ca, d, "ca.crt", err);
    if (rc) return rc;
    unsigned first = 1;
    while (first < d->settings.masters && !cluster_has_master(d, first)) first++;
    buf_printf(&out, "apiVersion: v1\nkind: Config\ncurrent-context: m%u\nclusters:\n", first);
    for (unsigned k = 1; k <= d->settings.masters; k++) {
        if (!cluster_has_master(d, k)) continue;
        buf_printf(&out,
                   "- name: m%u\n  cluster:\n    server: https://%s\n"
                   "    certificate-authority-data: %s\n",
                   k, cluster_api_address(d, k), ca.data);
    }
    buf_puts(&out, "contexts:\n");
    for (unsigned k = 1; k <= d->settings.masters; k++)
        if (cluster_has_master(d, k))
            buf_printf(&out, "- name: m%u\n  context: {cluster: m%u, user: admin}\n", k, k);
    buf_puts(&out, "users:\n- name: admin\n  user:\n    client-certificate-data: ");
    rc = put_base64(&out, d, "admin.crt", err);
    buf_puts(&out, "\n    client-key-data: ");
    if (!rc) rc = put_base64(&out, d, "admin.key", err);
    buf_putc(&out, '\n');
    return rc ? rc : write_text(d, "kubeconfig", out.data, err);
}

int cluster_create_account_key(const struct cluster_dir *d, struct error *err)
{
    istr path = cluster_file(d, "pki/accounts.key");
    return files_exists(path) ? 0 : jwt_key_make(path, err);
}

int cluster_create(struct cluster_dir *d, struct error *err)
{
    if (!d->settings.id[0]) cluster_make_id(d->settings.id);
    int rc = files_make_dirs(cluster_file(d, "pki"), err);
    if (!rc) rc = files_make_dirs(cluster_file(d, "logs"), err);
    if (!rc) rc = make_certificates(d, err);
    if (!rc) rc = make_secrets(d, err);
    if (!rc) rc = cluster_create_kubeconfig(d, err);
    /* The settings file is written last, because its presence means that all other files exist. */
    return rc ? rc : cluster_dir_save(d, err);
}
