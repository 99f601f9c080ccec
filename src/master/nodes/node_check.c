#include "master/nodes/node_check.h"

#include "api/write/pipeline.h"
#include "kube/admission/nodes/node_restriction.h"
#include "kube/defaults/defaults.h"
#include "proto/record/record.h"
#include "proto/schema/schema_prune.h"

/* Passes the document through the steps of a creation in the API, and splits it into its parts. For a cluster-scoped
 * object, ns.p is NULL. */
static int check_object(const struct kind *kind, struct str ns, struct str name, struct mp given,
                        struct object_parts *out, struct error *err)
{
    const struct pipeline pipeline = {.kind = kind, .served = &kind->versions[0]};
    pipeline_created_auto struct pipeline_created created = {0};
    buf_auto struct buf pruned = BUF_INIT;
    struct causes causes = {0};
    int rc = schema_prune(kind->versions[0].type, given, &pruned, NULL, err);
    if (rc) return rc;
    const struct pipeline_creation creation = {.doc = mp_read_buf(&pruned), .ns = ns, .name = name};
    pipeline_create(&pipeline, &creation, &created, &causes);
    rc = causes.count
             ? error_set(err, E_INVALID, "%s: %s", causes.items[0].field, causes.items[0].message)
             : object_split(kind, created.doc, out, err);
    causes_free(&causes);
    return rc;
}

/* The leader checks the restrictions again, but only after it has welcomed the node. */
int node_check_body(struct str name, struct str body, struct doc **out, struct error *err)
{
    struct object_parts parts = {0};
    buf_auto struct buf why = BUF_INIT;
    int rc = check_object(kind_node, (struct str){0}, name, mp_read(body.p, body.n), &parts, err);
    if (rc) return rc;
    doc_unref(parts.status);
    const struct node_write w = {.node = name,
                                 .operation = NODE_CREATES,
                                 .kind = kind_node,
                                 .name = name,
                                 .metadata = doc_path(parts.body, "metadata"),
                                 .spec = doc_path(parts.body, "spec")};
    if (node_restriction_allows(&w, &why)) {
        *out = parts.body;
        return 0;
    }
    doc_unref(parts.body);
    return error_set(err, E_DENIED, "%s", why.data);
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

/* The rules for a pod's status depend on the stored pod, so the leader applies them (actors/system/node_commands.h).
 * They read only podIPs, which the defaults derive from podIP if the two disagree. */
int node_check_pod_status(struct str status, struct doc **out, struct error *err)
{
    const struct type *type = type_field(kind_pod->versions[0].type, STR("status"))->type;
    buf_auto struct buf complete = BUF_INIT;
    int rc = check_types(type, mp_read(status.p, status.n), out, err);
    if (rc || mp_same(doc_path(*out, "podIP"), mp_get(mp_at(doc_path(*out, "podIPs"), 0), "ip")))
        return rc;
    defaults_apply_type(type, doc_root(*out), &complete);
    doc_unref(*out);
    *out = doc_from_buf(&complete);
    return 0;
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
