#include "kube/multicluster/export_feed.h"

#include "base/mem.h"
#include "kube/multicluster/export.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/names.h"

enum {
    CA_BUNDLE_MAX = 32 * 1024,
    /* An exporter spends at most this many bytes on everything but endpoints. An endpoint takes less than 256 bytes, so
     * the whole feed stays below CLUSTERSET_FEED_BYTES_MAX. */
    OTHER_BYTES_MAX = 2 * 1024 * 1024,
    PART_OVERHEAD_BYTES = 80,
};

struct feed_usage {
    size_t exports, slices, endpoints, other_bytes;
};

static bool usage_is_allowed(const struct feed_usage *u)
{
    return u->exports <= CLUSTERSET_EXPORTS_MAX && u->slices <= CLUSTERSET_SLICES_MAX &&
           u->endpoints <= CLUSTERSET_ENDPOINTS_MAX && u->other_bytes <= OTHER_BYTES_MAX;
}

/* --- the exporter --- */

/* Adds the export to `usage` and returns true, unless that would exceed a limit. */
static bool usage_admit(struct feed_usage *usage, const struct export_objects *e, size_t spec_bytes)
{
    struct feed_usage u = *usage;
    u.exports++;
    u.slices += e->slice_count;
    u.other_bytes += spec_bytes;
    for (size_t i = 0; i < e->slice_count; i++) {
        const struct object *slice = e->slices[i];
        u.endpoints += doc_path(slice->body, "endpoints").count;
        u.other_bytes +=
            PART_OVERHEAD_BYTES + slice->id->name_len + doc_path(slice->body, "ports").raw.n;
    }
    if (usage_is_allowed(&u)) *usage = u;
    return usage_is_allowed(&u);
}

static uint64_t later_of(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* A slice also counts as changed when its export does, because that change may be the one that exports it. */
static void add_export(struct record_list *exports, const struct export_objects *e,
                       const struct buf *spec, uint64_t since)
{
    record_list_auto struct record_list slices = {0};
    uint64_t changed = later_of(e->export->revision, e->service->revision);
    for (size_t i = 0; i < e->slice_count; i++) {
        const struct object *slice = e->slices[i];
        buf_auto struct buf body = BUF_INIT;
        uint64_t revision = later_of(changed, slice->revision);
        if (revision > since && export_slice_copy(doc_root(slice->body), &body, NULL)) continue;
        record_list_add(&slices, RECORD(FIELD_TEXT("name", object_name(slice)),
                                        FIELD_UINT("revision", revision),
                                        FIELD_IF(body.len, FIELD_VALUE("body", &body))));
    }
    record_list_add(exports, RECORD(FIELD_TEXT("namespace", e->export->id->ns),
                                    FIELD_TEXT("name", object_name(e->export)),
                                    FIELD_MAP("spec", FIELD_UINT("revision", changed),
                                              FIELD_IF(changed > since, FIELD_VALUE("body", spec))),
                                    FIELD_LIST("slices", &slices)));
}

void export_feed_write(const struct export_feed *feed, uint64_t since, struct buf *out)
{
    record_list_auto struct record_list exports = {0};
    struct feed_usage usage = {0};
    size_t omitted = 0;
    bool has_news = !since || since != feed->revision;
    for (size_t i = 0; has_news && i < feed->count; i++) {
        const struct export_objects *e = &feed->exports[i];
        buf_auto struct buf spec = BUF_INIT;
        if (export_spec_make(e->export, e->service, &spec, NULL)) continue;
        if (usage_admit(&usage, e, spec.len))
            add_export(&exports, e, &spec, since);
        else
            omitted++;
    }
    record_write(out, RECORD(FIELD_TEXT("cluster", feed->cluster),
                             FIELD_TEXT("caBundle", feed->ca_bundle),
                             FIELD_UINT("revision", feed->revision),
                             FIELD_IF(has_news, FIELD_UINT("omitted", omitted)),
                             FIELD_IF(has_news, FIELD_LIST("exports", &exports))));
}

/* --- tables --- */

static struct export_entry entry_of(struct mp export)
{
    return (struct export_entry){.ns = mp_str(mp_get(export, "namespace")),
                                 .name = mp_str(mp_get(export, "name")),
                                 .whole = export};
}

static int entry_compare(const void *a, const void *b)
{
    const struct export_entry *x = a, *y = b;
    int order = str_cmp(x->ns, y->ns);
    return order ? order : str_cmp(x->name, y->name);
}

struct export_entry *export_entries_of(const struct doc *table, size_t *count)
{
    struct mp exports = mp_get(doc_root(table), "exports");
    struct export_entry *entries = mem_zalloc((exports.count + 1) * sizeof *entries);
    *count = 0;
    mp_each(it, exports) entries[(*count)++] = entry_of(it.value);
    return entries;
}

const struct export_entry *export_entries_find(const struct export_entry *entries, size_t count,
                                               struct str ns, struct str name)
{
    const struct export_entry key = {.ns = ns, .name = name};
    return count ? bsearch(&key, entries, count, sizeof key, entry_compare) : NULL;
}

/* --- the reader --- */

static int64_t revision_of(struct mp part)
{
    return mp_i64(mp_get(part, "revision"), 0);
}

/* Appends the body of a part, which comes either from the response or from the known part with the same revision. */
static int put_body(struct mp part, struct mp known,
                    int (*copy)(struct mp, struct buf *, struct error *), struct buf *out,
                    struct error *err)
{
    struct mp body = mp_get(part, "body");
    if (body.type != MP_END) return copy(body, out, err);
    if (known.type != MP_MAP || revision_of(known) != revision_of(part))
        return error_set(err, E_GONE, "the response relies on a change that was never sent");
    mp_put(out, mp_get(known, "body"));
    return 0;
}

/* Both lists are sorted by name, so one pass over `known` finds all of its slices. */
static int apply_slices(struct mp given, struct mp known, struct feed_usage *usage,
                        struct record_list *out, struct error *err)
{
    struct mp_iter old = mp_items(known);
    bool has_old = mp_iter_next(&old);
    struct str last = {0};
    mp_each(it, given) {
        struct str name = mp_str(mp_get(it.value, "name"));
        buf_auto struct buf body = BUF_INIT;
        int order = -1;
        if (name_check_dns_subdomain(name) || str_cmp(last, name) >= 0)
            return error_set(err, E_INVALID, "an EndpointSlice has an invalid or repeated name");
        last = name;
        while (has_old && (order = str_cmp(mp_str(mp_get(old.value, "name")), name)) < 0)
            has_old = mp_iter_next(&old);
        int rc =
            put_body(it.value, order ? (struct mp){0} : old.value, export_slice_copy, &body, err);
        if (rc) return rc;
        usage->slices++;
        usage->endpoints += mp_get(mp_read_buf(&body), "endpoints").count;
        if (!usage_is_allowed(usage)) break;
        record_list_add(out, RECORD(FIELD_TEXT("name", name),
                                    FIELD_INT("revision", revision_of(it.value)),
                                    FIELD_VALUE("body", &body)));
    }
    return 0;
}

static int apply_export(const struct export_entry *e, struct mp known, struct feed_usage *usage,
                        struct record_list *out, struct error *err)
{
    record_list_auto struct record_list slices = {0};
    buf_auto struct buf body = BUF_INIT;
    struct mp spec = mp_get(e->whole, "spec");
    int rc = put_body(spec, mp_get(known, "spec"), export_spec_copy, &body, err);
    if (!rc)
        rc = apply_slices(mp_get(e->whole, "slices"), mp_get(known, "slices"), usage, &slices, err);
    if (rc) return error_wrap(err, rc, "%.*s/%.*s", STR_ARGS(e->ns), STR_ARGS(e->name));
    usage->exports++;
    record_list_add(out, RECORD(FIELD_TEXT("namespace", e->ns), FIELD_TEXT("name", e->name),
                                FIELD_MAP("spec", FIELD_INT("revision", revision_of(spec)),
                                          FIELD_VALUE("body", &body)),
                                FIELD_LIST("slices", &slices)));
    if (usage_is_allowed(usage) && out->items.len <= CLUSTERSET_FEED_BYTES_MAX) return 0;
    return error_set(
        err, E_INVALID,
        "the cluster exports more than %d Services, %d EndpointSlices, %d endpoints or 8 MiB",
        CLUSTERSET_EXPORTS_MAX, CLUSTERSET_SLICES_MAX, CLUSTERSET_ENDPOINTS_MAX);
}

static int apply_exports(struct mp given, const struct doc *known, struct record_list *out,
                         struct error *err)
{
    size_t count = 0;
    mem_auto struct export_entry *entries = export_entries_of(known, &count);
    struct export_entry last = {0};
    struct feed_usage usage = {0};
    mp_each(it, given) {
        struct export_entry e = entry_of(it.value);
        if (name_check_dns_label(e.ns) || name_check_dns_label(e.name) ||
            entry_compare(&last, &e) >= 0)
            return error_set(err, E_INVALID, "an export has an invalid or repeated name");
        const struct export_entry *old = export_entries_find(entries, count, e.ns, e.name);
        int rc = apply_export(&e, old ? old->whole : (struct mp){0}, &usage, out, err);
        if (rc) return rc;
        last = e;
    }
    return 0;
}

static int check_header(struct mp response, struct str cluster, struct error *err)
{
    struct mp id = mp_get(response, "cluster"), ca = mp_get(response, "caBundle");
    if (id.type != MP_STR || name_check_dns_label(id.s) || ca.type != MP_STR ||
        ca.s.n > CA_BUNDLE_MAX || revision_of(response) < 0)
        return error_set(err, E_INVALID, "the response is not a feed of exports");
    if (str_eq(id.s, cluster)) return 0;
    return error_set(err, E_INVALID, "the cluster at this address is %.*s", STR_ARGS(id.s));
}

int export_feed_apply(struct doc *known, struct str response, struct str cluster, struct doc **out,
                      struct error *err)
{
    record_list_auto struct record_list exports = {0};
    bool is_valid = response.n && mp_valid(response.p, response.n);
    struct mp given = is_valid ? mp_whole(response.p, response.n) : (struct mp){0};
    struct mp list = mp_get(given, "exports"), old = doc_root(known);
    struct str ca = mp_str(mp_get(given, "caBundle"));
    int rc = check_header(given, cluster, err);
    if (rc) return rc;
    if (list.type == MP_ARRAY) {
        rc = apply_exports(list, known, &exports, err);
        if (rc) return rc;
        *out = RECORD_DOC(FIELD_TEXT("caBundle", ca), FIELD_INT("revision", revision_of(given)),
                          FIELD_INT("omitted", mp_i64(mp_get(given, "omitted"), 0)),
                          FIELD_LIST("exports", &exports));
    } else if (!known || revision_of(old) != revision_of(given)) {
        return error_set(err, E_GONE, "the response has no exports");
    } else if (str_eq(ca, mp_str(mp_get(old, "caBundle")))) {
        *out = doc_ref(known);
    } else {
        *out = edit_field(known, FIELD_TEXT("caBundle", ca));
    }
    return 0;
}
