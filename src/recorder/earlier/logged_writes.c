/* Collects the writes of an audit log, and keeps the newest that fit into memory. */
#include "recorder/earlier/logged_internal.h"

#include "kube/conversion/convert.h"
#include "proto/schema/kind_holds.h"
#include "recorder/earlier/unknown_values.h"

enum { REACHED_WITHIN_S = 120, LOGGED_KINDS_MAX = 8192 };

struct logged_history *logged_new(const struct logged_options *options)
{
    struct logged_history *h = mem_new(struct logged_history);
    *h = (struct logged_history){
        .options = *options, .memory = arena_new(), .from_ms = options->now_ms};
    h->versions_reached =
        mem_zalloc((size_t)((options->now_ms - options->since_ms) / 1000 + 1) * sizeof(uint64_t));
    return h;
}

/* --- memory --- */

static size_t logged_size(const struct logged_write *w)
{
    return sizeof *w + strlen(w->name) + (w->object ? w->object->len : 0) +
           (w->patch ? w->patch->len : 0);
}

static void logged_release(struct logged_write *w)
{
    doc_unref(w->request.caller);
    doc_unref(w->object);
    doc_unref(w->patch);
    mem_free(w->name);
}

static bool logged_is_dropped(const struct logged_history *h, const struct logged_write *w)
{
    return w->time_ms < h->writes_from_ms || (w->is_report && w->time_ms < h->reports_from_ms);
}

static int logged_by_time(const void *left, const void *right)
{
    const struct logged_write *a = left, *b = right;
    if (a->time_ms != b->time_ms) return a->time_ms < b->time_ms ? -1 : 1;
    return memcmp(&a->request.id, &b->request.id, sizeof a->request.id);
}

/* Reports are most of a log and cause nothing, so they get at most half of the space. */
static void logged_drop_oldest(struct logged_history *h)
{
    size_t reports = 0, freed = 0, kept = 0;
    qsort(h->writes, h->count, sizeof *h->writes, logged_by_time);
    for (size_t i = 0; i < h->count; i++)
        if (h->writes[i].is_report) reports += logged_size(&h->writes[i]);
    bool only_reports = reports > h->bytes / 2;
    for (size_t i = 0; freed < h->bytes / 8; i++) {
        if (h->writes[i].is_report || !only_reports) freed += logged_size(&h->writes[i]);
        *(only_reports ? &h->reports_from_ms : &h->writes_from_ms) = h->writes[i].time_ms + 1;
    }
    for (struct logged_write *w = h->writes; w < h->writes + h->count; w++) {
        if (logged_is_dropped(h, w)) {
            h->bytes -= logged_size(w);
            logged_release(w);
        } else {
            h->writes[kept++] = *w;
        }
    }
    h->count = kept;
    h->is_truncated = true;
}

static void logged_keep(struct logged_history *h, struct logged_write w, struct str name)
{
    w.key = audit_object_key(str_of(w.kind->kind->key), istr_str(w.ns), name);
    w.name = mem_printf("%.*s", STR_ARGS(name));
    doc_ref(w.request.caller);
    mem_grow(h->writes, h->count, h->cap, 256);
    h->writes[h->count++] = w;
    h->bytes += logged_size(&w);
    if (h->bytes > h->options.bytes_max) logged_drop_oldest(h);
}

bool logged_has_space(struct logged_history *h, const struct doc *version)
{
    if (version) h->bytes += version->len;
    h->is_truncated |= h->bytes > h->options.bytes_max;
    return h->bytes <= h->options.bytes_max;
}

/* --- bodies --- */

/* Cloud Logging adds the member "@type", and has only floating-point numbers. */
static void logged_put_plain(struct mp value, bool is_root, struct buf *out)
{
    if (value.type == MP_MAP || value.type == MP_ARRAY) {
        size_t mark = mp_begin(out);
        uint32_t count = 0;
        mp_each(it, value) {
            if (is_root && str_is(it.key, "@type")) continue;
            if (it.map) mp_put_str(out, it.key);
            logged_put_plain(it.value, false, out);
            count++;
        }
        (value.type == MP_MAP ? mp_end_map : mp_end_array)(out, mark, count);
    } else if (value.type == MP_DOUBLE && value.d > -1e18 && value.d < 1e18 &&
               value.d == (double)(int64_t)value.d) {
        mp_put_int(out, (int64_t)value.d);
    } else {
        mp_put(out, value);
    }
}

struct doc *logged_prepare(const struct logged_history *h, const struct kind *kind,
                           struct str api_version, struct mp object)
{
    buf_auto struct buf plain = BUF_INIT, stored = BUF_INIT;
    const struct kind_version *version = NULL;
    if (object.type != MP_MAP || !mp_valid(object.raw.p, object.raw.n)) return NULL;
    if (mp_get(object, "@type").type) {
        logged_put_plain(object, true, &plain);
        object = mp_read_buf(&plain);
    }
    if (!kind->custom && api_version.n &&
        kind_by_gvk(api_version, str_of(kind->kind), &version) != kind)
        return NULL;
    if (version && convert_needed(version)) {
        convert_to_stored(version, object, &stored);
        object.raw = buf_str(&stored);
    }
    struct doc *d = doc_new(object.raw.p, object.raw.n);
    return redact_object(h->options.redaction, kind, d);
}

bool logged_excludes(const struct logged_history *h, const struct kind *kind, struct mp object)
{
    return h->options.exclusions &&
           exclusions_match(h->options.exclusions, kind, mp_get(object, "metadata"));
}

/* Only the cluster can convert a custom resource, so another version of it is of no use. */
static struct doc *logged_response(const struct logged_history *h, struct logged_write *w,
                                   struct str api_version, struct mp object)
{
    bool is_usable = mp_str(mp_path(object, "metadata.uid")).n &&
                     mp_str(mp_path(object, "metadata.name")).n &&
                     str_eq(mp_str(mp_path(object, "metadata.namespace")), istr_str(w->ns)) &&
                     (!w->kind->kind->custom || str_is(api_version, w->kind->api_version));
    w->is_excluded = logged_excludes(h, w->kind->kind, object);
    return is_usable && !w->is_excluded ? logged_prepare(h, w->kind->kind, api_version, object)
                                        : NULL;
}

static void logged_read_bodies(const struct logged_history *h, struct logged_write *w,
                               const struct audit_record *r)
{
    const struct kind *kind = w->kind->kind;
    struct str node = mp_str(mp_path(r->request, "target.name"));
    if (str_is(r->subresource, "scale")) {
        struct mp n = mp_path(r->response, "spec.replicas");
        int64_t replicas =
            n.type == MP_DOUBLE && n.d > 0 && n.d < INT32_MAX ? (int64_t)n.d : mp_i64(n, 0);
        w->is_applicable = r->result && !kind->custom;
        if (!kind->custom)
            w->patch = RECORD_DOC(FIELD_MAP("spec", FIELD_INT("replicas", replicas)));
    } else if (w->request.verb == WRITE_BIND) {
        w->is_applicable = node.n && kind == kind_pod;
        w->patch = RECORD_DOC(FIELD_MAP("spec", FIELD_TEXT("nodeName", node)));
    } else {
        w->object = logged_response(h, w, mp_str(mp_get(r->response, "apiVersion")), r->response);
        if (!str_is(r->verb, "patch") || kind == kind_secret || w->is_excluded ||
            (w->object && (w->is_report || w->is_by_component)))
            return;
        w->patch = logged_prepare(h, kind, STR(""), r->request);
        /* The policies of EKS and GKE have only the requests of kubelets. */
        w->is_applicable = w->patch && w->request.of_status && !kind->custom;
    }
}

/* --- records --- */

struct logged_kind *logged_kind_get(struct logged_history *h, struct str key)
{
    struct logged_kind *k = map_get(&h->kinds, key.p, key.n);
    const struct kind *kind = k || h->kinds.count == LOGGED_KINDS_MAX ? NULL : kind_hold(key);
    if (!kind) return k;
    k = arena_new_of(h->memory, struct logged_kind);
    *k = (struct logged_kind){.kind = kind,
                              .api_version = h->options.api_version_of(h->options.ctx, kind)};
    map_put(&h->kinds, arena_text(h->memory, key), key.n, k);
    return k;
}

static void logged_note_version(struct logged_history *h, const struct audit_record *r)
{
    uint64_t version = r->result ? r->result : r->precondition,
             *reached = &h->versions_reached[(r->end_ms - h->options.since_ms) / 1000];
    if (version > *reached) *reached = version;
    if (version > h->last_version) h->last_version = version;
}

/* Only recent seconds count, because a cluster that is restored from a backup uses its versions again. */
bool logged_had_no_effect(const struct logged_history *h, const struct logged_write *w,
                          const struct doc *after)
{
    uint64_t version = observation_version(doc_path(after, "metadata"));
    int64_t second = (w->request.start_ms - h->options.since_ms) / 1000;
    /* An aggregated API numbers its own versions, so the times in the object must agree. */
    if (version == DERIVED_VERSION || unknown_values_were_written(doc_root(after), (struct mp){0},
                                                                  w->request.start_ms, INT64_MAX))
        return false;
    for (int64_t at = second - 1; at >= 0 && at > second - REACHED_WITHIN_S; at--)
        if (h->versions_reached[at] >= version) return true;
    return version == w->request.precondition;
}

static void logged_add_collection(struct logged_history *h, struct logged_write w,
                                  const struct audit_record *r)
{
    mp_each(it, r->items) {
        w.object = logged_response(h, &w, mp_str(mp_get(r->response, "apiVersion")), it.value);
        logged_keep(h, w, mp_str(mp_path(it.value, "metadata.name")));
    }
    if (!r->items.type && !audit_record_may_select(r)) logged_keep(h, w, ALL_NAMES);
}

void logged_add(struct logged_history *h, const struct audit_record *r)
{
    struct logged_write w = {.time_ms = r->time_ms};
    if (r->start_ms <= h->options.since_ms || r->end_ms >= h->options.now_ms) return;
    bool is_write =
        r->outcome == OUTCOME_SUCCEEDED && held_writes_describe(&h->callers, r, &w.request);
    /* A stream is logged when it ends, and may have begun long before the log did. */
    int64_t logged_ms = is_write ? r->time_ms : r->end_ms;
    if (logged_ms <= h->from_ms) h->from_ms = logged_ms - 1;
    if (r->end_ms > h->to_ms) h->to_ms = r->end_ms;
    if (!is_write) return;
    buf_auto struct buf key = BUF_INIT;
    w.kind = logged_kind_get(h, audit_record_kind_key(r, &key));
    if (!w.kind) return;
    const struct kind *kind = w.kind->kind;
    if (!kind->custom && kind != kind_event) logged_note_version(h, r);
    w.ns = r->ns.n ? istr_get(r->ns) : NULL;
    w.is_by_component = audited_write_is_by_component(&w.request);
    w.is_report = w.request.of_status || kind == kind_event;
    w.may_be_dry_run =
        !w.is_by_component && r->request.type != MP_MAP && r->response.type != MP_MAP;
    w.request.is_nameless = !r->name.n;
    /* The CRD of a deleted custom resource may be gone too. */
    w.kind->lacks_writes |= !w.kind->api_version && kind->custom && w.request.verb != WRITE_CREATE;
    if (!w.kind->api_version || kind == kind_lease || logged_is_dropped(h, &w)) return;
    if (!r->name.n && w.request.verb == WRITE_DELETE) {
        logged_add_collection(h, w, r);
        return;
    }
    logged_read_bodies(h, &w, r);
    bool has_result =
        w.object || w.is_excluded || w.is_applicable || audited_write_deletes(&w.request);
    w.kind->lacks_content |= !has_result;
    if (r->name.n && (has_result || (!w.is_report && !w.is_by_component))) {
        logged_keep(h, w, r->name);
        return;
    }
    doc_unref(w.object);
    doc_unref(w.patch);
}

static int logged_by_object(const void *left, const void *right)
{
    const struct logged_write *a = left, *b = right;
    return a->key == b->key ? logged_by_time(a, b) : a->key < b->key ? -1 : 1;
}

int64_t logged_end_records(struct logged_history *h)
{
    struct logged_object *o = NULL;
    if (!h->count) return 0;
    qsort(h->writes, h->count, sizeof *h->writes, logged_by_object);
    for (struct logged_write *w = h->writes; w < h->writes + h->count; w++) {
        if (!o || o->writes->key != w->key) {
            o = arena_new_of(h->memory, struct logged_object);
            o->writes = w;
            map_put(&h->objects, &w->key, sizeof w->key, o);
        }
        o->count++;
        o->is_excluded |= w->is_excluded;
    }
    if (h->writes_from_ms > h->from_ms) h->from_ms = h->writes_from_ms - 1;
    h->bytes = 0;
    return h->from_ms;
}

void logged_free(struct logged_history *h)
{
    struct logged_object *o;
    const struct logged_kind *k;
    if (!h) return;
    for (size_t i = 0; (o = map_next(&h->objects, &i));) {
        doc_unref(o->current);
        buf_free(&o->derived);
    }
    for (size_t i = 0; (k = map_next(&h->kinds, &i));) kind_release(k->kind);
    for (size_t i = 0; i < h->count; i++) logged_release(&h->writes[i]);
    held_writes_free(&h->callers);
    map_free(&h->objects);
    map_free(&h->kinds);
    map_free(&h->namespaces);
    const struct observation *unused = (const void *)h->merged.data;
    for (size_t i = 0; i < h->merged.len / sizeof *unused; i++) doc_unref(unused[i].object);
    buf_free(&h->merged);
    arena_free(h->memory);
    mem_free(h->versions_reached);
    mem_free(h->writes);
    mem_free(h);
}
