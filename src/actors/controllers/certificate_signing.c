/* Signs approved CertificateSigningRequests for the built-in signers and deletes old requests, like the csrsigning and
 * csrcleaner controllers of Kubernetes. It does nothing on a master that has no issuer. */
#include "actors/admission/issuers/certificates.h"
#include "actors/controllers/common/ages.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "base/work.h"
#include "proto/codec/base64.h"
#include "proto/object/condition.h"
#include "proto/object/edit.h"
#include "proto/scalar/timefmt.h"

enum { PENDING_S = 24 * 3600, DECIDED_S = 3600 };

static bool is_signed(const struct object *o)
{
    return mp_str(status_path(o->status, "certificate")).n > 0;
}

/* Returns how long after *since_s the request is to be deleted, or 0 if it is still waiting for its signer. */
static int64_t lifetime_s(const struct object *o, int64_t *since_s)
{
    static const char *const final[] = {"Approved", "Denied", "Failed"};
    int64_t us;
    *since_s = o->id->created_s;
    if (!status_path(o->status, "conditions").count) return PENDING_S;
    for (unsigned i = is_signed(o) ? 0 : 1; i < 3; i++) {
        struct mp condition = status_condition(o->status, final[i]);
        if (!time_parse(mp_str(mp_get(condition, "lastUpdateTime")), &us)) continue;
        *since_s = us / 1000000;
        return DECIDED_S;
    }
    return 0;
}

static bool needs_signature(const struct certificate_issuer *issuer, const struct object *o)
{
    return status_condition_is_true(o->status, "Approved") && !is_signed(o) &&
           !status_condition_is_true(o->status, "Failed") &&
           issuer->has_signer(issuer, mp_str(doc_path(o->body, "spec.signerName")));
}

/* Signs the request, and returns its status with either the certificate or a Failed condition that gives the reason. */
static struct doc *signed_status(const struct certificate_issuer *issuer, struct world *w,
                                 const struct object *o, int64_t now_s)
{
    buf_auto struct buf pem = BUF_INIT, text = BUF_INIT, value = BUF_INIT;
    struct error err = {0};
    work_add(WORK_PER_MS); /* The library that signs counts no work. */
    if (issuer->issue(issuer, w, o, &pem, &err))
        return status_with_condition(status_doc(o->status), "Failed", STR("True"),
                                     STR("SignerValidationFailure"), str_of(err.text), now_s,
                                     "lastUpdateTime");
    base64_encode(buf_str(&pem), &text);
    mp_put_str(&value, buf_str(&text));
    return edit_doc(status_doc(o->status), "certificate", buf_str(&value));
}

enum { SIGNING = 1, CLEANING = 2 }; /* The bits of the two duties in reconciler.left. */

static void signing_reconcile(struct reconciler *r, struct work_item *item)
{
    const struct certificate_issuer *issuer = system_get_options(r->system)->certificate_issuer;
    const struct object *o = world_get(r->world, kind_csr, NULL, work_item_name(item));
    if (!o || o->deleted_s) return;
    int64_t since_s = 0, age_s = r->left & CLEANING ? 0 : lifetime_s(o, &since_s);
    uint64_t left_ms = age_s ? controller_age_left_ms(r->system, o, since_s, age_s) : 0;
    if (!(r->left & SIGNING) && needs_signature(issuer, o)) {
        struct command *c = command_on_version(COMMAND_STATUS, o, r->queue.user, item->cause);
        c->status = signed_status(issuer, r->world, o, controller_wall_s(r->system));
        work_item_send(item, c);
    } else if (age_s && !left_ms) {
        work_item_send(item, command_on_version(COMMAND_DELETE, o, r->queue.user, item->cause));
    } else if (age_s) {
        work_item_requeue_at(item, r->queue.now_ms + left_ms);
    }
}

static void signing_changed(struct reconciler *r, const struct change *change)
{
    const struct object *o = change->after;
    if (o && o->id->kind == kind_csr && system_get_options(r->system)->certificate_issuer)
        work_queue_add(&r->queue, kind_csr, NULL, object_name(o), change->revision);
}

static void signing_add_all(struct reconciler *r)
{
    if (system_get_options(r->system)->certificate_issuer) work_queue_add_all(&r->queue, kind_csr);
}

static const struct reconciler_type signing_type = {
    .name = "certificate-signing",
    .user = "system:serviceaccount:kube-system:certificate-controller",
    .changed = signing_changed,
    .add_all = signing_add_all,
    .reconcile = signing_reconcile};
const struct controller certificate_signing_controller = {
    .duties = {"csrsigning", "csrcleaner"}, .reconciler = &signing_type, .leave = reconciler_leave};
