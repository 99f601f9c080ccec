/* Admission for custom resources with a conversion webhook. Each admission webhook or policy wants a particular API
 * version, so the object is converted before its turn if it is currently in another one. At the end, a mutated object
 * is converted back to the stored version. */
#include "api/webhooks/webhooks_internal.h"

#include "api/server/conversion.h"

/* Returns whether the conversion succeeded. If it failed, the request is denied. */
static bool is_converted(struct admission_call *v, const struct conversion *c)
{
    if (c->err.code && v->r->result.http < 400)
        result_refuse(&v->r->result, 500, "InternalError", "Internal error occurred: %s",
                      c->err.text);
    return !c->err.code;
}

static void convert(struct admission_call *v, const struct definition_version *to,
                    struct object *const *objects, size_t count, void (*done)(struct conversion *c),
                    void (*then)(struct admission_call *v))
{
    v->after_conversion = then;
    struct conversion *c = conversion_new(to, objects, count, done, v);
    /* Bypass the cache, because this command changes the objects and erasures do not reach this thread's cache. */
    c->once = true;
    v->w->converter->convert(v->w->converter, c);
}

static void go_on(struct conversion *c)
{
    struct admission_call *v = c->data;
    conversion_free(c);
    v->after_conversion(v);
}

static void on_shown(struct conversion *c)
{
    struct admission_call *v = c->data;
    if (is_converted(v, c))
        subject_show(&v->subject, &c->to->served, v->r->old ? c->objects[0] : NULL,
                     v->subject.latest ? c->objects[c->count - 1] : NULL);
    go_on(c);
}

bool admission_call_ensure_version(struct admission_call *v, const struct kind_version *version,
                                   void (*then)(struct admission_call *v))
{
    const struct subject *s = &v->subject;
    struct object *objects[2];
    size_t count = 0;
    if (!s->converts || s->shown == version) return true;
    if (v->r->old) objects[count++] = v->r->old;
    if (s->latest) objects[count++] = s->latest;
    convert(v, definition_of(version->kind), objects, count, on_shown, then);
    return false;
}

static void on_params(struct conversion *c)
{
    struct admission_call *v = c->data;
    struct policy_params *p = v->policies.items[v->policies.next].params;
    struct object **given = p->objects;
    p->objects = c->objects;
    c->objects = given;
    if (c->err.code) p->wrong = "the parameters could not be converted";
    go_on(c);
}

void admission_call_convert_params(struct admission_call *v, struct policy_params *p,
                                   void (*then)(struct admission_call *v))
{
    p->converted = true;
    convert(v, definition_of(p->version->kind), p->objects, p->count, on_params, then);
}

static void on_stored(struct conversion *c)
{
    struct admission_call *v = c->data;
    struct review *r = v->r;
    if (is_converted(v, c)) {
        doc_unref(r->body);
        doc_unref(r->status);
        r->body = doc_ref(c->objects[0]->body);
        r->status = doc_ref(c->objects[0]->status.form);
    }
    go_on(c);
}

void admission_call_convert_back(struct admission_call *v, void (*then)(struct admission_call *v))
{
    struct subject *s = &v->subject;
    const struct definition_version *to = conversion_version_of(s->definition, v->r->next);
    convert(v, to ? to : s->definition->storage, &s->latest, 1, on_stored, then);
}
