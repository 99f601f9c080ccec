#include "setup/local/cluster_status.h"

#include "base/map.h"
#include "base/mem.h"
#include "base/printable.h"
#include "master/members/key_check.h"
#include "net/http_client/http_client.h"
#include "proto/codec/json.h"

#include <stdio.h>

enum { STATUS_CALL_MS = 2000, DOCUMENT_CALL_MS = 10000 };

struct tls_config *cluster_admin_tls(const struct cluster_dir *d, struct error *err)
{
    /* A benchmark uses many clusters, one after another. Their configurations live until the process exits. */
    static struct map loaded;
    struct tls_config *tls = map_get(&loaded, d->path, strlen(d->path));
    if (tls) return tls;
    mem_auto char *ca = cluster_file(d, "pki/ca.crt"), *cert = cluster_file(d, "pki/admin.crt"),
                  *key = cluster_file(d, "pki/admin.key");
    if (tls_config_load(&tls, cert, key, ca, TLS_PEER_REQUIRED, err)) return NULL;
    map_put(&loaded, mem_strdup(d->path), strlen(d->path), tls);
    return tls;
}

void cluster_client_free(struct cluster_client *c)
{
    for (size_t i = 0; i < COUNT_OF(c->masters); i++) http_fetcher_free(c->masters[i]);
}

/* Sends a GET request to the k-th master. Returns the HTTP status code, or a negative E_* code on failure. */
static int master_get(struct cluster_client *c, unsigned k, const char *path, unsigned timeout_ms,
                      struct buf *body)
{
    struct error err = {0};
    struct http_fetcher **master = &c->masters[k - 1];
    struct tls_config *tls = cluster_admin_tls(c->dir, &err);
    if (!tls) return err.code;
    if (!*master) {
        mem_auto char *address = cluster_api_address(c->dir, k);
        *master = http_fetcher_new(address, tls);
    }
    return http_fetcher_call(*master, "GET", path, NULL, NULL, 0, timeout_ms, body, NULL);
}

/* Sets out->builds if the masters run different versions. Only masters that are up and have reported a version
 * count. */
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
    out->has_backlog = mp_i64(mp_get(v, "appliedIndex"), 0) < mp_i64(mp_get(v, "commitIndex"), 0);
    buf_auto struct buf problems = BUF_INIT;
    for (struct mp_iter it = mp_items(mp_get(v, "concerns")); mp_iter_next(&it);) {
        buf_puts(&problems, "\n  ");
        printable_put(mp_str(it.value), &problems);
    }
    snprintf(out->problems, sizeof out->problems, "%s", str_not_null(problems.data));
    out->term = (unsigned long long)mp_i64(mp_get(v, "term"), 0);
    out->revision = (unsigned long long)mp_i64(mp_get(v, "revision"), 0);
    return 0;
}

int cluster_status_get(struct cluster_client *c, struct cluster_status *out)
{
    for (unsigned k = 1; k <= c->dir->settings.masters; k++) {
        if (!cluster_has_master(c->dir, k)) continue;
        buf_auto struct buf body = BUF_INIT;
        if (master_get(c, k, "/logship/status", STATUS_CALL_MS, &body) != 200) continue;
        out->ready = master_get(c, k, "/readyz", STATUS_CALL_MS, NULL) == 200;
        return status_parse(&body, out);
    }
    return E_TIMEOUT;
}

bool cluster_master_responds(struct cluster_client *c, unsigned k)
{
    return master_get(c, k, "/livez", STATUS_CALL_MS, NULL) > 0;
}

bool cluster_master_has_started(struct cluster_client *c, unsigned k)
{
    buf_auto struct buf body = BUF_INIT;
    return master_get(c, k, "/readyz", STATUS_CALL_MS, &body) > 0 &&
           !(body.len && strstr(body.data, KEY_WAITS_TEXT));
}

int cluster_get(struct cluster_client *c, const char *path, struct buf *packed)
{
    for (unsigned k = 1; k <= c->dir->settings.masters; k++) {
        if (!cluster_has_master(c->dir, k)) continue;
        buf_auto struct buf body = BUF_INIT;
        if (master_get(c, k, path, DOCUMENT_CALL_MS, &body) == 200)
            return json_parse(body.data, body.len, packed, NULL);
    }
    return E_TIMEOUT;
}
