/* Compares everything that went into the last pod that worked with what went into the first pod that failed: the pod
 * after admission, its ConfigMaps and Secrets, its permissions, and the Services that it names. */
#include "history/diagnosis/causes/pods/comparison.h"
#include "proto/codec/json.h"

#include <ctype.h>
#include <inttypes.h>

/* --- the pod itself --- */

static struct suspect judge_template(void *ctx, const struct changed_field *f)
{
    struct pod_comparison *p = ctx;
    /* Pods with the same inputs can exhaust something that they share, such as the connections of a database. */
    if (p->good && p->is_own && str_is(f->path, "spec.replicas") && is_large_scale_up(f->change) &&
        p->analysis->symptom->from.ms - f->change->event->time_ms < MOUNT_MS)
        return pod_evidence(p, EVIDENCE_INDIRECT,
                            "it requested many more pods than have ever run successfully at once");
    bool is_pod = f->change->of->kind == kind_pod;
    struct str path = is_pod ? f->path : text_after(f->path, ".template.");
    if (p->good && !is_pod && !paths_overlap(buf_str(&p->differing), path)) return NO_EVIDENCE;
    buf_printf(&p->explained, "%.*s\n", STR_ARGS(path));
    return judge_pod_field(p, f, path);
}

struct mutation {
    struct suspect suspect;
    /* The mutating webhooks and policies, which may select namespaces by their labels. */
    struct buf rules;
};

static struct suspect judge_mutator(void *ctx, const struct changed_field *f)
{
    const struct mutation *m = ctx;
    bool is_selected =
        f->change->of->kind == kind_namespace && text_names(buf_str(&m->rules), f->key);
    return is_selected || !str_starts(f->path, "metadata") ? m->suspect : NO_EVIDENCE;
}

/* A difference that the template does not explain was made by admission. */
static void see_admitted_field(void *ctx, const struct difference *d)
{
    struct pod_comparison *p = ctx;
    struct window *w = p->analysis->window;
    const struct changed_field f = {NULL,
                                    d->path,
                                    d->before,
                                    d->after,
                                    key_of_path(d->path),
                                    .is_addition = d->before.type == MP_END};
    struct mutation m = {.suspect = judge_pod_field(p, &f, d->path)};
    struct timelines mutators = {0};
    if (!m.suspect.evidence) return;
    if (paths_overlap(buf_str(&p->explained), d->path)) {
        /* The template changed this field too, but admission may have rewritten its value. */
        const struct symptom *s = p->analysis->symptom;
        struct str asked = timeline_template(w, s->subject, s->pod->id->created_revision).raw;
        if (d->after.type != MP_STR || !asked.n ||
            memmem(asked.p, asked.n, d->after.s.p, d->after.s.n))
            return;
        m.suspect.basis = m.suspect.evidence + 1;
    }
    if (text_has(d->path, ".env") && m.suspect.evidence <= EVIDENCE_PLAUSIBLE)
        m.suspect = pod_evidence(p, EVIDENCE_INDIRECT, NULL);
    m.suspect.why = window_printf(w, "admission control gave the failing pod a different %.*s",
                                  STR_ARGS(d->path));
    timelines_add(&m.suspect.via, p->analysis->symptom->source);
    struct str field = d->path;
    for (struct str rest = d->path, word; text_next_word(&rest, "-_", &word);) field = word;
    for (unsigned i = 0; i < kind_builtin_count(); i++) {
        if (!str_starts(str_of(kind_at(i)->resource), "mutating")) continue;
        window_each(t, w, kind_at(i), ALL_NAMESPACES) {
            struct mp body = doc_root(timeline_some_body(w, t));
            struct mp mutations = mp_path(body, "spec.mutations");
            window_each_named(policy, w, mp_str(mp_path(body, "spec.policyName")))
                if (mutations.type == MP_END)
                    mutations = doc_path(timeline_some_body(w, policy), "spec.mutations");
            /* Unlike a webhook, a policy shows which fields it sets. */
            if (body.type != MP_MAP ||
                (mutations.raw.n && !memmem(mutations.raw.p, mutations.raw.n, field.p, field.n)))
                continue;
            timelines_add(&mutators, t);
            json_write(body, &m.rules);
        }
    }
    if (text_has(d->path, ".resources"))
        window_each(t, w, kind_limitrange, p->ns) timelines_add(&mutators, t);
    if (text_has(d->path, "imagePullSecrets"))
        timelines_add(&mutators,
                      window_timeline(w, kind_serviceaccount, p->ns, pod_account(p->pod)));
    timelines_add(&mutators, window_timeline(w, kind_namespace, ALL_NAMESPACES, p->ns));
    for (unsigned i = 0; i < mutators.count; i++)
        compare_versions(p->analysis, mutators.items[i], p->good->id->created_revision,
                         p->analysis->symptom->pod->id->created_revision, judge_mutator, &m);
    buf_free(&m.rules);
}

/* --- ConfigMaps and Secrets --- */

/* An optional ConfigMap or Secret may not have existed when the working pod started. */
static bool pod_refers_to(const struct pod_comparison *p, const struct timeline *config)
{
    struct timelines configs = {0};
    pod_add_configs(p->analysis->window, object_root(p->good), p->ns, &configs);
    return timelines_have(&configs, config);
}

static struct suspect judge_config(void *ctx, const struct changed_field *f)
{
    struct pod_comparison p = *(const struct pod_comparison *)ctx;
    const struct symptom *s = p.analysis->symptom;
    const struct past_event *e = f->change->event;
    const struct timeline *t = f->change->of;
    struct changed_field field = *f;
    bool appears =
        p.good && str_is(f->path, "(created)") && is_container_failure(s) && pod_refers_to(&p, t);
    if ((!appears && !text_has(f->path, "data|Data|(deleted)")) || str_starts(f->path, "metadata"))
        return NO_EVIDENCE;
    if (p.is_own && s->reason == SYMPTOM_IMAGE) {
        if (t->kind != kind_secret) return NO_EVIDENCE;
        for (struct mp_iter it = mp_items(mp_path(p.pod, "spec.imagePullSecrets"));
             mp_iter_next(&it);)
            if (str_eq(mp_str(mp_get(it.value, "name")), t->name))
                return pod_evidence(&p, EVIDENCE_RECEIVED,
                                    "the pods use it as an image pull Secret");
        return NO_EVIDENCE;
    }
    if (str_is(f->path, "data")) field.key = (struct str){0};
    struct key_use use = pod_key_use(p.pod, buf_str(&p.text), t, field.key);
    /* A running container does not see changed variables. It does see a changed file, but that counts only if the
     * failure followed within MOUNT_MS. */
    bool reached = e->revision <= p.started || (use.live && s->from.ms - e->time_ms < MOUNT_MS);
    if (!use.live && !(use.at_start && reached)) return NO_EVIDENCE;
    /* If the working pod did not have this object at all, the change that added it comes first. */
    if (p.good && p.most.evidence > EVIDENCE_PLAUSIBLE && !pod_refers_to(&p, t))
        p.most.evidence = EVIDENCE_PLAUSIBLE;
    if (!reached) p.most.evidence = EVIDENCE_WEAK;
    if (p.good && !use.as_file && is_container_failure(s)) return judge_variables(&p, &field, t);
    return judge_value(&p, &field, use.mentioned || (!field.key.n && !appears));
}

static void compare_configs(struct pod_comparison *p, uint64_t good)
{
    struct timelines configs = {0};
    pod_add_configs(p->analysis->window, p->pod, p->ns, &configs);
    for (unsigned i = 0; i < configs.count; i++)
        compare_versions(p->analysis, configs.items[i], good, p->analysis->onset, judge_config, p);
}

/* Each Service gives new pods variables such as REDIS_PORT, which their programs may take for settings of their own. */
static void compare_service_links(struct pod_comparison *p, uint64_t good)
{
    struct analysis *a = p->analysis;
    analysis_each_change(u, a, good) {
        if (u->of->kind != kind_service || !str_eq(u->of->ns, p->ns) ||
            u->event->event.type != EVENT_CREATED || u->event->revision > p->started)
            continue;
        mem_auto char *variable = mem_printf("%.*s_PORT", STR_ARGS(u->of->name));
        for (char *c = variable; *c; c++) *c = *c == '-' ? '_' : (char)toupper((unsigned char)*c);
        mem_auto char *value = mem_printf(
            "tcp://%.*s:", STR_ARGS(mp_str(doc_path(u->event->event.body, "spec.clusterIP"))));
        bool in_log = (text_names(a->errors, str_of(variable)) || text_has(a->errors, value)) &&
                      analysis_may_see(a, u->of);
        if (!in_log && !text_names(buf_str(&p->text), str_of(variable))) continue;
        suspect_add(a, timeline_change(a->window, u->of, u->event->revision),
                    evidence_of(in_log ? EVIDENCE_NAMED : EVIDENCE_RECEIVED,
                                "it gave the pods a variable that they use, as a service link"));
    }
}

/* --- the whole comparison --- */

static void comparison_begin(struct pod_comparison *p)
{
    struct str wanted = p->is_own ? p->analysis->symptom->container : (struct str){0};
    pod_put_text(p->analysis->window, p->pod, p->ns, p->analysis->onset, false, &p->text);
    pod_each_container(c, p->pod)
        if (!wanted.n || str_eq(wanted, mp_str(mp_get(c.value, "name")))) {
            struct str program = mp_str(mp_at(mp_get(c.value, "command"), 0));
            p->is_script = str_ends(program, "sh") && !str_ends(program, ".sh");
        }
}

static void comparison_free(struct pod_comparison *p)
{
    buf_free(&p->text);
    buf_free(&p->differing);
    buf_free(&p->explained);
}

void compare_workload(struct analysis *a, struct timeline *workload, uint64_t good,
                      struct suspect most)
{
    struct window *w = a->window;
    struct mp pod = object_pod_template(timeline_at(w, workload, a->onset));
    struct pod_comparison p = {a, pod, workload->ns, .most = most};
    /* Changes reach the subject only through pods that started with them. */
    struct pod_run now = workload_last_run(w, workload, a->symptom->from);
    struct pod_run then = workload_last_run(w, workload, (struct instant){.revision = good});
    bool is_up = now.goes_on || now.ready.ms + now.ms > a->symptom->from.ms;
    p.started = most.why && is_up ? now.ready.revision : a->onset;
    comparison_begin(&p);
    /* A change that was still being rolled out at `good` had not reached the subject by then. */
    bool was_replaced = most.why && then.pod && now.started > good;
    compare_versions(a, workload, was_replaced ? then.pod->id->created_revision : good, a->onset,
                     judge_template, &p);
    compare_configs(&p, then.pod && now.started > good ? then.started : good);
    comparison_free(&p);
}

static struct suspect judge_account(void *p, const struct changed_field *f)
{
    return pod_evidence(p, text_has(f->path, "automount") ? EVIDENCE_RECEIVED : EVIDENCE_NONE,
                        "it changed whether the pods get a token");
}

/* Appends the names of the variables that a reference such as $(NAME) cannot see, because they are not defined yet. */
static void put_forward_references(struct mp pod, struct buf *out)
{
    pod_each_container(c, pod) {
        struct map used = {0};
        value_each(it, c.value, "env") {
            struct str name = value_str(it.value, "name"), rest = value_str(it.value, "value"),
                       reference;
            if (name.n && map_get(&used, name.p, name.n)) buf_printf(out, "%.*s\n", STR_ARGS(name));
            while ((rest = text_after(rest, "$(")).n && str_split(&rest, ')', &reference))
                map_put(&used, reference.p, reference.n, &used);
        }
        map_free(&used);
    }
}

static bool breaks_references(const struct object *before, const struct object *after)
{
    buf_auto struct buf old = BUF_INIT, new = BUF_INIT;
    if (!before || !after || before->body == after->body) return false;
    put_forward_references(object_pod_template(before), &old);
    put_forward_references(object_pod_template(after), &new);
    return new.len > old.len;
}

/* The order of variables is no difference of any field, but it decides which references are expanded. */
static void compare_variable_order(struct pod_comparison *p, uint64_t since)
{
    struct analysis *a = p->analysis;
    struct timeline *t = a->symptom->subject;
    size_t count = breaks_references(p->good, a->symptom->pod) ? timeline_fold(a->window, t) : 0;
    for (struct object_change *c = t->changes; count-- && c->event->revision < a->onset; c++)
        if (c->event->revision > since && breaks_references(c->before, c->after))
            suspect_add(
                a, c,
                pod_evidence(p, EVIDENCE_RECEIVED,
                             "a variable now refers to a later one, so it is not expanded"));
}

/* A tag that is pushed again changes what new containers run, without any change in the cluster. */
static void compare_digests(struct pod_comparison *p)
{
    enum { SHOWN_DIGITS = 12 };
    struct analysis *a = p->analysis;
    pod_each_container(c, p->pod) {
        struct str name = value_str(c.value, "name");
        struct str old = container_digest(p->good, name), new = container_digest(p->failing, name);
        mem_auto char *path = mem_printf("ontainers[name=%.*s].image\n", STR_ARGS(name));
        if (old.n < SHOWN_DIGITS || new.n < SHOWN_DIGITS) continue;
        a->verdict.checked[CHECK_DIGEST] = true;
        if (str_eq(old, new) || text_has(buf_str(&p->differing), path)) continue;
        struct suspect s = pod_evidence(
            p, str_eq(name, a->symptom->container) ? EVIDENCE_RECEIVED : EVIDENCE_PLAUSIBLE,
            "the last pod that worked ran the old digest; pin the image to it to go back");
        s.change = timeline_change(a->window, a->symptom->source, a->onset);
        s.sentence = window_printf(
            a->window,
            "the image %.*s was replaced outside the cluster: digest sha256:%.*s -> sha256:%.*s",
            STR_ARGS(value_str(c.value, "image")), SHOWN_DIGITS, old.p, SHOWN_DIGITS, new.p);
        if (s.change) suspect_keep(a, s);
    }
}

/* Compares with a working pod, or with all of the history if `good` has none. */
static void compare_with(struct pod_comparison *p, struct pod_run good)
{
    struct analysis *a = p->analysis;
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    uint64_t since = good.pod ? good.pod->id->created_revision : 0,
             created = s->pod->id->created_revision;
    p->good = good.pod;
    a->worked_after = since;
    a->verdict.checked[CHECK_POD] = a->verdict.checked[CHECK_CONFIG] = true;
    if (good.pod)
        p->variables = environment_compare(w, (struct pod_start){good.pod, good.started},
                                           (struct pod_start){s->pod, p->started});
    buf_clear(&p->differing);
    object_each_difference(w, good.pod, s->pod, put_difference_path, &p->differing);
    if (good.pod) { /* The template is as old as the ReplicaSet or Job that has it. */
        struct timeline *maker =
            timeline_owner(w, window_timeline(w, kind_pod, p->ns, object_name(good.pod)));
        const struct object *o = maker && maker != s->subject ? timeline_at(w, maker, since) : NULL;
        since = recorded_creation(w, o ? o : good.pod, s->subject);
    }
    compare_versions(a, s->subject, since, created, judge_template, p);
    compare_versions(a, s->source, created, a->onset, judge_template, p);
    object_each_difference(w, good.pod, s->pod, see_admitted_field, p);
    compare_configs(p, good.started);
    if (!good.pod) return;
    compare_digests(p);
    compare_variable_order(p, since);
    compare_service_links(p, good.started);
    compare_versions(a, window_timeline(w, kind_serviceaccount, p->ns, pod_account(p->pod)),
                     good.pod->id->created_revision, created, judge_account, p);
}

/* Returns whether a pod that was created before this revision fails too, which clears a change of the template. */
static bool older_pod_fails(const struct symptom *s, uint64_t revision)
{
    for (const struct symptom *o = s; o; o = o->others)
        if (o->pod && o->pod->id->created_revision < revision &&
            o->from.ms - s->from.ms < MINUTE_MS)
            return true;
    return false;
}

/* Returns how strongly a failure after some time speaks against the version of the pod, as opposed to something that
 * happened meanwhile. `rival` is the best evidence for the latter. */
static enum evidence late_failure_evidence(const struct analysis *a, const struct late_failure *f,
                                           enum evidence rival)
{
    /* One failure, or two, within these fractions of the earlier version's time without any are hardly chance. */
    enum { UNLIKELY = 20, UNLIKELY_TWICE = 4 };
    const struct symptom *s = a->symptom;
    bool is_soon = f->after_ms < MOUNT_MS || f->after_ms < f->baseline.ms / UNLIKELY;
    bool was_killed = s->reason == SYMPTOM_CRASH && text_has(s->message, "code 137|code 143");
    if (f->repeats && !f->varies)
        return rival >= EVIDENCE_INDIRECT ||
                       (!is_soon && f->after_ms > f->baseline.ms / UNLIKELY_TWICE)
                   ? EVIDENCE_PLAUSIBLE
                   : EVIDENCE_RECEIVED;
    /* A lower limit, a leak or a stricter probe may strike long after the pod started. */
    bool builds_up = s->reason == SYMPTOM_MEMORY || s->killed,
         is_sooner = f->after_ms < f->baseline.ms;
    if (!is_soon && builds_up && is_sooner && !rival) return EVIDENCE_PLAUSIBLE;
    if (!is_soon) return builds_up || is_sooner ? EVIDENCE_WEAK : EVIDENCE_NONE;
    if (rival >= EVIDENCE_PLAUSIBLE || (a->lacks_server && (!f->exited || f->varies)))
        return EVIDENCE_WEAK;
    return f->after_ms < MOUNT_MS && f->exited && !f->varies && !was_killed &&
                   !a->blames_surroundings
               ? EVIDENCE_INDIRECT
               : EVIDENCE_PLAUSIBLE;
}

/* Compares a pod that failed after it had been ready with an earlier one that lasted. */
static void compare_late(struct pod_comparison *p, const struct late_failure *f)
{
    struct analysis *a = p->analysis;
    struct window *w = a->window;
    enum evidence rival = EVIDENCE_NONE;
    for (size_t i = 0; i < a->verdict.count; i++) {
        const struct suspect *s = &a->verdict.suspects[i];
        enum evidence own = s->basis > EVIDENCE_WEAK ? s->evidence : EVIDENCE_WEAK;
        if (own > rival) rival = own;
    }
    /* A pod that passed its readiness probe has worked, unless every run ends in the same way. */
    bool has_worked = text_has(mp_get(p->pod, "spec").raw, "readinessProbe") && !f->repeats;
    p->most.evidence = late_failure_evidence(a, f, rival);
    p->has_run_well = p->most.evidence <= EVIDENCE_WEAK && a->symptom->reason != SYMPTOM_MEMORY;
    p->most.why = window_printf(w, "%s after about %" PRId64 " s, and the earlier version did not",
                                f->repeats ? "this version keeps failing" : "this version failed",
                                f->after_ms / SECOND_MS);
    w->too_short |= f->baseline.pod && p->most.evidence &&
                    f->baseline.pod->id->created_revision < w->first_revision;
    /* A version that has run well is not put in the headline for lack of anything else. */
    if (!rival && a->leads <= EVIDENCE_PLAUSIBLE)
        a->leads = p->most.evidence > EVIDENCE_WEAK ? EVIDENCE_WEAK : EVIDENCE_PLAUSIBLE;
    if (f->baseline.pod && p->most.evidence) {
        compare_with(p, f->baseline);
        if (!has_worked) follow_dependencies(a, f->baseline, p->is_script);
    }
    if (f->baseline.pod || p->most.evidence < EVIDENCE_INDIRECT || rival >= EVIDENCE_PLAUSIBLE ||
        a->blames_surroundings || f->after_ms > MOUNT_MS || has_worked)
        return;
    a->worked_after = 0;
    suspect_creation(a, "every run since then has failed");
}

void compare_pods(struct analysis *a, struct pod_run good)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    struct pod_comparison p = {a, doc_root(s->pod->body), s->subject->ns, .is_own = true};
    p.most.evidence = EVIDENCE_NAMED;
    p.started = s->started ? s->started : a->onset;
    p.failing = timeline_at(w, s->source, a->onset);
    struct pod_run own = pod_last_run(w, s->source, s->pod, s->from);
    struct late_failure late = pod_late_failure(w, s->source, s->pod, s->from);
    own.worked |= late.after_ms > 0;
    if (own.worked) good = own;
    /* A pod that soon recovered with the same inputs shows that they are fine, unless it just takes time to fail. */
    bool may_fail_again = late.repeats || (late.exited && !late.varies);
    if (s->to.revision && !s->replaced && symptom_ms(w, s) < STARTING_MS && !may_fail_again)
        a->needed = a->leads = EVIDENCE_CITED;
    comparison_begin(&p);
    compare_with(&p, good.worked ? good : (struct pod_run){0});
    if (is_container_failure(s))
        follow_dependencies(a, good, p.is_script);
    else if (good.worked && analysis_best(a) < EVIDENCE_INDIRECT)
        follow_node(a, good, good.ready.revision);
    if (late.after_ms) compare_late(&p, &late);
    for (size_t i = 0; i < a->verdict.count && s->subject != s->source; i++) {
        struct suspect *x = &a->verdict.suspects[i];
        if (x->change->of != s->subject || !older_pod_fails(s, x->change->event->revision) ||
            !change_touches(w, x->change, "template"))
            continue;
        x->evidence = x->basis = EVIDENCE_WEAK;
        x->why = "it is a difference, but a pod without it fails too";
    }
    comparison_free(&p);
}
