#include "change/stale/search.h"

#include "kube/manifest/noise.h"
#include "proto/object/condition.h"
#include "proto/object/owners.h"
#include "proto/scalar/timefmt.h"

bool listed_pod_is_ready(struct mp pod)
{
    return object_condition_is_true(pod, "Ready");
}

bool listed_pod_is_active(struct mp pod)
{
    struct mp phase = mp_path(pod, "status.phase");
    return !mp_is(phase, "Succeeded") && !mp_is(phase, "Failed") &&
           mp_path(pod, "metadata.deletionTimestamp").type == MP_END;
}

int listed_pod_progress(struct mp pod)
{
    return (stale_text(pod, "spec.nodeName").n > 0) +
           mp_is(mp_path(pod, "status.phase"), "Running");
}

bool listed_claim_is_empty(struct mp claim)
{
    return mp_is(mp_path(claim, "status.phase"), "Pending") &&
           !stale_text(claim, "spec.volumeName").n;
}

/* ---- Objects and their owners */

struct mp stale_keep(struct stale_search *s, struct str encoded)
{
    return encoded.n ? mp_read(arena_text(s->memory, encoded), encoded.n) : (struct mp){0};
}

static void add_listed(void *list, struct mp object)
{
    record_list_add(list, FIELD_VALUE(NULL, object));
}

/* Reads one object, or with an empty name all of them, at most once. */
static struct mp stale_fetch(struct stale_search *s, const struct kind *kind, struct str ns,
                             struct str name)
{
    if (!kind->namespaced || !ns.n) ns = STR("");
    mem_auto char *key = mem_printf("%s/%.*s/%.*s", kind->key, STR_ARGS(ns), STR_ARGS(name));
    struct mp *known = map_get(&s->fetched, key, strlen(key));
    if (known) return *known;
    buf_auto struct buf value = BUF_INIT;
    record_list_auto struct record_list all = {0};
    const char *where = arena_text(s->memory, ns);
    if (name.n)
        s->source->get(s->source, kind, where, arena_text(s->memory, name), &value);
    else if (s->source->each(s->source, kind, where, 0, add_listed, &all))
        record_write(&value, FIELD_LIST(NULL, &all));
    known = arena_new_of(s->memory, struct mp);
    *known = stale_keep(s, buf_str(&value));
    map_put(&s->fetched, arena_text(s->memory, str_of(key)), strlen(key), known);
    return *known;
}

struct mp stale_get(struct stale_search *s, const struct kind *kind, struct str ns, struct str name)
{
    return kind && name.n ? stale_fetch(s, kind, ns, name) : (struct mp){0};
}

struct mp stale_get_all(struct stale_search *s, const struct kind *kind, struct str ns)
{
    return stale_fetch(s, kind, ns, STR(""));
}

struct mp stale_versions(struct stale_search *s, const struct kind *kind)
{
    record_list_auto struct record_list all = {0};
    struct mp current = stale_get_all(s, kind, STR(""));
    mp_each(it, current) add_listed(&all, it.value);
    for (const struct undo_step *i = s->steps->items; i < s->steps->items + s->steps->count; i++) {
        if (i->action == UNDO_NONE) continue;
        s->incomplete |= current.type == MP_END && !*i->ns;
        if (i->wanted.type == MP_MAP && undo_step_is_of(i, kind->key)) add_listed(&all, i->wanted);
    }
    return stale_keep(s, record_list_end(&all).raw);
}

const struct undo_step *stale_step(const struct stale_search *s, const struct kind *kind,
                                   struct str ns, struct str name)
{
    const struct undo_step *step =
        kind ? undo_steps_find(s->steps, str_of(kind->key), kind->namespaced ? ns : STR(""), name)
             : NULL;
    return step && step->action != UNDO_NONE ? step : NULL;
}

/* A reference does not name the resource, so a custom owner is looked for among all resources of its group. */
static struct stale_owner resolve_owner(struct stale_search *s, struct mp reference, struct str ns)
{
    const struct kind_version *version = NULL;
    struct str api = stale_text(reference, "apiVersion"), uid = stale_text(reference, "uid"),
               name = stale_text(reference, "name"), group = {0};
    struct stale_owner owner = {.kind = kind_by_gvk(api, stale_text(reference, "kind"), &version),
                                .reference = reference,
                                .step = map_get(&s->by_uid, str_not_null(uid.p), uid.n)};
    owner.object = stale_get(s, owner.kind, ns, name);
    str_split(&api, '/', &group);
    for (unsigned i = kind_builtin_count(); !owner.kind && i < kind_count(); i++) {
        const struct kind *kind = kind_at(i);
        if (!kind || !str_is(group, kind->group)) continue;
        struct mp object = stale_get(s, kind, ns, name);
        if (!str_eq(stale_text(object, "metadata.uid"), uid)) continue;
        owner.kind = kind;
        owner.object = object;
    }
    return owner;
}

struct candidate candidate_of(struct stale_search *s, const struct kind *kind, struct mp object)
{
    struct candidate c = {.search = s,
                          .kind = kind,
                          .object = object,
                          .ns = stale_text(object, "metadata.namespace"),
                          .name = stale_text(object, "metadata.name")};
    while (c.owner_count < STALE_OWNERS_MAX) {
        struct mp reference = object_controller(object);
        if (reference.type != MP_MAP)
            reference = mp_at(mp_path(object, "metadata.ownerReferences"), 0);
        if (reference.type != MP_MAP) break;
        c.owners[c.owner_count] = resolve_owner(s, reference, c.ns);
        object = c.owners[c.owner_count++].object;
    }
    if (c.owners->kind && !c.owners->kind->custom)
        c.template = mp_path(c.owners->object, "spec.template");
    return c;
}

void candidate_blame(struct candidate *c, const struct undo_step *step, const char *before,
                     const char *after)
{
    if (c->cause) return;
    mem_auto char *reason = mem_printf("%s %s %s%s", before, step->type->kind, step->name, after);
    c->cause = step;
    c->reason = arena_text(c->search->memory, str_of(reason));
}

/* ---- What a step reverts */

uint64_t step_first_revision(const struct undo_step *step)
{
    return (uint64_t)mp_i64(mp_at(mp_get(step->planned, "revisions"), 0), INT64_MAX);
}

bool step_changes(const struct undo_step *step, const char *path)
{
    return !values_same(mp_path(step->now, path), mp_path(step->wanted, path));
}

bool step_precedes_write(const struct undo_step *step, struct mp object)
{
    uint64_t revision = (uint64_t)mp_i64(mp_get(object, WRITTEN_REVISION), 0);
    return (revision || str_to_u64(stale_text(object, "metadata.resourceVersion"), &revision)) &&
           revision > step_first_revision(step);
}

/* The times in an object have whole seconds, so its revision decides within a second, as far as it can. */
bool step_precedes(const struct undo_step *step, struct mp object, struct mp time)
{
    return step_precedes_write(step, object) &&
           time_parse_s(mp_str(time)) >= time_parse_s(stale_text(step->planned, "time"));
}

bool step_precedes_creation(const struct undo_step *step, struct mp object)
{
    uint64_t created = (uint64_t)mp_i64(mp_get(object, CREATED_REVISION), 0);
    return created ? created > step_first_revision(step)
                   : step_precedes(step, object, mp_path(object, "metadata.creationTimestamp"));
}

bool path_is_within(struct str inner, struct str outer)
{
    return outer.n && inner.n >= outer.n && !memcmp(inner.p, outer.p, outer.n) &&
           (inner.n == outer.n || inner.p[outer.n] == '.' || inner.p[outer.n] == '[');
}

struct text_trace {
    struct mp in;
    bool found;
};

/* Short texts and truth values occur everywhere by chance. */
static bool shares_new_text(struct mp before, struct mp after, struct mp in)
{
    enum { TELLING_BYTES = 3 };
    if (after.type == MP_STR)
        return after.s.n >= TELLING_BYTES && !mp_is(after, "true") && !mp_is(after, "false") &&
               !value_mentions(before, after.s) && mp_has_text(in, after.s);
    mp_each(it, after)
        if (shares_new_text(before, it.value, in)) return true;
    return false;
}

static void trace_text(void *ctx, const struct difference *d)
{
    struct text_trace *t = ctx;
    t->found = t->found || (!field_is_noise(d) && shares_new_text(d->before, d->after, t->in));
}

bool step_left_text_in(const struct undo_step *step, struct mp value)
{
    struct text_trace t = {.in = value};
    if (step->action == UNDO_CHANGE) difference_each(NULL, step->wanted, step->now, trace_text, &t);
    return t.found;
}
