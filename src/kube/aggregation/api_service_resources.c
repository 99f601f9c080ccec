/* Converts an APIResourceList, which every API server provides, to the format of aggregated discovery. The list comes
 * from an external server, so only strings are copied from it. That way, one server cannot corrupt discovery for all
 * the others. */
#include "kube/aggregation/api_service.h"

#include "base/mem.h"
#include "proto/record/record.h"

#include <stdlib.h>

struct entry {
    /* The resource and subresource names. `sub` is empty for the resource itself. */
    struct str resource, sub;
    struct mp doc;
};

/* Orders entries by resource, with each resource before its subresources. */
static int entry_compare(const void *a, const void *b)
{
    const struct entry *l = a, *r = b;
    int order = str_cmp(l->resource, r->resource);
    return order ? order : str_cmp(l->sub, r->sub);
}

static void read_texts(struct mp doc, const char *key, struct record_list *out)
{
    mp_each(it, mp_get(doc, key)) record_list_add(out, FIELD_TEXT(NULL, it.value));
}

/* Appends a map with the fields that resources and subresources have in common. */
static void put_shared(struct mp doc, struct str group, struct str version, struct buf *out)
{
    record_list_auto struct record_list verbs = {0};
    if (mp_str(mp_get(doc, "version")).n) {
        group = mp_str(mp_get(doc, "group"));
        version = mp_str(mp_get(doc, "version"));
    }
    read_texts(doc, "verbs", &verbs);
    record_write(out, RECORD(FIELD_MAP("responseKind", FIELD_TEXT("group", group),
                                       FIELD_TEXT("version", version),
                                       FIELD_TEXT("kind", mp_get(doc, "kind"))),
                             FIELD_LIST("verbs", &verbs)));
}

static void add_subresource(struct record_list *subs, const struct entry *e, struct str group,
                            struct str version)
{
    buf_auto struct buf shared = BUF_INIT;
    put_shared(e->doc, group, version, &shared);
    record_list_add(subs, RECORD(FIELD_TEXT("subresource", e->sub), FIELD_ITEMS_OF(&shared)));
}

/* Metrics adapters list subresources such as "pods/requests" without their resource. In that case, the resource is
 * added without a kind. */
static void add_resource(struct record_list *out, const struct entry *e, struct str group,
                         struct str version, const struct record_list *subs)
{
    record_list_auto struct record_list short_names = {0}, categories = {0};
    buf_auto struct buf shared = BUF_INIT;
    struct mp own = e->sub.n ? (struct mp){0} : e->doc;
    const char *scope = mp_bool(mp_get(e->doc, "namespaced"), false) ? "Namespaced" : "Cluster";
    if (e->sub.n) group = version = STR("");
    put_shared(own, group, version, &shared);
    read_texts(own, "shortNames", &short_names);
    read_texts(own, "categories", &categories);
    record_list_add(out, RECORD(FIELD_TEXT("resource", e->resource), FIELD_ITEMS_OF(&shared),
                                FIELD_TEXT("scope", scope),
                                FIELD_TEXT("singularResource", mp_get(own, "singularName")),
                                FIELD_LIST("shortNames", &short_names),
                                FIELD_LIST("categories", &categories),
                                FIELD_LIST("subresources", subs)));
}

static size_t read_entries(struct mp resources, struct entry *all)
{
    size_t count = 0;
    mp_each(it, resources) {
        struct entry e = {.sub = mp_str(mp_get(it.value, "name")), .doc = it.value};
        if (e.sub.n && str_split(&e.sub, '/', &e.resource) && e.resource.n) all[count++] = e;
    }
    qsort(all, count, sizeof *all, entry_compare);
    return count;
}

void api_service_put_resources(struct mp list, struct str group, struct str version,
                               struct buf *json)
{
    struct mp resources = mp_get(list, "resources");
    if (resources.type != MP_ARRAY) resources = (struct mp){0};
    mem_auto struct entry *all = mem_alloc((resources.count + 1UL) * sizeof *all);
    size_t count = read_entries(resources, all);
    record_list_auto struct record_list out = {0};
    for (size_t i = 0; i < count;) {
        const struct entry *first = &all[i];
        record_list_auto struct record_list subs = {0};
        for (; i < count && str_eq(all[i].resource, first->resource); i++)
            if (all[i].sub.n) add_subresource(&subs, &all[i], group, version);
        add_resource(&out, first, group, version, &subs);
    }
    record_write_json(json, FIELD_LIST(NULL, &out));
}

/* --- from a server's own aggregated discovery --- */

/* Appends the fields that resources and subresources have in common, from their aggregated form. */
static void put_response(struct mp doc, struct buf *out)
{
    buf_auto struct buf listed = BUF_INIT;
    struct mp kind = mp_get(doc, "responseKind");
    record_write(&listed, RECORD(FIELD_COPY("kind", kind), FIELD_COPY("verbs", doc)));
    put_shared(mp_read_buf(&listed), mp_str(mp_get(kind, "group")), mp_str(mp_get(kind, "version")),
               out);
}

static void add_aggregated(struct record_list *out, struct mp doc)
{
    record_list_auto struct record_list short_names = {0}, categories = {0}, subs = {0};
    buf_auto struct buf shared = BUF_INIT;
    for (struct mp_iter it = mp_items(mp_get(doc, "subresources")); mp_iter_next(&it);
         buf_clear(&shared)) {
        put_response(it.value, &shared);
        record_list_add(&subs, RECORD(FIELD_TEXT("subresource", mp_get(it.value, "subresource")),
                                      FIELD_ITEMS_OF(&shared)));
    }
    put_response(doc, &shared);
    read_texts(doc, "shortNames", &short_names);
    read_texts(doc, "categories", &categories);
    record_list_add(out, RECORD(FIELD_TEXT("resource", mp_get(doc, "resource")),
                                FIELD_ITEMS_OF(&shared), FIELD_TEXT("scope", mp_get(doc, "scope")),
                                FIELD_TEXT("singularResource", mp_get(doc, "singularResource")),
                                OMIT_EMPTY(FIELD_LIST("shortNames", &short_names)),
                                OMIT_EMPTY(FIELD_LIST("categories", &categories)),
                                OMIT_EMPTY(FIELD_LIST("subresources", &subs))));
}

bool api_service_put_aggregated(struct mp groups, struct str group, struct str version,
                                struct buf *json)
{
    mp_each(g, mp_get(groups, "items")) {
        if (!str_eq(mp_str(mp_path(g.value, "metadata.name")), group)) continue;
        mp_each(v, mp_get(g.value, "versions")) {
            if (!str_eq(mp_str(mp_get(v.value, "version")), version)) continue;
            record_list_auto struct record_list out = {0};
            mp_each(it, mp_get(v.value, "resources")) add_aggregated(&out, it.value);
            record_write_json(json, FIELD_LIST(NULL, &out));
            return true;
        }
    }
    return false;
}
