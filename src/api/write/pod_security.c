#include "api/write/pod_security.h"

#include "api/server/pod_policies.h"
#include "api/server/reply.h"
#include "api/server/request_audit.h"
#include "base/map.h"
#include "base/mem.h"
#include "proto/object/pod.h"

#include <stdlib.h>

/* The limit on the number of existing pods that are checked, as in Kubernetes. */
enum { CHECKED_MAX = 3000 };

/* Returns the pod itself, or the pod template of a workload, or MP_END for any other kind. */
static struct mp pod_of(const struct kind *kind, struct mp doc)
{
    return kind == kind_pod ? doc : pod_template_in(kind, doc);
}

/* If the pod violates the standard, this appends 'would violate PodSecurity "restricted:latest": ...' and returns
 * true. */
static bool would_violate(const struct pod_standard *s, struct mp pod, struct buf *text)
{
    buf_auto struct buf why = BUF_INIT;
    if (!s->level ||
        pod_standard_allows(s, mp_get(pod, "metadata"), mp_get(pod, "spec"), true, &why))
        return false;
    buf_puts(text, "would violate PodSecurity \"");
    pod_standard_put(s, text);
    buf_printf(text, "\": %s", why.data);
    return true;
}

/* Returns whether the core will reject the pod. Its error then makes a warning redundant. */
static bool will_be_refused(struct request *r, const struct pod_policy *p, struct mp pod)
{
    buf_auto struct buf unused = BUF_INIT;
    return r->route.kind == kind_pod &&
           gate_has_feature(r->api->options.gate, FEATURE_ENFORCEMENT) &&
           would_violate(&p->enforce, pod, &unused);
}

void pod_security_warn(struct request *r, struct mp doc, struct mp old)
{
    const struct pod_policy *p = pod_policies_find(r->api->pod_policies, r->route.ns);
    struct mp pod = p ? pod_of(r->route.kind, doc) : (struct mp){0};
    buf_auto struct buf warning = BUF_INIT, note = BUF_INIT;
    if (pod.type != MP_MAP) return;
    if (r->route.kind == kind_pod && !pod_needs_security_check(pod, old)) return;
    if (would_violate(&p->warn, pod, &warning) && !will_be_refused(r, p, pod))
        reply_warn(r, buf_str(&warning));
    if (r->audited && would_violate(&p->audit, pod, &note))
        request_annotate(r, "pod-security.kubernetes.io/audit-violations", buf_str(&note));
}

void pod_security_annotate(struct request *r)
{
    static const struct pod_standard privileged = {.version = POD_VERSION_LATEST};
    if (!r->audited || r->route.kind != kind_pod) return;
    buf_auto struct buf text = BUF_INIT;
    const struct pod_policy *p = pod_policies_find(r->api->pod_policies, r->route.ns);
    pod_standard_put(p ? &p->enforce : &privileged, &text);
    request_annotate(r, "pod-security.kubernetes.io/enforce-policy", buf_str(&text));
}

/* A group of pods that violate the same rules. */
struct offenders {
    char *why;
    struct str first; /* The alphabetically first pod name. */
    unsigned count;
};

static void offenders_add(struct map *all, struct str why, struct str name)
{
    struct offenders *o = map_get(all, why.p, why.n);
    if (!o) {
        o = mem_new(struct offenders);
        *o = (struct offenders){mem_strndup(why.p, why.n), name, 0};
        map_put(all, o->why, why.n, o);
    }
    if (str_cmp(name, o->first) < 0) o->first = name;
    o->count++;
}

static int offenders_compare(const void *a, const void *b)
{
    return strcmp((*(struct offenders *const *)a)->why, (*(struct offenders *const *)b)->why);
}

static void offenders_warn(struct request *r, const struct offenders *o)
{
    buf_auto struct buf text = BUF_INIT;
    buf_printf(&text, "%.*s", STR_ARGS(o->first));
    if (o->count > 1)
        buf_printf(&text, " (and %u other pod%s)", o->count - 1, o->count > 2 ? "s" : "");
    buf_printf(&text, ": %s", o->why);
    reply_warn(r, buf_str(&text));
}

/* Sends the warnings, and frees the map and its entries. */
static void offenders_report(struct request *r, const struct pod_standard *enforced,
                             struct map *all)
{
    buf_auto struct buf text = BUF_INIT;
    mem_auto struct offenders **sorted = mem_alloc((all->count + 1) * sizeof(struct offenders *));
    size_t n = 0;
    struct offenders *o;
    for (size_t i = 0; (o = map_next(all, &i));) sorted[n++] = o;
    if (n) {
        qsort(sorted, n, sizeof(struct offenders *), offenders_compare);
        buf_printf(&text,
                   "existing pods in namespace \"%.*s\" violate the new PodSecurity enforce level "
                   "\"",
                   STR_ARGS(r->route.name));
        pod_standard_put(enforced, &text);
        buf_putc(&text, '"');
        reply_warn(r, buf_str(&text));
    }
    for (size_t i = 0; i < n; i++) {
        offenders_warn(r, sorted[i]);
        mem_free(sorted[i]->why);
        mem_free(sorted[i]);
    }
    map_free(all);
}

void pod_security_warn_existing(struct request *r, const struct pod_standard *enforced,
                                struct object *const *pods, size_t count)
{
    struct map offenders = {0};
    buf_auto struct buf why = BUF_INIT, text = BUF_INIT;
    const struct doc *last = NULL; /* Pods from one template share their body. */
    size_t checked = count < CHECKED_MAX ? count : CHECKED_MAX;
    for (size_t i = 0; i < checked; i++) {
        if (pods[i]->body != last) {
            doc_auto struct doc *whole = doc_whole(pods[i]->body);
            struct mp body = doc_root(whole);
            buf_clear(&why);
            pod_standard_allows(enforced, mp_get(body, "metadata"), mp_get(body, "spec"), false,
                                &why);
        }
        last = pods[i]->body;
        if (why.len) offenders_add(&offenders, buf_str(&why), object_name(pods[i]));
    }
    if (checked < count) {
        buf_printf(&text,
                   "new PodSecurity enforce level only checked against the first %zu of %zu "
                   "existing pods",
                   checked, count);
        reply_warn(r, buf_str(&text));
    }
    offenders_report(r, enforced, &offenders);
}
