/* Follows failing pods to what they depend on: Services in any namespace, permissions and certificates. */
#include "history/diagnosis/causes/analysis.h"
#include "history/diagnosis/symptoms/finders.h"

/* A client notices a failure of its server within NOTICE_MS. The Endpoints may show it up to LAG_MS later than that. */
enum { NOTICE_MS = MINUTE_MS, LAG_MS = SECOND_MS, FURTHER_HOPS = 2 };

fact_set if_unchanged(const struct analysis *a)
{
    bool has_changed = analysis_found(a, FACT_USED, 0) ||
                       analysis_found(a, FACT_INPUT, FACT_UNUSED | FACT_UNRELATED);
    return a->symptom->was_ready || !has_changed ? FACT_SUDDEN : 0;
}

/* Returns whether this symptom of a Service began in time, and concerns the subject. */
static bool may_have_hit(const struct symptom *s, const struct symptom *outage, uint64_t good)
{
    bool blocks_others = outage->reason == SYMPTOM_NETWORK && outage->named != s->subject;
    if (blocks_others && kind_has_pods(s->subject->kind)) return false;
    /* A client that gets through only now and then has been failing since its first episode. */
    const struct symptom *first = s->series ? s->series->first : s;
    bool set_it_off = !outage->to.revision && outage->from.revision < first->from.revision &&
                      first->from.ms - outage->from.ms < NOTICE_MS;
    if (outage->from.revision < good && (first == s || !set_it_off)) return false;
    if (outage->to.revision && outage->to.ms < s->from.ms - NOTICE_MS) return false;
    if (outage->from.ms <= s->from.ms + LAG_MS) return true;
    /* The symptom of a Service that has never served dates from the last change of its Endpoints. */
    bool never_served = outage->reason == SYMPTOM_ENDPOINTS && !outage->sign;
    return never_served && !s->pod && !s->to.revision &&
           text_names(s->message, outage->subject->name);
}

/* Returns whether the subject went on failing after the Service had recovered. */
static bool outlasts_outage(const struct analysis *a, const struct symptom *outage, uint64_t good)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    if (!outage->to.revision) return false;
    /* A client may have kept the address that the Service had before. */
    if (good && !mp_same(timeline_field(w, outage->subject, good, "spec.clusterIP"),
                         timeline_field(w, outage->subject, a->onset, "spec.clusterIP")))
        return false;
    bool gets_through = a->verdict.failure & (FAILURE_LOGIN | FAILURE_DENIED | FAILURE_CERTIFICATE);
    bool may_notice_late = !gets_through && (s->to.revision || outage->to.ms > s->from.ms);
    return outage->to.ms + (may_notice_late ? NOTICE_MS : 0) < s->from.ms + symptom_ms(w, s);
}

/* A Service that has long been down does not explain a failure of the program itself. */
static bool did_without(const struct analysis *a, const struct symptom *outage)
{
    const struct symptom *s = a->symptom;
    if (!is_container_failure(s) || !(a->verdict.failure & FAILURES_LOCAL)) return false;
    return outage->from.ms < s->from.ms - NOTICE_MS &&
           !text_names(a->errors, outage->subject->name);
}

/* A port that a Service no longer has refuses connections on some nodes, and drops them on others. */
static bool is_cut_off(const struct analysis *a, const struct symptom *outage)
{
    return reason_has(outage->reason, TRAIT_CUTS_OFF) &&
           a->verdict.failure & (FAILURE_UNREACHABLE | FAILURE_TIMEOUT);
}

void follow_service(struct analysis *a, struct timeline *service, uint64_t good, fact_set if_down)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    symptoms_examine(a->all, service->ns);
    if (text_has(s->message, "failed calling webhook")) if_down = FACT_PROVEN;
    analysis_each_symptom(other, a) {
        if (other->subject != service || !may_have_hit(s, other, good)) continue;
        fact_set facts = if_down;
        if (other->ready || outlasts_outage(a, other, good) || did_without(a, other))
            facts = FACT_RELATED;
        else if (other->minor && other->reason != SYMPTOM_ENDPOINTS)
            facts = FACT_INPUT | (s->was_ready ? FACT_SUDDEN : 0) |
                    (is_cut_off(a, other) ? FACT_FITS : 0);
        const char *why =
            window_printf(w, "it depends on %s, which %s", timeline_title(w, service),
                          other->named ? "has changed in a way that affects it" : other->text);
        analysis_inherit(a, other, LINK(facts, why));
    }
}

/* `is_own` means that the failing pods themselves lost the access, and not their server. */
static fact_set access_facts(const struct analysis *a, const struct symptom *loss, bool is_own)
{
    bool fits = a->verdict.failure & reason_rows[loss->reason].typical;
    if (fits) return FACT_FITS | (loss->minor ? FACT_INPUT : FACT_NEEDED);
    if (is_own && !loss->minor) return FACT_NEEDED;
    fact_set connection = is_own || !loss->minor ? FACT_INPUT : FACT_SERVER;
    return connection | (a->log.n ? FACT_UNEXPLAINED : 0);
}

/* Returns whether the failing pods are denied because they differ from `good`, and not because anything was revoked. */
static bool has_new_needs(const struct analysis *a, struct pod_run good)
{
    if (!good.worked) return false;
    return a->asks_for_more ||
           !str_eq(pod_account(object_root(good.pod)), pod_account(object_root(a->symptom->pod)));
}

/* The failing pods or their server may have lost a connection, a permission or a certificate since `good`. */
static void follow_access(struct analysis *a, struct timeline *workload, struct pod_run good)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    bool is_own = workload == s->subject;
    analysis_each_symptom(loss, a) {
        if (!reason_rows[loss->reason].typical) continue;
        if (loss->subject != workload && !timelines_have(&loss->affected, workload)) continue;
        /* follow_service covers the Services that the failing pods can no longer reach. */
        if (is_own && loss->subject->kind == kind_service) continue;
        if (good.worked && loss->from.ms < good.ready.ms) continue;
        if (is_own && loss->reason == SYMPTOM_PERMISSIONS && !loss->trigger &&
            has_new_needs(a, good))
            continue;
        if (!symptom_overlaps(loss, s->from, s->from)) continue;
        const char *why = window_printf(w, "%s %s", timeline_title(w, loss->subject), loss->text);
        if (loss->named) why = window_printf(w, "%s %s", why, timeline_title(w, loss->named));
        struct suspect link = LINK(access_facts(a, loss, is_own) | if_unchanged(a), why);
        timelines_add(&link.via, loss->named);
        analysis_inherit(a, loss, link);
    }
}

fact_set examine_contents(const struct comparison *c, const struct changed_field *f)
{
    if ((f->is_addition && text_has(f->path, "(created)|ports")) || str_starts(f->path, "metadata"))
        return 0;
    return c->analysis->verdict.failure & FAILURES_LOCAL ? FACT_UNEXPLAINED : FACT_DIFFERS;
}

/* Compares the workload if it names the Service at this revision. */
static void compare_client(struct analysis *a, struct timeline *client, struct timeline *service,
                           uint64_t revision, uint64_t since, fact_set facts)
{
    struct timelines named = {0};
    if (client == a->symptom->subject || window_is_late(a->window, 0)) return;
    workload_add_services(a->window, client, revision, false, &named);
    if (timelines_have(&named, service))
        compare_workload(a, client, since,
                         link_via(a, facts, "it added or changed another client of %s", service));
}

/* Another client can exhaust a server or change its data, as a migration does. */
static void compare_other_clients(struct analysis *a, struct timeline *service, uint64_t since,
                                  fact_set facts)
{
    struct window *w = a->window;
    struct timelines namespaces = {
        {window_timeline(w, kind_namespace, ALL_NAMESPACES, service->ns)}, 1};
    struct mp pod;
    /* Nearly every pod is a client of the API server, which protects itself against them. */
    if (str_is(service->name, "kubernetes") && str_is(service->ns, "default")) return;
    if (!a->symptom->to.revision) window_load(w, ALL_NAMESPACES);
    analysis_each_change(u, a, since)
        if (u->of->ns.n && u->event->revision < a->onset)
            timelines_add(&namespaces,
                          window_timeline(w, kind_namespace, ALL_NAMESPACES, u->of->ns));
    for (unsigned i = 0; i < namespaces.count; i++) {
        struct str ns = namespaces.items[i]->name;
        window_each_workload(client, pod, w, ns, a->onset)
            compare_client(a, client, service, a->onset, since, facts);
        /* A server may also need a client that has stopped since, such as its replica. */
        window_each_workload(client, pod, w, ns, since)
            if (kind_is_workload(client->kind) && client->kind != kind_job &&
                !object_wanted_pods(timeline_at(w, client, a->onset)))
                compare_client(a, client, service, since, since, facts);
    }
}

/* Compares a Service and the endpoints that users wrote for it. */
static void compare_service(const struct comparison *c, struct timeline *service)
{
    struct window *w = c->analysis->window;
    compare_versions(c, service, examine_contents);
    if (timeline_field(w, service, c->analysis->onset, "spec.selector").type == MP_MAP) return;
    compare_versions(c, window_timeline(w, kind_endpoints, service->ns, service->name),
                     examine_contents);
    window_each(t, w, kind_endpointslice, service->ns)
        if (str_eq(mp_str(mp_get(doc_path(timeline_some_body(w, t), "metadata.labels"),
                                 "kubernetes.io/service-name")),
                   service->name))
            compare_versions(c, t, examine_contents);
}

/* The words by which the errors of client libraries show their protocol, with its usual port. */
static const struct {
    int port;
    const char *phrases;
} protocols[] = {{3306, "mysql|pymysql|mariadb"},
                 {5432, "postgres|postgresql|psycopg|psycopg2|psql|psqlexception|pq"},
                 {5672, "amqp|rabbitmq|pika"},
                 {6379, "redis|ioredis|jedis"},
                 {9092, "kafka"},
                 {9200, "elasticsearch|opensearch"},
                 {11211, "memcache|memcached"},
                 {27017, "mongo|mongodb|pymongo"}};

/* The address of a server may be built into the image. It is taken to be the namespace's only working one of that
 * protocol. */
static void add_service_by_protocol(struct analysis *a, int port, struct timelines *services)
{
    struct window *w = a->window;
    struct timelines found = {0};
    for (unsigned i = 0; i < services->count; i++)
        if (service_has_port(timeline_at(w, services->items[i], a->onset), port)) return;
    window_each(t, w, kind_service, a->symptom->subject->ns) {
        const struct object *service = timeline_at(w, t, a->onset);
        struct str address = mp_str(object_field(service, "spec.clusterIP"));
        if (!service_has_port(service, port) || !address.n || str_is(address, "None")) continue;
        const struct object *endpoints =
            timeline_at(w, window_timeline(w, kind_endpoints, t->ns, t->name), w->end.revision);
        if (endpoints && endpoints_count_ready(endpoints->body)) timelines_add(&found, t);
    }
    if (found.count == 1 && analysis_may_see(a, found.items[0]))
        timelines_add(services, found.items[0]);
}

/* Adds the Services that the pod or its errors name, and sets `cited` to the latter. */
static void add_named_services(struct analysis *a, struct timelines *services,
                               struct timelines *cited)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    struct timelines logged = {0};
    buf_auto struct buf text = BUF_INIT;
    pod_put_text(w, object_root(s->pod), s->subject->ns, a->onset, true, &text);
    buf_printf(&text, "\n%.*s", STR_ARGS(s->from_event ? s->message : (struct str){0}));
    text_add_services(w, buf_str(&text), s->subject->ns, true, services);
    text_add_services(w, a->errors, s->subject->ns, true, &logged);
    for (unsigned i = 0; i < logged.count; i++) {
        if (!analysis_may_see(a, logged.items[i])) continue;
        if (!timelines_have(services, logged.items[i]))
            timelines_add(&a->all->logged, logged.items[i]);
        timelines_add(services, logged.items[i]);
        timelines_add(cited, logged.items[i]);
    }
    /* This is only for a server that has answered. A connection error names its address, which may be anywhere. */
    for (size_t i = 0; i < COUNT_OF(protocols) && a->verdict.failure == FAILURE_SERVER; i++)
        if (text_has_phrase(a->errors, protocols[i].phrases))
            add_service_by_protocol(a, protocols[i].port, services);
    if (a->all->logged.count) find_blocked_connections(a->all, s->subject);
    a->all->logged.count = 0;
    if (a->verdict.failure != FAILURE_DNS) return;
    /* A request for a name that is not resolved never reaches the server. */
    *cited = (struct timelines){
        {window_timeline(w, kind_service, STR("kube-system"), STR("kube-dns"))}, 1};
    timelines_add(services, cited->items[0]);
}

/* Returns whether the errors are a server's own objection to a request. A server that is overloaded, or that passes on
 * the failure of another, says nothing about its version. */
static bool is_objection(const struct analysis *a)
{
    static const char passed_on[] = "429|502|503|504|bad gateway|unavailable|timeout|too many";
    if (a->verdict.failure & (FAILURE_LOGIN | FAILURE_DENIED)) return true;
    return a->verdict.failure == FAILURE_SERVER && !text_has_phrase(a->errors, passed_on);
}

/* Marks the suspects from the index `first` on whose rollout in the server was under way, or had only just ended. */
static void mark_timely(struct analysis *a, struct timeline *server, size_t first)
{
    enum { AT_ONCE_MS = 10 * SECOND_MS };
    buf_auto struct buf settings = BUF_INIT;
    if (!is_objection(a)) return;
    /* A server that calls another one may only pass on its answer. */
    pod_put_text(a->window, timeline_template(a->window, server, a->onset), server->ns, a->onset,
                 true, &settings);
    if (text_has(buf_str(&settings), "://")) return;
    for (struct suspect *s = a->verdict.suspects + first;
         s < a->verdict.suspects + a->verdict.count; s++) {
        struct instant arrival =
            workload_next_success(a->window, server, s->change->event->revision);
        if (s->facts & FACT_SERVER && arrival.revision &&
            a->symptom->from.ms < arrival.ms + AT_ONCE_MS)
            s->facts |= FACT_TIMELY;
    }
}

/* A server that stays healthy can still break its clients, and so can the servers behind it. */
static void follow_services(struct analysis *a, struct pod_run good, uint64_t since, fact_set when)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    struct timelines services = {0}, cited = {0};
    unsigned hops[TIMELINES_MAX] = {0};
    uint64_t fine = good.worked ? good.ready.revision : 0;
    fact_set sudden = if_unchanged(a);
    add_named_services(a, &services, &cited);
    a->verdict.checked[CHECK_SERVICES] = services.count;
    for (unsigned i = 0; i < services.count; i++) {
        struct timeline *t = services.items[i];
        const struct object *service = timeline_at(w, t, a->onset);
        /* A program often logs its own name, but it needs its own Service only to find its peers. */
        if (str_eq(t->ns, s->subject->ns) &&
            (service_selects(service, object_root(s->pod)) ||
             service_selects(timeline_at(w, t, fine), object_root(s->pod)))) {
            if (fine && mp_is(object_field(service, "spec.clusterIP"), "None"))
                compare_service(
                    &(struct comparison){
                        a, link_via(a, FACT_INPUT, "the pods find their peers through %s", t),
                        .good = fine},
                    t);
            continue;
        }
        fact_set signs = sudden | when | (timelines_have(&cited, t) ? FACT_MENTIONED : 0);
        struct suspect link =
            link_via(a, signs | (hops[i] ? FACT_RELATED : FACT_SERVER),
                     "it changed what is behind %s, which the failing pods depend on", t);
        follow_service(a, t, fine, hops[i] ? FACT_INPUT : FACT_NEEDED);
        if (!fine) continue;
        unsigned known = services.count;
        compare_service(&(struct comparison){a, link, .good = since}, t);
        window_each_server(server, w, t, a->onset) {
            size_t first = a->verdict.count;
            compare_workload(a, server->workload, since, link);
            if (!hops[i] && signs & FACT_SUDDEN) mark_timely(a, server->workload, first);
            follow_access(a, server->workload, good);
            if (mp_is(object_field(service, "spec.internalTrafficPolicy"), "Local"))
                follow_agent(a, server->workload, since, FACT_NEEDED);
            if (hops[i] < FURTHER_HOPS)
                workload_add_services(w, server->workload, a->onset, true, &services);
        }
        for (; known < services.count; known++) {
            hops[known] = hops[i] + 1;
            if (signs & FACT_MENTIONED) timelines_add(&cited, services.items[known]);
        }
        if (signs && !hops[i]) compare_other_clients(a, t, since, FACT_RELATED | signs);
    }
}

void follow_dependencies(struct analysis *a, struct pod_run good)
{
    const struct symptom *s = a->symptom;
    /* A pod that kept running was fine with whatever happened around it until shortly before. */
    uint64_t recent =
        good.pod && good.pod->id == s->pod->id ? analysis_revision_before(a, MOUNT_MS) : 0;
    uint64_t since = recent > good.ready.revision ? recent : good.ready.revision;
    follow_services(a, good, since, 0);
    /* A server takes a while to fill up, and the pod may have started meanwhile. */
    if (recent && recent < since && a->verdict.failure == FAILURE_SERVER)
        follow_services(a, good, recent, FACT_LATE);
    follow_access(a, s->subject, good);
    a->verdict.checked[CHECK_ACCESS] = true;
    if (!good.worked || analysis_found(a, FACT_NAMED | FACT_NEEDED, 0)) return;
    follow_node(a, good, since);
    follow_api_use(a, since);
}
