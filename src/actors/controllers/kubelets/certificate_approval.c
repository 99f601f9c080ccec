/* Approves CertificateSigningRequests for kubelet client certificates, like the csrapproving controller of Kubernetes.
 * A request is approved if its user may create certificatesigningrequests/nodeclient, or if a node requests its own
 * name and may create selfnodeclient. Requests for serving certificates are left to an administrator. */
#include "actors/admission/issuers/certificates.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "base/work.h"
#include "proto/object/condition.h"

enum { RETRY_FIRST_S = 1, RETRY_LAST_S = 300 };

static const struct certificate_issuer *issuer_of(const struct reconciler *r)
{
    return system_get_options(r->system)->certificate_issuer;
}

static bool is_undecided(const struct object *o)
{
    return !o->deleted_s && mp_is(doc_path(o->body, "spec.signerName"), KUBELET_CLIENT_SIGNER) &&
           !mp_str(status_path(o->status, "certificate")).n &&
           status_condition(o->status, "Approved").type != MP_MAP &&
           status_condition(o->status, "Denied").type != MP_MAP;
}

/* A forbidden request is retried, because the missing role may be bound later. The delay equals the age of the request,
 * so it doubles with each attempt. */
static void retry_later(struct reconciler *r, struct work_item *item, int64_t age_s)
{
    int64_t wait_s = age_s < RETRY_FIRST_S ? RETRY_FIRST_S : age_s;
    if (wait_s > RETRY_LAST_S) wait_s = RETRY_LAST_S;
    work_item_requeue_at(item, r->queue.now_ms + (uint64_t)wait_s * 1000);
}

static void approval_reconcile(struct reconciler *r, struct work_item *item)
{
    const struct object *o = world_get(r->world, kind_csr, NULL, work_item_name(item));
    if (!o || !is_undecided(o)) return;
    int64_t now_s = controller_wall_s(r->system);
    work_add(WORK_PER_MS / 4); /* The library that verifies the request counts no work. */
    enum certificate_approval approval =
        issuer_of(r)->approval(r->world, doc_path(o->body, "spec"));
    if (approval == APPROVAL_FORBIDDEN) retry_later(r, item, now_s - o->id->created_s);
    if (approval != APPROVAL_OWN && approval != APPROVAL_ANY) return;
    const char *message =
        approval == APPROVAL_OWN
            ? "Auto approving self kubelet client certificate after SubjectAccessReview."
            : "Auto approving kubelet client certificate after SubjectAccessReview.";
    struct command *c = command_on_version(COMMAND_STATUS, o, r->queue.user, item->cause);
    c->status =
        status_with_condition(status_doc(o->status), "Approved", STR("True"), STR("AutoApproved"),
                              str_of(message), now_s, "lastUpdateTime");
    c->subresource = "approval";
    work_item_send(item, c);
}

static void approval_changed(struct reconciler *r, const struct change *change)
{
    const struct object *o = change->after;
    if (o && o->id->kind == kind_csr && issuer_of(r) && is_undecided(o))
        work_queue_add(&r->queue, kind_csr, NULL, object_name(o), change->revision);
}

static void approval_add_all(struct reconciler *r)
{
    if (issuer_of(r)) work_queue_add_all(&r->queue, kind_csr);
}

static const struct reconciler_type approval_type = {
    .name = "certificate-approval",
    .user = "system:serviceaccount:kube-system:certificate-controller",
    .changed = approval_changed,
    .add_all = approval_add_all,
    .reconcile = approval_reconcile};
const struct controller certificate_approval_controller = {.duties = {"csrapproving"},
                                                           .reconciler = &approval_type};
