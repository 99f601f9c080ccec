#include "cli/cluster/cluster_status.h"

#include "base/mem.h"
#include "master/members/key_check.h"
#include "net/http_client/http_client.h"
#include "proto/codec/json.h"

#include <stdio.h>

struct tls_config *cluster_admin_tls(const struct cluster_dir *d, struct error *err)
{
    static struct tls_config *tls;
    if (tls) return tls;
    mem_auto char *ca = cluster_file(d, "pki/ca.crt"), *cert = cluster_file(d, "pki/admin.crt"),
                  *key = cluster_file(d, "pki/admin.key");
    return tls_config_load(&tls, cert, key, ca, TLS_PEER_REQUIRED, err) ? NULL : tls;
}

static bool status_ready(const char *address, struct tls_config *tls)
{
    buf_auto struct buf body = BUF_INIT;
    return http_fetch(address, tls, "GET", "/readyz", NULL, NULL, 0, 2000, &body, NULL) == 200;
}

/* Among those that run and have said it. */
static void status_compare_builds(struct mp masters, struct cluster_status *out)
{
    struct str first = {0};
    bool differ = false;
    size_t at = 0;
    for (struct mp_iter it = mp_items(masters); mp_iter_next(&it);) {
        struct str name = mp_str(mp_get(it.value, "name")),
                   build = mp_str(mp_get(it.value, "build"));
        if (!mp_bool(mp_get(it.value, "up"), false) || !build.n) continue;
        if (!first.p) first = build;
        differ |= !str_eq(first, build);
        if (at < sizeof out->builds)
            at += (size_t)snprintf(out->builds + at, sizeof out->builds - at, "%s%.*s: %.*s",
                                   at ? ", " : "", STR_ARGS(name), STR_ARGS(build));
    }
    if (!differ) out->builds[0] = '\0';
}

static int status_parse(const struct buf *json, struct cluster_status *out)
{
    buf_auto struct buf packed = BUF_INIT;
    int rc = json_parse(json->data, json->len, &packed, NULL);
    if (rc) return rc;
    struct mp v = mp_read_buf(&packed);
    struct str leader = mp_str(mp_get(v, "leader"));
    snprintf(out->leader, sizeof out->leader, "%.*s", STR_ARGS(leader));
    status_compare_builds(mp_get(v, "masters"), out);
    out->term = (unsigned long long)mp_i64(mp_get(v, "term"), 0);
    out->revision = (unsigned long long)mp_i64(mp_get(v, "revision"), 0);
    return 0;
}

int cluster_status_get(const struct cluster_dir *d, struct cluster_status *out)
{
    struct error err = {0};
    struct tls_config *tls = cluster_admin_tls(d, &err);
    if (!tls) return err.code;
    for (unsigned k = 1; k <= d->settings.masters; k++) {
        if (!cluster_has_master(d, k)) continue;
        mem_auto char *address = cluster_api_address(d, k);
        buf_auto struct buf body = BUF_INIT;
        int http =
            http_fetch(address, tls, "GET", "/logship/status", NULL, NULL, 0, 2000, &body, &err);
        if (http != 200) continue;
        out->ready = status_ready(address, tls);
        return status_parse(&body, out);
    }
    return E_TIMEOUT;
}

static bool master_get(const struct cluster_dir *d, unsigned k, const char *path, struct buf *body)
{
    mem_auto char *address = cluster_api_address(d, k);
    struct tls_config *tls = cluster_admin_tls(d, NULL);
    return tls && http_fetch(address, tls, "GET", path, NULL, NULL, 0, 2000, body, NULL) > 0;
}

bool cluster_master_answers(const struct cluster_dir *d, unsigned k)
{
    buf_auto struct buf body = BUF_INIT;
    return master_get(d, k, "/livez", &body);
}

bool cluster_master_has_started(const struct cluster_dir *d, unsigned k)
{
    buf_auto struct buf body = BUF_INIT;
    return master_get(d, k, "/readyz", &body) && !(body.len && strstr(body.data, KEY_WAITS_TEXT));
}

int cluster_nodes_list(const struct cluster_dir *d, const char *path, struct buf *packed)
{
    struct error err = {0};
    struct tls_config *tls = cluster_admin_tls(d, &err);
    for (unsigned k = 1; tls && k <= d->settings.masters; k++) {
        if (!cluster_has_master(d, k)) continue;
        mem_auto char *address = cluster_api_address(d, k);
        buf_auto struct buf body = BUF_INIT;
        int http = http_fetch(address, tls, "GET", path, NULL, NULL, 0, 10000, &body, &err);
        if (http == 200) return json_parse(body.data, body.len, packed, NULL);
    }
    return E_TIMEOUT;
}
