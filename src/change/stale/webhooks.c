/* Guesses which pods a mutating webhook would treat differently after the undo, because a fork cannot call one. */
#include "actors/admission/issuers/account_tokens.h"
#include "change/stale/search.h"
#include "kube/selector/selector.h"

/* ---- What webhooks have done to a pod */

/* Returns whether the cluster itself adds this toleration, volume, mount or variable. */
static bool is_usual_element(struct mp element)
{
    return str_starts(stale_text(element, "key"), "node.kubernetes.io/") ||
           str_starts(stale_text(element, "name"), TOKEN_VOLUME_PREFIX) ||
           mp_get(element, "persistentVolumeClaim").type == MP_MAP ||
           mp_is(mp_get(element, "name"), "JOB_COMPLETION_INDEX");
}

/* Returns whether the cluster itself can make this difference between a template and its pods. */
static bool is_usual_difference(const struct difference *d)
{
    static const char *const usual[] = {
        "spec.nodeName",           "spec.priority",        "spec.priorityClassName",
        "spec.preemptionPolicy",   "spec.serviceAccount",  "spec.serviceAccountName",
        "spec.enableServiceLinks", "spec.hostname",        "spec.subdomain",
        "spec.overhead",           "spec.imagePullSecrets"};
    for (size_t i = 0; i < COUNT_OF(usual); i++)
        if (path_is_within(d->path, str_of(usual[i]))) return true;
    /* A DaemonSet pins each pod to its node. */
    if (path_is_within(d->path, STR("spec.affinity")) &&
        value_mentions(d->after, STR("metadata.name")))
        return true;
    if (d->after.type == MP_ARRAY &&
        (d->before.type == MP_END || str_is(d->path, "spec.tolerations"))) {
        size_t others = 0;
        mp_each(it, d->after) others += !is_usual_element(it.value);
        return others <= d->before.count;
    }
    mem_auto char *path = mem_strndup(d->path.p, d->path.n);
    return d->before.type == MP_END &&
           (path_is_within(d->path, STR("metadata")) || strstr(path, ".resources.requests") ||
            is_usual_element(d->after));
}

struct mutation_trace {
    /* If this is set, the difference must have a text that the step removes. */
    const struct undo_step *input;
    struct buf text;
};

static void note_mutation(void *ctx, const struct difference *d)
{
    struct mutation_trace *t = ctx;
    if (t->text.len || is_usual_difference(d)) return;
    if (!t->input || step_left_text_in(t->input, d->after))
        buf_printf(&t->text, ", and differs from its template in %.*s", STR_ARGS(d->path));
}

static void blame_if_mutated(struct candidate *c, const struct undo_step *step,
                             struct mutation_trace t)
{
    buf_auto struct buf bare = BUF_INIT;
    struct mp metadata = mp_get(c->object, "metadata");
    if (c->cause || c->template.type == MP_END) return;
    record_write(&bare, RECORD(FIELD_MAP("metadata", FIELD_COPY("labels", metadata),
                                         FIELD_COPY("annotations", metadata)),
                               FIELD_COPY("spec", c->object)));
    difference_each(kind_pod->versions[0].type, c->template, mp_read_buf(&bare), note_mutation, &t);
    if (t.text.len) candidate_blame(c, step, "was admitted after the change of", t.text.data);
    buf_free(&t.text);
}

/* A webhook can read anything, so a change of its likely inputs counts only if the new text is in the pod. */
static void check_webhook_input(struct candidate *c, const struct undo_step *step)
{
    if (step && step_precedes_creation(step, c->object))
        blame_if_mutated(c, step, (struct mutation_trace){.input = step});
}

/* ---- Which of them are called, before and after the undo */

struct treatment {
    struct candidate *candidate;
    bool is_undone;
    const struct undo_step *step; /* The first step that changes one of the inputs. */
    struct buf inputs; /* All that decides the mutation. It is empty if the pod is not selected. */
    bool is_targeted;  /* The pod is selected by a label, so it is meant to be mutated. */
};

static struct mp treatment_read(struct treatment *t, const struct kind *kind, struct str name)
{
    struct candidate *c = t->candidate;
    const struct undo_step *step = stale_step(c->search, kind, STR(""), name);
    if (!step) return stale_get(c->search, kind, STR(""), name);
    if (!step_precedes_creation(step, c->object)) return step->wanted;
    if (!t->step) t->step = step;
    return t->is_undone ? step->wanted : step->now;
}

static bool labels_match(struct treatment *t, struct mp label_selector, struct mp object)
{
    struct selector *selector = NULL;
    if (label_selector.type != MP_MAP || object.type != MP_MAP) return true;
    if (selector_from_doc(label_selector, &selector, NULL)) return false;
    bool matches = selector_matches(selector, mp_path(object, "metadata.labels"));
    t->is_targeted |= matches && !selector_matches(selector, (struct mp){0});
    selector_free(selector);
    return matches;
}

static bool treatment_selects(struct treatment *t, struct mp webhook)
{
    const struct candidate *c = t->candidate;
    bool has_pods = false;
    mp_path_each(it, webhook, "rules") {
        struct mp resources = mp_get(it.value, "resources");
        has_pods |= value_mentions(resources, STR("pods")) || value_mentions(resources, STR("*")) ||
                    value_mentions(resources, STR("*/*"));
    }
    return has_pods && labels_match(t, mp_get(webhook, "objectSelector"), c->object) &&
           labels_match(t, mp_get(webhook, "namespaceSelector"),
                        treatment_read(t, kind_namespace, c->ns));
}

static struct treatment treatment_of(struct candidate *c, struct str configuration, bool is_undone)
{
    struct treatment t = {.candidate = c, .is_undone = is_undone};
    mp_path_each(it, treatment_read(&t, kind_mutating_webhooks, configuration), "webhooks")
        if (treatment_selects(&t, it.value))
            record_write(&t.inputs, RECORD(FIELD_COPY("clientConfig", it.value),
                                           FIELD_COPY("matchConditions", it.value)));
    return t;
}

/* A pod does not record who mutated it, so any difference from its template counts that a webhook can have made. A
 * mutation that the pod has missed leaves no trace at all. */
static void check_configuration(struct candidate *c, struct str name)
{
    struct treatment now = treatment_of(c, name, false), undone = treatment_of(c, name, true);
    buf_auto struct buf before = now.inputs, after = undone.inputs;
    const struct undo_step *step = now.step ? now.step : undone.step;
    if (!step || str_eq(buf_str(&before), buf_str(&after))) return;
    bool is_ready = listed_pod_is_ready(c->object);
    if (before.len) blame_if_mutated(c, step, (struct mutation_trace){0});
    if (is_ready ? !before.len && undone.is_targeted : !before.len || c->template.type == MP_END)
        candidate_blame(c, step, "was admitted after the change of", "");
}

void stale_check_webhooks(struct candidate *c)
{
    struct stale_search *s = c->search;
    mp_each(it, s->webhook_names)
        if (!c->cause) check_configuration(c, mp_str(it.value));
    check_webhook_input(c, stale_step(s, kind_namespace, c->ns, c->ns));
    check_webhook_input(c, stale_step(s, kind_serviceaccount, c->ns,
                                      stale_text(c->object, "spec.serviceAccountName")));
    for (const struct undo_step **step = s->webhook_neighbors; *step && !c->cause; step++) {
        check_webhook_input(c, *step);
        c->delayed = c->optional = c->cause != NULL;
    }
}

void stale_prepare_webhooks(struct stale_search *s)
{
    record_list_auto struct record_list names = {0};
    struct map homes = {0};
    size_t count = 0;
    mp_each(configuration, stale_versions(s, kind_mutating_webhooks)) {
        record_list_add(&names, FIELD_TEXT(NULL, stale_text(configuration.value, "metadata.name")));
        mp_path_each(it, configuration.value, "webhooks") {
            struct str ns = stale_text(it.value, "clientConfig.service.namespace");
            if (ns.n) map_put(&homes, ns.p, ns.n, s);
        }
    }
    s->webhook_names = stale_keep(s, record_list_end(&names).raw);
    s->webhook_neighbors = arena_array(s->memory, const struct undo_step *, s->steps->count + 1);
    for (const struct undo_step *i = s->steps->items; i < s->steps->items + s->steps->count; i++)
        if (i->action != UNDO_NONE && map_get(&homes, i->ns, strlen(i->ns)))
            s->webhook_neighbors[count++] = i;
    map_free(&homes);
}
