#include "api/discovery/discovery.h"

#include "api/discovery/handlers.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "proto/record/record.h"

/* A Kubernetes 1.20 client uses the preferred version without checking whether it supports it. Such clients use the
 * non-aggregated form of discovery, so with legacy behavior that form prefers the same versions as 1.20. */
static const char *group_preferred(const struct discovery *d, const struct discovery_group *g)
{
    static const struct {
        const char *group, *version;
    } preferred[] = {{.group = "autoscaling", .version = "v1"},
                     /* This is for CronJobs; Jobs have only v1. */
                     {.group = "batch", .version = "v1beta1"},
                     {.group = "discovery.k8s.io", .version = "v1beta1"},
                     {.group = "policy", .version = "v1beta1"}};
    for (size_t i = 0; d->has_legacy_behavior && i < COUNT_OF(preferred); i++)
        if (!strcmp(g->name, preferred[i].group)) return preferred[i].version;
    return g->versions[0];
}

static void put_group(const struct discovery *d, const struct discovery_group *g, bool typed,
                      struct buf *json)
{
    record_list_auto struct record_list versions = {0};
    mem_auto char *preferred = mem_printf("%s/%s", g->name, group_preferred(d, g));
    for (unsigned n = 0; n < g->count; n++) {
        mem_auto char *name = mem_printf("%s/%s", g->name, g->versions[n]);
        record_list_add_json(&versions, RECORD(FIELD_TEXT("groupVersion", name),
                                               FIELD_TEXT("version", g->versions[n])));
    }
    record_write_json(json,
                      RECORD(FIELD_IF(typed, FIELD_GROUP(FIELD_TEXT("kind", "APIGroup"),
                                                         FIELD_TEXT("apiVersion", "v1"))),
                             FIELD_TEXT("name", g->name), FIELD_LIST("versions", &versions),
                             FIELD_MAP("preferredVersion", FIELD_TEXT("groupVersion", preferred),
                                       FIELD_TEXT("version", group_preferred(d, g)))));
}

static bool discovery_answer_aggregated(struct request *r, bool core)
{
    const char *version = accept_aggregated(http_header(r->x, "Accept"));
    if (!version) return false;
    buf_auto struct buf json = BUF_INIT, type = BUF_INIT;
    struct discovery d;
    discovery_gather(r->api, &d);
    discovery_put_aggregated(&d, version, core, &json);
    discovery_free(&d);
    buf_printf(&type, "application/json;g=apidiscovery.k8s.io;v=%s;as=APIGroupDiscoveryList",
               version);
    reply_bytes(r, 200, type.data, buf_str(&json));
    return true;
}

void discovery_core(struct request *r)
{
    if (discovery_answer_aggregated(r, true)) return;
    buf_auto struct buf json = BUF_INIT;
    record_write_json(&json,
                      RECORD(FIELD_TEXT("kind", "APIVersions"),
                             FIELD_ARRAY("versions", FIELD_TEXT(NULL, "v1")),
                             FIELD_ARRAY("serverAddressByClientCIDRs",
                                         RECORD(FIELD_TEXT("clientCIDR", "0.0.0.0/0"),
                                                FIELD_TEXT("serverAddress", request_host(r))))));
    reply_json(r, 200, &json);
}

void discovery_groups(struct request *r)
{
    if (discovery_answer_aggregated(r, false)) return;
    buf_auto struct buf json = BUF_INIT;
    record_list_auto struct record_list groups = {0};
    struct discovery d;
    discovery_gather(r->api, &d);
    for (size_t i = 0; i < d.group_count; i++) {
        buf_auto struct buf group = BUF_INIT;
        if (!d.groups[i].name[0]) continue;
        put_group(&d, &d.groups[i], false, &group);
        record_list_add_json(&groups, FIELD_JSON(NULL, &group));
    }
    discovery_free(&d);
    record_write_json(&json, RECORD(FIELD_TEXT("kind", "APIGroupList"),
                                    FIELD_TEXT("apiVersion", "v1"), FIELD_LIST("groups", &groups)));
    reply_json(r, 200, &json);
}

void discovery_group(struct request *r)
{
    buf_auto struct buf json = BUF_INIT;
    struct discovery d;
    discovery_gather_group(r->api, r->route.group, &d);
    const struct discovery_group *g = discovery_find_group(&d, r->route.group);
    if (g) put_group(&d, g, true, &json);
    discovery_free(&d);
    if (json.len)
        reply_json(r, 200, &json);
    else /* The group was removed while the request was queued. */
        reply_no_such_path(r);
}

void discovery_version(struct request *r)
{
    buf_auto struct buf json = BUF_INIT;
    struct discovery d;
    discovery_gather_group(r->api, r->route.group, &d);
    size_t count;
    discovery_find_kinds(&d, r->route.group, r->route.version, &count);
    if (count) discovery_put_resources(&d, r->route.group, r->route.version, &json);
    discovery_free(&d);
    if (count)
        reply_json(r, 200, &json);
    else
        reply_no_such_path(r);
}
