/* Builds the body of a Service's Endpoints object. */
#include "actors/controllers/endpoints/endpoints_internal.h"
#include "proto/object/object_fields.h"

/* This is the same limit as in Kubernetes. A longer list would make every change too expensive for watchers. */
enum { ADDRESSES_MAX = 1000 };

static void add_subset(struct record_list *subsets, const struct endpoint_list *l, struct str ports)
{
    record_list_auto struct record_list ready = {0}, unready = {0};
    for (size_t i = 0; i < l->count; i++) {
        const struct endpoint *e = &l->items[i];
        if (!str_eq(endpoint_ports(l, e), ports)) continue;
        record_list_add(e->ready ? &ready : &unready,
                        RECORD(OMIT_EMPTY(FIELD_TEXT("hostname", e->hostname)),
                               FIELD_TEXT("ip", e->ip), FIELD_TEXT("nodeName", e->pod->node),
                               FIELD_MAP("targetRef", FIELD_IDENTITY(e->pod))));
    }
    record_list_add(subsets, RECORD(OMIT_EMPTY(FIELD_LIST("addresses", &ready)),
                                    OMIT_EMPTY(FIELD_LIST("notReadyAddresses", &unready)),
                                    OMIT_EMPTY(FIELD_ARRAY("ports", FIELD_ITEMS_OF(ports)))));
}

static void list_subsets(struct record_list *subsets, const struct endpoint_list *l)
{
    for (size_t i = 0; i < l->count; i++) {
        struct str ports = endpoint_ports(l, &l->items[i]);
        bool seen = false;
        /* The pods of a Service nearly always have the same ports, so this search usually ends at the first entry. */
        for (size_t j = 0; j < i && !seen; j++)
            seen = str_eq(endpoint_ports(l, &l->items[j]), ports);
        if (!seen) add_subset(subsets, l, ports);
    }
}

struct doc *endpoints_body(const struct service *s, const struct object *old)
{
    static const char headless[] = "service.kubernetes.io/headless",
                      over[] = "endpoints.kubernetes.io/over-capacity";
    record_list_auto struct record_list subsets = {0};
    uint8_t families[2];
    service_endpoint_families(s->object, families);
    struct endpoint_list l = endpoints_collect(s, families[0], false);
    bool truncated = endpoint_list_truncate(&l, ADDRESSES_MAX);
    list_subsets(&subsets, &l);
    endpoint_list_free(&l);
    struct record_field labels = FIELD_MAP(
        "labels", FIELD_OTHERS(object_labels(s->object)),
        FIELD_TEXT(ENDPOINTS_MANAGER_LABEL, ENDPOINTS_MANAGER),
        service_is_headless(s->object) ? FIELD_TEXT(headless, "") : FIELD_REMOVED(headless));
    struct record_field annotations = FIELD_MAP(
        "annotations", FIELD_OTHERS(doc_path(old ? old->body : NULL, "metadata.annotations")),
        truncated ? FIELD_TEXT(over, "truncated") : FIELD_REMOVED(over));
    return RECORD_DOC(FIELD_MAP("metadata", labels, OMIT_EMPTY(annotations)),
                      OMIT_EMPTY(FIELD_LIST("subsets", &subsets)));
}
