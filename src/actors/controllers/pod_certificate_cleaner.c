/* Deletes PodCertificateRequests after a quarter of an hour, as Kubernetes does. By then the node has stored the
 * certificate, and it asks again if the request was still pending. */
#include "actors/controllers/common/ages.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"

enum { REQUEST_LIFE_S = 15 * 60 };

static void cleaner_reconcile(struct reconciler *r, struct work_item *item)
{
    const struct object *o =
        world_get(r->world, kind_podcertificate, item->ns, work_item_name(item));
    if (!o || o->deleted_s) return;
    uint64_t left_ms = controller_age_left_ms(r->system, o, o->id->created_s, REQUEST_LIFE_S);
    if (left_ms)
        work_item_requeue_at(item, r->queue.now_ms + left_ms);
    else
        work_item_send(item, command_on(COMMAND_DELETE, o, r->queue.user, item->cause));
}

static void cleaner_changed(struct reconciler *r, const struct change *change)
{
    const struct object *o = change->after;
    if (o && !change->before && o->id->kind == kind_podcertificate)
        work_queue_add(&r->queue, kind_podcertificate, o->id->ns, object_name(o), change->revision);
}

static void cleaner_add_all(struct reconciler *r)
{
    work_queue_add_all(&r->queue, kind_podcertificate);
}

static const struct reconciler_type cleaner_type = {
    .name = "pod-certificate-cleaner",
    .user = "system:serviceaccount:kube-system:podcertificaterequestcleaner",
    .respects_budget = true,
    .changed = cleaner_changed,
    .add_all = cleaner_add_all,
    .reconcile = cleaner_reconcile};
const struct controller pod_certificate_cleaner = {
    .duties = {"podcertificaterequest-cleaner-controller"}, .reconciler = &cleaner_type};
