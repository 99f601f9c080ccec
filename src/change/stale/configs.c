/* Finds the containers that started with an undone value of a ConfigMap, a Secret or a RuntimeClass. */
#include "change/stale/search.h"

#include "proto/object/containers.h"
#include "proto/schema/kind_holds.h"

struct read_search {
    struct candidate *candidate;
    struct mp status; /* The status of the container. */
    struct mp mount;
};

/* Returns whether the step changes this key, or any key if it is empty. */
static bool changes_key(const struct undo_step *step, struct str key)
{
    static const char *const maps[] = {"data", "binaryData"};
    for (size_t i = 0; i < COUNT_OF(maps); i++) {
        struct mp now = mp_get(step->now, maps[i]), wanted = mp_get(step->wanted, maps[i]);
        if (key.n ? !values_same(mp_get_str(now, key), mp_get_str(wanted, key))
                  : !values_same(now, wanted))
            return true;
    }
    return step->action == UNDO_DELETE; /* The plan omits the values of a Secret that it deletes. */
}

static bool changes_what_is_read(const struct undo_step *step, const struct named_reference *r,
                                 struct mp mount)
{
    if (r->use != REFERENCE_FILES) return changes_key(step, stale_text(r->source, "key"));
    struct str part = stale_text(mount, "subPath");
    mp_path_each(it, r->source, "items") {
        struct str file = stale_text(it.value, "path");
        if (file.n > part.n && file.p[part.n] == '/') file.n = part.n;
        if ((!part.n || str_eq(file, part)) && changes_key(step, stale_text(it.value, "key")))
            return true;
    }
    return !mp_get(r->source, "items").count && changes_key(step, part);
}

/* A container that has never started holds no value, and its node tries again within seconds. */
static bool started_after_change(const struct undo_step *step, const struct read_search *s)
{
    static const char *const starts[] = {"state.running.startedAt", "state.terminated.startedAt",
                                         "lastState.terminated.startedAt"};
    const struct candidate *c = s->candidate;
    if (c->kind == kind_job) return step_precedes_creation(step, c->object);
    for (size_t i = 0; i < COUNT_OF(starts); i++)
        if (step_precedes(step, c->object, mp_path(s->status, starts[i]))) return true;
    return mp_is(mp_path(s->status, "state.waiting.reason"), "CrashLoopBackOff");
}

/* An operator may have written the object from a resource that the undo reverts. */
static void check_generated(struct read_search *s, const struct kind *kind, struct str name)
{
    struct candidate *c = s->candidate;
    struct candidate config =
        candidate_of(c->search, kind, stale_get(c->search, kind, c->ns, name));
    for (size_t i = 0; i < config.owner_count && !c->cause; i++) {
        const struct undo_step *step = config.owners[i].step;
        if (!step || step->action != UNDO_CHANGE || !step_changes(step, "spec") ||
            !step_precedes_write(step, config.object) || !started_after_change(step, s))
            continue;
        mem_auto char *text =
            mem_printf("read %s %.*s, which was written from", kind->kind, STR_ARGS(name));
        candidate_blame(c, step, text, "");
        c->delayed = true;
        c->input = (struct stale_owner){.kind = kind, .object = config.object};
    }
}

static void note_read(void *search, const struct named_reference *r)
{
    struct read_search *s = search;
    struct candidate *c = s->candidate;
    if (c->cause || r->use == REFERENCE_PLAIN) return;
    const struct kind *kind = kind_borrow(str_of(r->resource));
    const struct undo_step *step = stale_step(c->search, kind, c->ns, r->name);
    if (!step) check_generated(s, kind, r->name);
    if (!step || !changes_what_is_read(step, r, s->mount) || !started_after_change(step, s)) return;
    /* The files of other mounts are updated in place, but many programs read them only once. */
    bool is_fixed = stale_text(s->mount, "subPath").n || stale_text(s->mount, "subPathExpr").n;
    candidate_blame(c, step, "read",
                    r->use == REFERENCE_ENV        ? " through env"
                    : r->use == REFERENCE_ENV_FROM ? " through envFrom"
                    : is_fixed                     ? " through subPath"
                                                   : " through a volume");
}

static void check_containers(struct candidate *c, enum container_lists list)
{
    struct mp pod = references_pod_template(c->kind->key, c->object);
    pod_each_container_in(container, mp_get(pod, "spec"), list) {
        struct read_search s = {.candidate = c};
        pod_each_container_status(it, mp_get(pod, "status"), list)
            if (values_same(mp_get(it.value, "name"), mp_get(container.value, "name")))
                s.status = it.value;
        references_in_container(container.value, note_read, &s);
        mp_path_each(mount, container.value, "volumeMounts") {
            s.mount = mount.value;
            mp_path_each(it, pod, "spec.volumes")
                if (mp_same(mp_get(it.value, "name"), mp_get(s.mount, "name")))
                    references_in_volume(it.value, note_read, &s);
        }
    }
}

void stale_check_configs(struct candidate *c)
{
    check_containers(c, CONTAINERS_REGULAR);
    check_containers(c, CONTAINERS_INIT);
}

void stale_check_runtime(struct candidate *c)
{
    const struct undo_step *step = stale_step(c->search, kind_runtimeclass, c->ns,
                                              stale_text(c->object, "spec.runtimeClassName"));
    if (step && step_precedes_creation(step, c->object) && step_changes(step, "handler"))
        candidate_blame(c, step, "was started with the undone handler of", "");
}
