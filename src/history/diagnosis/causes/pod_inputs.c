/* Compares everything that went into the last pod that worked with what went into the first pod that failed: the pod
 * after admission, its ConfigMaps and Secrets, its permissions, and the Services that it names. */
#include "history/diagnosis/causes/analysis.h"
#include "proto/codec/json.h"
#include "proto/scalar/quantity.h"

#include <ctype.h>

enum { HASH_DIGITS = 6 };
/* These fields decide where a pod runs or how it ends, and cannot make its containers fail. */
#define PLACEMENT_FIELDS                                                                           \
    "nodeSelector|affinity|tolerations|topologySpread|priority|preemption|schedul|nodeName"
#define INERT_FIELDS                                                                               \
    "terminationGrace|terminationMessage|preStop|kube-api-access|.ports|spec.hostname|imagePull"
/* Variables with these words conventionally mark a release or force a restart. */
#define STAMP_WORDS                                                                                \
    "version|release|build|revision|commit|deployed|restart|checksum|log_level|loglevel"
/* Common libraries and runtimes read variables with these words, whatever the program is. */
#define AMBIENT_WORDS "_proxy|_options|_opts|ld_pre|ld_lib|ssl_cert|godebug|gomemlimit"
#define LOGIN_WORDS   "uthentic|nauthorized|assword|redential|ccess denied|login"

struct pod_comparison {
    struct analysis *analysis;
    struct mp pod; /* The failing pod, or the template of a workload that the subject talks to. */
    struct str ns;
    struct buf text;           /* What pod_put_text gives for it. */
    bool is_script;            /* It runs a shell script, so its text shows what it reads. */
    struct buf differing;      /* The paths at which the two pods differ. */
    struct buf explained;      /* Those of them that a change of the template explains. */
    const struct object *good; /* The working pod, or NULL. */
    bool is_own;               /* These are the subject's own pods. */
    enum evidence most;
    uint64_t started; /* The revision by which the failing container had started. */
};

static struct suspect graded(const struct pod_comparison *p, enum evidence evidence,
                             const char *why)
{
    if (evidence > p->most && (evidence != EVIDENCE_NAMED || !p->is_own)) evidence = p->most;
    if (!p->is_own && p->most == EVIDENCE_WEAK) why = "it changed a workload that it depends on";
    return evidence_of(evidence, why);
}

static bool is_stamp(const struct changed_field *f, struct str key)
{
    struct str value = mp_str(f->after);
    size_t digits = 0;
    while (digits < value.n && isxdigit((unsigned char)value.p[digits])) digits++;
    return text_has(key, STAMP_WORDS) ||
           (digits == value.n && digits >= HASH_DIGITS && f->change->of->kind != kind_secret);
}

/* Judges a changed variable or configuration value. The evidence is weak if the container's script does not mention the
 * value, if the value is new, or if it only marks a release. */
static struct suspect judge_value(const struct pod_comparison *p, const struct changed_field *f,
                                  bool mentioned)
{
    const struct analysis *a = p->analysis;
    mem_auto char *key = mem_printf("%.*s", STR_ARGS(f->key));
    for (char *c = key; *c; c++) *c = (char)tolower((unsigned char)*c);
    bool stamp = f->change && is_stamp(f, str_of(key));
    bool reads_log = a->errors.n && f->change && analysis_may_see(a, f->change->of);
    struct str message = a->symptom->message, errors = reads_log ? a->errors : STR("");
    if (str_starts(message, "container ")) message = text_after(message, ": ");
    mem_auto char *failure = mem_printf("%.*s\n%.*s", STR_ARGS(message), STR_ARGS(errors));
    struct changed_field value = *f;
    /* A file has many settings, so its name alone proves less. */
    if (strchr(key, '.')) value.key = (struct str){0};
    if (stamp) value.words = (struct str){0};
    if (p->is_own && field_is_named(&value, str_of(failure)))
        return graded(p, EVIDENCE_NAMED, NAMED_BY_FAILURE);
    if (p->is_own && text_names(str_of(failure), f->key))
        return graded(p, EVIDENCE_CITED, "the failure names this file");
    if (p->is_own && f->change && f->change->of->kind == kind_secret && !f->is_addition &&
        text_has(str_of(failure), LOGIN_WORDS))
        return graded(p, EVIDENCE_CITED,
                      "it changed a Secret that the pods receive, and they fail to authenticate");
    if (mentioned || text_has(str_of(key), AMBIENT_WORDS))
        return graded(
            p, EVIDENCE_RECEIVED,
            "the container uses this value, and it differs from the last one that worked");
    if (p->is_script || f->is_addition || stamp)
        return graded(p, EVIDENCE_WEAK, "the pods receive it, but nothing shows that they use it");
    return graded(p, EVIDENCE_RECEIVED, "the last pod that worked had another value");
}

/* --- the pod itself --- */

static bool lowers_limit(const struct changed_field *f, const char *resource)
{
    struct mp values[] = {f->before, f->after};
    int64_t amounts[2];
    for (int i = 0; i < 2; i++) {
        if (str_ends(f->path, "resources")) values[i] = mp_get(values[i], "limits");
        if (!str_ends(f->path, resource)) values[i] = mp_get(values[i], resource);
        if (!quantity_milli(mp_str(values[i]), &amounts[i])) amounts[i] = INT64_MAX;
    }
    return amounts[1] < amounts[0] && !text_has(f->path, ".requests");
}

static struct suspect judge_limits(const struct pod_comparison *p, const struct changed_field *f,
                                   enum symptom_reason reason)
{
    if (lowers_limit(f, "memory"))
        return graded(p, reason == SYMPTOM_MEMORY ? EVIDENCE_NAMED : EVIDENCE_WEAK,
                      "it lowered the memory limit");
    if (!lowers_limit(f, "cpu")) return NO_EVIDENCE;
    bool is_slow = text_has(p->analysis->symptom->message, "time|deadline");
    return graded(p, is_slow ? EVIDENCE_RECEIVED : EVIDENCE_WEAK, "it lowered the CPU limit");
}

static struct suspect judge_probe(const struct pod_comparison *p, const struct changed_field *f,
                                  struct str path)
{
    const struct symptom *s = p->analysis->symptom;
    const char *failing = s->message.n ? "readiness" : "readiness|startup";
    if (str_starts(s->message, "Liveness")) failing = "liveness|startup";
    if (str_starts(s->message, "Startup")) failing = "startup";
    if (!p->is_own || s->reason != SYMPTOM_PROBE || !text_has(path, failing)) return NO_EVIDENCE;
    if (!text_has(path, "Seconds|Threshold"))
        return graded(p, EVIDENCE_NAMED, "it changed the probe that fails");
    bool tightens =
        mp_i64(f->after, 0) < mp_i64(f->before, 0) && (s->killed || text_has(path, "timeout"));
    bool delays = text_has(f->path, "initialDelay") && !s->message.n;
    return graded(p, tightens || delays ? EVIDENCE_RECEIVED : EVIDENCE_WEAK,
                  "it changed the timing of the probe that fails");
}

/* Judges a field of a pod that did not start, which only a few fields can be responsible for. */
static enum evidence judge_start_field(const struct symptom *s, const struct changed_field *f,
                                       struct str path)
{
    static const char *const by_reason[SYMPTOM_NONE + 1] = {
        [SYMPTOM_IMAGE] = ".image|serviceAccount",
        [SYMPTOM_CONFIG] = "olume|From|securityContext|subPath",
        [SYMPTOM_CLAIM] = "volumes",
        [SYMPTOM_FULL] = "resources"};
    const char *fields = by_reason[s->reason] ? by_reason[s->reason] : PLACEMENT_FIELDS;
    if (s->reason == SYMPTOM_CONFIG && text_has(s->message, "image"))
        fields = ".image|securityContext";
    bool is_whole = text_has(path, "ontainers") && f->after.type != MP_STR && !text_has(path, "].");
    if (!text_has(path, fields) && !is_whole) return EVIDENCE_NONE;
    if (field_is_named(f, s->message)) return EVIDENCE_NAMED;
    return is_whole ? EVIDENCE_WEAK : EVIDENCE_RECEIVED;
}

/* Judges a field of the pod by whether it can lead to this kind of failure. */
static struct suspect judge_pod_field(const struct pod_comparison *p, const struct changed_field *f,
                                      struct str whole_path)
{
    /* The names of containers and volumes are left out, so that one called "scheduler" is not taken for a field. */
    buf_auto struct buf fields = BUF_INIT;
    for (struct str rest = whole_path, part; str_split(&rest, '[', &part);
         str_split(&rest, ']', &part))
        buf_printf(&fields, "%.*s%s", STR_ARGS(part), rest.p ? "[]" : "");
    struct str path = buf_str(&fields);
    static const char differs[] = "the last pod that worked did not have it";
    const struct symptom *s = p->analysis->symptom;
    enum symptom_reason reason = p->is_own ? s->reason : SYMPTOM_CRASH;
    if (!str_starts(path, "spec")) return NO_EVIDENCE;
    if (reason <= SYMPTOM_CONFIG || reason >= SYMPTOM_CLAIM)
        return graded(p, judge_start_field(s, f, path), differs);
    if (text_has(path, ".env[")) return judge_value(p, f, text_names(buf_str(&p->text), f->key));
    if (text_has(path, ".resources")) return judge_limits(p, f, reason);
    if (text_has(path, "Probe")) return judge_probe(p, f, path);
    if (text_has(path, PLACEMENT_FIELDS "|" INERT_FIELDS)) {
        if (text_has(path, ".ports") && reason == SYMPTOM_PROBE && field_is_named(f, s->message))
            return graded(p, EVIDENCE_NAMED, differs);
        if (!text_has(path, ".ports|nodeSelector|affinity")) return NO_EVIDENCE;
        return graded(p, EVIDENCE_WEAK, differs);
    }
    /* When the first variable is added or the last one is removed, the difference is the whole `env` list. */
    if (str_ends(path, ".env")) {
        bool mentioned = false;
        for (struct mp_iter it = mp_items(f->is_addition ? f->after : f->before);
             mp_iter_next(&it);)
            mentioned |= text_names(buf_str(&p->text), mp_str(mp_get(it.value, "name")));
        return judge_value(p, f, mentioned);
    }
    if (p->is_own && text_has(path, "securityContext|olume") && field_is_named(f, s->message))
        return graded(p, EVIDENCE_NAMED, NAMED_BY_FAILURE);
    mem_auto char *own = mem_printf("[name=%.*s]", STR_ARGS(s->container));
    bool of_other = p->is_own && s->container.n && str_starts(path, "spec.containers[") &&
                    !text_has(whole_path, own);
    return graded(p, of_other ? EVIDENCE_INDIRECT : EVIDENCE_RECEIVED, differs);
}

static struct suspect judge_template(void *ctx, const struct changed_field *f)
{
    struct pod_comparison *p = ctx;
    /* Pods with the same inputs can exhaust something that they share, such as the connections of a database. */
    if (p->good && p->is_own && str_is(f->path, "spec.replicas") && is_large_scale_up(f->change))
        return graded(p, EVIDENCE_INDIRECT,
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
    if (!m.suspect.evidence || paths_overlap(buf_str(&p->explained), d->path)) return;
    if (text_has(d->path, ".env") && m.suspect.evidence == EVIDENCE_WEAK)
        m.suspect = graded(p, EVIDENCE_INDIRECT, NULL);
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

static struct suspect judge_config(void *ctx, const struct changed_field *f)
{
    struct pod_comparison p = *(const struct pod_comparison *)ctx;
    const struct symptom *s = p.analysis->symptom;
    const struct past_event *e = f->change->event;
    const struct timeline *t = f->change->of;
    struct changed_field field = *f;
    if (!text_has(f->path, "data|Data|(deleted)") || str_starts(f->path, "metadata"))
        return NO_EVIDENCE;
    if (p.is_own && s->reason == SYMPTOM_IMAGE) {
        if (t->kind != kind_secret) return NO_EVIDENCE;
        for (struct mp_iter it = mp_items(mp_path(p.pod, "spec.imagePullSecrets"));
             mp_iter_next(&it);)
            if (str_eq(mp_str(mp_get(it.value, "name")), t->name))
                return graded(&p, EVIDENCE_RECEIVED, "the pods use it as an image pull Secret");
        return NO_EVIDENCE;
    }
    if (str_is(f->path, "data")) field.key = (struct str){0};
    struct key_use use = pod_key_use(p.pod, buf_str(&p.text), t, field.key);
    /* A running container does not see changed variables. It does see a changed file, but that counts only if the
     * failure followed within MOUNT_MS. */
    bool reached = e->revision <= p.started || (use.live && s->from.ms - e->time_ms < MOUNT_MS);
    if (!use.live && !(use.at_start && reached)) return NO_EVIDENCE;
    if (!reached) p.most = EVIDENCE_WEAK;
    return judge_value(&p, &field, use.mentioned || !field.key.n);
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
                      enum evidence most)
{
    struct window *w = a->window;
    struct mp pod = object_pod_template(timeline_at(w, workload, a->onset));
    struct pod_comparison p = {a, pod, workload->ns, .most = most};
    /* Changes reach the subject only through pods that started with them. */
    struct pod_run now = workload_last_run(w, workload, a->symptom->from);
    struct pod_run then = workload_last_run(w, workload, (struct instant){.revision = good});
    p.started = most == EVIDENCE_WEAK ? now.ready.revision : a->onset;
    comparison_begin(&p);
    compare_versions(a, workload, good, p.started, judge_template, &p);
    compare_configs(&p, then.pod && now.started > good ? then.started : good);
    comparison_free(&p);
}

static struct suspect judge_account(void *p, const struct changed_field *f)
{
    return graded(p, text_has(f->path, "automount") ? EVIDENCE_RECEIVED : EVIDENCE_NONE,
                  "it changed whether the pods get a token");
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
    buf_clear(&p->differing);
    object_each_difference(w, good.pod, s->pod, put_difference_path, &p->differing);
    if (good.pod) { /* The template is as old as the ReplicaSet or Job that has it. */
        struct timeline *maker =
            timeline_owner(w, window_timeline(w, kind_pod, p->ns, object_name(good.pod)));
        const struct object *o = maker && maker != s->subject ? timeline_at(w, maker, since) : NULL;
        if (o) since = o->id->created_revision;
    }
    compare_versions(a, s->subject, since, created, judge_template, p);
    compare_versions(a, s->source, created, a->onset, judge_template, p);
    object_each_difference(w, good.pod, s->pod, see_admitted_field, p);
    compare_configs(p, good.started);
    if (!good.pod) return;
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

void compare_pods(struct analysis *a, struct pod_run good)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    struct pod_comparison p = {a, doc_root(s->pod->body), s->subject->ns, .is_own = true};
    p.most = EVIDENCE_NAMED;
    p.started = s->started ? s->started : a->onset;
    struct pod_run own = pod_last_run(w, s->source, s->pod, s->from);
    bool used = false;
    if (own.worked) good = own;
    comparison_begin(&p);
    compare_with(&p, good.worked ? good : (struct pod_run){0});
    if (own.worked) { /* A lower limit or a stricter probe may strike long after the pod started. */
        struct pod_run earlier = workload_last_run(
            w, s->subject, (struct instant){.revision = s->pod->id->created_revision});
        p.most = EVIDENCE_WEAK;
        if (earlier.worked && (s->reason == SYMPTOM_MEMORY || s->killed || own.ms < MOUNT_MS))
            compare_with(&p, earlier);
    }
    for (size_t i = 0; i < a->verdict.count && s->subject != s->source; i++) {
        struct suspect *x = &a->verdict.suspects[i];
        if (x->change->of == s->subject && older_pod_fails(s, x->change->event->revision))
            x->evidence = EVIDENCE_WEAK;
    }
    if (is_container_failure(s)) follow_dependencies(a, good, p.is_script);
    for (size_t i = 0; i < a->verdict.count; i++)
        used |= a->verdict.suspects[i].evidence > EVIDENCE_WEAK;
    if (good.worked && !used && !a->verdict.explanation && s->pod->node)
        a->verdict.explanation = window_printf(
            w, "%s look %soutside the cluster",
            a->verdict.count
                ? "the evidence against each suspected change is weak; if none is the cause,"
                : "nothing that these pods receive has changed;",
            good.pod->node != s->pod->node ? "at their node, or " : "");
    comparison_free(&p);
}
