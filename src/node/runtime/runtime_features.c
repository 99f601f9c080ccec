#include "node/runtime/runtime_features.h"

#include "base/clock.h"
#include "base/intern.h"
#include "base/mem.h"
#include "node/host/paths.h"
#include "node/host/user_ids.h"
#include "node/runtime/runtime_internal.h"
#include "proto/node/node_features.h"

#include <stdlib.h>

static int handler_order(const void *a, const void *b)
{
    return strcmp((*(Cri__RuntimeHandler *const *)a)->name,
                  (*(Cri__RuntimeHandler *const *)b)->name);
}

void runtime_features_put(const Cri__StatusResponse *status, bool kernel_maps_ids, struct buf *out)
{
    record_list_auto struct record_list handlers = {0};
    /* Some runtimes list their handlers in a new order every time, which must not rewrite the Node. */
    if (status->n_runtime_handlers)
        qsort(status->runtime_handlers, status->n_runtime_handlers, sizeof(Cri__RuntimeHandler *),
              handler_order);
    for (size_t i = 0; i < status->n_runtime_handlers; i++) {
        const Cri__HandlerFeatures *has = status->runtime_handlers[i]->features;
        bool recursive = has && has->recursive_read_only_mounts;
        bool users = has && has->user_namespaces && kernel_maps_ids;
        record_list_add(
            &handlers,
            RECORD(FIELD_MAP("features", FIELD_BOOL("recursiveReadOnlyMounts", recursive),
                             FIELD_BOOL("userNamespaces", users)),
                   FIELD_TEXT("name", status->runtime_handlers[i]->name)));
    }
    bool strict = status->features && status->features->supplemental_groups_policy;
    record_write(
        out, RECORD(FIELD_IF(status->features,
                             FIELD_MAP("features", FIELD_BOOL("supplementalGroupsPolicy", strict))),
                    OMIT_EMPTY(FIELD_LIST("runtimeHandlers", &handlers))));
}

uint32_t runtime_features_of_handler(struct mp features, const char *handler)
{
    struct mp own = {0};
    mp_each(it, mp_get(features, "runtimeHandlers"))
        if (mp_is(mp_get(it.value, "name"), handler)) own = mp_get(it.value, "features");
    return (mp_bool(mp_path(features, "features.supplementalGroupsPolicy"), false)
                ? NODE_STRICT_GROUPS
                : 0) |
           (mp_bool(mp_get(own, "recursiveReadOnlyMounts"), false) ? NODE_RECURSIVE_READ_ONLY : 0) |
           (mp_bool(mp_get(own, "userNamespaces"), false) ? NODE_USER_NAMESPACES : 0);
}

void runtime_features_note(struct runtime *r, const Cri__StatusResponse *status)
{
    buf_auto struct buf features = BUF_INIT;
    /* The probe can also fail for a passing lack of memory or processes. */
    enum { PROBE_AGAIN_MS = 60 * 1000 };
    if (status->n_runtime_handlers && !r->kernel_maps_ids &&
        clock_now_ms() >= r->id_maps_probe_ms) {
        /* Nearly every pod has a token on this tmpfs, the last common file system to get ID mappings. */
        mem_auto char *tmpfs = mem_printf("%s/run", r->dir);
        r->kernel_maps_ids = user_ids_can_map(tmpfs);
        r->id_maps_probe_ms = clock_now_ms() + PROBE_AGAIN_MS;
    }
    runtime_features_put(status, r->kernel_maps_ids, &features);
    r->features = istr_get(buf_str(&features));
}

struct mp runtime_features(const struct runtime *r)
{
    istr features = r->features;
    return features ? mp_whole(features, istr_text(features).n) : (struct mp){0};
}

/* --- sandboxes --- */

static bool has_own_users(const struct runtime_pod *p)
{
    return !mp_bool(doc_path(p->brief->body, "spec.hostUsers"), true);
}

int sandbox_offer_make(const struct runtime_pod *p, const char *handler, struct sandbox_offer *out,
                       struct error *err)
{
    *out = (struct sandbox_offer){
        .features = runtime_features_of_handler(runtime_features(p->runtime), handler)};
    if (!has_own_users(p) || !(out->features & NODE_USER_NAMESPACES)) return 0;
    buf_auto struct buf subuid = BUF_INIT, subgid = BUF_INIT;
    mem_auto char *pods = mem_printf("%s/pods", p->runtime->dir);
    struct user_id_pool pool;
    path_read_optional("/etc/subuid", &subuid);
    path_read_optional("/etc/subgid", &subgid);
    int rc = user_ids_pool(buf_str(&subuid), buf_str(&subgid), &pool, err);
    if (rc == 0 && p->runtime->own) rc = containerd_allow_user_namespaces(p->runtime->dir, err);
    return rc < 0 ? rc : user_ids_assign(pods, p->brief->uid, pool, &out->first_id, err);
}

/* The runtime is asked for the handler, so that containers also restart without the masters or the RuntimeClass. */
int sandbox_offer_read(const struct runtime_pod *p, struct sandbox_offer *out, struct error *err)
{
    Cri__SandboxRequest request = CRI__SANDBOX_REQUEST__INIT;
    Cri__SandboxStatusResponse *answer = NULL;
    request.pod_sandbox_id = (char *)p->brief->sandbox;
    if (mp_str(doc_path(p->brief->body, "spec.runtimeClassName")).n) {
        int rc = cri_call(p->runtime->cri, CRI_POD_SANDBOX_STATUS, &request, NULL, &answer, err);
        if (rc < 0) return rc;
    }
    const char *handler = answer && answer->status ? answer->status->runtime_handler : "";
    *out = (struct sandbox_offer){
        .features = runtime_features_of_handler(runtime_features(p->runtime), handler)};
    cri_answer_free(answer);
    if (!has_own_users(p)) return 0;
    mem_auto char *pods = mem_printf("%s/pods", p->runtime->dir);
    return user_ids_read(pods, p->brief->uid, &out->first_id, err);
}

void sandbox_offer_release(const struct runtime_pod *p)
{
    mem_auto char *pods = mem_printf("%s/pods", p->runtime->dir);
    user_ids_release(pods, p->brief->uid);
}
