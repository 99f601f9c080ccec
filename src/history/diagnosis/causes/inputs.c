/* Compares everything that went into the last pod that worked with what went into the first pod that failed: the pod
 * after admission, its images, its variables and its files. */
#include "history/diagnosis/causes/inputs.h"

#include <ctype.h>
#include <inttypes.h>

static void inputs_read_text(struct analysis *a, struct pod_inputs *p)
{
    buf_auto struct buf text = BUF_INIT;
    pod_put_text(a->window, p->pod, p->ns, a->onset, false, &text);
    p->text = str_of(arena_text(a->window->arena, buf_str(&text)));
    pod_each_container(c, mp_get(p->pod, "spec"))
        if (!p->failing || str_eq(a->symptom->container, value_str(c.value, "name")))
            p->is_script =
                text_has_phrase(mp_str(mp_at(mp_get(c.value, "command"), 0)), "sh|bash") &&
                text_has(p->text, ";|&&|\nfi\n|\ndone\n");
}

static fact_set use_of(const struct pod_inputs *p, bool is_mentioned, bool is_new)
{
    return is_mentioned ? FACT_USED : is_new || p->is_script ? FACT_UNUSED : 0;
}

/* Returns whether the field, of `source` or else of the pod, gives the variable `v`. `other` is the same variable in
 * the other pod, or NULL. */
static bool field_sets_variable(const struct changed_field *f, const struct timeline *source,
                                const struct pod_variable *v, const struct pod_variable *other)
{
    if (source) return v->source == source && (!f->key.n || str_eq(f->key, v->key));
    if (text_has(f->path, ".env[")) return str_eq(f->key, v->name);
    /* A whole list has changed, which decides where a variable comes from and what it can refer to. */
    if (path_has(f->path, "envFrom") != v->is_imported) return false;
    return !other || other->source != v->source || other->unexpanded < v->unexpanded;
}

static fact_set variable_facts(const struct comparison *c, struct changed_field f,
                               const struct variable_difference *d, const struct pod_variable *v)
{
    const struct pod_inputs *p = c->ctx;
    bool has_both = d->before && d->after;
    f.is_addition = !d->before;
    /* A failure may name the variable, or the key that it used to come from. */
    bool is_former = has_both && v == d->before;
    if (!is_former && (!v->is_imported || analysis_may_see(c->analysis, v->source)))
        f.key = d->name;
    /* A variable that two sources provide is one that the program reads. */
    bool is_used =
        text_names(p->text, d->name) || (has_both && d->before->source != d->after->source);
    return setting_facts(c, &f, use_of(p, is_used, f.is_addition));
}

/* Examines the variables whose effective values a field of `source`, or of the pod if that is NULL, changed. */
static fact_set examine_variables(const struct comparison *c, const struct changed_field *f,
                                  const struct timeline *source)
{
    const struct pod_inputs *p = c->ctx;
    fact_set best = 0;
    for (const struct variable_difference *d = p->variables; d; d = d->next) {
        const struct pod_variable *sides[] = {d->before, d->after};
        if (window_is_late(c->analysis->window, 0)) break;
        for (int i = 0; i < 2; i++) {
            if (!sides[i] || !field_sets_variable(f, source, sides[i], sides[!i])) continue;
            fact_set facts = variable_facts(c, *f, d, sides[i]);
            if (!best || judge_points(facts) > judge_points(best)) best = facts;
        }
    }
    return best;
}

static struct str container_digest(const struct object *pod, struct str container)
{
    if (!pod) return (struct str){0};
    pod_each_status(it, pod)
        if (str_eq(value_str(it.value, "name"), container))
            return text_after(value_str(it.value, "imageID"), "sha256:");
    return (struct str){0};
}

/* A label or annotation reaches a container only through the downward API. */
static bool is_passed_down(const struct pod_inputs *p, struct str key)
{
    mem_auto char *references = mem_printf("metadata.labels['%.*s']|metadata.annotations['%.*s']",
                                           STR_ARGS(key), STR_ARGS(key));
    return mp_has_member(mp_get(p->pod, "spec"), "fieldPath", references);
}

static bool has_same_digest(const struct pod_inputs *p, struct str container)
{
    struct str digest = container_digest(p->good, container);
    return digest.n && str_eq(digest, container_digest(p->failing, container));
}

/* Examines a field of pods whose containers have started, but fail. */
static fact_set examine_running_pod(const struct comparison *c, const struct changed_field *f)
{
    const struct pod_inputs *p = c->ctx;
    const struct analysis *a = c->analysis;
    bool has_moved = p->good && p->good->node != p->failing->node;
    if (has_moved && path_has(f->path, "nodeSelector|affinity|tolerations"))
        return FACT_UNEXPLAINED;
    fact_set facts = pod_field_facts(c, f);
    /* Another container of the pod reaches the failing one mainly through the ports that they share. */
    bool is_beside = path_has(f->path, "spec.containers") && path_container(f->path).n &&
                     a->symptom->container.n &&
                     !str_eq(path_container(f->path), a->symptom->container);
    if (!facts || !is_beside || !(a->verdict.failure & ~FAILURE_PORT)) return facts;
    return (facts & ~(fact_set)FACT_USED) | FACT_POSSIBLE;
}

fact_set examine_pod_field(const struct comparison *c, const struct changed_field *f)
{
    const struct pod_inputs *p = c->ctx;
    bool runs = !p->failing || is_container_failure(c->analysis->symptom);
    if (p->is_initializing && path_has(f->path, "spec.containers")) return 0;
    if (path_has(f->path, "metadata"))
        return runs && f->change && is_passed_down(p, f->key) ? setting_facts(c, f, FACT_USED) : 0;
    if (runs && path_has(f->path, "env|envFrom")) {
        if (p->good) return examine_variables(c, f, NULL);
        bool is_mentioned = field_is_named(&(struct changed_field){.key = f->key}, p->text);
        return setting_facts(c, f, use_of(p, is_mentioned, f->is_addition));
    }
    /* The volume for the token has a random name. */
    if (text_has(f->path, "kube-api-access")) return 0;
    if (str_ends(f->path, "].image") && has_same_digest(p, path_container(f->path))) return 0;
    return runs && p->failing ? examine_running_pod(c, f) : pod_field_facts(c, f);
}

/* Many more pods can exhaust what they share, and far fewer can lack the capacity or a quorum. */
static fact_set examine_size(const struct comparison *c, const struct changed_field *f)
{
    const struct pod_inputs *p = c->ctx;
    const struct analysis *a = c->analysis;
    int64_t was = object_wanted_pods(f->change->before), is = object_wanted_pods(f->change->after);
    bool is_overloaded = a->verdict.failure & (FAILURE_SERVER | FAILURE_EXHAUSTED);
    bool overloads = is_overloaded && is >= 2 * was && !(c->link.facts & FACT_SERVER);
    if (p->failing && !p->good) return 0;
    if (overloads && is_large_scale_up(f->change)) return FACT_FITS;
    bool is_drastic = overloads || is_large_scale_up(f->change) || 2 * is < was;
    if (!p->failing) return is_drastic || 2 * is == was || !was ? FACT_DIFFERS : 0;
    if (!is_drastic) return 0;
    return a->log.n ? FACT_UNEXPLAINED : FACT_DIFFERS;
}

static bool deployment_surges(const struct object *o)
{
    struct mp surge = object_field(o, "spec.strategy.rollingUpdate.maxSurge");
    if (mp_is(object_field(o, "spec.strategy.type"), "Recreate")) return false;
    return mp_i64(surge, 1) && !mp_is(surge, "0%");
}

/* A rollout that has begun to overlap lets a new pod meet its predecessor on a volume. */
static fact_set examine_strategy(const struct comparison *c, const struct changed_field *f)
{
    const struct pod_inputs *p = c->ctx;
    const struct analysis *a = c->analysis;
    if (!p->good || a->symptom->was_ready || !pods_share_volume(p->good, p->failing)) return 0;
    if (deployment_surges(f->change->before) || !deployment_surges(f->change->after)) return 0;
    struct timeline *old = window_timeline(a->window, kind_pod, p->ns, object_name(p->good));
    if (!unless_deleted(timeline_at(a->window, old, a->onset))) return 0;
    bool is_locked =
        !(a->verdict.failure & (FAILURES_REMOTE | FAILURE_PORT)) &&
        text_has_phrase(a->errors,
                        "lock|locked|flock|resource busy|resource temporarily unavailable");
    bool fits = is_locked || text_has(a->symptom->message, "Multi-Attach");
    return fits ? FACT_NAMED : FACT_POSSIBLE;
}

/* Returns whether a pod from before the change had the symptom at about the same time. */
static bool older_pod_fails_too(const struct symptom *s, const struct object_change *c)
{
    for (const struct symptom *o = s; o; o = o->others)
        if (o->pod && o->pod->id->created_revision < c->event->revision &&
            o->from.ms - s->from.ms < MINUTE_MS)
            return true;
    return false;
}

static fact_set examine_template(const struct comparison *c, const struct changed_field *f)
{
    struct pod_inputs *p = c->ctx;
    bool is_pod = f->change->of->kind == kind_pod;
    if (str_is(f->path, "(reordered)")) return examine_variables(c, f, NULL);
    struct str path = is_pod && f->path.p[0] != '(' ? f->path : text_after(f->path, ".template.");
    if (!path.n) {
        if (path_has(f->path, "spec.replicas|parallelism")) return examine_size(c, f);
        if (path_has(f->path, "spec.strategy")) return examine_strategy(c, f);
        bool starts =
            str_is(f->path, "(created)") || path_has(f->path, "spec.suspend|spec.schedule");
        return starts && !p->failing ? FACT_DIFFERS : 0;
    }
    if (p->good && !is_pod && !paths_overlap(buf_str(&p->differing), path)) return 0;
    if (p->good) buf_printf(&p->explained, "%.*s\n", STR_ARGS(path));
    fact_set facts = examine_pod_field(c, f);
    if (!facts || !p->failing || is_pod) return facts;
    return facts | (older_pod_fails_too(c->analysis->symptom, f->change) ? FACT_CLEARED : 0);
}

static bool is_pull_secret(struct mp pod, const struct timeline *t)
{
    return t->kind == kind_secret &&
           mp_has_member(mp_path(pod, "spec.imagePullSecrets"), "name", t->name.p);
}

/* Examines a key of a ConfigMap or Secret, or all of it if the field has no key. `appears` is as in examine_config. */
static fact_set examine_key(const struct comparison *c, const struct changed_field *f, bool appears)
{
    const struct pod_inputs *p = c->ctx;
    const struct symptom *s = c->analysis->symptom;
    const struct past_event *e = f->change->event;
    struct key_use use = pod_key_use(p->pod, p->is_initializing, p->text, f->change->of, f->key);
    bool came_after_start = e->revision > p->started;
    /* A running container does not see changed variables, and it sees a changed file within MOUNT_MS. */
    if (!use.live && (!use.at_start || came_after_start)) return 0;
    fact_set facts;
    if (p->good && !use.as_file && is_container_failure(s)) {
        facts = examine_variables(c, f, f->change->of);
    } else {
        bool is_mentioned = use.mentioned || (!f->key.n && !appears);
        facts = setting_facts(c, f, use_of(p, is_mentioned, f->is_addition));
    }
    if (!facts || !came_after_start || s->from.ms - e->time_ms <= MOUNT_MS) return facts;
    return facts | FACT_LATE | (facts & FACT_NAMED ? 0 : FACT_UNEXPLAINED);
}

static fact_set examine_config(const struct comparison *c, const struct changed_field *f)
{
    const struct pod_inputs *p = c->ctx;
    const struct symptom *s = c->analysis->symptom;
    struct changed_field field = *f;
    struct timelines had = {0};
    pod_add_configs(c->analysis->window, object_root(p->good), p->ns, &had);
    bool was_used = timelines_have(&had, f->change->of);
    /* An optional ConfigMap or Secret may not have existed when the working pod started. */
    bool appears = str_is(f->path, "(created)") && is_container_failure(s) && was_used;
    bool is_data = str_starts(f->path, "data") || str_starts(f->path, "binaryData");
    if (!appears && !is_data && !str_is(f->path, "(deleted)")) return 0;
    if (p->failing && s->reason == SYMPTOM_IMAGE)
        return is_pull_secret(p->pod, f->change->of) ? FACT_FITS : 0;
    if (str_is(f->path, "data")) field.key = (struct str){0};
    fact_set facts = examine_key(c, &field, appears);
    /* If the working pod did not have this object at all, the change that added it comes first. */
    return facts && p->good && !was_used ? facts | FACT_RELATED : facts;
}

static void compare_configs(struct comparison c, uint64_t good)
{
    const struct pod_inputs *p = c.ctx;
    struct timelines configs = {0};
    c.good = good;
    pod_add_configs(c.analysis->window, p->pod, p->ns, &configs);
    for (unsigned i = 0; i < configs.count; i++)
        compare_versions(&c, configs.items[i], examine_config);
}

/* Returns whether the text has one of the variables that a Service gives to a pod that does not set it. */
static bool names_service_link(struct str text, struct str service, struct mp pod)
{
    mem_auto char *prefix = mem_printf("%.*s_", STR_ARGS(service));
    for (char *at = prefix; *at; at++) *at = *at == '-' ? '_' : (char)toupper((unsigned char)*at);
    for (struct str word; text_next_word(&text, "_", &word);) {
        struct str rest = str_starts(word, prefix) ? text_after(word, prefix) : (struct str){0};
        bool is_link = str_is(rest, "PORT") || str_is(rest, "SERVICE_HOST") ||
                       str_starts(rest, "SERVICE_PORT") ||
                       (str_starts(rest, "PORT_") && text_has(rest, "TCP|UDP"));
        if (!is_link) continue;
        mem_auto char *name = mem_strndup(word.p, word.n);
        if (!mp_has_member(mp_get(pod, "spec"), "name", name)) return true;
    }
    return false;
}

/* Each Service gives new pods variables such as REDIS_PORT. Their programs may take those of a new Service for settings
 * of their own, or need those of a deleted one. */
static fact_set examine_service_link(const struct comparison *c, const struct changed_field *f)
{
    const struct pod_inputs *p = c->ctx;
    const struct analysis *a = c->analysis;
    const struct timeline *t = f->change->of;
    bool is_deleted = str_is(f->path, "(deleted)"), reads_log = analysis_may_see(a, t);
    struct str address =
        mp_str(object_field(is_deleted ? f->change->before : f->change->after, "spec.clusterIP"));
    if (!is_deleted && !str_is(f->path, "(created)")) return 0;
    if (!mp_bool(mp_path(p->pod, "spec.enableServiceLinks"), true)) return 0;
    if (!address.n || str_is(address, "None")) return 0;
    mem_auto char *value = mem_printf("tcp://%.*s:", STR_ARGS(address));
    if (reads_log && (names_service_link(a->errors, t->name, p->pod) || text_has(a->errors, value)))
        return FACT_NAMED;
    if (reads_log && is_deleted && names_service_link(a->last_words, t->name, p->pod))
        return FACT_NAMED;
    if (names_service_link(p->text, t->name, p->pod)) return FACT_USED;
    if (!is_deleted)
        return reads_log && text_has(a->log, value) ? FACT_MENTIONED | FACT_UNEXPLAINED : 0;
    /* The image may read the variables, which shows only in a new pod that exits without another explanation. */
    bool may_miss_them = a->symptom->reason == SYMPTOM_CRASH && !a->symptom->was_ready &&
                         !(a->verdict.failure & ~(FAILURE_SETTING | FAILURE_BUG));
    return may_miss_them ? FACT_RELATED : 0;
}

static fact_set examine_account(const struct comparison *c, const struct changed_field *f)
{
    return text_has(f->path, "automount|imagePull") ? pod_field_facts(c, f) : 0;
}

void compare_workload(struct analysis *a, struct timeline *workload, uint64_t good,
                      struct suspect link)
{
    struct window *w = a->window;
    /* Changes reach the subject only through pods that started with them. */
    struct pod_run now = workload_last_run(w, workload, a->symptom->from);
    struct pod_run then = workload_last_run(w, workload, (struct instant){.revision = good});
    bool is_up = link.why && (now.goes_on || now.ready.ms + now.ms > a->symptom->from.ms);
    /* A failure that began while a server restarted, and has outlasted that, is one with its new pod. */
    if (link.facts & FACT_SERVER && !is_up && !a->symptom->to.revision) {
        struct instant back = workload_next_success(w, workload, now.ready.revision);
        is_up = back.revision > a->onset;
        if (is_up) now = workload_last_run(w, workload, back);
    }
    struct pod_inputs p = {timeline_template(w, workload, a->onset), workload->ns,
                           .started = is_up ? now.ready.revision : a->onset};
    /* A change that was still being rolled out at `good` had not reached the subject by then. */
    bool was_replaced = then.pod && now.started > good;
    struct comparison c = {
        a, link, was_replaced && link.why ? then.pod->id->created_revision : good, .ctx = &p};
    inputs_read_text(a, &p);
    compare_versions(&c, workload, examine_template);
    compare_configs(c, was_replaced ? then.started : good);
}

/* A tag that is pushed again changes what new containers run, without any change in the cluster. */
static void compare_digests(const struct comparison *c)
{
    enum { SHOWN_DIGITS = 12 };
    const struct pod_inputs *p = c->ctx;
    struct analysis *a = c->analysis;
    pod_each_container(it, mp_get(p->pod, "spec")) {
        struct str name = value_str(it.value, "name");
        struct str old = container_digest(p->good, name), new = container_digest(p->failing, name);
        mem_auto char *path = mem_printf("spec.%s[name=%.*s].image\n", it.field, STR_ARGS(name));
        if (old.n < SHOWN_DIGITS || new.n < SHOWN_DIGITS) continue;
        a->verdict.checked[CHECK_DIGEST] = true;
        if (str_eq(old, new) || text_has(buf_str(&p->differing), path)) continue;
        struct suspect s =
            LINK(c->link.facts | pod_field_facts(c, &(struct changed_field){.path = STR(".image")}),
                 "the last pod that worked ran the old digest, to which the image can be pinned");
        s.change = timeline_change(a->window, a->symptom->source, a->onset);
        s.sentence = window_printf(
            a->window,
            "the image %.*s was replaced outside the cluster: digest sha256:%.*s -> sha256:%.*s",
            STR_ARGS(value_str(it.value, "image")), SHOWN_DIGITS, old.p, SHOWN_DIGITS, new.p);
        if (s.change) suspect_keep(a, s);
    }
}

/* Sidecars do not count, because they run beside the main containers. */
static bool is_init_container(struct mp pod, struct str name)
{
    mp_path_each(it, pod, "spec.initContainers")
        if (str_eq(value_str(it.value, "name"), name))
            return !mp_is(mp_get(it.value, "restartPolicy"), "Always");
    return false;
}

/* Compares with a working pod, or with all of the history if `good` has none. */
static void compare_with(struct analysis *a, struct pod_run good, struct suspect link)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    struct pod_inputs p = {object_root(s->pod), s->subject->ns, s->started ? s->started : a->onset,
                           good.pod, .failing = timeline_at(w, s->source, a->onset)};
    uint64_t since = good.pod ? good.pod->id->created_revision : 0,
             created = s->pod->id->created_revision;
    struct comparison c = {a, link, created, .ctx = &p}, admitted = {a, link, since, created, &p};
    if (!p.failing) p.failing = s->pod;
    a->worked_after = since;
    a->verdict.checked[CHECK_POD] = a->verdict.checked[CHECK_CONFIG] = true;
    p.is_initializing =
        is_container_failure(s) && !s->was_ready && is_init_container(p.pod, s->container);
    inputs_read_text(a, &p);
    object_each_difference(w, good.pod, s->pod, put_difference_path, &p.differing);
    if (good.pod) {
        p.variables = environment_compare(w, (struct pod_start){good.pod, good.started},
                                          (struct pod_start){s->pod, p.started});
        compare_digests(&c);
        compare_versions(&admitted,
                         window_timeline(w, kind_serviceaccount, p.ns, pod_account(p.pod)),
                         examine_account);
        link.why = "it changed the variables that the pods get for each Service";
        window_each(t, w, kind_service, p.ns)
            compare_versions(&(struct comparison){a, link, good.started, p.started, &p}, t,
                             examine_service_link);
        /* The template is as old as the ReplicaSet or Job that has it. */
        struct timeline *maker =
            timeline_owner(w, window_timeline(w, kind_pod, p.ns, object_name(good.pod)));
        const struct object *o = maker && maker != s->subject ? timeline_at(w, maker, since) : NULL;
        admitted.good = recorded_creation(w, o ? o : good.pod, s->subject);
        if (good.pod->id == s->pod->id) admitted.bad = a->onset;
    }
    compare_versions(&admitted, s->subject, examine_template);
    compare_versions(&c, s->source, examine_template);
    object_each_difference(w, good.pod, s->pod, see_admitted_field, &c);
    compare_configs(c, good.started);
    buf_free(&p.differing);
    buf_free(&p.explained);
}

/* Returns what speaks against the version of a pod that failed only after it had been ready. */
static fact_set late_facts(const struct symptom *s, const struct late_failure *f)
{
    /* One failure, or two, within these fractions of the earlier version's time without any are hardly chance. */
    enum { UNLIKELY = 20, UNLIKELY_TWICE = 4 };
    int64_t by_chance_ms = f->baseline.ms / (f->repeats ? UNLIKELY_TWICE : UNLIKELY);
    if (f->after_ms >= MOUNT_MS && f->after_ms >= by_chance_ms) {
        /* A lower limit, a leak or a stricter probe may strike long after the pod started. */
        bool builds_up = reason_has(s->reason, TRAIT_BUILDS_UP) || s->killed || f->repeats;
        return builds_up ? FACT_LATE : FACT_CLEARED;
    }

    bool crashes = (f->exited || reason_has(s->reason, TRAIT_BUILDS_UP)) &&
                   f->after_ms < MOUNT_MS && !symptom_is_signal(s);
    return !f->varies && (f->repeats || crashes) ? 0 : FACT_LATE;
}

/* Compares a pod that failed after it had been ready with an earlier one that lasted. */
static void compare_late(struct analysis *a, const struct late_failure *f)
{
    struct window *w = a->window;
    fact_set facts = late_facts(a->symptom, f);
    bool has_worked = pod_has_readiness_probe(a->symptom->pod) && !f->repeats;
    if (!f->baseline.pod) {
        if (facts || has_worked || a->verdict.count) return;
        a->worked_after = 0;
        suspect_creation(a, "every run since then has failed");
        return;
    }
    if (facts == FACT_CLEARED && f->after_ms >= f->baseline.ms) return;
    w->too_short |= f->baseline.pod->id->created_revision < w->first_revision;
    const char *why =
        window_printf(w, "this version %s after about %" PRId64 " s, unlike the earlier one",
                      f->repeats ? "keeps failing" : "failed", f->after_ms / SECOND_MS);
    compare_with(a, f->baseline, LINK(FACT_INPUT | facts, why));
    if (!has_worked) follow_dependencies(a, f->baseline);
}

void compare_pods(struct analysis *a, struct pod_run good)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    struct pod_run own = pod_last_run(w, s->source, s->pod, s->from);
    struct late_failure late = pod_late_failure(w, s->source, s->pod, s->from);
    own.worked |= late.after_ms > 0;
    if (own.worked) good = own;
    /* A pod that soon recovered with the same inputs shows that they are fine, unless it just takes time to fail. */
    bool may_fail_again = late.repeats || (late.exited && !late.varies);
    if (symptom_passed_by_itself(w, s) && !may_fail_again) a->circumstances |= FACT_CLEARED;
    a->asks_for_more = good.worked && !s->was_ready && is_denied_without_loss(a, good);
    compare_with(a, good.worked ? good : (struct pod_run){0},
                 LINK(FACT_INPUT, good.worked ? "the last pod that worked did not have it"
                                              : "the pods receive it"));
    if (is_container_failure(s))
        follow_dependencies(a, good);
    else if (good.worked && s->reason == SYMPTOM_GATE)
        follow_gates(a, good.pod);
    else if (good.worked && !analysis_found(a, FACT_INPUT, 0))
        follow_node(a, good, good.ready.revision);
    if (late.after_ms) compare_late(a, &late);
}
