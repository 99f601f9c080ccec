/* Publishes the cluster's CA certificates as a ClusterTrustBundle of the signer kubernetes.io/kube-apiserver-serving.
 * The bundle is named after its content, and an earlier one is deleted only when its successor exists, so pods that
 * select by the signer always find one. */
#include "actors/admission/issuers/account_tokens.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/feature_gate.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"

#define SERVING_SIGNER "kubernetes.io/kube-apiserver-serving"
#define SERVING_PREFIX "kubernetes.io:kube-apiserver-serving:"

struct bundle_publisher {
    struct reconciler reconciler;
    struct feature_gate gate;
};

static struct feature_gate *publisher_gate(struct reconciler *r)
{
    return &container_of(r, struct bundle_publisher, reconciler)->gate;
}

static char *publisher_bundle_name(struct str anchors)
{
    char hex[DIGEST_HEX];
    struct digest d = digest_of(anchors.p, anchors.n);
    digest_hex(&d, hex);
    return mem_printf(SERVING_PREFIX "%.24s", hex);
}

static void publisher_delete_others(struct reconciler *r, struct work_item *item,
                                    const struct object *current)
{
    for (struct actor *a = world_after(r->world, kind_trustbundle, NULL, STR(SERVING_PREFIX));
         a && str_starts(actor_name(a), SERVING_PREFIX); a = world_next(a, NULL))
        if (a->object != current && !a->object->deleted_s)
            work_item_send(item, command_on(COMMAND_DELETE, a->object, r->queue.user, item->cause));
}

/* The only work item is named after the signer. */
static void publisher_reconcile(struct reconciler *r, struct work_item *item)
{
    const struct token_issuer *issuer = system_token_issuer(r->system);
    struct str anchors = issuer ? issuer->root_ca(issuer) : STR("");
    if (!publisher_gate(r)->open || !anchors.n) return;
    mem_auto char *name = publisher_bundle_name(anchors);
    const struct object *o = world_get(r->world, kind_trustbundle, NULL, str_of(name));
    struct record_field spec = FIELD_MAP("spec", FIELD_TEXT("signerName", SERVING_SIGNER),
                                         FIELD_TEXT("trustBundle", anchors));
    if (!o) {
        struct doc *body = RECORD_DOC(FIELD_MAP("metadata", FIELD_NONE), spec);
        work_item_send(item, work_item_create(item, kind_trustbundle, NULL, str_of(name), body));
    } else if (!str_eq(mp_str(doc_path(o->body, "spec.trustBundle")), anchors)) {
        struct command *update = command_on_version(COMMAND_UPDATE, o, r->queue.user, item->cause);
        update->body = edit_field(o->body, spec);
        work_item_send(item, update);
    } else {
        publisher_delete_others(r, item, o);
    }
}

static void publisher_changed(struct reconciler *r, const struct change *change)
{
    const struct object *any = change_object(change);
    if (any->id->kind == kind_trustbundle && str_starts(object_name(any), SERVING_PREFIX))
        work_queue_add(&r->queue, kind_trustbundle, NULL, STR(SERVING_SIGNER), change->revision);
}

static void publisher_add_all(struct reconciler *r)
{
    work_queue_add(&r->queue, kind_trustbundle, NULL, STR(SERVING_SIGNER), 0);
}

static void publisher_turn(struct reconciler *r, uint64_t now_ms)
{
    (void)now_ms;
    feature_gate_check(publisher_gate(r), r, FEATURE_API_1_37);
}

static const struct reconciler_type publisher_type = {
    .name = "serving-trust-bundle",
    .user = "system:serviceaccount:kube-system:kube-apiserver-serving-clustertrustbundle-publisher",
    .size = sizeof(struct bundle_publisher),
    .changed = publisher_changed,
    .add_all = publisher_add_all,
    .turn = publisher_turn,
    .reconcile = publisher_reconcile};
const struct controller serving_trust_bundle_controller = {
    .duties = {"kube-apiserver-serving-clustertrustbundle-publisher-controller"},
    .reconciler = &publisher_type};
