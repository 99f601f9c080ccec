#include "master/nodes/node_check.h"

#include "base/mem.h"
#include "kube/defaults/defaults.h"
#include "kube/validation/validate.h"
#include "proto/object/object_fields.h"
#include "proto/record/record.h"
#include "proto/schema/schema_prune.h"

#define RESTRICTED "node-restriction.kubernetes.io"

static int check_valid(const struct kind *kind, struct mp doc, struct error *err)
{
    buf_auto struct buf whole = BUF_INIT;
    struct causes causes = {0};
    defaults_apply(kind, doc, &whole);
    validate_inherited(kind, mp_read_buf(&whole), &causes);
    int rc = causes.count ? error_set(err, E_INVALID, "%s: %s", causes.items[0].field,
                                      causes.items[0].message)
                          : 0;
    causes_free(&causes);
    return rc;
}

/* Adds the name and namespace to the document, prunes and validates it as a whole object, and splits it into its parts
 * again. For a cluster-scoped object, ns.p is NULL. */
static int check_object(const struct kind *kind, struct str ns, struct str name, struct mp given,
                        struct object_parts *out, struct error *err)
{
    buf_auto struct buf named = BUF_INIT, doc = BUF_INIT;
    record_write(&named, FIELD_EDIT(NULL, given,
                                    FIELD_EDIT("metadata", mp_get(given, "metadata"),
                                               FIELD_TEXT("name", name),
                                               FIELD_IF(ns.p, FIELD_TEXT("namespace", ns)))));
    struct mp whole = mp_read_buf(&named);
    int rc = schema_prune(kind->versions[0].type, whole, &doc, NULL, err);
    struct mp pruned = mp_read_buf(&doc);
    if (!rc) rc = check_valid(kind, pruned, err);
    return rc ? rc : object_split(kind, pruned, out, err);
}

/* A node may not give itself a label in the node-restriction.kubernetes.io domain. Such a label guarantees that an
 * administrator has set it, so pods can use it to select nodes that nobody could impersonate by joining. */
static int check_labels(const struct doc *body, struct error *err)
{
    struct mp labels = doc_path(body, "metadata.labels");
    for (struct mp_iter it = mp_items(labels); mp_iter_next(&it);) {
        struct str rest = it.key, domain = {0};
        str_split(&rest, '/', &domain);
        if (rest.p && (str_is(domain, RESTRICTED) || str_ends(domain, "." RESTRICTED)))
            return error_set(err, E_DENIED,
                             "a node may not give itself the label %.*s; set it with kubectl label",
                             STR_ARGS(it.key));
    }
    return 0;
}

int node_check_body(struct str name, struct str body, struct doc **out, struct error *err)
{
    struct object_parts parts = {0};
    int rc = check_object(kind_node, (struct str){0}, name, mp_read(body.p, body.n), &parts, err);
    if (rc) return rc;
    doc_unref(parts.status);
    rc = check_labels(parts.body, err);
    if (rc)
        doc_unref(parts.body);
    else
        *out = parts.body;
    return rc;
}

int node_check_status(struct str name, struct str status, struct doc **out, struct error *err)
{
    struct object_parts parts = {0};
    buf_auto struct buf node = BUF_INIT;
    record_write(&node, RECORD(FIELD_VALUE("status", status)));
    int rc = check_object(kind_node, (struct str){0}, name, mp_read_buf(&node), &parts, err);
    if (rc) return rc;
    doc_unref(parts.body);
    *out = parts.status;
    return 0;
}

static int check_types(const struct type *type, struct mp given, struct doc **out,
                       struct error *err)
{
    buf_auto struct buf doc = BUF_INIT;
    int rc = schema_prune(type, given, &doc, NULL, err);
    if (!rc) *out = doc_new(doc.data, doc.len);
    return rc;
}

/* Only the field types of a pod's status are checked, which is all that the API checks for its clients as well. A node
 * may read the claims that the status names, so the names that it sends are dropped, and the stored ones stay. */
int node_check_pod_status(struct str status, struct doc **out, struct error *err)
{
    const struct field *field = type_field(kind_pod->versions[0].type, STR("status"));
    static const char *const claims[] = {"resourceClaimStatuses", "extendedResourceClaimStatus"};
    int rc = check_types(field->type, mp_read(status.p, status.n), out, err);
    for (size_t i = 0; !rc && i < COUNT_OF(claims); i++)
        if (doc_path(*out, claims[i]).type != MP_END)
            *out = replace_field(*out, FIELD_REMOVED(claims[i]));
    return rc;
}

/* Returns whether the Event has the form in which agents report each step of a pod. That form evidently satisfies the
 * validation rules, so these frequent Events need only a type check. */
static bool event_is_usual(struct str ns, struct mp body)
{
    return mp_get(body, "metadata").type == MP_MAP && !mp_get(body, "metadata").count &&
           mp_get(body, "kind").type == MP_END && mp_get(body, "apiVersion").type == MP_END &&
           mp_get(body, "eventTime").type == MP_END &&
           str_eq(mp_str(mp_path(body, "involvedObject.namespace")), ns);
}

int node_check_event(struct str ns, struct str name, struct str body, struct doc **out,
                     struct error *err)
{
    struct object_parts parts = {0};
    struct mp given = mp_read(body.p, body.n);
    if (event_is_usual(ns, given))
        return check_types(kind_event->versions[0].type, given, out, err);
    int rc = check_object(kind_event, ns, name, given, &parts, err);
    if (rc) return rc;
    doc_unref(parts.status);
    *out = parts.body;
    return 0;
}
