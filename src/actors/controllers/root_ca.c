/* Maintains a ConfigMap with the cluster's CA certificate in every namespace. Pods use it to verify the masters. */
#include "actors/admission/issuers/account_tokens.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "proto/object/object_fields.h"

/* Returns `body` with the CA certificate as its only data, or a new body if `body` is NULL. */
static struct doc *with_certificate(const struct token_issuer *issuer, const struct doc *body)
{
    struct record_field data = FIELD_MAP("data", FIELD_TEXT("ca.crt", issuer->root_ca(issuer)));
    if (body) return edit_field(body, data);
    struct record_field description = FIELD_TEXT(
        "kubernetes.io/description", "The CA certificates by which pods verify the API server.");
    return RECORD_DOC(FIELD_MAP("metadata", FIELD_MAP("annotations", description)), data);
}

/* The work item names a namespace. */
static void root_ca_reconcile(struct reconciler *r, struct work_item *item)
{
    const struct object *o = world_get(r->world, kind_namespace, NULL, work_item_name(item));
    if (!o || o->deleted_s) return;
    istr ns = istr_get(work_item_name(item));
    const struct object *map = world_get(r->world, kind_configmap, ns, STR(ROOT_CA));
    if (map && map->deleted_s) return;
    struct doc *body = with_certificate(system_token_issuer(r->system), map ? map->body : NULL);
    if (!map) {
        work_item_send(item, work_item_create(item, kind_configmap, ns, STR(ROOT_CA), body));
    } else if (!mp_same(doc_path(map->body, "data"), doc_path(body, "data"))) {
        struct command *update = command_on(COMMAND_UPDATE, map, r->queue.user, item->cause);
        update->body = body;
        work_item_send(item, update);
    } else {
        doc_unref(body);
    }
}

static void root_ca_changed(struct reconciler *r, const struct change *change)
{
    const struct object *any = change_object(change);
    if (!system_token_issuer(r->system)) return;
    if (any->id->kind == kind_namespace && !change->before)
        work_queue_add(&r->queue, kind_namespace, NULL, object_name(any), change->revision);
    else if (any->id->kind == kind_configmap && str_is(object_name(any), ROOT_CA))
        work_queue_add(&r->queue, kind_namespace, NULL, istr_str(any->id->ns), change->revision);
}

static void root_ca_add_all(struct reconciler *r)
{
    if (system_token_issuer(r->system)) work_queue_add_all(&r->queue, kind_namespace);
}

static const struct reconciler_type root_ca_type = {
    .name = "root-ca",
    .user = "system:serviceaccount:kube-system:root-ca-cert-publisher",
    .changed = root_ca_changed,
    .add_all = root_ca_add_all,
    .reconcile = root_ca_reconcile};
const struct controller root_ca_controller = {.duties = {"root-ca-cert-publisher"},
                                              .reconciler = &root_ca_type};
