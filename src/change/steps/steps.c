#include "change/steps/steps.h"

#include "base/mem.h"
#include "change/steps/restore_plan.h"
#include "history/versions/members.h"
#include "history/versions/revert.h"
#include "kube/manifest/noise.h"
#include "kube/manifest/release_marks.h"
#include "kube/manifest/secret_values.h"
#include "kube/recreate/digests.h"
#include "kube/recreate/recreate.h"
#include "proto/object/pod_claims.h"
#include "proto/record/record.h"
#include "proto/schema/kind_info.h"

#include <stdlib.h>

static const char *text_in(struct undo_steps *s, struct mp item, const char *key)
{
    struct str text = mp_str(mp_get(item, key));
    return arena_text(s->memory, text.p ? text : STR(""));
}

/* Builds the type from the plan's item, because discovery would not list a custom resource whose CRD has yet to be
 * restored. */
static const struct api_type *type_of(struct undo_steps *s, struct mp item)
{
    struct api_type *t = arena_new_of(s->memory, struct api_type);
    const char *key = text_in(s, item, "resource"), *dot = strchr(key, '.');
    *t = (struct api_type){.key = key,
                           .group = dot ? dot + 1 : "",
                           .api_version = text_in(s, item, "apiVersion"),
                           .resource = arena_text(s->memory, (struct str){key, strcspn(key, ".")}),
                           .kind = text_in(s, item, "kind"),
                           .namespaced = mp_get(item, "namespace").type == MP_STR};
    return t;
}

bool undo_step_is_of(const struct undo_step *step, const char *key)
{
    return strcmp(step->type->key, key) == 0;
}

void undo_step_skip(struct undo_step *step, const char *reason, bool impossible)
{
    step->action = UNDO_NONE;
    step->reason = reason;
    step->impossible = impossible;
}

static void read_step(struct undo_steps *s, struct mp item, struct undo_step *step)
{
    struct mp action = mp_get(item, "action");
    const char *reason = text_in(s, item, "reason"), *conflict = text_in(s, item, "conflict");
    *step = (struct undo_step){.planned = item,
                               .type = type_of(s, item),
                               .ns = text_in(s, item, "namespace"),
                               .name = text_in(s, item, "name"),
                               .action = mp_is(action, "create")   ? UNDO_CREATE
                                         : mp_is(action, "change") ? UNDO_CHANGE
                                         : mp_is(action, "delete") ? UNDO_DELETE
                                                                   : UNDO_NONE,
                               .now = mp_get(item, "now"),
                               .wanted = mp_get(item, "wanted"),
                               .reason = *reason ? reason : NULL,
                               .conflict = *conflict ? conflict : NULL,
                               .impossible = mp_bool(mp_get(item, "impossible"), false)};
}

/* ---- Deciding which steps to skip */

static bool protects_allocation(struct mp claim)
{
    return mp_list_has(mp_path(claim, "metadata.finalizers"), STR(RESOURCE_CLAIM_FINALIZER));
}

/* Returns whether the object may be deleted and created again. That is unsafe for objects that hold more than their
 * manifest, and for those that would repeat their work. */
static bool may_be_replaced(const struct undo_step *step)
{
    if (kind_key_has(step->type->key, KIND_DATA) || undo_step_is_of(step, kind_node->key) ||
        undo_step_is_of(step, kind_job->key))
        return false;
    /* An allocated ResourceClaim cannot be recreated, because its finalizer keeps it until its pods have ended. */
    if (protects_allocation(step->now)) return false;
    return !undo_step_is_of(step, kind_pod->key) ||
           mp_is(mp_path(step->wanted, "spec.restartPolicy"), "Always");
}

static void set_wanted(struct undo_steps *s, struct undo_step *step, const struct buf *body)
{
    step->wanted = mp_read(arena_text(s->memory, buf_str(body)), body->len);
}

/* Adapts the step to an object that was deleted and recreated. The new object keeps what the cluster assigned to it,
 * such as its address. */
static void fit_to_successor(struct undo_steps *s, struct undo_step *step)
{
    buf_auto struct buf body = BUF_INIT;
    if (!values_same(mp_path(step->wanted, "spec.volumeName"),
                     mp_path(step->now, "spec.volumeName")) &&
        undo_step_is_of(step, kind_pvc->key)) {
        undo_step_skip(step, "it was recreated with another volume: delete it and restore it",
                       true);
        return;
    }
    if (may_be_replaced(step)) step->replacement = step->wanted;
    recreate_changed_body(step->type, step->wanted, step->now, &body);
    set_wanted(s, step, &body);
    const struct restore_item item = {.type = step->type, .past = step->wanted, .live = step->now};
    if (!restore_differs(&item) &&
        values_same(mp_get(step->wanted, "spec"), mp_get(step->now, "spec")))
        undo_step_skip(step, NULL, false);
}

static void fit_change(struct undo_steps *s, struct undo_step *step)
{
    buf_auto struct buf body = BUF_INIT;
    struct mp wanted = step->wanted, metadata = mp_get(wanted, "metadata");
    if (!values_same(mp_get(metadata, "uid"), mp_get(step->planned, "uid"))) {
        fit_to_successor(s, step);
        return;
    }
    if (protects_allocation(step->now) && !protects_allocation(wanted)) {
        undo_step_skip(step, "its devices are allocated: delete its pods to free them", true);
        return;
    }
    record_write(&body,
                 FIELD_EDIT(NULL, wanted, FIELD_EDIT("metadata", metadata, FIELD_REMOVED("uid"))));
    set_wanted(s, step, &body);
}

static const struct undo_step *service_of(const struct undo_steps *s, const struct undo_step *of)
{
    for (const struct undo_step *i = s->items; i < s->items + s->count; i++)
        if (strcmp(i->name, of->name) == 0 && strcmp(i->ns, of->ns) == 0 &&
            undo_step_is_of(i, kind_service->key))
            return i;
    return NULL;
}

/* Applies the rules of `past restore`, which skip objects that are created automatically, must not run again, or hold
 * data that must not be lost. */
static void ask_restore(struct undo_steps *s, struct undo_step *step)
{
    struct restore_plan plan = {0};
    const struct undo_step *service =
        undo_step_is_of(step, kind_endpoints->key) ? service_of(s, step) : NULL;
    const char *reason = "the cluster or its owner manages it";
    if (service && service->wanted.type != MP_END)
        restore_plan_add(&plan, service->type, service->wanted, (struct mp){0});
    if (step->action == UNDO_CREATE)
        restore_plan_add(&plan, step->type, step->wanted, (struct mp){0});
    else
        restore_plan_add_new(&plan, step->type, step->now);
    restore_plan_make(&plan);
    for (size_t i = 0; i < plan.count; i++)
        if (plan.items[i].type == step->type) reason = plan.items[i].reason;
    if (reason) undo_step_skip(step, arena_text(s->memory, str_of(reason)), false);
    restore_plan_free(&plan);
}

static void decide(struct undo_steps *s, struct undo_step *step)
{
    if (step->action == UNDO_NONE) return;
    if (step->action == UNDO_CHANGE)
        fit_change(s, step);
    else if (undo_step_is_of(step, kind_node->key))
        undo_step_skip(step, "Nodes are registered by their own machines", false);
    else if (step->action == UNDO_DELETE && undo_step_is_of(step, kind_pv->key))
        undo_step_skip(step, "its data could be lost: delete it yourself", false);
    else
        ask_restore(s, step);
}

/* A step that is planned from a recording may keep a secret value or remove it, but cannot bring one back. */
static void decide_digests(struct undo_steps *s, struct undo_step *step)
{
    buf_auto struct buf wanted = BUF_INIT;
    if (step->action == UNDO_NONE || !undo_step_has_digests(step)) return;
    enum digests_loss loss = digests_replace(step->wanted, step->now, step->now, &wanted);
    bool is_helm = undo_step_helm_release(step).n;
    set_wanted(s, step, &wanted);
    step->replacement = (struct mp){0};
    if (digests_prevent_write(loss, step->now))
        undo_step_skip(step, is_helm ? digests_helm_reason(step->now) : DIGESTS_REASON, !is_helm);
    else if (loss)
        step->warning = DIGESTS_ANNOTATIONS_NOTE;
    else if (mp_get(step->wanted, "data").count < mp_get(step->now, "data").count)
        step->warning = "the recording cannot bring back the values of the keys that this removes";
}

bool undo_step_has_digests(const struct undo_step *step)
{
    return undo_step_is_recorded(step) && step->wanted.type != MP_END &&
           (secret_digest_is_in(step->wanted.raw) || secret_digest_is_in(step->now.raw));
}

bool undo_stay_is_conflict(struct mp stay)
{
    struct str path = mp_str(mp_get(stay, "path"));
    return !path.n || !field_is_noise(&(struct difference){.path = path});
}

size_t undo_step_conflicts(const struct undo_step *step, bool only_overlaps)
{
    size_t n = 0;
    mp_each(it, mp_get(step->planned, "stays"))
        n += undo_stay_is_conflict(it.value) &&
             (!only_overlaps || mp_get(it.value, "overlaps").type != MP_END ||
              mp_get(it.value, "tiedTo").type != MP_END);
    return n;
}

/* ---- Helm's release history */

struct str undo_step_helm_release(const struct undo_step *step)
{
    bool may_be_record = kind_key_has(step->type->key, KIND_CONFIG);
    return may_be_record ? release_of_helm_record(str_of(step->name)) : (struct str){0};
}

void undo_steps_keep_releases_whole(struct undo_steps *s)
{
    for (const struct undo_step *held = s->items; held < s->items + s->count; held++) {
        struct str release = undo_step_helm_release(held);
        struct release_owner owner = release_helm_owner(held->now.type ? held->now : held->wanted);
        for (struct undo_step *i = s->items;
             held->conflict && owner.name.n && i < s->items + s->count; i++)
            if (i->action != UNDO_NONE && str_eq(undo_step_helm_release(i), owner.name) &&
                str_is(owner.ns, i->ns))
                i->conflict = "an object of this Helm release has a conflict";
        if (!release.n || (!held->reason && !undo_step_conflicts(held, false))) continue;
        for (struct undo_step *i = s->items; i < s->items + s->count; i++)
            if (i->action != UNDO_NONE && str_eq(undo_step_helm_release(i), release) &&
                strcmp(i->ns, held->ns) == 0)
                undo_step_skip(i, "another record of this Helm release cannot be reverted", false);
    }
}

/* ---- The order of the steps */

/* Returns the step's sort key. Added objects are deleted last, when nothing refers to them anymore. Only Services are
 * deleted first, because one may hold the address or port of a Service that is restored. */
static long place_of(const struct undo_step *step)
{
    enum { FAR = 1000 };
    long rank = (long)restore_rank(step->type);
    if (step->action != UNDO_DELETE) return rank;
    return undo_step_is_of(step, kind_service->key) ? -1 : FAR - rank;
}

static int by_place(const void *a, const void *b)
{
    const struct undo_step *x = a, *y = b;
    if (place_of(x) != place_of(y)) return place_of(x) < place_of(y) ? -1 : 1;
    return x->planned.raw.p < y->planned.raw.p ? -1 : 1;
}

static char *step_key(struct str resource, struct str ns, struct str name)
{
    return mem_printf("%.*s/%.*s/%.*s", STR_ARGS(resource), STR_ARGS(ns), STR_ARGS(name));
}

struct undo_step *undo_steps_find(const struct undo_steps *s, struct str resource, struct str ns,
                                  struct str name)
{
    mem_auto char *key = step_key(resource, ns, name);
    return map_get(&s->by_name, key, strlen(key));
}

struct undo_step *undo_steps_named(const struct undo_steps *s, struct mp item)
{
    return undo_steps_find(s, mp_str(mp_get(item, "resource")), mp_str(mp_get(item, "namespace")),
                           mp_str(mp_get(item, "name")));
}

static void attach_deletions(struct undo_steps *s, const char *list)
{
    mp_each(it, mp_get(s->plan, list)) {
        struct undo_step *step = undo_steps_named(s, it.value);
        if (step) step->deletion = it.value;
    }
}

void undo_step_put_deletion(const struct undo_step *step, bool knows_dependents, struct buf *out)
{
    buf_printf(out, "%s %s%s%s%s", step->type->kind, step->name, *step->ns ? " in " : "", step->ns,
               knows_dependents ? "" : ", with anything that it owns or contains");
}

void undo_steps_make(struct undo_steps *s, struct mp plan)
{
    struct mp items = mp_get(plan, "items");
    *s = (struct undo_steps){
        .plan = plan, .warnings = mp_get(plan, "warnings"), .memory = arena_new()};
    s->items =
        arena_array(s->memory, struct undo_step, items.type == MP_ARRAY ? items.count + 1 : 1);
    for (struct mp_iter it = mp_items(items); !it.map && mp_iter_next(&it);)
        read_step(s, it.value, &s->items[s->count++]);
    for (size_t i = 0; i < s->count; i++) decide(s, &s->items[i]);
    for (size_t i = 0; i < s->count; i++) decide_digests(s, &s->items[i]);
    qsort(s->items, s->count, sizeof *s->items, by_place);
    for (struct undo_step *i = s->items; i < s->items + s->count; i++) {
        mem_auto char *key = step_key(str_of(i->type->key), str_of(i->ns), str_of(i->name));
        map_put(&s->by_name, arena_text(s->memory, str_of(key)), strlen(key), i);
    }
    attach_deletions(s, "deletes");
    attach_deletions(s, "deletesIfReplaced");
}

void undo_steps_free(struct undo_steps *s)
{
    map_free(&s->by_name);
    arena_free(s->memory);
    *s = (struct undo_steps){0};
}

size_t undo_steps_count(const struct undo_steps *s, enum undo_action action)
{
    size_t n = 0;
    for (size_t i = 0; i < s->count; i++) n += s->items[i].action == action;
    return n;
}

void undo_step_fields(const struct undo_step *step, void (*fn)(void *ctx, struct mp field),
                      void *ctx)
{
    const struct restore_item item = {.type = step->type, .live = step->now};
    if (step->action == UNDO_CHANGE || step->action == UNDO_REPLACE)
        restore_fields(&item, step->wanted, fn, ctx);
}

/* A map that is missing from `to` is emptied key by key, because the live object may have more keys than `from`. */
void undo_put_merge_patch(struct mp from, struct mp to, struct buf *out)
{
    record_list_auto struct record_list pairs = {0};
    if (from.type != MP_MAP || (to.type != MP_MAP && to.type != MP_END)) {
        record_write(out, FIELD_VALUE(NULL, to));
        return;
    }
    mp_each(it, from) {
        buf_auto struct buf patch = BUF_INIT;
        struct mp wanted = mp_get_str(to, it.key);
        if (values_same(it.value, wanted)) continue;
        undo_put_merge_patch(it.value, wanted, &patch);
        record_list_add_pair(&pairs, it.key, FIELD_VALUE(NULL, &patch));
    }
    mp_each(it, to)
        if (mp_get_str(from, it.key).type == MP_END)
            record_list_add_pair(&pairs, it.key, FIELD_VALUE(NULL, it.value));
    record_write(out, RECORD(FIELD_PAIRS(&pairs)));
}

/* The plan omits a pod's node, and a Secret's values unless they change. A PUT would remove them, or
 * overwrite them with the digests of a recording. */
bool undo_step_needs_patch(const struct undo_step *step)
{
    bool is_secret = secret_values_are_in_resource(str_of(step->type->key), str_of(step->name));
    return step->action == UNDO_CHANGE &&
           (undo_step_is_of(step, kind_pod->key) || undo_step_has_digests(step) ||
            (is_secret && mp_get(step->now, "data").type == MP_END));
}

uint64_t undo_steps_earlier_revision(const struct undo_steps *s)
{
    int64_t first = mp_i64(mp_get(s->plan, "until"), 1);
    for (size_t i = 0; i < s->count; i++) {
        int64_t own = mp_i64(mp_at(mp_get(s->items[i].planned, "revisions"), 0), first);
        if (own < first) first = own;
    }
    return (uint64_t)first - 1;
}

/* ---- Detecting changes made after the preview */

static void note_path(void *ctx, const struct revert_stay *stay)
{
    struct buf *paths = ctx;
    struct str path = stay->path;
    if (!field_is_noise(&(struct difference){.path = path}))
        buf_printf(paths, "%s%.*s", paths->len ? ", " : "", STR_ARGS(path));
}

/* Finalizers and spec.nodeName are not conflicts, because controllers and the scheduler set them on their own. */
static void note_field(void *ctx, struct mp field)
{
    struct str path = mp_str(mp_get(field, "path"));
    if (!str_is(path, "metadata.finalizers") && !str_is(path, "spec.nodeName"))
        note_path(ctx, &(struct revert_stay){.path = path});
}

static void put_changed(const struct undo_step *step, struct mp live, struct buf *body,
                        struct buf *paths)
{
    const struct kind_version *version = NULL;
    kind_by_gvk(str_of(step->type->api_version), str_of(step->type->kind), &version);
    struct revert r = {.type = version ? version->type : NULL};
    buf_auto struct buf wanted = BUF_INIT, now = BUF_INIT;
    if (undo_step_has_digests(step)) {
        digests_replace(step->wanted, step->now, live, &wanted);
        digests_replace(step->now, step->now, live, &now);
    }
    revert_add(&r, wanted.len ? mp_read_buf(&wanted) : step->wanted,
               now.len ? mp_read_buf(&now) : step->now, 1, REVERT_TAKEN_BACK);
    revert_finish(&r, live, body, note_path, paths);
    revert_free(&r);
}

int undo_step_check_recorded(const struct undo_step *step, struct mp live, struct error *err)
{
    buf_auto struct buf recorded = BUF_INIT;
    if (step->now.type != MP_END) {
        mp_put(&recorded, step->now);
        manifest_set(&recorded, "metadata.uid", mp_get(step->planned, "uid"));
        manifest_set(&recorded, "metadata.resourceVersion",
                     mp_get(step->planned, "resourceVersion"));
    }
    return restore_check_recorded(step->type, mp_read_buf(&recorded), live, err);
}

int undo_step_check(const struct undo_step *step, struct mp live, struct buf *body,
                    struct error *err)
{
    buf_auto struct buf paths = BUF_INIT;
    struct mp metadata = mp_get(live, "metadata");
    const struct restore_item item = {.type = step->type, .live = step->now};
    if (!values_same(mp_get(metadata, "uid"), mp_get(step->planned, "uid")))
        return error_set(err, E_CONFLICT, "it was deleted and recreated after the preview");
    if (step->action == UNDO_CHANGE)
        put_changed(step, live, body, &paths);
    else if (!values_same(mp_get(metadata, "resourceVersion"),
                          mp_get(step->planned, "resourceVersion")))
        restore_fields(&item, live, note_field, &paths);
    return paths.len
               ? error_set(err, E_CONFLICT, "it was changed after the preview: %s", paths.data)
               : 0;
}
