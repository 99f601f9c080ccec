/* Validates the pod template of a StatefulSet in the form that it has after the controller has completed it. */
#include "kube/validation/rules/rules_internal.h"

#include "base/map.h"
#include "base/mem.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"

/* Lists the volumes that the pods will have. Each claim template becomes a volume and replaces any volume of the same
 * name. As in Kubernetes, these volumes come first, which shifts the indexes in error messages. */
static void stateful_list_volumes(struct mp claims, struct mp volumes, struct record_list *out)
{
    struct map names = {0};
    mp_each(it, claims) {
        struct str name = mp_str(mp_path(it.value, "metadata.name"));
        if (!name.n) name = STR("");
        if (map_put(&names, name.p, name.n, &names)) continue;
        record_list_add(out,
                        RECORD(FIELD_TEXT("name", name),
                               FIELD_MAP("persistentVolumeClaim", FIELD_TEXT("claimName", name))));
    }
    mp_each(it, volumes) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (!name.n || !map_get(&names, name.p, name.n))
            record_list_add(out, FIELD_VALUE(NULL, it.value));
    }
    map_free(&names);
}

/* The controller overwrites the hostname and subdomain of each pod, so their values in the template are not
 * validated. */
check_fn check_statefulset_template;
void check_statefulset_template(struct checker *c, const struct check_scope *at)
{
    buf_auto struct buf spec = BUF_INIT, template = BUF_INIT;
    record_list_auto struct record_list volumes = {0};
    struct mp given = mp_get(at->value, "spec");
    if (at->value.type != MP_MAP) return;
    stateful_list_volumes(check_get(at, "volumeClaimTemplates"), mp_get(given, "volumes"),
                          &volumes);
    const struct edit edits[] = {
        {"hostname", {0}}, {"subdomain", {0}}, {"volumes", record_list_end(&volumes).raw}};
    edit_map(given, edits, COUNT_OF(edits), &spec);
    edit_put(&template, at->value, "spec", buf_str(&spec));
    check_as_type(c, at, "template", "core.v1.PodTemplateSpec", mp_read_buf(&template));
}
