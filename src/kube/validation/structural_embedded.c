/* Validates objects that are embedded in another object (x-kubernetes-embedded-resource). They need an apiVersion, a
 * kind, and metadata that would be valid for any object. */
#include "kube/validation/structural_internal.h"

#include "base/mem.h"
#include "kube/validation/checker.h"
#include "proto/schema/schema_prune.h"

static const char *check_version(struct str version)
{
    const char *slash = version.n ? memchr(version.p, '/', version.n) : NULL;
    size_t rest = slash ? (size_t)(version.p + version.n - slash) - 1 : 0;
    return rest && memchr(slash + 1, '/', rest) ? "unexpected GroupVersion string" : NULL;
}

static void check_text(struct checker *c, struct mp object, const char *field,
                       const char *(*wrong)(struct str), const char *lead)
{
    struct mp text = mp_get(object, field);
    const char *why = NULL;
    if (text.type == MP_END)
        check_required(c, field, "must not be empty");
    else if (text.type != MP_STR)
        check_invalid(c, field, text, "must be a string");
    else if (!text.s.n)
        check_invalid(c, field, text, "must not be empty");
    else if ((why = wrong(text.s))) {
        mem_auto char *message = mem_printf("%s%s", lead, why);
        check_invalid(c, field, text, message);
    }
}

void structural_check_embedded(struct structural_walk *w, struct mp object)
{
    static const struct kind any = {
        .group = "apiextensions.k8s.io", .namespaced = true, .name_check = name_check_path_segment};
    struct checker c = {.kind = &any, .causes = w->causes, .root = object, .path = w->path};
    struct mp metadata = mp_get(object, "metadata");
    buf_auto struct buf valid = BUF_INIT;
    struct error err;
    check_text(&c, object, "apiVersion", check_version, "");
    check_text(&c, object, "kind", name_check_kind,
               "may have mixed case, but should otherwise match: ");
    if (metadata.type != MP_END &&
        schema_prune(type_by_name("apis.meta.v1.ObjectMeta"), metadata, &valid, NULL, &err))
        check_invalid(&c, "metadata", metadata, err.text);
    else
        check_metadata(&c);
    w->path = c.path;
    buf_free(&c.quoted);
}
