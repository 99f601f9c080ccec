/* Computes the endpoints that the EndpointSlices mirroring an Endpoints object must contain. */
#include "actors/controllers/endpoints/mirror_internal.h"
#include "proto/record/record.h"

enum { ADDRESSES_PER_SUBSET = 1000 }; /* Further addresses are dropped, as in Kubernetes. */

static void put_endpoint(struct buf *b, struct mp address, bool ready)
{
    record_write(b, RECORD(FIELD_ARRAY("addresses", FIELD_VALUE(NULL, mp_get(address, "ip"))),
                           FIELD_MAP("conditions", FIELD_BOOL("ready", ready)),
                           FIELD_COPY("hostname", address), FIELD_COPY("nodeName", address),
                           FIELD_COPY("targetRef", address)));
}

static void add_addresses(struct slice_content *content, struct mp addresses, bool ready,
                          struct slice_span ports, unsigned *left)
{
    for (struct mp_iter it = mp_items(addresses); *left && mp_iter_next(&it);) {
        struct str ip = mp_str(mp_get(it.value, "ip"));
        const char *type = slice_address_type(ip);
        if (!type) continue;
        size_t start = content->arena.len;
        put_endpoint(&content->arena, it.value, ready);
        struct slice_endpoint *added = slice_content_add(content);
        if (!uid_parse(mp_str(mp_path(it.value, "targetRef.uid")), &added->target))
            added->target = (struct uid){0};
        added->address = ip;
        added->type = type;
        added->ports = ports;
        added->doc = (struct slice_span){start, content->arena.len - start};
        --*left;
    }
}

struct slice_content mirror_content(const struct object *endpoints)
{
    struct slice_content content = {0};
    for (struct mp_iter it = mp_items(doc_path(endpoints->body, "subsets")); mp_iter_next(&it);) {
        unsigned left = ADDRESSES_PER_SUBSET;
        struct slice_span ports = slice_content_put_ports(&content, mp_get(it.value, "ports"));
        add_addresses(&content, mp_get(it.value, "addresses"), true, ports, &left);
        add_addresses(&content, mp_get(it.value, "notReadyAddresses"), false, ports, &left);
    }
    return content;
}
