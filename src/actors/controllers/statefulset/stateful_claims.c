#include "actors/controllers/common/checked_create.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/statefulset/statefulset_internal.h"
#include "kube/patch/patch.h"
#include "proto/object/edit.h"
#include "proto/object/owners.h"

#include <stdio.h>

void stateful_claim_name(const struct object *set, struct mp template, int64_t ordinal,
                         char out[STATEFUL_NAME])
{
    struct str name = mp_str(mp_path(template, "metadata.name"));
    snprintf(out, STATEFUL_NAME, "%.*s-%s-%lld", STR_ARGS(name), set->id->name, (long long)ordinal);
}

static struct object *find_claim(const struct stateful_set *s, struct mp template, int64_t ordinal)
{
    char name[STATEFUL_NAME];
    stateful_claim_name(s->object, template, ordinal, name);
    return world_get(s->controller->reconciler.world, kind_pvc, s->item->ns, str_of(name));
}

/* Returns whether the set's retention policy deletes PersistentVolumeClaims in the case `when`, which is "whenScaled"
 * or "whenDeleted". */
static bool deletes(const struct object *set, const char *when)
{
    struct mp policy = doc_path(set->body, "spec.persistentVolumeClaimRetentionPolicy");
    return mp_is(mp_get(policy, when), "Delete");
}

/* --- creating --- */

/* Appends the PersistentVolumeClaim as a complete Kubernetes object. It also gets the labels by which the set selects
 * its pods. */
static void put_claim(struct buf *out, const struct object *set, struct mp template,
                      const char *name)
{
    buf_auto struct buf text = BUF_INIT, labels = BUF_INIT, metadata = BUF_INIT;
    struct error err = {0};
    struct mp own = mp_path(template, "metadata.labels"),
              more = doc_path(set->body, "spec.selector.matchLabels");
    mp_put_z(&text, name);
    if (own.type == MP_MAP && more.type == MP_MAP)
        patch_merge(own, more, &labels, &err);
    else
        mp_put(&labels, own.type == MP_MAP ? own : more);
    const struct edit edits[] = {{"name", buf_str(&text)},
                                 {"labels", labels.len ? buf_str(&labels) : (struct str){0}},
                                 {"namespace", {0}}};
    edit_map(mp_get(template, "metadata"), edits, 3, &metadata);
    const struct edit whole[] = {{"metadata", buf_str(&metadata)}, {"status", {0}}};
    edit_map(template, whole, 2, out);
}

static void create_claim(struct stateful_set *s, struct mp template, int64_t ordinal)
{
    char name[STATEFUL_NAME], pod[STATEFUL_NAME];
    buf_auto struct buf whole = BUF_INIT, why = BUF_INIT;
    stateful_claim_name(s->object, template, ordinal, name);
    stateful_pod_name(s->object, ordinal, pod);
    put_claim(&whole, s->object, template, name);
    struct command *c = checked_create(s->item, kind_pvc, mp_read_buf(&whole), &why);
    if (c)
        stateful_send(s, c);
    else
        stateful_pod_failed(s, pod, why.data);
}

/* Returns whether the claim is owned by an earlier pod of this name, and will therefore be garbage collected. */
static bool is_left_over(const struct object *claim, const char *pod)
{
    mp_each(it, doc_path(claim->body, "metadata.ownerReferences"))
        if (mp_is(mp_get(it.value, "kind"), "Pod") && mp_is(mp_get(it.value, "name"), pod))
            return true;
    return false;
}

bool stateful_claims_prepare(struct stateful_set *s, int64_t ordinal)
{
    struct mp templates = doc_path(s->object->body, "spec.volumeClaimTemplates");
    char pod[STATEFUL_NAME];
    bool ready = true;
    stateful_pod_name(s->object, ordinal, pod);
    mp_each(it, templates) {
        const struct object *claim = find_claim(s, it.value, ordinal);
        if (!claim) create_claim(s, it.value, ordinal);
        /* A claim that is being deleted will be recreated, since its removal queues the set again. */
        if (claim && claim->deleted_s)
            recorder_event(
                s->controller->recorder, s->object, "Warning", "FailedCreate",
                "Pod %s cannot start until its claim %s, which is being deleted, is gone", pod,
                claim->id->name);
        ready &= claim && !claim->deleted_s &&
                 (!deletes(s->object, "whenScaled") || !is_left_over(claim, pod));
    }
    return ready;
}

/* --- owners --- */

static bool reference_names(struct mp reference, const struct object *o)
{
    return mp_is(mp_get(reference, "kind"), o->id->kind->kind) &&
           mp_is(mp_get(reference, "name"), o->id->name);
}

/* Makes `owner`, which is the set, the pod or NULL, the only one of the two that owns the claim. As in
 * Kubernetes, neither of them owns a claim that has another controller. */
static void own_claim(struct stateful_set *s, const struct object *claim, const struct object *pod,
                      const struct object *owner)
{
    const struct object *const both[] = {s->object, pod};
    struct mp controller = body_controller(claim->body);
    if (owner && controller.type != MP_END && !reference_names(controller, s->object) &&
        !reference_names(controller, pod)) {
        recorder_event(
            s->controller->recorder, s->object, "Warning", "ConflictingController",
            "the retention policy does not delete the claim %s, because another controller owns it",
            claim->id->name);
        owner = NULL;
    }
    struct doc *body = doc_ref(claim->body);
    for (unsigned i = 0; i < 2; i++) {
        if (both[i] == owner || !body_has_owner(claim->body, both[i])) continue;
        struct doc *less = body_without_owner(body, both[i]);
        doc_unref(body);
        body = less;
    }
    /* A claim that an earlier set or pod of the same name controls is not taken over. */
    if (owner && body_controller(body).type == MP_END) {
        struct doc *more = body_with_controller(body, owner);
        doc_unref(body);
        body = more;
    }
    if (body == claim->body) {
        doc_unref(body);
        return;
    }
    struct command *c =
        command_on_version(COMMAND_UPDATE, claim, s->item->queue->user, s->item->cause);
    c->body = body;
    stateful_send(s, c);
}

void stateful_claims_own(struct stateful_set *s, const struct stateful_pod *pod)
{
    struct mp templates = doc_path(s->object->body, "spec.volumeClaimTemplates");
    bool surplus = pod->row.key < s->view.first || pod->row.key >= s->view.end;
    bool by_scale = deletes(s->object, "whenScaled"), by_set = deletes(s->object, "whenDeleted");
    const struct object *owner = surplus && by_scale ? pod->row.object : by_set ? s->object : NULL;
    mp_each(it, templates) {
        const struct object *claim = find_claim(s, it.value, pod->row.key);
        if (claim && !claim->deleted_s) own_claim(s, claim, pod->row.object, owner);
    }
}
