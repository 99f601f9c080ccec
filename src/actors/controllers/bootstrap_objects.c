#include "actors/controllers/bootstrap_objects.h"

#include "actors/admission/addresses/service_range.h"
#include "actors/admission/issuers/account_tokens.h"
#include "actors/system/api_call.h"
#include "base/mem.h"
#include "kube/aggregation/api_service.h"
#include "proto/object/object_fields.h"

static struct doc *client_ca(const struct bootstrap_info *f, unsigned number)
{
    (void)number;
    const struct token_issuer *issuer = f->options->token_issuer;
    const struct api_caller *caller = f->options->api_caller;
    if (!issuer) return NULL;
    /* Aggregated API servers use these settings to authenticate the masters, and to identify the user on whose behalf a
     * request is proxied. */
    struct record_field front_proxy = FIELD_IF(
        caller,
        FIELD_GROUP(FIELD_TEXT("requestheader-allowed-names", "[\"" FRONT_PROXY_NAME "\"]"),
                    FIELD_TEXT("requestheader-client-ca-file", caller->authority),
                    FIELD_TEXT("requestheader-extra-headers-prefix", "[\"" FRONT_PROXY_EXTRA "\"]"),
                    FIELD_TEXT("requestheader-group-headers", "[\"" FRONT_PROXY_GROUP "\"]"),
                    FIELD_TEXT("requestheader-uid-headers", "[\"" FRONT_PROXY_UID "\"]"),
                    FIELD_TEXT("requestheader-username-headers", "[\"" FRONT_PROXY_USER "\"]")));
    return RECORD_DOC(
        FIELD_MAP("metadata", FIELD_NONE),
        FIELD_MAP("data", FIELD_TEXT("client-ca-file", issuer->root_ca(issuer)), front_proxy));
}

/* Converts a row of bootstrap_objects.tsv, in which a name is either "NAME" or "NAMESPACE/NAME". */
static struct bootstrap_object tabled(const struct schema_bootstrap_object *o)
{
    const char *slash = strchr(o->name, '/');
    struct str ns = {o->name, slash ? (size_t)(slash - o->name) : 0};
    return (struct bootstrap_object){.kind = o->kind,
                                     .ns = slash ? istr_get(ns) : NULL,
                                     .name = slash ? slash + 1 : o->name,
                                     .restored = o->restored_part,
                                     .once = o->new_cluster_only,
                                     .place = o->kind == kind_service ? SERVICE_PLACE_DNS : 0,
                                     .encoded = {o->bytes, o->len}};
}

static const char *const slice_names[] = {"kubernetes",   "kubernetes-2", "kubernetes-3",
                                          "kubernetes-4", "kubernetes-5", "kubernetes-6",
                                          "kubernetes-7"};

struct bootstrap_objects *bootstrap_objects_new(void)
{
    const struct bootstrap_object made[] = {
        {.kind = kind_service,
         .ns = "default",
         .name = "kubernetes",
         .make = masters_service,
         .place = SERVICE_PLACE_MASTERS},
        {.kind = kind_endpoints,
         .ns = "default",
         .name = "kubernetes",
         .restored = "subsets",
         .make = masters_endpoints},
        {.kind = kind_configmap,
         .ns = "kube-system",
         .name = "extension-apiserver-authentication",
         .restored = "data",
         .make = client_ca},
    };
    enum { MADE = COUNT_OF(made), SLICES = COUNT_OF(slice_names) };
    unsigned count = MADE + SLICES + schema_bootstrap_object_count;
    struct bootstrap_objects *objects =
        mem_alloc(sizeof *objects + count * sizeof(struct bootstrap_object));
    struct bootstrap_object *next = objects->all + MADE;
    objects->count = count;
    memcpy(objects->all, made, sizeof made);
    for (unsigned i = 0; i < SLICES; i++)
        *next++ = (struct bootstrap_object){kind_endpointslice,    "default",
                                            slice_names[i],        "endpoints",
                                            .make = masters_slice, .number = i};
    for (unsigned i = 0; i < schema_bootstrap_object_count; i++)
        *next++ = tabled(&schema_bootstrap_objects[i]);
    return objects;
}

const struct bootstrap_object *bootstrap_objects_find(const struct bootstrap_objects *objects,
                                                      const struct kind *kind, istr ns,
                                                      struct str name)
{
    for (unsigned i = 0; i < objects->count; i++) {
        const struct bootstrap_object *o = &objects->all[i];
        if (o->kind == kind && str_is(name, o->name) &&
            (o->ns ? ns && strcmp(o->ns, ns) == 0 : !ns))
            return o;
    }
    return NULL;
}

/* Gives a Service the cluster IP at offset `place` in the first Service range, or in the range of each IP family if the
 * Service has an ipFamilyPolicy. If a range is too small for that, admission chooses the addresses. */
static struct doc *with_addresses(struct doc *service, const struct system_options *options,
                                  unsigned place)
{
    record_list_auto struct record_list all = {0};
    bool dual = doc_path(service, "spec.ipFamilyPolicy").type == MP_STR;
    unsigned count = dual ? options->service_range_count : 1;
    for (unsigned i = 0; i < count; i++)
        if (place > service_range_size(options->service_ranges[i])) return service;
    for (unsigned i = 0; i < count; i++) {
        char text[IP_TEXT];
        ip_text(ip_range_at(options->service_ranges[i], place), text);
        if (!i) service = replace_field(service, FIELD_TEXT("spec.clusterIP", text));
        record_list_add(&all, FIELD_TEXT(NULL, text));
    }
    return replace_field(service, FIELD_LIST("spec.clusterIPs", &all));
}

struct doc *bootstrap_object_body(const struct bootstrap_object *o, const struct bootstrap_info *f)
{
    /* In Kubernetes, these come with add-ons. */
    bool is_add_on =
        o->place == SERVICE_PLACE_DNS || o->kind == kind_ingressclass || o->kind == kind_crd;
    if (is_add_on && f->options->leader_actors == LEADER_ACTORS_API_SERVER) return NULL;
    struct doc *body = o->make ? o->make(f, o->number) : doc_new(o->encoded.p, o->encoded.n);
    return body && o->place ? with_addresses(body, f->options, o->place) : body;
}
