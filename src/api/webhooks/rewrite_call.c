/* Computes the new form of objects for a StorageVersionMigration (actors/controllers/storage_migration.c). */
#include "api/webhooks/webhooks_internal.h"

#include "actors/system/api_call.h"
#include "api/encoding/seal.h"
#include "api/server/conversion.h"
#include "base/mem.h"

struct rewrite {
    struct api_call *call;
    void (*done)(struct api_call *c);
};

/* These functions return a reference to the object to keep in the batch, or NULL to drop it. */
typedef struct object *rewrite_fn(const void *ctx, struct object *o, struct error *err);

static struct object *rewrite_with_body(const struct object *o, struct doc *body)
{
    return object_with_documents(o, body, doc_ref(o->status.form));
}

/* A Secret that cannot be decrypted is an error, because the migration would otherwise vouch for it. */
static struct object *rewrite_secret(const void *keys, struct object *o, struct error *err)
{
    struct object *clear = seal_decrypt(keys, o, err);
    if (!clear) return NULL;
    struct doc *body = seal_encrypt(keys, doc_ref(clear->body), o);
    object_unref(clear);
    if (!doc_equal(body, o->body)) return rewrite_with_body(o, body);
    doc_unref(body);
    return NULL;
}

/* Without a webhook, all versions have the same content. Only a version that an earlier webhook noted can be stale. */
static struct object *rewrite_version_note(const void *to, struct object *o, struct error *err)
{
    (void)err;
    return doc_path(o->body, "apiVersion").type != MP_END && conversion_is_needed(to, o)
               ? rewrite_with_body(o, conversion_set_api_version(doc_ref(o->body), to))
               : NULL;
}

static struct object *rewrite_select(const void *to, struct object *o, struct error *err)
{
    (void)err;
    return conversion_is_needed(to, o) ? object_ref(o) : NULL;
}

static void rewrite_each(struct api_call *c, rewrite_fn *one, const void *ctx)
{
    struct rewrite_request *batch = &c->rewrite;
    size_t kept = 0;
    for (size_t i = 0; i < batch->count; i++) {
        struct object *o = batch->objects[i], *next = one(ctx, o, &c->err);
        if (next) batch->objects[kept++] = next;
        object_unref(o);
    }
    batch->count = kept;
}

static void rewrite_converted(struct conversion *v)
{
    mem_auto struct rewrite *r = v->data;
    struct object **given = r->call->rewrite.objects;
    r->call->rewrite.objects = v->objects;
    v->objects = given;
    r->call->err = v->err;
    conversion_free(v);
    r->done(r->call);
}

void webhooks_rewrite(struct webhooks *w, struct api_call *c, void (*done)(struct api_call *c))
{
    struct rewrite_request *batch = &c->rewrite;
    struct definition *d = NULL;
    if (!batch->crd)
        rewrite_each(c, rewrite_secret, w->options.seal_key);
    else if (!definition_share(batch->crd, &d, &c->err))
        rewrite_each(c, d->webhook.type == MP_MAP ? rewrite_select : rewrite_version_note,
                     d->storage);
    if (d && d->webhook.type == MP_MAP && batch->count) {
        struct rewrite *r = mem_new(struct rewrite);
        *r = (struct rewrite){.call = c, .done = done};
        struct conversion *v =
            conversion_new(d->storage, batch->objects, batch->count, rewrite_converted, r);
        v->once = true;
        w->converter->convert(w->converter, v);
    } else {
        done(c);
    }
    definition_unref(d);
}
