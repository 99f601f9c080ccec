/* Manages the certificate of the node's server. The node creates a self-signed certificate, and creates a new one when
 * its address changes. If an administrator has installed another certificate, such as one signed by the cluster's CA,
 * it is used unchanged. */
#include "node/server/server_internal.h"

#include "base/clock.h"
#include "net/tls/pki.h"
#include "node/host/interface.h"
#include "node/host/paths.h"

enum { VALID_DAYS = 3650, MONTH_S = 30 * 24 * 3600 };

/* Collects the node's name and addresses for the certificate. The remaining elements of `names` are NULL. */
static void names_find(const struct node_server_options *o, char other[IP_TEXT],
                       const char *names[4])
{
    struct interface interface;
    struct ip ip;
    bool more = ip_parse(str_of(o->address), &ip) && !ip_is_loopback(ip) &&
                interface_find(ip, &interface) && interface.other.size;
    names[0] = o->name;
    names[1] = o->address;
    names[2] = more ? ip_text(interface.other, other) : NULL;
    names[3] = NULL;
}

int server_load_certificate(struct node_server *s, struct error *err)
{
    const struct node_server_options *o = &s->options;
    mem_auto char *cert = mem_printf("%s/node.crt", o->dir),
                  *key = mem_printf("%s/node.key", o->dir);
    char other[IP_TEXT];
    const char *names[4];
    int rc = 0;
    names_find(o, other, names);
    if (!path_exists(cert) || !path_exists(key) || pki_self_signed_needs_reissue(cert, names)) {
        struct pki_request request = {.common_name = o->name, .names = names, .days = VALID_DAYS};
        rc = pki_self_sign(&request, cert, key, err);
    }
    if (rc < 0) return rc;
    if (!s->tls) return tls_config_load(&s->tls, cert, key, o->ca_file, TLS_PEER_OPTIONAL, err);
    rc = tls_config_refresh(s->tls, err);
    return rc < 0 ? rc : 0;
}

int64_t node_server_renew(struct node_server *s, struct error *err)
{
    bool ends = tls_config_expiry(s->tls).certificate_s < clock_wall_s() + MONTH_S;
    int rc = ends ? server_load_certificate(s, err) : tls_config_refresh(s->tls, err);
    return rc < 0 ? rc : tls_config_expiry(s->tls).certificate_s;
}

int64_t node_server_expiry(const struct node_server *s)
{
    return tls_config_expiry(s->tls).certificate_s;
}
