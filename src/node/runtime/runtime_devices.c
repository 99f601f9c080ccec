#include "node/runtime/runtime_devices.h"

#include "base/mem.h"
#include "node/cri/cdi.h"
#include "node/runtime/runtime_internal.h"

struct device_sources *runtime_device_sources(struct runtime *r)
{
    return &r->devices;
}

const char *runtime_kubelet_dir(const struct runtime *r)
{
    return r->files.root;
}

struct device_pod runtime_device_pod(const struct pod_brief *brief, int cancel)
{
    return (struct device_pod){.ns = brief->ns,
                               .name = brief->name,
                               .uid = brief->uid,
                               .spec = doc_path(brief->body, "spec"),
                               .extended_claim = doc_root(brief->extended_claim),
                               .cancel = cancel};
}

int runtime_devices_edit(const struct runtime_pod *p, struct mp container,
                         struct device_edits *edits, struct pod_env *env, struct error *err)
{
    const struct device_pod pod = runtime_device_pod(p->brief, p->cancel);
    int rc = device_sources_edit(&p->runtime->devices, &pod, container, edits, err);
    if (rc == 0 && device_edits_need_cdi(edits)) rc = cdi_check_runtime(p->runtime->cri, err);
    for (const struct device_edit *e = edits->first; rc == 0 && e; e = e->next) {
        if (e->kind != DEVICE_EDIT_ENV || pod_env_get(env, str_of(e->key))) continue;
        env->items = mem_resize(env->items, (env->count + 1) * sizeof *env->items);
        env->items[env->count++] = mem_printf("%s=%s", e->key, e->value);
    }
    return rc;
}
