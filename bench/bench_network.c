/* Measures what it costs to tell nodes of services and endpoints: on a master (records, from
 * objects), on the way (bytes), and on a node (the view, without the kernel's rules).
 *
 *   bench_network [SERVICES [ENDPOINTS]]   default: 10000 services with 10 endpoints each */
#include "api/encoding/encode.h"
#include "api/network/record_index.h"
#include "base/mem.h"
#include "node/network/view/view.h"
#include "proto/codec/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { NODES = 1000, CHANGES = 1000 };

static double now(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static struct object *make_object(const struct kind *kind, unsigned number, struct buf *json)
{
    buf_auto struct buf doc = BUF_INIT;
    char name[32];
    snprintf(name, sizeof name, "service-%05u", number);
    if (json_parse(json->data, json->len, &doc, NULL)) abort();
    struct object *o =
        object_new(ident_new(kind, istr_of("shop"), str_of(name)), doc_from_buf(&doc), NULL);
    buf_free(json);
    return o;
}

static struct object *make_service(unsigned i)
{
    struct buf json = BUF_INIT;
    buf_printf(&json,
               "{\"metadata\":{\"labels\":{\"app\":\"a%u\"}},\"spec\":{\"clusterIP\":\"10.96.%u.%u"
               "\",\"clusterIPs\":[\"10.96.%u.%u\"],\"internalTrafficPolicy\":\"Cluster\","
               "\"ipFamilies\":[\"IPv4\"],\"ipFamilyPolicy\":\"SingleStack\",\"ports\":[{\"name\":"
               "\"http\",\"port\":80,\"protocol\":\"TCP\",\"targetPort\":8080}],\"selector\":{"
               "\"app\":\"a%u\"},\"sessionAffinity\":\"None\",\"type\":\"ClusterIP\"}}",
               i, i >> 8 & 255, i & 255, i >> 8 & 255, i & 255, i);
    return make_object(kind_service, i, &json);
}

static struct object *make_slice(unsigned i, unsigned endpoints, unsigned ready)
{
    struct buf json = BUF_INIT;
    buf_printf(&json,
               "{\"metadata\":{\"labels\":{\"kubernetes.io/service-name\":\"service-%05u\"}},"
               "\"addressType\":\"IPv4\",\"ports\":[{\"name\":\"http\",\"port\":8080,\"protocol\":"
               "\"TCP\"}],\"endpoints\":[",
               i);
    for (unsigned e = 0, pod = i * endpoints; e < endpoints; e++, pod++)
        buf_printf(&json,
                   "%s{\"addresses\":[\"10.%u.%u.%u\"],\"conditions\":{\"ready\":%s},\"nodeName\":"
                   "\"node-%u\",\"targetRef\":{\"kind\":\"Pod\",\"namespace\":\"shop\",\"name\":"
                   "\"pod-%u\",\"uid\":\"a81493f5-1a93-4c9d-99f4-8dbb9705e41e\"}}",
                   e ? "," : "", pod >> 16 & 255, pod >> 8 & 255, pod & 255,
                   e < ready ? "true" : "false", pod % NODES, pod);
    buf_puts(&json, "]}");
    return make_object(kind_endpointslice, i, &json);
}

static void put_stream(struct view *v, struct str bytes)
{
    struct network_record r;
    for (size_t used; network_record_read(bytes, &r, &used, NULL) > 0;) {
        if (view_put(v, &r, NULL)) abort();
        bytes = (struct str){bytes.p + used, bytes.n - used};
    }
}

static size_t json_size(struct object **objects, unsigned count, const struct kind *kind)
{
    const struct encoder e = {.version = kind->versions, .form = {.kind = FORM_OBJECT}};
    buf_auto struct buf out = BUF_INIT;
    size_t at = 0;
    if (encode_items(&e, objects, &at, count, SIZE_MAX, &out, NULL)) abort();
    return out.len;
}

static void report(const char *what, double seconds, double count, const char *unit, double bytes)
{
    printf("%-46s %9.2f %s %10.0f bytes\n", what, seconds / count, unit, bytes);
}

int main(int argc, char **argv)
{
    unsigned count = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : 10000;
    unsigned endpoints = argc > 2 ? (unsigned)strtoul(argv[2], NULL, 10) : 10;
    struct object **services = mem_alloc(count * sizeof(struct object *));
    struct object **slices = mem_alloc(count * sizeof(struct object *));
    struct record_index x;
    struct record_reader reader = {0};
    buf_auto struct buf bytes = BUF_INIT;
    record_index_init(&x);
    for (unsigned i = 0; i < count; i++) {
        services[i] = make_service(i);
        slices[i] = make_slice(i, endpoints, endpoints);
        services[i]->revision = i + 1;
        slices[i]->revision = count + i + 1;
    }
    size_t json =
        json_size(services, count, kind_service) + json_size(slices, count, kind_endpointslice);
    printf("%u services with %u endpoints each; as JSON %zu bytes\n", count, endpoints, json);

    double start = now();
    for (unsigned i = 0; i < count; i++) {
        record_index_load(&x, services[i]);
        record_index_load(&x, slices[i]);
    }
    record_index_loaded(&x, 2ull * count);
    reader.unborn = x.revision;
    report("a master makes all records, once (ms)", (now() - start) * 1e3, 1, "ms", 0);
    start = now();
    if (!record_index_read(&x, &reader, SIZE_MAX / 2, &bytes)) abort();
    report("and puts them into a node's stream", (now() - start) * 1e3, 1, "ms", (double)bytes.len);

    struct view *v = view_new(istr_of("node-1"));
    start = now();
    put_stream(v, (struct str){bytes.data, bytes.len});
    view_end_sync(v, VIEW_CLUSTER, x.revision);
    view_settle(v);
    report("a node reads them", (now() - start) * 1e3, 1, "ms", 0);

    double master = 0, node = 0, same = 0;
    size_t told = 0;
    for (unsigned i = 0; i < CHANGES; i++) {
        struct object *o = make_slice(i % count, endpoints, endpoints - 1 - i / count % 2);
        buf_clear(&bytes);
        start = now();
        record_index_change(&x, o->id, o, x.revision + 1);
        if (!record_index_read(&x, &reader, SIZE_MAX / 2, &bytes)) abort();
        master += now() - start;
        start = now();
        record_index_change(&x, o->id, o, x.revision + 1);
        same += now() - start;
        told += bytes.len;
        start = now();
        put_stream(v, (struct str){bytes.data, bytes.len});
        view_settle(v);
        node += now() - start;
        object_unref(o);
    }
    report("one endpoint changes: a master", master * 1e6, CHANGES, "us", (double)told / CHANGES);
    report("one endpoint changes: a node", node * 1e6, CHANGES, "us", 0);
    report("a change that is none for nodes: a master", same * 1e6, CHANGES, "us", 0);
    view_free(v);
    record_index_free(&x);
    return 0;
}
