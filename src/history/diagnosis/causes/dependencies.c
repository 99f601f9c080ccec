/* Follows a symptom to the Services that its subject needs, in any namespace, and to its permissions. */
#include "history/diagnosis/causes/analysis.h"

/* A client notices a failure of its server within NOTICE_MS. The Endpoints may show it up to LAG_MS later than that. */
enum { NOTICE_MS = MINUTE_MS, LAG_MS = SECOND_MS };

void analysis_follow_service(struct analysis *a, struct timeline *service, uint64_t good)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    symptoms_examine(a->all, service->ns);
    analysis_each_symptom(other, a) {
        bool was_over = other->to.revision && other->to.ms < s->from.ms - NOTICE_MS;
        bool blocks_others = other->reason == SYMPTOM_NETWORK && other->named != s->subject;
        if (other->subject != service || other->from.revision < good || was_over ||
            other->from.ms > s->from.ms + LAG_MS ||
            (blocks_others && kind_has_pods(s->subject->kind)))
            continue;
        bool is_down = other->reason == SYMPTOM_ENDPOINTS ? !other->ready : !other->minor;
        /* A client that outlasts the outage may have kept the address that the Service had before. */
        bool has_moved =
            !mp_same(timeline_field(w, service, good ? good : a->onset, "spec.clusterIP"),
                     timeline_field(w, service, a->onset, "spec.clusterIP"));
        int64_t grace_ms = s->to.revision || other->to.ms > s->from.ms ? NOTICE_MS : 0;
        bool has_recovered = other->to.revision && !has_moved &&
                             other->to.ms + grace_ms < s->from.ms + symptom_ms(w, s);
        enum evidence evidence = is_down ? EVIDENCE_NAMED : EVIDENCE_RECEIVED;
        if (has_recovered || other->ready) evidence = EVIDENCE_WEAK;
        if (is_down && !has_recovered && text_has(s->message, "failed calling webhook"))
            evidence = EVIDENCE_PROVEN;
        const char *why =
            window_printf(w, "it depends on %s, which %s", timeline_title(w, service),
                          other->named ? "has changed in a way that affects it" : other->text);
        analysis_inherit(a, other, evidence, why);
    }
}

/* Pods that find each other through a headless Service need its settings, and enough of their peers. */
static struct suspect judge_peers(void *ctx, const struct changed_field *f)
{
    const struct object_change *c = f->change;
    bool counts = c->of->kind == kind_service
                      ? text_has(f->path, "publishNotReady|spec.selector|(deleted)")
                      : str_is(f->path, "spec.replicas") &&
                            object_wanted_pods(c->after) * 2 <= object_wanted_pods(c->before);
    (void)ctx;
    return evidence_of(counts ? EVIDENCE_RECEIVED : EVIDENCE_NONE,
                       "the pods look for their peers, and this change made them unreachable");
}

/* Adds the Services that only the container's log names, and checks the connections to them. */
static void add_logged_services(struct analysis *a, struct timelines *services)
{
    struct timelines logged = {0}, *added = &a->all->logged;
    text_add_services(a->window, a->errors, a->symptom->subject->ns, true, &logged);
    for (unsigned i = 0; i < logged.count; i++)
        if (!timelines_have(services, logged.items[i]) && analysis_may_see(a, logged.items[i])) {
            timelines_add(services, logged.items[i]);
            timelines_add(added, logged.items[i]);
        }
    if (added->count) find_blocked_connections(a->all, a->symptom->subject);
    added->count = 0;
}

static void follow_services(struct analysis *a, struct pod_run good, struct str text)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    struct timelines services = {0};
    struct mp pod;
    uint64_t fine = good.worked ? good.ready.revision : 0, recent = fine;
    text_add_services(w, text, s->subject->ns, true, &services);
    add_logged_services(a, &services);
    /* A pod that kept running was fine with whatever its servers did until shortly before. */
    for (const struct user_change *u = w->changes;
         good.pod && good.pod->id == s->pod->id && u->event; u++)
        if (u->event->time_ms < s->from.ms - MOUNT_MS && u->event->revision > recent)
            recent = u->event->revision;
    for (unsigned i = 0; i < services.count; i++) {
        struct timeline *t = services.items[i];
        const struct object *service = timeline_at(w, t, a->onset);
        if (!str_eq(t->ns, s->subject->ns) || !service_selects(service, doc_root(s->pod->body))) {
            analysis_follow_service(a, t, fine);
            window_each_workload(server, pod, w, t->ns, a->onset)
                if (fine && service_selects(service, pod))
                    compare_workload(a, server, recent, EVIDENCE_WEAK);
        } else if (fine && mp_is(object_field(service, "spec.clusterIP"), "None")) {
            compare_versions(a, t, fine, a->onset, judge_peers, NULL);
            compare_versions(a, s->subject, recent, a->onset, judge_peers, NULL);
        }
    }
}

void follow_dependencies(struct analysis *a, struct pod_run good, bool is_script)
{
    const struct symptom *s = a->symptom;
    buf_auto struct buf text = BUF_INIT;
    pod_put_text(a->window, doc_root(s->pod->body), s->subject->ns, a->onset, true, &text);
    buf_printf(&text, "\n%.*s", STR_ARGS(s->from_event ? s->message : (struct str){0}));
    follow_services(a, good, buf_str(&text));
    analysis_each_symptom(other, a) {
        bool affects = other->subject == s->subject || timelines_have(&other->affected, s->subject);
        bool is_access = other->reason >= SYMPTOM_NETWORK && other->reason <= SYMPTOM_CERTIFICATE;
        bool was_harmless = good.worked && other->from.revision < good.ready.revision;
        if (!affects || !is_access || was_harmless || other->subject->kind == kind_service ||
            !symptom_overlaps(other, s->from, s->from))
            continue;
        const char *signs = other->reason == SYMPTOM_NETWORK ? "://|nslookup|nc "
                                                             : "serviceaccount|KUBERNETES|kube";
        bool fits =
            !is_script || other->reason == SYMPTOM_CERTIFICATE || text_has(buf_str(&text), signs);
        enum evidence if_minor = fits ? EVIDENCE_RECEIVED : EVIDENCE_WEAK;
        const char *why =
            window_printf(a->window, "%s %s", timeline_title(a->window, other->subject),
                          other->named ? "has another certificate" : other->text);
        analysis_inherit(a, other, other->minor ? if_minor : EVIDENCE_NAMED, why);
    }
}
