#include "actors/controllers/common/revisions.h"

#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/common/pod_template.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"

#include <stdio.h>
#include <stdlib.h>

void revisions_free(struct revisions *r)
{
    object_list_free(&r->all);
    buf_free(&r->template);
    mem_free(r->same);
}

static int64_t revision_number(const struct object *revision)
{
    return mp_i64(doc_path(revision->body, "revision"), 0);
}

struct mp revision_template(const struct object *revision)
{
    return doc_path(revision->body, "data.spec.template");
}

/* The pods of a StatefulSet are labeled with the revision's full name, and those of a DaemonSet only with its hash
 * suffix. */
struct str revision_label(const struct object *revision)
{
    bool of_daemons = mp_is(mp_get(body_controller(revision->body), "kind"), "DaemonSet");
    struct str hash = mp_str(mp_get(object_labels(revision), REVISION_LABEL));
    return of_daemons && hash.n ? hash : object_name(revision);
}

/* Returns the index in r->all of the revision with this label value, or -1 if there is none. */
static int64_t place_of(const struct revisions *r, struct str label)
{
    int64_t i = (int64_t)r->all.count;
    while (i-- > 0 && !str_eq(revision_label(r->all.at[i]), label)) continue;
    return i;
}

const struct object *revisions_find(const struct revisions *r, struct str label)
{
    int64_t i = place_of(r, label);
    return i < 0 ? NULL : r->all.at[i];
}

static bool has_template(const struct revisions *r, size_t i)
{
    struct mp template = mp_whole(r->template.data, r->template.len);
    if (!r->same[i])
        r->same[i] = pod_template_same(template, revision_template(r->all.at[i])) ? 1 : -1;
    return r->same[i] > 0;
}

bool revisions_is_latest(const struct revisions *r, struct str label)
{
    /* place_of searches from the highest revision number down. */
    int64_t i = place_of(r, label);
    return i >= 0 && has_template(r, (size_t)i);
}

static int by_number(const void *left, const void *right)
{
    const struct object *a = *(struct object *const *)left, *b = *(struct object *const *)right;
    int64_t x = revision_number(a), y = revision_number(b);
    if (x != y) return x < y ? -1 : 1;
    return a->id->created_revision < b->id->created_revision ? -1 : a != b;
}

/* --- new revisions --- */

/* Builds a revision whose `data` is a strategic merge patch for the owner. The Kubernetes DaemonSet controller compares
 * that patch as text, so the format must match exactly. The owner's annotations are copied because they hold
 * kubernetes.io/change-cause. */
static struct doc *revision_body(const struct object *owner, const char *hash, int64_t number)
{
    bool of_daemons = owner->id->kind == kind_daemonset;
    const char *label = of_daemons ? REVISION_LABEL : "controller.kubernetes.io/hash";
    struct mp template = doc_path(owner->body, "spec.template");
    buf_auto struct buf plain = BUF_INIT;
    pod_template_plain(template, &plain);
    return RECORD_DOC(
        FIELD_MAP(
            "metadata",
            FIELD_EDIT("labels", mp_path(template, "metadata.labels"), FIELD_TEXT(label, hash)),
            FIELD_EDIT("annotations", doc_path(owner->body, "metadata.annotations"),
                       FIELD_REMOVED("kubectl.kubernetes.io/last-applied-configuration")),
            FIELD_OWNERS(owner)),
        FIELD_MAP("data", FIELD_MAP("spec", FIELD_MAP("template", FIELD_TEXT("$patch", "replace"),
                                                      FIELD_ITEMS_OF(&plain)))),
        FIELD_INT("revision", number));
}

/* The revision's name is derived from the template. If the name is already taken, this function increments
 * status.collisionCount instead, so that the next attempt uses a different name. */
static void revision_create(struct work_item *item, const struct object *owner, int64_t number)
{
    enum { NAME_MAX_LEN = 223 };
    char hash[POD_TEMPLATE_HASH], name[NAME_MAX_LEN + 1 + POD_TEMPLATE_HASH];
    struct world *w = system_world(item->queue->system);
    pod_template_hash(owner, hash);
    snprintf(name, sizeof name, "%.*s-%s", NAME_MAX_LEN, owner->id->name, hash);
    if (!world_get(w, kind_controllerrevision, item->ns, str_of(name))) {
        work_item_send(item, work_item_create(item, kind_controllerrevision, item->ns, str_of(name),
                                              revision_body(owner, hash, number)));
        return;
    }
    int64_t collisions = mp_i64(status_path(owner->status, "collisionCount"), 0);
    struct command *c = command_on_version(COMMAND_STATUS, owner, item->queue->user, item->cause);
    c->status = edit_field(status_doc(owner->status), FIELD_INT("collisionCount", collisions + 1));
    work_item_send(item, c);
}

static void revision_renumber(struct work_item *item, const struct object *revision, int64_t number)
{
    struct command *c =
        command_on_version(COMMAND_UPDATE, revision, item->queue->user, item->cause);
    c->body = edit_field(revision->body, FIELD_INT("revision", number));
    work_item_send(item, c);
}

bool revisions_read(struct revisions *r, const struct dependents *d, struct work_item *item,
                    const struct object *owner)
{
    *r = (struct revisions){.all = dependents_list(d, owner)};
    size_t count = r->all.count;
    pod_template_plain(doc_path(owner->body, "spec.template"), &r->template);
    r->same = mem_zalloc(count + 1);
    if (count) qsort(r->all.at, count, sizeof(struct object *), by_number);
    for (size_t i = count; i-- > 0 && !r->latest;)
        if (has_template(r, i)) r->latest = r->all.at[i];
    if (r->latest && r->latest == r->all.at[count - 1]) return true;
    int64_t next = count ? revision_number(r->all.at[count - 1]) + 1 : 1;
    if (r->latest)
        revision_renumber(item, r->latest, next);
    else
        revision_create(item, owner, next);
    return false;
}

void revisions_trim(const struct revisions *r, struct work_item *item, const struct object *owner,
                    revision_used_fn *is_used, void *ctx)
{
    int64_t limit = mp_i64(doc_path(owner->body, "spec.revisionHistoryLimit"), 10);
    int64_t extra = (int64_t)r->all.count - 1 - limit;
    if (limit < 0 || extra <= 0) return;
    for (size_t i = 0; i < r->all.count; i++)
        extra -= r->all.at[i] != r->latest && is_used(ctx, revision_label(r->all.at[i]));
    for (size_t i = 0; extra > 0 && i < r->all.count; i++) {
        const struct object *o = r->all.at[i];
        if (o == r->latest || is_used(ctx, revision_label(o))) continue;
        extra--;
        if (!o->deleted_s)
            work_item_send(item, command_on(COMMAND_DELETE, o, item->queue->user, item->cause));
    }
}
