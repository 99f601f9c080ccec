/* Serves /openapi/v2, which describes the whole API in one document, as JSON or protobuf. */
#include "api/discovery/handlers.h"
#include "api/discovery/openapi_internal.h"
#include "api/routing/api_services.h"
#include "api/server/legacy_setting.h"

#include <xxhash.h>

bool openapi_is_json(const struct media *m)
{
    return str_is(m->type, "application/json") || str_is(m->type, "application/*") ||
           str_is(m->type, "*/*");
}

/* Returns the response's media type, which is the first supported type that the client accepts, or NULL if there is
 * none. Clients request protobuf with a type that contains "@", but kubectl's parser rejects that type in a response.
 * Such a request is therefore answered with application/octet-stream. */
static const char *openapi_choose(struct str accept, enum openapi_document *out)
{
    static const struct {
        const char *requested, *answered;
    } forms[] = {
        {.requested = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf",
         .answered = "application/octet-stream"},
        {.requested = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf",
         .answered = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"},
    };
    struct media m;
    bool any = true;
    *out = OPENAPI_V2_JSON;
    for (; media_next(&accept, &m); any = false) {
        if (openapi_is_json(&m)) return "application/json";
        for (size_t i = 0; i < COUNT_OF(forms); i++)
            if (str_is(m.type, forms[i].requested)) {
                *out = OPENAPI_V2_PROTOBUF;
                return forms[i].answered;
            }
    }
    return any ? "application/json" : NULL;
}

bool openapi_check_method(struct request *r)
{
    struct str method = http_method(r->x);
    if (str_is(method, "GET") || str_is(method, "HEAD")) return true;
    reply_no_such_method(r);
    return false;
}

/* Lists the custom resources that are currently served. The arrays are allocated from the exchange, and their contents
 * are valid only until control returns to the event loop. */
static void openapi_crd_kinds(struct request *r, struct openapi_crd_kinds *out)
{
    const struct definitions *all = r->api->definitions;
    size_t size = 0, n = 0;
    for (size_t i = 0; i < definitions_count(all); i++)
        size += definitions_at(all, i)->version_count;
    struct openapi_kind *kinds = http_alloc(r->x, size * sizeof *kinds);
    for (size_t i = 0; i < definitions_count(all); i++) {
        const struct definition *d = definitions_at(all, i);
        for (unsigned v = 0; v < d->version_count; v++) {
            const struct definition_version *version = &d->versions[v];
            if (!version->is_served) continue;
            kinds[n++] =
                (struct openapi_kind){&version->served, version->list_kind, version->schema};
        }
    }
    *out = (struct openapi_crd_kinds){.kinds = kinds, .count = n};
}

static void openapi_add_others(struct request *r, struct openapi_crd_kinds *out)
{
    size_t count = api_services_count(r->api->api_services);
    struct mp *others = http_alloc(r->x, count * sizeof *others);
    for (size_t i = 0; i < count; i++) {
        const struct service_copy *copy =
            &api_services_at(r->api->api_services, i)->copies[SERVICE_OPENAPI_V2];
        if (!copy->content.len) continue;
        others[out->other_count++] = mp_whole(copy->content.data, copy->content.len);
        out->others_stamp =
            XXH3_64bits_withSeed(&copy->stamp, sizeof copy->stamp, out->others_stamp) | 1;
    }
    out->others = others;
}

void openapi_v2(struct request *r)
{
    enum openapi_document which;
    struct openapi_crd_kinds customs;
    if (!openapi_check_method(r)) return;
    const char *type = openapi_choose(http_header(r->x, "Accept"), &which);
    if (!type) {
        reply_error(r, 406, NULL, "only JSON and the protobuf form of OpenAPI can be served");
        return;
    }
    openapi_crd_kinds(r, &customs);
    openapi_add_others(r, &customs);
    customs.without_removed = !legacy_setting_is_enabled(r->api);
    struct openapi_text *text = openapi_cache_get(r, which, STR(""), STR(""), &customs);
    if (!openapi_cache_waits(r, openapi_v2)) openapi_send(r, text, type, openapi_revalidate);
}
