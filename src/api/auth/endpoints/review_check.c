#include "api/auth/endpoints/review.h"

#include "api/server/legacy_setting.h"
#include "api/server/reply.h"

/* Describes an invalid field. `field` is NULL if all fields are valid. */
struct invalid_field {
    const char *field, *message;
};

#define TWO_FORMS "may not specified at the same time as requirements"
#define NO_FORM   "requirements or rawSelector is required"

/* A selector must have either a rawSelector or a list of requirements, but not both. */
static struct invalid_field selector_invalid_field(struct mp resource)
{
    static const struct {
        const char *selector;
        struct invalid_field both, neither;
    } selectors[] = {
        {.selector = "fieldSelector",
         .both = {"spec.resourceAttributes.fieldSelector.rawSelector", TWO_FORMS},
         .neither = {"spec.resourceAttributes.fieldSelector.requirements", NO_FORM}},
        {.selector = "labelSelector",
         .both = {"spec.resourceAttributes.labelSelector.rawSelector", TWO_FORMS},
         .neither = {"spec.resourceAttributes.labelSelector.requirements", NO_FORM}},
    };
    for (size_t i = 0; i < COUNT_OF(selectors); i++) {
        struct mp selector = mp_get(resource, selectors[i].selector);
        bool text = mp_str(mp_get(selector, "rawSelector")).n > 0;
        bool list = mp_get(selector, "requirements").count > 0;
        if (selector.type == MP_MAP && text == list)
            return text ? selectors[i].both : selectors[i].neither;
    }
    return (struct invalid_field){NULL, NULL};
}

static struct invalid_field access_invalid_field(struct mp spec, bool names_subject)
{
    bool resource = mp_get(spec, "resourceAttributes").type == MP_MAP;
    bool path = mp_get(spec, "nonResourceAttributes").type == MP_MAP;
    struct mp groups = mp_get(spec, "groups");
    /* The field is called "group" in v1beta1. */
    if (groups.type == MP_END) groups = mp_get(spec, "group");
    if (resource && path)
        return (struct invalid_field){"spec.nonResourceAttributes",
                                      "cannot be specified in combination with resourceAttributes"};
    if (!resource && !path)
        return (struct invalid_field){
            "spec.resourceAttributes",
            "exactly one of nonResourceAttributes or resourceAttributes must be specified"};
    if (names_subject && !mp_str(mp_get(spec, "user")).n && !groups.count)
        return (struct invalid_field){"spec.user",
                                      "at least one of user or group must be specified"};
    return selector_invalid_field(mp_get(spec, "resourceAttributes"));
}

static struct invalid_field local_invalid_field(const struct request *r, struct mp spec)
{
    struct str ns = mp_str(mp_path(spec, "resourceAttributes.namespace"));
    if (mp_get(spec, "nonResourceAttributes").type == MP_MAP)
        return (struct invalid_field){"spec.nonResourceAttributes",
                                      "disallowed on this kind of request"};
    if (!str_eq(ns, r->route.ns))
        return (struct invalid_field){"spec.resourceAttributes.namespace",
                                      "must match metadata.namespace"};
    return access_invalid_field(spec, true);
}

static struct invalid_field metadata_invalid_field(const struct request *r, struct mp metadata)
{
    bool is_local = r->route.kind->namespaced;
    for (struct mp_iter it = mp_items(metadata);
         !legacy_setting_is_enabled(r->api) && mp_iter_next(&it);)
        if (!str_is(it.key, "managedFields") && !(is_local && str_is(it.key, "namespace")))
            return (struct invalid_field){
                "metadata", is_local ? "must be empty except for namespace" : "must be empty"};
    return (struct invalid_field){NULL, NULL};
}

static bool review_is_valid(struct request *r, struct invalid_field c)
{
    buf_auto struct buf message = BUF_INIT;
    if (!c.field) return true;
    buf_printf(&message, "Invalid value: %s", c.message);
    reply_invalid_field(r, r->route.served->group, r->route.kind->kind, (struct str){0},
                        "FieldValueInvalid", c.field, message.data);
    return false;
}

static bool review_lacks(struct request *r, struct str given, const char *message)
{
    if (!given.n) reply_error(r, 400, NULL, "%s", message);
    return !given.n;
}

bool review_check(struct request *r, struct mp doc)
{
    const char *kind = r->route.kind->kind;
    struct mp spec = mp_get(doc, "spec");
    if (!strcmp(kind, "TokenReview"))
        return !review_lacks(r, mp_str(mp_get(spec, "token")),
                             "token is required for TokenReview in authentication");
    if (!strcmp(kind, "SelfSubjectRulesReview"))
        return !review_lacks(r, mp_str(mp_get(spec, "namespace")), "no namespace on request");
    if (str_ends(str_of(kind), "AccessReview") &&
        !review_is_valid(r, metadata_invalid_field(r, mp_get(doc, "metadata"))))
        return false;
    if (!strcmp(kind, "SelfSubjectAccessReview"))
        return review_is_valid(r, access_invalid_field(spec, false));
    if (!strcmp(kind, "SubjectAccessReview"))
        return review_is_valid(r, access_invalid_field(spec, true));
    if (!strcmp(kind, "LocalSubjectAccessReview"))
        return review_is_valid(r, local_invalid_field(r, spec));
    return true;
}
