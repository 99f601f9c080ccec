#include "api/write/owner_conversions.h"

#include "api/server/conversion.h"
#include "base/mem.h"
#include "kube/crd/served.h"

/* An apply needs four conversions for each other version that has managers, and an update two. */
enum { CONVERSIONS_MAX = 32 };

struct owner_conversion {
    const struct kind_version *from, *to;
    struct buf doc, converted;
};

struct owner_conversions {
    struct version_converter converter;
    struct object *shown;
    struct owner_conversion items[CONVERSIONS_MAX];
    /* The number of converted items. If `is_waiting` is set, items[count] is the missing one. */
    unsigned count;
    bool is_waiting; /* There was a cache miss. */
    bool has_failed; /* A conversion failed, so the webhook is not called again. */
    void (*again)(struct request *r, struct object *shown);
};

static struct mp conversions_look_up(struct version_converter *self,
                                     const struct kind_version *from, const struct kind_version *to,
                                     struct mp doc)
{
    struct owner_conversions *c = container_of(self, struct owner_conversions, converter);
    if (c->has_failed || c->is_waiting) return doc;
    for (unsigned i = 0; i < c->count; i++) {
        const struct owner_conversion *known = &c->items[i];
        if (known->from == from && known->to == to && str_eq(buf_str(&known->doc), doc.raw))
            return mp_read_buf(&known->converted);
    }
    if (c->count == CONVERSIONS_MAX) return doc;
    c->items[c->count] = (struct owner_conversion){.from = from, .to = to};
    mp_put(&c->items[c->count].doc, doc);
    c->is_waiting = true;
    return doc;
}

struct owner_conversions *owner_conversions_new(struct object *shown)
{
    struct owner_conversions *c = mem_new(struct owner_conversions);
    c->converter.convert = conversions_look_up;
    c->shown = object_ref(shown);
    return c;
}

void owner_conversions_free(struct owner_conversions *c)
{
    if (!c) return;
    for (unsigned i = 0; i < CONVERSIONS_MAX; i++) {
        buf_free(&c->items[i].doc);
        buf_free(&c->items[i].converted);
    }
    object_unref(c->shown);
    mem_free(c);
}

struct version_converter *owner_conversions_converter(struct owner_conversions *c)
{
    return c ? &c->converter : NULL;
}

bool owner_conversions_pending(const struct owner_conversions *c)
{
    return c && c->is_waiting;
}

/* `converted` is NULL if the conversion has failed. */
static void conversions_resume(struct owner_conversions *c, struct request *r,
                               const struct object *converted)
{
    struct owner_conversion *item = &c->items[c->count++];
    if (converted) served_put_doc(converted, item->to, &item->converted);
    c->has_failed = !converted;
    c->is_waiting = false;
    c->again(r, c->shown);
}

static void conversions_on_converted(struct conversion *v)
{
    if (v->request->x) conversions_resume(v->data, v->request, v->err.code ? NULL : v->objects[0]);
    conversion_free(v);
}

void owner_conversions_fetch(struct owner_conversions *c, struct request *r,
                             void (*again)(struct request *r, struct object *shown))
{
    const struct owner_conversion *item = &c->items[c->count];
    struct object_parts parts = {0};
    c->again = again;
    if (object_split(item->from->kind, mp_read_buf(&item->doc), &parts, NULL)) {
        conversions_resume(c, r, NULL);
        return;
    }
    struct doc *body = conversion_set_api_version(parts.body, definition_of(item->from->kind));
    struct object *o = object_with_documents(c->shown, body, parts.status);
    struct conversion *v =
        conversion_new(definition_of(item->to->kind), &o, 1, conversions_on_converted, c);
    object_unref(o);
    v->once = true;
    request_start_conversion(r, v);
}
