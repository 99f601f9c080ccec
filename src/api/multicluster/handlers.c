#include "api/multicluster/handlers.h"

#include "actors/admission/issuers/account_tokens.h"
#include "actors/controllers/multicluster/own_cluster.h"
#include "api/auth/credentials/auth.h"
#include "api/server/core_access.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "base/rate_limit.h"
#include "kube/multicluster/export.h"
#include "kube/multicluster/export_feed.h"
#include "proto/record/record.h"

/* A read on the core thread for either path. */
struct clusterset_query {
    struct gate_query query;
    struct request *request;
    uint64_t since, revision;
    struct buf id, ca_bundle, description;
    struct export_objects *exports;
    size_t count;
};

static void clusterset_query_free(struct clusterset_query *q)
{
    for (size_t i = 0; i < q->count; i++) {
        object_unref(q->exports[i].export);
        object_unref(q->exports[i].service);
        objects_free(q->exports[i].slices, q->exports[i].slice_count);
    }
    mem_free(q->exports);
    buf_free(&q->id);
    buf_free(&q->ca_bundle);
    buf_free(&q->description);
    request_unref(q->request);
    mem_free(q);
}

static struct str ca_bundle_of(const struct system *s)
{
    const struct token_issuer *issuer = system_token_issuer(s);
    return issuer ? issuer->root_ca(issuer) : (struct str){0};
}

/* --- /logship/exports --- */

static int compare_name_with_export(const void *name, const void *item)
{
    const struct export_objects *e = item;
    return str_cmp(*(const struct str *)name, object_name(e->export));
}

/* Adds the slices to the exports of one namespace. */
static void gather_slices(struct world *w, struct export_objects *exports, size_t count)
{
    istr ns = exports->export->id->ns;
    for (struct actor *a = world_first(w, kind_endpointslice, ns); a; a = world_next(a, ns)) {
        struct str service = clusterset_slice_service(a->object);
        struct export_objects *e =
            bsearch(&service, exports, count, sizeof *exports, compare_name_with_export);
        if (!e || !export_includes_slice(a->object)) continue;
        if (e->slice_count == e->slice_cap) {
            e->slice_cap = 2 * e->slice_cap + 1;
            e->slices = mem_resize(e->slices, e->slice_cap * sizeof(struct object *));
        }
        e->slices[e->slice_count++] = object_ref(a->object);
    }
}

/* Runs on the core thread, and only takes references. The edge thread does the encoding. */
static void exports_on_core(struct gate_query *query, struct system *s)
{
    struct clusterset_query *q = container_of(query, struct clusterset_query, query);
    struct world *w = system_world(s);
    const struct kind *kinds[] = {clusterset_kind(CLUSTERSET_EXPORT), kind_service,
                                  kind_endpointslice};
    buf_printf(&q->id, "%.*s", STR_ARGS(own_cluster_id(w)));
    buf_printf(&q->ca_bundle, "%.*s", STR_ARGS(ca_bundle_of(s)));
    for (size_t i = 0; i < COUNT_OF(kinds); i++)
        if (world_changed(w, kinds[i]) > q->revision) q->revision = world_changed(w, kinds[i]);
    if (q->since && q->since == q->revision) return;
    q->exports = mem_zalloc((world_count(w, kinds[0]) + 1) * sizeof *q->exports);
    for (struct actor *a = world_first(w, kinds[0], NULL); a; a = world_next(a, NULL)) {
        struct object *service = world_get(w, kind_service, a->ns, actor_name(a));
        if (service && !a->object->deleted_s)
            q->exports[q->count++] = (struct export_objects){.export = object_ref(a->object),
                                                             .service = object_ref(service)};
    }
    for (size_t first = 0, end = 0; first < q->count; first = end) {
        while (end < q->count && q->exports[end].export->id->ns == q->exports[first].export->id->ns)
            end++;
        gather_slices(w, q->exports + first, end - first);
    }
}

/* A standby master whose leading site is silent must be silent too, or the other clusters would never expire its
 * endpoints. */
static bool state_is_current(struct gate *gate)
{
    enum { STANDBY_LAG_MS = 3000 };
    return !atomic_load(&gate->not_serving) &&
           (!gate->follows || gate_lag_ms(gate) < STANDBY_LAG_MS);
}

static void exports_done(struct gate_query *query, int status)
{
    struct clusterset_query *q = container_of(query, struct clusterset_query, query);
    struct request *r = q->request;
    buf_auto struct buf body = BUF_INIT;
    if (r->x && (status || !state_is_current(r->api->options.gate))) {
        reply_error(r, 503, NULL, "this master cannot confirm that its state is current");
    } else if (r->x && !q->id.len) {
        reply_error(r, 403, NULL, "this cluster is not a member of a cluster set");
    } else if (r->x) {
        const struct export_feed feed = {.cluster = buf_str(&q->id),
                                         .ca_bundle = buf_str(&q->ca_bundle),
                                         .revision = q->revision,
                                         .exports = q->exports,
                                         .count = q->count};
        export_feed_write(&feed, q->since, &body);
        reply_bytes(r, 200, "application/x-msgpack", buf_str(&body));
    }
    clusterset_query_free(q);
}

/* This path is outside flow control, so each edge thread limits each reader itself. Readers whose digests share a
 * bucket share its rate, which is enough for several of them. */
static bool reader_may_ask(const struct digest *token)
{
    enum { BUCKETS = 256, PER_S = 5, BURST = 10 };
    static thread_local struct rate_limit buckets[BUCKETS];
    struct rate_limit *bucket = &buckets[token->lane[0] % BUCKETS];
    if (!bucket->per_s) *bucket = rate_limit_full(PER_S, BURST);
    return rate_limit_take(bucket, clock_now_ms());
}

/* The response is the same for an unknown cluster and for a wrong token, so that strangers learn no IDs. */
static void exports_authenticate(struct request *r, struct fetch *f)
{
    struct str token = auth_bearer_token(http_header(r->x, "Authorization"));
    struct str since = http_param(r->x, "since");
    struct digest digest = digest_of(str_not_null(token.p), token.n);
    char hex[DIGEST_HEX];
    uint64_t revision = 0;
    digest_hex(&digest, hex);
    if (!token.n || !f->count || !mp_is(doc_path(f->objects[0]->body, "spec.tokenDigest"), hex)) {
        reply_error(r, 401, NULL, "Unauthorized");
    } else if (since.n && !str_to_u64(since, &revision)) {
        reply_error(r, 400, NULL, "?since= must be the revision of an earlier response");
    } else if (!reader_may_ask(&digest)) {
        reply_error(r, 429, NULL,
                    "a cluster may request the exports at most five times per second");
    } else {
        struct clusterset_query *q = mem_new(struct clusterset_query);
        *q = (struct clusterset_query){.query = {.on_core = exports_on_core, .done = exports_done},
                                       .request = request_ref(r),
                                       .since = revision};
        api_query(r->api, &q->query, FRESH_LINEARIZABLE);
    }
}

void serve_exports(struct request *r)
{
    struct str reader = http_param(r->x, "cluster");
    if (!str_is(http_method(r->x), "GET"))
        reply_no_such_method(r);
    else if (!reader.n)
        reply_error(r, 401, NULL, "Unauthorized");
    else
        fetch_start(r, clusterset_kind(CLUSTERSET_MEMBER), (struct str){0}, reader, FRESH_ANY,
                    exports_authenticate);
}

/* --- /logship/clusterset --- */

static void add_range_texts(struct record_list *list, struct import_ranges ranges)
{
    char text[IP_RANGE_TEXT];
    for (unsigned i = 0; i < ranges.count; i++)
        record_list_add(list, FIELD_TEXT(NULL, ip_range_text(ranges.at[i], text)));
}

static void description_on_core(struct gate_query *query, struct system *s)
{
    struct clusterset_query *q = container_of(query, struct clusterset_query, query);
    const struct system_options *o = system_get_options(s);
    record_list_auto struct record_list pods = {0}, services = {0}, addresses = {0};
    add_range_texts(&pods, own_cluster_pod_ranges(s));
    add_range_texts(&services, own_cluster_service_ranges(s));
    for (unsigned i = 0; i < o->api_count; i++)
        record_list_add(&addresses, OMIT_EMPTY(FIELD_TEXT(NULL, o->api_addresses[i])));
    record_write_json(&q->description,
                      RECORD(FIELD_TEXT("memberID", own_cluster_id(system_world(s))),
                             FIELD_LIST("podRanges", &pods), FIELD_LIST("serviceRanges", &services),
                             FIELD_LIST("addresses", &addresses),
                             FIELD_TEXT("caBundle", ca_bundle_of(s))));
}

static void description_done(struct gate_query *query, int status)
{
    struct clusterset_query *q = container_of(query, struct clusterset_query, query);
    if (q->request->x && status)
        reply_error(q->request, 503, NULL, "the masters have no leader: %s", error_string(status));
    else if (q->request->x)
        reply_json(q->request, 200, &q->description);
    clusterset_query_free(q);
}

void serve_clusterset(struct request *r)
{
    if (!str_is(http_method(r->x), "GET")) {
        reply_no_such_method(r);
        return;
    }
    struct clusterset_query *q = mem_new(struct clusterset_query);
    q->query = (struct gate_query){.on_core = description_on_core, .done = description_done};
    q->request = request_ref(r);
    api_query(r->api, &q->query, FRESH_LINEARIZABLE);
}
