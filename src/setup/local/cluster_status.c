#include "setup/local/cluster_status.h"

#include "base/map.h"
#include "base/mem.h"
#include "base/printable.h"
#include "master/members/key_check.h"
#include "net/tls/tls.h"

#include <stdio.h>

enum { STATUS_CALL_MS = 2000, DOCUMENT_CALL_MS = 10000 };

struct tls_config *cluster_admin_tls(const struct cluster_dir *d, struct error *err)
{
    /* A benchmark uses many clusters, one after another. Their configurations live until the process exits. */
    static struct map loaded;
    struct tls_config *tls = map_get(&loaded, d->path, strlen(d->path));
    if (tls) return tls;
    if (tls_config_load(&tls, cluster_file(d, "pki/admin.crt"), cluster_file(d, "pki/admin.key"),
                        cluster_file(d, "pki/ca.crt"), TLS_PEER_REQUIRED, err))
        return NULL;
    map_put(&loaded, mem_strdup(d->path), strlen(d->path), tls);
    return tls;
}

struct access_options cluster_admin_access(const struct cluster_dir *d)
{
    return (struct access_options){.kubeconfig = cluster_file(d, "kubeconfig"),
                                   .cert = cluster_file(d, "pki/admin.crt"),
                                   .key = cluster_file(d, "pki/admin.key"),
                                   .proxy = ACCESS_PROXY_IGNORED};
}

void cluster_client_free(struct cluster_client *c)
{
    for (size_t i = 0; i < COUNT_OF(c->masters); i++) session_close(c->masters[i]);
}

/* Sends one request to the master in slot K. Returns the HTTP status code, or 0 if no usable response arrives. */
static int master_get(struct cluster_client *c, unsigned k, struct session_call call,
                      struct session_answer *a)
{
    struct session **master = &c->masters[k - 1];
    struct tls_config *tls = cluster_admin_tls(c->dir, &(struct error){0});
    if (!tls || !cluster_has_master(c->dir, k)) return 0;
    if (!*master &&
        session_open_at(cluster_api_address(c->dir, k), tls, "logship-up", master, NULL))
        return 0;
    call.once = true;
    if (!call.silence_ms) call.silence_ms = STATUS_CALL_MS;
    return session_request(*master, &call, a, NULL) ? 0 : a->status;
}

static const struct session_call readiness_call = {.path = "/readyz", .is_text = true};

/* Sets out->builds if the masters run different versions. Only masters that are up and have reported a version
 * count. */
static void status_compare_builds(struct mp masters, struct cluster_status *out)
{
    struct str first = {0};
    bool differ = false;
    size_t at = 0;
    mp_each(it, masters) {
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

static void status_read(struct mp v, struct cluster_status *out)
{
    struct str leader = mp_str(mp_get(v, "leader"));
    snprintf(out->leader, sizeof out->leader, "%.*s", STR_ARGS(leader));
    status_compare_builds(mp_get(v, "masters"), out);
    out->has_backlog = mp_i64(mp_get(v, "appliedIndex"), 0) < mp_i64(mp_get(v, "commitIndex"), 0);
    buf_auto struct buf problems = BUF_INIT;
    mp_each(it, mp_get(v, "concerns")) {
        buf_puts(&problems, "\n  ");
        printable_put(mp_str(it.value), &problems);
    }
    snprintf(out->problems, sizeof out->problems, "%s", str_not_null(problems.data));
    out->term = (unsigned long long)mp_i64(mp_get(v, "term"), 0);
    out->revision = (unsigned long long)mp_i64(mp_get(v, "revision"), 0);
}

int cluster_status_get(struct cluster_client *c, struct cluster_status *out)
{
    session_answer_auto struct session_answer a = {0};
    for (unsigned k = 1; k <= c->dir->settings.masters; k++) {
        if (master_get(c, k, (struct session_call){.path = "/logship/status"}, &a) != 200) continue;
        status_read(mp_read_buf(&a.packed), out);
        out->ready = master_get(c, k, readiness_call, &a) == 200;
        return 0;
    }
    return E_TIMEOUT;
}

bool cluster_master_responds(struct cluster_client *c, unsigned k)
{
    session_answer_auto struct session_answer a = {0};
    return master_get(c, k, (struct session_call){.path = "/livez", .is_text = true}, &a) > 0;
}

bool cluster_master_has_started(struct cluster_client *c, unsigned k)
{
    session_answer_auto struct session_answer a = {0};
    return master_get(c, k, readiness_call, &a) > 0 &&
           !(a.text.len && strstr(a.text.data, KEY_WAITS_TEXT));
}

bool cluster_master_votes(struct cluster_client *c, unsigned k)
{
    session_answer_auto struct session_answer a = {0};
    return master_get(c, k, (struct session_call){.path = "/logship/masters"}, &a) == 200 &&
           mp_bool(mp_get(mp_read_buf(&a.packed), "votes"), false);
}

int cluster_get(struct cluster_client *c, const char *path, struct buf *packed)
{
    const struct session_call call = {.path = path, .silence_ms = DOCUMENT_CALL_MS};
    session_answer_auto struct session_answer a = {0};
    for (unsigned k = 1; k <= c->dir->settings.masters; k++) {
        if (master_get(c, k, call, &a) != 200) continue;
        buf_append(packed, a.packed.data, a.packed.len);
        return 0;
    }
    return E_TIMEOUT;
}
