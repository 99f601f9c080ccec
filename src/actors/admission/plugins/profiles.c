/* A seccomp or AppArmor profile can be specified as a field or as an annotation. A new pod that has the annotation also
 * gets the field. A pod that has the field gets the annotation only if legacy behavior is enabled. */
#include "actors/admission/plugins/plugin.h"
#include "base/mem.h"
#include "kube/defaults/seccomp.h"
#include "proto/record/record.h"

struct added_annotations {
    struct admission_request *request;
    /* The name of the profile's field in a security context, and the key prefix of the per-container annotation. */
    const char *field, *prefix;
    /* The pod-level profile, which applies to containers that have none, or MP_END. */
    struct mp of_pod;
    struct record_list pairs; /* The annotations to add to the pod. */
};

/* Derives the missing form of one profile from the other form. A missing annotation is collected in `added`. If the
 * field is missing, the function writes the completed security context to `out` and returns true. */
static bool complete(struct added_annotations *added, const char *key, struct mp context,
                     struct buf *out)
{
    struct mp own = mp_get(context, added->field);
    struct mp profile = own.type == MP_MAP ? own : added->of_pod;
    struct mp annotation = mp_get(mp_path(added->request->body, "metadata.annotations"), key);
    buf_auto struct buf other = BUF_INIT;
    if (added->request->has_legacy_behavior && profile.type == MP_MAP &&
        annotation.type == MP_END && seccomp_to_annotation(profile, &other)) {
        record_list_add_pair(&added->pairs, str_of(key), FIELD_TEXT(NULL, &other));
    } else if (own.type != MP_MAP && seccomp_from_annotation(mp_str(annotation), &other) &&
               !mp_same(mp_read_buf(&other), profile)) {
        admission_put_with(out, context, added->field, &other);
        return true;
    }
    return false;
}

static bool complete_container(void *ctx, struct mp container, struct buf *out)
{
    struct added_annotations *added = ctx;
    buf_auto struct buf context = BUF_INIT;
    mem_auto char *key = seccomp_container_annotation(added->prefix, container);
    bool changed = complete(added, key, mp_get(container, "securityContext"), &context);
    if (changed)
        admission_put_with(out, container, "securityContext", &context);
    else
        mp_put(out, container);
    return changed;
}

static void add_annotations(struct admission_request *r, const struct added_annotations *added)
{
    struct mp given = mp_path(r->body, "metadata.annotations");
    admission_set_field(
        r, FIELD_MAP("metadata.annotations", FIELD_ITEMS_OF(given), FIELD_PAIRS(&added->pairs)));
}

static void complete_containers(struct admission_request *r, struct added_annotations *added)
{
    admission_each_container(r, "spec.initContainers", complete_container, added);
    admission_each_container(r, "spec.containers", complete_container, added);
    if (added->pairs.count) add_annotations(r, added);
    record_list_free(&added->pairs);
}

bool admit_seccomp(struct admission_request *r)
{
    struct added_annotations added = {
        .request = r, .field = "seccompProfile", .prefix = SECCOMP_CONTAINER_PREFIX};
    buf_auto struct buf context = BUF_INIT;
    if (complete(&added, SECCOMP_POD_ANNOTATION, mp_path(r->body, "spec.securityContext"),
                 &context))
        admission_set(r, "spec.securityContext", &context);
    complete_containers(r, &added);
    return true;
}

/* AppArmor has no pod-level annotation, so the pod's profile is written as an annotation for each container. */
bool admit_apparmor(struct admission_request *r)
{
    /* The profile is copied, because edits move the body. */
    buf_auto struct buf of_pod = BUF_INIT;
    struct mp profile = mp_path(r->body, "spec.securityContext.appArmorProfile");
    if (profile.type == MP_MAP) mp_put(&of_pod, profile);
    struct added_annotations added = {.request = r,
                                      .field = "appArmorProfile",
                                      .prefix = APPARMOR_CONTAINER_PREFIX,
                                      .of_pod = mp_read_buf(&of_pod)};
    complete_containers(r, &added);
    return true;
}
