/* Input: the exports of another cluster, as msgpack or as JSON. Whatever a table accepts gives Services and
 * EndpointSlices that pass validation, and the same response applied again changes nothing. */
#include "base/mem.h"
#include "kube/multicluster/export_feed.h"
#include "kube/multicluster/import.h"
#include "kube/validation/validate.h"
#include "proto/codec/json.h"
#include "proto/object/object_fields.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Takes over the reference to `object`. */
static void assert_valid(const struct kind *kind, struct doc *object)
{
    struct causes causes = {0};
    validate_document(kind, doc_root(object), (struct mp){0}, NULL, &causes);
    assert(!causes.count);
    causes_free(&causes);
    doc_unref(object);
}

static void check_import(const struct export_entry *e, const struct export_entry *other)
{
    static const struct import_ranges everywhere = {.at = {{{4, {0}}, 0}, {{16, {0}}, 0}},
                                                    .count = 2};
    struct mp spec = mp_path(e->whole, "spec.body");
    struct import_source sources[] = {{STR("west"), spec},
                                      {STR("east"), mp_path(other->whole, "spec.body")}};
    merged_import_auto struct merged_import m = {0};
    record_list_auto struct record_list ports = {0};
    merged_import_make(sources, 2, &m);
    struct record_field metadata =
        FIELD_MAP("metadata", FIELD_TEXT("name", "a"), FIELD_TEXT("namespace", e->ns),
                  FIELD_COPY("labels", spec), FIELD_COPY("annotations", spec));
    for (struct mp_iter it = mp_items(mp_read_buf(&m.ports)); mp_iter_next(&it);)
        record_list_add(&ports, RECORD(FIELD_ITEMS_OF(it.value), FIELD_INT("targetPort", 1)));
    assert_valid(kind_service,
                 RECORD_DOC(metadata, FIELD_MAP("spec", FIELD_TEXT("type", "ClusterIP"),
                                                FIELD_TEXT("clusterIP", "None"),
                                                FIELD_ARRAY("clusterIPs", FIELD_TEXT(NULL, "None")),
                                                FIELD_LIST("ports", &ports),
                                                FIELD_COPY("sessionAffinity", spec),
                                                FIELD_COPY("sessionAffinityConfig", spec),
                                                FIELD_COPY("internalTrafficPolicy", spec),
                                                FIELD_COPY("trafficDistribution", spec))));
    for (struct mp_iter it = mp_items(mp_get(e->whole, "slices")); mp_iter_next(&it);) {
        buf_auto struct buf targets = BUF_INIT, endpoints = BUF_INIT;
        struct mp slice = mp_get(it.value, "body");
        merged_import_put_slice_ports(&m, spec, slice, &targets);
        import_ranges_put_endpoints(&everywhere, slice, &endpoints);
        assert_valid(kind_endpointslice, RECORD_DOC(metadata, FIELD_COPY("addressType", slice),
                                                    FIELD_VALUE("ports", &targets),
                                                    FIELD_VALUE("endpoints", &endpoints)));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    buf_auto struct buf packed = BUF_INIT;
    doc_auto struct doc *table = NULL, *again = NULL;
    struct str response = {(const char *)data, size};
    size_t count = 0;
    if (!json_parse(response.p, size, &packed, NULL)) response = buf_str(&packed);
    if (export_feed_apply(NULL, response, STR("west"), &table, NULL)) return 0;
    export_feed_apply(table, response, STR("west"), &again, NULL);
    assert(doc_equal(table, again));
    mem_auto struct export_entry *entries = export_entries_of(table, &count);
    for (size_t i = 0; i < count; i++) check_import(&entries[i], &entries[(i + 1) % count]);
    return 0;
}
