#include "api/server/conversion.h"

#include "api/server/core_access.h"
#include "api/server/reply.h"
#include "base/mem.h"

struct conversion *conversion_new(const struct definition_version *to,
                                  struct object *const *objects, size_t count,
                                  void (*done)(struct conversion *c), void *data)
{
    struct conversion *c = mem_new(struct conversion);
    *c = (struct conversion){.to = to, .count = count, .done = done, .data = data};
    c->objects = mem_alloc((count + 1) * sizeof(struct object *));
    for (size_t i = 0; i < count; i++) c->objects[i] = object_ref(objects[i]);
    definition_ref(to->definition);
    return c;
}

void conversion_free(struct conversion *c)
{
    objects_free(c->objects, c->count);
    definition_unref(c->to->definition);
    definition_unref(c->asked);
    if (c->request) request_unref(c->request);
    mem_free(c);
}

bool request_converts(const struct request *r)
{
    const struct api *a = r->api->live ? r->api->live : r->api;
    return r->definition && r->definition->webhook.type == MP_MAP &&
           gate_has_feature(a->options.gate, FEATURE_EXTENSIONS);
}

bool request_must_convert(const struct request *r, const struct object *o)
{
    return request_converts(r) && conversion_is_needed(definition_of(r->route.kind), o);
}

/* Returns a reference to the current definition of a historical one, or NULL if no current one has a webhook. The
 * webhook address and CA in the historical definition may no longer work. */
static struct definition *present_definition(const struct api *live, const struct definition *d)
{
    for (unsigned i = 0; i < d->version_count; i++) {
        const struct definition_version *now =
            definitions_find(live->definitions, str_of(d->identity->group),
                             str_of(d->versions[i].served.version), str_of(d->identity->resource));
        if (now && now->definition->webhook.type == MP_MAP) return definition_ref(now->definition);
    }
    return NULL;
}

static void refuse_if_needed(struct conversion *c)
{
    for (size_t i = 0; i < c->count && !c->err.code; i++) {
        struct str source = conversion_source(c->to->definition, c->objects[i]);
        if (conversion_is_needed(c->to, c->objects[i]))
            error_set(&c->err, E_UNSUPPORTED,
                      "conversion webhooks are not called in a replay, so \"%s\" can only be read "
                      "in API version %.*s",
                      c->objects[i]->id->name, STR_ARGS(source));
    }
    c->done(c);
}

void request_start_conversion(struct request *r, struct conversion *c)
{
    struct api *live = r->api->live;
    struct converter *converter = (live ? live : r->api)->converter;
    c->request = request_ref(r);
    if (live) c->asked = present_definition(live, c->to->definition);
    if (converter)
        converter->convert(converter, c);
    else
        refuse_if_needed(c);
}

bool request_is_converted(struct conversion *c)
{
    struct request *r = c->request;
    if (r->x && c->err.code)
        reply_error(r, c->err.code == E_BUSY ? 429 : 500, NULL, "%s", c->err.text);
    return r->x && !c->err.code;
}

struct continuation {
    void (*then)(struct request *r, struct conversion *c);
};

static void request_converted(struct conversion *c)
{
    mem_auto struct continuation *next = c->data;
    if (request_is_converted(c)) next->then(c->request, c);
    conversion_free(c);
}

void request_convert(struct request *r, struct object *const *objects, size_t count,
                     void (*then)(struct request *r, struct conversion *c))
{
    struct continuation *next = mem_new(struct continuation);
    next->then = then;
    request_start_conversion(
        r, conversion_new(definition_of(r->route.kind), objects, count, request_converted, next));
}
