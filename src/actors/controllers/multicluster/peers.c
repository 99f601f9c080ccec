/* Polls the exports of the other clusters, expires those that stay silent, and writes the status of their
 * ClusterSetMembers. The review thread makes the requests and checks the responses, so a peer that is slow or sends
 * nonsense costs the core thread nothing. */
#include "actors/controllers/multicluster/multicluster_internal.h"
#include "actors/system/api_call.h"
#include "base/hash.h"
#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/names.h"
#include "proto/scalar/timefmt.h"

#include <stdio.h>

enum {
    POLL_EVERY_MS = 1000,
    /* A large response delays the next request, which limits how fast a peer can make this cluster's log grow. */
    POLL_BYTES_PER_MS = 512,
    EXPIRE_DEFAULT_S = 60,
    /* A shorter silence is not reported, because an election at the peer causes one. */
    REPORT_AFTER_MS = 3000,
    /* The message of a lasting failure changes with every address that is tried, so it is rewritten only this often. */
    REPORT_EVERY_MS = 60 * 1000,
};

static struct mp peer_spec(const struct peer_cluster *p, const char *field)
{
    return mp_get(doc_path(p->member->body, "spec"), field);
}

/* --- the list of peers --- */

static void peer_free_table(struct peer_cluster *p)
{
    for (size_t i = 0; i < p->export_count; i++) mem_free(p->slices[i]);
    mem_free(p->slices);
    mem_free(p->exports);
    doc_unref(p->table);
}

static void peer_free(struct peer_cluster *p)
{
    if (!p) return;
    if (p->call) p->call->done = NULL;
    object_unref(p->member);
    peer_free_table(p);
    mem_free(p);
}

void peers_free(struct multicluster *c)
{
    while (c->peer_count) peer_free(c->peers[--c->peer_count]);
}

/* A silence that an earlier leader has reported continues, so that elections do not postpone the expiry. */
static struct peer_cluster *peer_new(struct multicluster *c, struct object *member)
{
    struct system *s = c->reconciler.system;
    struct peer_cluster *p = mem_new(struct peer_cluster);
    struct mp ready = status_condition(member->status, "Ready");
    int64_t since_s = time_parse_s(mp_str(mp_get(ready, "lastTransitionTime")));
    int64_t now_s = controller_wall_s(s);
    *p = (struct peer_cluster){.controller = c,
                               .member = object_ref(member),
                               .silent_since_ms = (int64_t)controller_now_ms(s),
                               .is_expired = mp_is(mp_get(ready, "reason"), "Expired")};
    if (mp_is(mp_get(ready, "reason"), "Unreachable") && since_s > 0 && since_s < now_s)
        p->silent_since_ms -= (now_s - since_s) * 1000;
    return p;
}

/* The answer to a request in flight would say nothing about the new spec, so it is abandoned. */
static void peer_update(struct peer_cluster *p, struct object *member)
{
    if (!doc_same_at(p->member->body, member->body, "spec")) {
        if (p->call) p->call->done = NULL;
        p->call = NULL;
        p->next_poll_ms = p->next_report_ms = 0;
        p->failures = 0;
        p->has_answered = false;
    }
    object_ref(member);
    object_unref(p->member);
    p->member = member;
    p->ranges.count = 0;
    import_ranges_add(&p->ranges, peer_spec(p, "podRanges"));
    import_ranges_add(&p->ranges, peer_spec(p, "additionalRanges"));
}

static void note_overlap(struct peer_cluster *p, const struct import_ranges *other,
                         const char *what, const char *whose)
{
    struct ip_range pair[2];
    char first[IP_RANGE_TEXT], second[IP_RANGE_TEXT];
    if (p->overlap.code || !import_ranges_overlap(&p->ranges, other, pair)) return;
    error_set(&p->overlap, E_CONFLICT,
              "its endpoints are not used, because its range %s overlaps with the %s %s of %s; "
              "correct the ranges in this object, or create one of the clusters with other ranges",
              ip_range_text(pair[0], first), what, ip_range_text(pair[1], second), whose);
}

static void find_overlaps(struct multicluster *c, const struct import_ranges *pods)
{
    const struct import_ranges services = own_cluster_service_ranges(c->reconciler.system);
    for (unsigned i = 0; i < c->peer_count; i++) {
        struct peer_cluster *p = c->peers[i];
        struct import_ranges theirs = {0};
        p->overlap.code = 0;
        note_overlap(p, pods, "pod range", c->id);
        note_overlap(p, &services, "Service range", c->id);
        /* Two peers may share additional ranges, because their machines may be in one network. */
        for (unsigned k = 0; k < c->peer_count; k++, theirs.count = 0) {
            import_ranges_add(&theirs, peer_spec(c->peers[k], "podRanges"));
            if (k != i) note_overlap(p, &theirs, "pod range", c->peers[k]->member->id->name);
        }
    }
}

static void read_members(struct multicluster *c)
{
    struct world *w = c->reconciler.world;
    struct peer_cluster *old[COUNT_OF(c->peers)];
    unsigned old_count = c->peer_count;
    struct str id = own_cluster_id(w);
    memcpy(old, c->peers, sizeof old);
    snprintf(c->id, sizeof c->id, "%.*s", STR_ARGS(id));
    c->peer_count = 0;
    c->knows_members = true;
    for (struct actor *a = world_first(w, clusterset_kind(CLUSTERSET_MEMBER), NULL);
         id.n && a && c->peer_count < COUNT_OF(old); a = world_next(a, NULL)) {
        struct peer_cluster *p = NULL;
        if (str_eq(actor_name(a), id) || name_check_dns_label(actor_name(a))) continue;
        for (unsigned i = 0; !p && i < old_count; i++)
            if (old[i] && uid_equal(&old[i]->member->id->uid, &a->object->id->uid))
                p = old[i], old[i] = NULL;
        if (!p) p = peer_new(c, a->object);
        peer_update(p, a->object);
        c->peers[c->peer_count++] = p;
    }
    for (unsigned i = 0; i < old_count; i++) peer_free(old[i]);
    c->knows_overlaps = !c->peer_count;
    c->walk = (struct pod_range_walk){0};
}

bool peers_load(struct multicluster *c, struct work_item *item)
{
    struct import_ranges pods;
    if (!c->knows_members) read_members(c);
    if (c->knows_overlaps) return true;
    while (!own_cluster_walk_pod_ranges(c->reconciler.system, &c->walk, &pods))
        if (work_item_yields(item)) return false;
    find_overlaps(c, &pods);
    c->knows_overlaps = true;
    return true;
}

/* --- exports --- */

const struct peer_slices *peer_slices_of(struct peer_cluster *p, const struct export_entry *e)
{
    struct peer_slices *s = p->slices[e - p->exports];
    if (s) return s;
    struct mp list = mp_get(e->whole, "slices");
    s = p->slices[e - p->exports] = mem_zalloc(sizeof *s + list.count * sizeof *s->at);
    mp_each(it, list) {
        struct mp body = mp_get(it.value, "body");
        s->at[s->count++] = (struct peer_slice){.name = mp_str(mp_get(it.value, "name")),
                                                .body = body,
                                                .hash = hash_bytes(body.raw.p, body.raw.n)};
    }
    return s;
}

/* Only namespaces that exist are interned, so a peer cannot fill the memory with names. */
static void queue_entry(struct multicluster *c, const struct export_entry *e, uint64_t cause)
{
    if (world_get(c->reconciler.world, kind_namespace, NULL, e->ns))
        work_queue_add(&c->reconciler.queue, clusterset_kind(CLUSTERSET_IMPORT), istr_get(e->ns),
                       e->name, cause);
}

void peers_queue_namespace(struct multicluster *c, struct str ns, uint64_t cause)
{
    for (unsigned i = 0; i < c->peer_count; i++)
        for (size_t k = 0; k < c->peers[i]->export_count; k++)
            if (str_eq(c->peers[i]->exports[k].ns, ns))
                queue_entry(c, &c->peers[i]->exports[k], cause);
}

/* Returns the size of the slices that the import has now, from all clusters. */
static size_t imported_bytes(struct multicluster *c, const struct export_entry *e)
{
    actor_list_auto struct actor_list slices = {0};
    char derived_name[CLUSTERSET_NAME];
    size_t bytes = 0;
    if (world_get(c->reconciler.world, kind_namespace, NULL, e->ns))
        slice_index_find(c, istr_get(e->ns), clusterset_derived_name(e->name, derived_name),
                         &slices);
    for (size_t i = 0; i < slices.count; i++) bytes += slices.items[i]->object->body->len;
    return bytes;
}

/* Queues each of the entries that the other list lacks or has with other content. Returns the size of the imports whose
 * export is missing there or has another spec, because such a change takes few bytes to send but may rewrite all slices
 * of the import. */
static size_t queue_differences(struct multicluster *c, const struct export_entry *entries,
                                size_t count, const struct export_entry *others, size_t other_count)
{
    size_t rewritten = 0;
    for (const struct export_entry *e = entries; e < entries + count; e++) {
        const struct export_entry *other = export_entries_find(others, other_count, e->ns, e->name);
        if (other && str_eq(other->whole.raw, e->whole.raw)) continue;
        queue_entry(c, e, 0);
        if (!other || !mp_same(mp_path(other->whole, "spec.body"), mp_path(e->whole, "spec.body")))
            rewritten += imported_bytes(c, e);
    }
    return rewritten;
}

static void queue_all_imports(struct multicluster *c)
{
    work_queue_add_all(&c->reconciler.queue, clusterset_kind(CLUSTERSET_IMPORT));
}

static void peer_take_table(struct peer_cluster *p, struct doc *table)
{
    size_t count = 0;
    struct export_entry *exports = export_entries_of(table, &count);
    size_t rewritten =
        queue_differences(p->controller, exports, count, p->exports, p->export_count);
    if (p->table) {
        rewritten += queue_differences(p->controller, p->exports, p->export_count, exports, count);
        p->next_poll_ms += rewritten / POLL_BYTES_PER_MS;
    } else {
        queue_all_imports(p->controller);
    }
    peer_free_table(p);
    p->slices = mem_zalloc((count + 1) * sizeof(struct peer_slices *));
    p->table = doc_ref(table);
    p->exports = exports;
    p->export_count = count;
}

/* --- polling --- */

static void peer_fail(struct peer_cluster *p, const struct error *err)
{
    p->last_failure = *err;
    p->failures++;
    p->address++;
    p->needs_everything |= err->code == E_GONE;
}

static void peer_answered(struct api_call *call)
{
    struct peer_cluster *p = call->data;
    struct reconciler *r = &p->controller->reconciler;
    p->call = NULL;
    p->next_poll_ms =
        controller_now_ms(r->system) + POLL_EVERY_MS + call->peer.received / POLL_BYTES_PER_MS;
    work_queue_add(&r->queue, p->member->id->kind, NULL, object_name(p->member), 0);
    if (call->err.code) {
        peer_fail(p, &call->err);
        return;
    }
    if (call->answer != p->table) peer_take_table(p, call->answer);
    if (p->is_expired) queue_all_imports(p->controller);
    p->silent_since_ms = (int64_t)p->next_poll_ms;
    p->failures = 0;
    p->has_answered = true;
    p->is_expired = p->needs_everything = false;
}

static void peer_poll(struct peer_cluster *p)
{
    struct reconciler *r = &p->controller->reconciler;
    struct mp addresses = peer_spec(p, "addresses");
    struct error err = {0};
    mem_auto char *name = mem_printf(CLUSTERSET_SECRET_PREFIX "%s", p->member->id->name);
    struct object *secret =
        world_get(r->world, kind_secret, istr_of(CLUSTERSET_NAMESPACE), str_of(name));
    int rc = 0;
    if (addresses.type != MP_ARRAY || !addresses.count || !secret)
        rc = error_set(&err, E_NOTFOUND,
                       "spec.addresses or the Secret " CLUSTERSET_NAMESPACE
                       "/%s is missing; run 'logship clusterset join' again",
                       name);
    else if (!system_get_options(r->system)->api_caller)
        rc = error_set(&err, E_UNSUPPORTED, "this server cannot call other clusters");
    else
        rc = system_require_feature(r->system, FEATURE_EXTENSIONS, "calling other clusters", &err);
    if (rc) {
        peer_fail(p, &err);
        p->next_poll_ms = r->queue.now_ms + POLL_EVERY_MS;
        return;
    }
    p->call = mem_new(struct api_call);
    p->call->path = mem_printf(EXPORT_FEED_PATH "?cluster=%s", p->controller->id);
    p->call->peer = (struct peer_request){.member = object_ref(p->member),
                                          .secret = object_ref(secret),
                                          .address = p->address % addresses.count,
                                          .known = p->needs_everything ? NULL : doc_ref(p->table)};
    api_call_start(r->system, p->call, peer_answered, p);
}

/* --- the ClusterSetMember --- */

static void write_member_status(struct work_item *item, const struct object *member, bool is_ready,
                                const char *reason, const char *message)
{
    struct doc *status = status_update_condition(
        multicluster_status_of(member), "Ready", is_ready ? STR("True") : STR("False"),
        str_of(reason), str_of(message), controller_wall_s(item->queue->system));
    multicluster_write_status(
        item, member,
        replace_field(status, FIELD_INT("observedGeneration", object_generation(member))));
}

static void report_failure(struct peer_cluster *p, struct work_item *item,
                           const struct object *member)
{
    const char *reason = p->is_expired ? "Expired" : "Unreachable";
    if (mp_is(mp_get(status_condition(member->status, "Ready"), "reason"), reason) &&
        item->queue->now_ms < p->next_report_ms)
        return;
    mem_auto char *message =
        mem_printf("%s%s", p->is_expired ? "its endpoints are not used until it answers: " : "",
                   p->failures ? p->last_failure.text : "no response yet");
    write_member_status(item, member, false, reason, message);
    p->next_report_ms = item->queue->now_ms + REPORT_EVERY_MS;
}

static void report_success(struct peer_cluster *p, struct work_item *item,
                           const struct object *member)
{
    char message[200] = "its exports are up to date";
    long long omitted = mp_i64(doc_path(p->table, "omitted"), 0);
    if (omitted > 0)
        snprintf(message, sizeof message,
                 "%lld of its exports are left out, because a cluster may export at most %d "
                 "Services with %d endpoints",
                 omitted, CLUSTERSET_EXPORTS_MAX, CLUSTERSET_ENDPOINTS_MAX);
    write_member_status(item, member, true, omitted > 0 ? "TooManyExports" : "Connected", message);
}

/* The peer has sent its CA certificates over a connection that the stored ones have verified. Storing the new ones lets
 * this cluster follow a CA rotation. */
static void follow_ca_bundle(struct peer_cluster *p, struct work_item *item,
                             const struct object *member)
{
    struct str bundle = mp_str(doc_path(p->table, "caBundle"));
    if (!p->has_answered || !bundle.n || str_eq(bundle, mp_str(peer_spec(p, "caBundle")))) return;
    multicluster_write(item, member->id->kind, object_name(member), member,
                       edit_field(member->body, FIELD_TEXT("spec.caBundle", bundle)));
}

static void peer_step(struct peer_cluster *p, struct work_item *item, const struct object *member)
{
    uint64_t now_ms = item->queue->now_ms;
    int64_t silent_ms = (int64_t)now_ms - p->silent_since_ms;
    if (!p->call && now_ms >= p->next_poll_ms) {
        /* A new spec causes a request at once, so the CA is not stored any sooner than the next request is due. */
        follow_ca_bundle(p, item, member);
        peer_poll(p);
    }
    if (!p->is_expired &&
        silent_ms / 1000 >= mp_i64(peer_spec(p, "expireSeconds"), EXPIRE_DEFAULT_S)) {
        p->is_expired = true;
        queue_all_imports(p->controller);
    }
    bool has_failed = p->failures && p->failures >= peer_spec(p, "addresses").count;
    if (p->overlap.code)
        write_member_status(item, member, false, "RangesOverlap", p->overlap.text);
    else if (p->is_expired || (has_failed && silent_ms >= REPORT_AFTER_MS))
        report_failure(p, item, member);
    else if (p->has_answered && !p->failures)
        report_success(p, item, member);
    work_item_requeue_at(item, p->call || p->next_poll_ms <= now_ms ? now_ms + POLL_EVERY_MS
                                                                    : p->next_poll_ms);
}

void peer_reconcile(struct multicluster *c, struct work_item *item)
{
    struct str name = work_item_name(item);
    const struct object *member = world_get(c->reconciler.world, item->kind, NULL, name);
    if (!member) return;
    for (unsigned i = 0; i < c->peer_count; i++) {
        if (!str_eq(object_name(c->peers[i]->member), name)) continue;
        peer_step(c->peers[i], item, member);
        return;
    }
    if (str_is(name, c->id))
        write_member_status(item, member, true, "Local", "this is the cluster itself");
    else if (c->id[0])
        write_member_status(item, member, false, "Ignored",
                            "a cluster set has at most 16 members, whose IDs are DNS labels");
    else
        write_member_status(item, member, false, "Ignored",
                            "this cluster is not a member itself; run 'logship clusterset join'");
}
