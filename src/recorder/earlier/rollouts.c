/* Reads the history of pod templates from ReplicaSets and ControllerRevisions.
 *
 * A rollback creates neither. It gives the old one a new revision number, so the creation time belongs to an earlier
 * revision. A ReplicaSet lists its earlier numbers in an annotation, while a ControllerRevision forgets them. */
#include "kube/manifest/manifest.h"
#include "kube/manifest/release_marks.h"
#include "proto/object/edit.h"
#include "proto/object/owners.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"
#include "recorder/earlier/evidence.h"

enum {
    REVISIONS_MAX = 256
}; /* The number of a workload's newest revisions that are sure to be kept. */

static int64_t time_in(struct mp map, const char *path)
{
    return time_parse_s(mp_str(mp_path(map, path))) * 1000;
}

/* Removes what the controllers add to their copies. Servers before Kubernetes 1.34 write a null creationTimestamp. */
static void put_plain_template(struct mp template, struct buf *out)
{
    struct mp metadata = mp_get(template, "metadata");
    record_write(out,
                 FIELD_EDIT(NULL, template, FIELD_REMOVED("$patch"),
                            FIELD_EDIT("metadata", metadata, FIELD_REMOVED("creationTimestamp"),
                                       FIELD_EDIT("labels", mp_get(metadata, "labels"),
                                                  FIELD_REMOVED("pod-template-hash")))));
}

static int64_t last_write_ms(struct mp object)
{
    int64_t last = 0;
    mp_each(it, mp_path(object, "metadata.managedFields"))
        if (!mp_is(mp_get(it.value, "subresource"), "status") && time_in(it.value, "time") > last)
            last = time_in(it.value, "time");
    return last;
}

static void insert_rollout(struct evidence *e, struct str owner, const struct rollout *r)
{
    struct rollout *newest = map_get(&e->rollouts, owner.p, owner.n), **at = &newest;
    for (unsigned n = 0; *at && (*at)->number > r->number; at = &(*at)->next)
        if (++n == REVISIONS_MAX) return;
    if (r->number < 1 || !evidence_reserve(e, sizeof *r + owner.n)) return;
    struct rollout *added = arena_new_of(e->memory, struct rollout);
    *added = *r;
    added->next = *at;
    *at = added;
    added->is_newest = added == newest;
    if (added->next) added->next->is_newest = false;
    map_put(&e->rollouts, arena_text(e->memory, owner), owner.n, newest);
}

/* The namespace is part of the key, so that nobody can supply the history of a workload in another one. */
static struct str owner_key(struct mp object, struct mp uid, struct buf *out)
{
    if (mp_str(uid).n)
        buf_printf(out, "%.*s/%.*s", STR_ARGS(mp_str(mp_path(object, "metadata.namespace"))),
                   STR_ARGS(uid.s));
    return buf_str(out);
}

static void take_rollout(void *ctx, struct mp object)
{
    struct evidence *e = ctx;
    buf_auto struct buf plain = BUF_INIT;
    struct mp owner = object_controller(object);
    buf_auto struct buf key = BUF_INIT;
    struct str uid = owner_key(object, mp_get(owner, "uid"), &key);
    const struct kind_version *version;
    const struct kind *kind =
        kind_by_gvk(mp_str(mp_get(owner, "apiVersion")), mp_str(mp_get(owner, "kind")), &version);
    bool is_replica_set = kind == kind_deployment;
    struct mp template = mp_path(object, is_replica_set ? "spec.template" : "data.spec.template");
    struct rollout r = {.created_ms = time_in(object, "metadata.creationTimestamp"),
                        .written_ms = last_write_ms(object),
                        .is_reused = true};
    int64_t number = mp_i64(mp_get(object, "revision"), 0);
    if (!uid.n || template.type != MP_MAP ||
        (is_replica_set
             ? !str_to_i64(release_annotation(object, "deployment.kubernetes.io/revision"), &number)
             : kind != kind_statefulset && kind != kind_daemonset))
        return;
    /* Most ReplicaSets of an old cluster were retired long ago. */
    if (r.written_ms && r.written_ms < e->options->since_ms &&
        mp_i64(mp_path(object, "spec.replicas"), 1) == 0)
        return;
    put_plain_template(template, &plain);
    if (!evidence_reserve(e, plain.len)) return;
    r.template = evidence_copy(e, buf_str(&plain));
    struct str history = release_annotation(object, "deployment.kubernetes.io/revision-history");
    for (struct str item; history.n && str_split(&history, ',', &item); r.is_rollback = true)
        if (str_to_i64(item, &r.number)) insert_rollout(e, uid, &r);
    r.number = number;
    r.is_reused = false;
    insert_rollout(e, uid, &r);
    e->wanted_kinds[kind->index] |= number > 1;
}

int rollouts_collect(struct evidence *e, const struct kind *kind, struct error *err)
{
    return e->options->list(e->options->ctx, kind, NULL, take_rollout, e, err);
}

bool rollout_matches(const struct rollout *r, struct mp workload)
{
    buf_auto struct buf plain = BUF_INIT;
    put_plain_template(mp_path(workload, "spec.template"), &plain);
    return mp_same(mp_read_buf(&plain), r->template);
}

const struct rollout *rollouts_of(const struct evidence *e, struct mp workload)
{
    buf_auto struct buf key = BUF_INIT;
    struct str uid = owner_key(workload, mp_path(workload, "metadata.uid"), &key);
    const struct rollout *r = uid.n ? map_get(&e->rollouts, uid.p, uid.n) : NULL;
    return r && rollout_matches(r, workload) ? r : NULL;
}

void rollout_apply(const struct rollout *r, struct mp workload, struct buf *out)
{
    buf_auto struct buf template = BUF_INIT;
    struct mp metadata = mp_get(r->template, "metadata"),
              current = mp_path(workload, "spec.template.metadata");
    record_write(&template,
                 FIELD_EDIT(NULL, r->template,
                            FIELD_EDIT("metadata", metadata,
                                       FIELD_IF(mp_get(current, "creationTimestamp").type,
                                                FIELD_VALUE("creationTimestamp",
                                                            mp_get(current, "creationTimestamp"))),
                                       FIELD_EDIT("labels", mp_get(metadata, "labels"),
                                                  FIELD_COPY("pod-template-hash",
                                                             mp_get(current, "labels"))))));
    edit_put(out, workload, "spec.template", buf_str(&template));
}

static bool owns_template(struct mp entry)
{
    return mp_path(entry, "fieldsV1.f:spec.f:template").type == MP_MAP;
}

int64_t rollout_time_ms(const struct rollout *r, struct mp workload)
{
    const struct rollout *previous = r->next;
    if (!mp_is(mp_get(workload, "kind"), "Deployment")) {
        if (r->written_ms) return r->written_ms;
        return r->created_ms >= previous->created_ms ? r->created_ms : 0;
    }
    if (!r->is_rollback) return r->created_ms;
    /* A rollback renumbers its own ReplicaSet and scales the previous one down. An autoscaler keeps writing the first,
     * and a later rollout may write either, so the earlier of the usable times is the closest. */
    int64_t own = r->is_newest ? r->written_ms : 0, other = previous->written_ms;
    if (previous->is_reused || other <= previous->created_ms) return own;
    return own && own < other ? own : other;
}

const char *rollout_program(struct mp workload, int64_t time_ms)
{
    struct str found = STR("");
    mp_each(it, mp_path(workload, "metadata.managedFields")) {
        if (!owns_template(it.value) || time_in(it.value, "time") != time_ms) continue;
        if (found.n) return "";
        found = mp_str(mp_get(it.value, "manager"));
    }
    return found.n ? istr_get(found) : "";
}
