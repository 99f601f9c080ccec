/* Discovers the kinds that the source serves, and gives each its collections. */
#include "recorder/source/source_internal.h"

#include "base/arena.h"
#include "kube/crd/definition.h"
#include "net/http_client/http_client.h"
#include "proto/object/condition.h"
#include "proto/schema/kind_holds.h"

#include <unistd.h>

enum {
    DISCOVERY_AT_ONCE = 8,
    DISCOVERY_LIMIT_MS = 10 * 1000,
    /* By then, the CRD that caused the discovery has left the queue. */
    DISCOVERY_SOON_MS = SOURCE_HOLD_MS + 300,
    DISCOVERY_POLL_MS = 60 * 1000,
    DISCOVERY_RARELY_MS = 10 * 60 * 1000,
};

struct discovery {
    struct catalog catalog;
    struct option_list versions; /* The second is "", which stands for the list of groups. */
    struct arena *memory;        /* It holds the texts of `versions`. */
    size_t requested, finished;
    struct transport_call calls[DISCOVERY_AT_ONCE];
    struct record_list failed;
    int64_t started_ms;
};

/* A CRD that was created while the recorder watched. It has no objects before it is established. */
struct new_crd {
    uint64_t version;
    int64_t created_ms;
    bool is_established, is_discovered;
    char name[];
};

void kinds_refresh_soon(struct recorder *r)
{
    uint64_t due_ms = clock_now_ms() + DISCOVERY_SOON_MS;
    if (due_ms < r->discovery_due_ms) r->discovery_due_ms = due_ms;
    r->kinds_changed_ms = r->now_ms;
}

void kinds_forget_crds(struct recorder *r)
{
    struct new_crd *crd;
    for (size_t at = 0; (crd = map_next(&r->new_crds, &at));) mem_free(crd);
    map_free(&r->new_crds);
    r->new_crds = (struct map){0};
    kinds_refresh_soon(r);
}

/* A CRD that is deleted before it is discovered may have had objects that nobody watched. */
static void kinds_end_crd(struct recorder *r, struct str name)
{
    mem_auto struct new_crd *crd = map_del(&r->new_crds, name.p, name.n);
    record_list_auto struct record_list resources = {0};
    if (!crd || !crd->is_established || crd->is_discovered) return;
    record_list_add(&resources, FIELD_TEXT(NULL, name));
    gaps_add(r, crd->created_ms, r->now_ms, &resources, LOSS_NEW);
}

void kinds_note_crd(struct recorder *r, const struct watch_line *event)
{
    struct str name = mp_str(mp_path(event->object, "metadata.name"));
    if (!name.n) return;
    if (event->type != WATCH_LINE_MODIFIED) kinds_end_crd(r, name);
    if (event->type == WATCH_LINE_ADDED) {
        struct new_crd *added = mem_zalloc(sizeof *added + name.n);
        map_put(&r->new_crds, memcpy(added->name, name.p, name.n), name.n, added);
    }
    struct new_crd *crd = map_get(&r->new_crds, name.p, name.n);
    if (!crd || crd->is_established) return;
    if (!crd->version) crd->created_ms = collection_get(r, kind_crd, NULL)->complete_ms;
    crd->version = response_version(event->version);
    crd->is_established = object_condition_is_true(event->object, "Established");
}

void kinds_note_schema(struct recorder *r, struct mp crd)
{
    struct str name = mp_str(mp_path(crd, "metadata.name"));
    struct object *old = recorded_get(r, kind_crd, NULL, name);
    bool has_changed = old && old->generation != mp_i64(mp_path(crd, "metadata.generation"), 0);
    object_unref(old);
    if (!has_changed) return;
    each_collection(c, r) {
        /* The API servers learn of the change through watches too. */
        if (str_is(name, c->kind->key)) c->reread_due_ms = clock_now_ms() + SOURCE_LAG_MS;
    }
    r->must_save = true;
}

/* --- versions --- */

static const char *kinds_version_name(const struct api_type *t)
{
    const char *slash = strchr(t->api_version, '/');
    return slash ? slash + 1 : t->api_version;
}

static const struct kind_version *kinds_builtin_version(const struct api_type *t)
{
    const struct kind_version *version = NULL;
    return kind_by_path(str_of(t->group), str_of(kinds_version_name(t)), str_of(t->resource),
                        &version)
               ? version
               : NULL;
}

/* The storage version of a CRD can be read while its conversion webhook is down. */
static int kinds_preference(const struct api_type *t, const struct object *crd)
{
    const struct kind_version *builtin = kinds_builtin_version(t);
    if (builtin)
        return builtin == builtin->kind->versions ? 3 : strcmp(builtin->version, "v2beta2") ? 1 : 2;
    if (!crd || !mp_is(doc_path(crd->body, "spec.conversion.strategy"), "Webhook")) return 0;
    mp_each(it, doc_path(crd->body, "spec.versions"))
        if (mp_is(mp_get(it.value, "name"), kinds_version_name(t)))
            return mp_bool(mp_get(it.value, "storage"), false);
    return 0;
}

static const struct api_type *kinds_best_type(const struct catalog *catalog,
                                              const struct kind *kind, const struct object *crd)
{
    const struct api_type *best = NULL;
    for (size_t i = 0; i < catalog->count; i++) {
        const struct api_type *t = &catalog->types[i];
        if (!t->watched || strcmp(t->key, kind->key) != 0) continue;
        int lead = best ? kinds_preference(t, crd) - kinds_preference(best, crd) : 1;
        if (lead > 0 || (!lead && definition_version_compare(kinds_version_name(t),
                                                             kinds_version_name(best)) < 0))
            best = t;
    }
    return best;
}

static void kinds_define(struct recorder *r, const struct api_type *t)
{
    record_list_auto struct record_list short_names = {0};
    for (struct str rest = str_of(t->short_names), name; str_split(&rest, ' ', &name);)
        record_list_add(&short_names, OMIT_EMPTY(FIELD_TEXT(NULL, name)));
    const struct record_field schema =
        FIELD_MAP("openAPIV3Schema", FIELD_TEXT("type", "object"),
                  FIELD_BOOL("x-kubernetes-preserve-unknown-fields", true));
    const struct record_field version =
        RECORD(FIELD_TEXT("name", kinds_version_name(t)), FIELD_BOOL("served", true),
               FIELD_BOOL("storage", true), FIELD_MAP("schema", schema));
    const struct record_field names = FIELD_MAP(
        "names", FIELD_TEXT("plural", t->resource), OMIT_EMPTY(FIELD_TEXT("singular", t->singular)),
        FIELD_TEXT("kind", t->kind), OMIT_EMPTY(FIELD_LIST("shortNames", &short_names)));
    output_put(r, RECORDING_DEFINITIONS, t->key,
               FIELD_MAP("spec", FIELD_TEXT("group", t->group), names,
                         FIELD_TEXT("scope", t->namespaced ? "Namespaced" : "Cluster"),
                         FIELD_ARRAY("versions", version)));
}

static bool kinds_is_excluded(const struct recorder *r, const struct kind *kind)
{
    for (size_t i = 0; i < r->options.excluded.count; i++) {
        const struct api_type *t = catalog_find_by_name(&r->catalog, r->options.excluded.items[i]);
        const struct kind_version *builtin = t ? kinds_builtin_version(t) : NULL;
        if (t && !strcmp(builtin ? builtin->kind->key : t->key, kind->key)) return true;
    }
    return false;
}

const struct api_type *kinds_recorded_type(const struct recorder *r, const struct kind *kind)
{
    return kind_is_of_recorder(kind) || kinds_is_excluded(r, kind)
               ? NULL
               : kinds_best_type(&r->catalog, kind, NULL);
}

/* Returns the time since which the discovery of this group has failed, or 0. */
static int64_t kinds_failed_ms(const struct recorder *r, const char *group)
{
    mem_auto char *prefix = mem_printf("%s/", group);
    mp_each(it, mp_read_buf(&r->failed_groups))
        if (str_starts(it.key, prefix)) return mp_i64(it.value, 0);
    return 0;
}

/* Returns the time since which the group may have had kinds that the recorder does not know. */
static int64_t kinds_unknown_ms(const struct recorder *r, const char *group)
{
    int64_t failed_ms = kinds_failed_ms(r, group),
            ms = failed_ms && failed_ms < r->unknown_ms ? failed_ms : r->unknown_ms;
    return ms > r->started_ms ? ms : r->started_ms;
}

int kinds_choose(struct recorder *r, struct collection *c, struct error *err)
{
    struct str key = str_of(c->kind->key);
    struct object *crd = c->kind->custom ? recorded_get(r, kind_crd, NULL, key) : NULL;
    const struct api_type *t = kinds_best_type(&r->catalog, c->kind, crd);
    bool has_crd = crd || map_get(&r->new_crds, key.p, key.n);
    object_unref(crd);
    if (!t && !collection_is_failing(c)) kinds_refresh_soon(r);
    if (!t)
        return error_set(err, has_crd || kinds_failed_ms(r, c->kind->group) ? E_IO : E_NOTFOUND,
                         "its API is unavailable");
    if (kinds_is_excluded(r, c->kind))
        return error_set(err, E_UNSUPPORTED, "excluded with --exclude");
    c->type = (struct api_type){.group = c->kind->group,
                                .api_version = kind_keep_text(c->kind, str_of(t->api_version)),
                                .resource = c->kind->resource,
                                .namespaced = t->namespaced};
    c->version = kinds_builtin_version(t);
    /* Large clusters keep Events in an etcd of their own, and aggregated APIs have their own storage. */
    if (!c->queued) c->is_apart = c->kind == kind_event || (c->kind->custom && !has_crd);
    if (has_crd)
        output_put(r, RECORDING_DEFINITIONS, key.p, FIELD_NONE);
    else if (c->kind->custom && !c->has_ended)
        kinds_define(r, t);
    return 0;
}

/* --- new kinds --- */

static void kinds_add_collection(struct recorder *r, const struct kind *kind, istr ns)
{
    struct collection *c = collection_get(r, kind, ns);
    struct new_crd *fresh = map_get(&r->new_crds, kind->key, strlen(kind->key));
    if (fresh) fresh->is_discovered = true;
    if (c->state != COLLECTION_GONE) return;
    c->state = COLLECTION_WAITING;
    c->failures = c->bridges = 0;
    c->has_ended = false;
    r->must_save = true;
    if (c->loss) return;
    c->complete_ms = kinds_unknown_ms(r, kind->group);
    if (fresh && fresh->version) {
        c->complete_ms = fresh->created_ms;
        buf_put_uint(&c->received, fresh->version);
        c->listed_ms = c->complete_ms;
    } else if (!r->is_first_start) {
        c->loss = LOSS_NEW;
        c->has_own_gap = true;
    }
}

static void kinds_add(struct recorder *r, const struct api_type *t)
{
    const struct kind_version *builtin = kinds_builtin_version(t);
    /* A kind that cannot be watched, such as metrics, is computed for each request. */
    if (!t->listed || !t->watched) return;
    if (builtin && strcmp(builtin->kind->key, t->key) != 0) return; /* Two groups serve Events. */
    kind_auto const struct kind *kind = kind_hold(str_of(t->key));
    if (!kind || kind_is_of_recorder(kind))
        record_list_add(
            &r->unsupported,
            RECORD(FIELD_TEXT("resource", t->key),
                   FIELD_TEXT("reason", "Logship cannot store kinds of this API group")));
    else if (!t->namespaced || !r->namespaces.count)
        kinds_add_collection(r, kind, NULL);
    else
        for (size_t i = 0; i < r->namespaces.count; i++)
            kinds_add_collection(r, kind, r->namespaces.items[i]);
}

/* --- discovery --- */

void kinds_stop(struct recorder *r)
{
    struct discovery *d = r->discovery;
    if (!d) return;
    for (size_t i = 0; i < DISCOVERY_AT_ONCE; i++) transport_end(&d->calls[i]);
    catalog_free(&d->catalog);
    record_list_free(&d->failed);
    mem_free(d->versions.items);
    arena_free(d->memory);
    mem_free(d);
    r->discovery = NULL;
}

static void kinds_resolve_exclusions(struct recorder *r)
{
    for (size_t i = 0; i < r->options.excluded.count; i++) {
        mem_auto char *text = mem_printf("--exclude %s matches no resource of the cluster",
                                         r->options.excluded.items[i]);
        if (!catalog_find_by_name(&r->catalog, r->options.excluded.items[i])) output_warn(r, text);
    }
    for (size_t i = 0; i < r->options.exclusions.count; i++) {
        struct exclusion *rule = &r->options.exclusions.rules[i];
        if (!rule->resource || rule->kind_key) continue;
        const struct api_type *t = catalog_find_by_name(&r->catalog, rule->resource);
        const struct kind_version *builtin = t ? kinds_builtin_version(t) : NULL;
        const char *obstacle = !t                           ? "the cluster has no such resource"
                               : rule->ns && !t->namespaced ? "the resource has no namespaces"
                               : builtin && !exclusions_apply_to(builtin->kind)
                                   ? "Namespaces and CRDs are always recorded"
                                   : NULL;
        if (!obstacle) {
            rule->kind_key = istr_of(builtin ? builtin->kind->key : t->key);
            continue;
        }
        mem_auto char *text = mem_printf("%s excludes nothing: %s", rule->option, obstacle);
        output_warn(r, text);
    }
}

static void kinds_finish(struct recorder *r, struct discovery *d)
{
    catalog_free(&r->catalog);
    r->catalog = d->catalog;
    d->catalog = (struct catalog){0};
    kinds_resolve_exclusions(r);
    if (!r->started_ms) {
        kinds_stop(r);
        return;
    }
    record_list_free(&r->unsupported);
    r->unsupported = (struct record_list){0};
    for (size_t i = 0; i < r->catalog.count; i++) kinds_add(r, &r->catalog.types[i]);
    buf_clear(&r->failed_groups);
    record_write(&r->failed_groups, RECORD(FIELD_PAIRS(&d->failed)));
    mp_each(it, mp_read_buf(&r->failed_groups))
        record_list_add(&r->unsupported, RECORD(FIELD_TEXT("resource", it.key),
                                                FIELD_TEXT("reason", "its API is unavailable")));
    r->discovered_ms = d->started_ms;
    r->unknown_ms = d->started_ms;
    r->is_first_start = false;
    /* Discovery lags behind a change of a CRD, so it is repeated at growing intervals. */
    int64_t pause_ms = 2 * llabs(r->now_ms - r->kinds_changed_ms) + DISCOVERY_SOON_MS;
    int64_t max_ms = d->failed.count || !collection_get(r, kind_crd, NULL)->is_current
                         ? DISCOVERY_POLL_MS
                         : DISCOVERY_RARELY_MS;
    uint64_t due_ms = clock_now_ms() + (uint64_t)(pause_ms < max_ms ? pause_ms : max_ms);
    if (due_ms < r->discovery_due_ms) r->discovery_due_ms = due_ms;
    kinds_stop(r);
}

/* A version that the server could not refresh is requested by itself, which shows whether its API is down. */
static void kinds_take_aggregated(struct discovery *d, struct mp groups)
{
    mp_each(group, groups)
        mp_each(it, mp_get(group.value, "versions")) {
            mem_auto char *name =
                mem_printf("%.*s/%.*s", STR_ARGS(mp_str(mp_path(group.value, "metadata.name"))),
                           STR_ARGS(mp_str(mp_get(it.value, "version"))));
            if (mp_is(mp_get(it.value, "freshness"), "Stale"))
                option_list_add(&d->versions, arena_text(d->memory, str_of(name)));
            else
                catalog_add_version(&d->catalog, str_of(name), it.value);
        }
}

static int kinds_take(const struct recorder *r, struct discovery *d,
                      const struct transport_call *call, const char *version, struct error *err)
{
    buf_auto struct buf packed = BUF_INIT;
    int rc = transport_result(call, &packed, err);
    struct mp answer = mp_read_buf(&packed);
    if (!rc && !*version && mp_is(mp_get(answer, "kind"), "APIGroupDiscoveryList")) {
        kinds_take_aggregated(d, mp_get(answer, "items"));
        return 0;
    }
    if (!rc && !mp_get(answer, *version ? "resources" : "groups").type)
        rc = error_set(err, E_INVALID, "the response is not a discovery document");
    if (rc && !strchr(version, '/'))
        return error_wrap(err, rc, "cannot discover the cluster's resources");
    if (rc && rc != E_NOTFOUND) {
        mem_auto char *group = mem_strndup(version, strcspn(version, "/"));
        record_list_add_pair(&d->failed, str_of(version),
                             FIELD_INT(NULL, kinds_unknown_ms(r, group)));
    }
    if (!rc && *version) catalog_add(&d->catalog, answer);
    for (struct mp_iter group = mp_items(mp_get(answer, "groups"));
         !*version && mp_iter_next(&group);)
        mp_each(it, mp_get(group.value, "versions")) {
            const char *name = arena_text(d->memory, mp_str(mp_get(it.value, "groupVersion")));
            if (strchr(name, '/')) option_list_add(&d->versions, name);
        }
    return 0;
}

int kinds_step(struct recorder *r, struct error *err)
{
    struct discovery *d = r->discovery;
    if (!d && clock_now_ms() < r->discovery_due_ms) return 0;
    if (!d) {
        r->discovery = d = mem_new(struct discovery);
        r->discovery_due_ms = UINT64_MAX;
        d->memory = arena_new();
        d->started_ms = r->now_ms;
        option_list_add(&d->versions, "v1");
        option_list_add(&d->versions, "");
    }
    /* The responses are taken in order, because the first of several kinds with one name wins. */
    for (; d->finished < d->requested && d->calls[d->finished % DISCOVERY_AT_ONCE].is_done;
         d->finished++) {
        int status = d->calls[d->finished % DISCOVERY_AT_ONCE].status;
        int rc = kinds_take(r, d, &d->calls[d->finished % DISCOVERY_AT_ONCE],
                            d->versions.items[d->finished], err);
        if (rc && (!r->discovered_ms || status != 429)) return rc;
        if (!rc) continue;
        /* Starting all watches again would add to the overload. */
        kinds_stop(r);
        r->discovery_due_ms = clock_now_ms() + DISCOVERY_LIMIT_MS;
        return 0;
    }
    for (; d->requested < d->versions.count && d->requested < d->finished + DISCOVERY_AT_ONCE;
         d->requested++) {
        const char *version = d->versions.items[d->requested];
        buf_auto struct buf path = BUF_INIT;
        buf_puts(&path, !*version ? "/apis" : strchr(version, '/') ? "/apis/" : "/api/");
        http_put_escaped(str_of(version), "/", &path);
        transport_get(r->transport, &d->calls[d->requested % DISCOVERY_AT_ONCE], path.data,
                      *version ? TRANSPORT_READ : TRANSPORT_DISCOVERY, DISCOVERY_LIMIT_MS);
    }
    if (d->finished == d->versions.count) kinds_finish(r, d);
    return 0;
}

int kinds_discover(struct recorder *r, struct error *err)
{
    enum { ATTEMPTS = 5 };
    int rc = E_IO;
    for (unsigned i = 0; rc && i < ATTEMPTS; i++) {
        sleep(i);
        r->transport = transport_open(r->session);
        while (!(rc = kinds_step(r, err)) && r->discovery &&
               !(rc = transport_wait(r->transport, err)))
            continue;
        kinds_stop(r);
        transport_close(r->transport);
        r->transport = NULL;
        r->discovery_due_ms = 0;
    }
    return rc;
}
