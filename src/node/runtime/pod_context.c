/* Collects the information about a pod that is needed to translate its spec for the runtime and to set up its
 * volumes. */
#include "node/runtime/runtime_internal.h"

#include "base/mem.h"
#include "base/trace.h"
#include "node/api/node_api.h"
#include "node/host/paths.h"
#include "node/host/relocate.h"
#include "node/pod/pod_services.h"
#include "proto/object/named.h"
#include "proto/record/record.h"

enum { SERVICES_MS = 10000 };

void pod_environment_addresses(const struct runtime *r, struct pod_environment *v, const char *ip,
                               const char *more)
{
    struct pod_context *c = &v->context;
    c->pod_ip = ip[0] ? ip : c->host_ip;
    v->addresses =
        pod_addresses_of(mp_get(c->body, "spec"), c->host_ip, r->other_address, c->pod_ip, more);
    c->host_ips = v->addresses.host;
    c->pod_ips = v->addresses.pod;
}

char *pod_logs_entry(const struct runtime_pod *p)
{
    const struct pod_brief *b = p->brief;
    return mem_printf("%s/logs/%s_%s_%s", p->runtime->dir, b->ns, b->name, b->uid);
}

void pod_environment_open(const struct runtime_pod *p, struct pod_environment *v)
{
    const struct runtime *r = p->runtime;
    const struct pod_brief *b = p->brief;
    mem_auto char *logs = pod_logs_entry(p);
    *v = (struct pod_environment){
        .context =
            {
                .body = doc_root(b->body),
                .needs = doc_root(b->needs),
                .ns = str_of(b->ns),
                .name = str_of(b->name),
                .uid = str_of(b->uid),
                .node = r->node,
                .host_ip = r->address,
                .allocatable = r->allocatable,
                .read_file = volumes_read_env_file,
                .volumes = &v->volumes,
            },
        .dir = mem_printf("%s/pods/%s", r->dir, b->uid),
        .log_dir = relocate_resolve(logs),
        .disk = mem_printf("%s/pods/%s/volumes", r->dir, b->uid),
        .memory = mem_printf("%s/run/volumes/%s", r->dir, b->uid),
        .storage = mem_printf("%s/storage", r->dir),
        .kubelet = r->files.volumes ? mem_printf("%s/pods/%s", r->files.root, b->uid) : NULL,
    };
    pod_environment_addresses(r, v, b->ip, b->more_ips);
    v->volumes = (struct volumes){
        .pod = &v->context,
        .api = r->api,
        .csi = r->csi,
        .cancel = p->cancel,
        .disk = v->disk,
        .memory = v->memory,
        .storage = v->storage,
        .kubelet = v->kubelet,
    };
}

void pod_environment_close(struct pod_environment *v)
{
    mem_free(v->dir), mem_free(v->log_dir), mem_free(v->disk), mem_free(v->memory);
    mem_free(v->storage), mem_free(v->kubelet);
    buf_free(&v->services);
}

/* Sends a GET request to `path`, and adds the Service or Services in the response to `out`. */
static int services_get(struct node_api *api, const char *path, struct record_list *out,
                        struct error *err)
{
    struct buf buf_auto answer = BUF_INIT;
    int status = node_api_call(api, "GET", path, (struct str){0}, SERVICES_MS, &answer, err);
    if (status == 404) return 0;
    if (status < 0) return status;
    struct mp root = mp_read_buf(&answer), items = mp_get(root, "items");
    if (status != 200) {
        struct str why = mp_str(mp_get(root, "message"));
        return error_set(err, E_IO, "%.*s", (int)why.n, why.n ? why.p : "no answer");
    }
    mp_each(it, items) pod_services_add(it.value, out);
    if (items.type != MP_ARRAY) pod_services_add(root, out);
    return 0;
}

/* Replaces `services` with the content of the file, unless that is missing or incomplete. */
static bool services_load(const char *file, struct buf *services)
{
    buf_auto struct buf saved = BUF_INIT;
    path_read_optional(file, &saved);
    if (!saved.len || !mp_valid(saved.data, saved.len)) return false;
    buf_clear(services);
    buf_append(services, saved.data, saved.len);
    return true;
}

int pod_environment_read_services(const struct runtime_pod *p, struct pod_environment *v,
                                  struct error *err)
{
    struct node_api *api = p->runtime->api;
    bool links = mp_bool(mp_path(v->context.body, "spec.enableServiceLinks"), true);
    mem_auto char *own = mem_printf("/api/v1/namespaces/%s/services", p->brief->ns);
    record_list_auto struct record_list services = {0};
    int rc = 0;
    if (api && links) rc = services_get(api, own, &services, err);
    if (rc == 0 && api && (!links || strcmp(p->brief->ns, "default") != 0)) {
        rc = services_get(api, "/api/v1/namespaces/default/services/kubernetes", &services, err);
    }
    record_write(&v->services, FIELD_LIST(NULL, &services));
    /* A container must be able to restart while the masters are unavailable. */
    mem_auto char *file = mem_printf("%s/services", v->dir);
    struct error unsaved;
    if (rc == 0 && path_replace(file, buf_str(&v->services), 0600, &unsaved) < 0)
        trace_warn("node", "cannot save the Services of a pod: %s", unsaved.text);
    if (rc < 0 && services_load(file, &v->services)) rc = 0;
    v->context.services = mp_read_buf(&v->services);
    /* The masters have not granted API access (older versions never do), so continue without Services. */
    if (rc == E_BUSY) return 0;
    if (rc < 0) error_wrap(err, rc, "services have not yet been read, cannot construct envvars");
    return rc;
}

struct mp container_spec(const struct pod_brief *p, struct str name)
{
    return named_container(doc_path(p->body, "spec"), name);
}
