#include "api/write/etcd_limit.h"

#include "api/encoding/seal.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "kube/protobuf/protobuf.h"
#include "proto/codec/json.h"
#include "proto/object/edit.h"

#include <inttypes.h>

struct etcd_limit etcd_limit;

/* Kubernetes stores built-in objects as protobuf, and custom resources as JSON. `body` replaces the command's. */
static size_t etcd_limit_measure(struct request *r, const struct command *c, struct doc *body,
                                 const struct object *old)
{
    buf_auto struct buf doc = BUF_INIT, encoded = BUF_INIT;
    struct object *o = object_new(
        ident_new(c->kind, c->ns, str_of(c->name)),
        c->kind == kind_secret ? seal_try_decrypt(r->api->options.seal_key, body) : doc_ref(body),
        doc_ref(c->status || !old ? c->status : old->status.form));
    object_put_doc(o, r->route.served, &doc);
    object_unref(o);
    if (c->kind->custom || !protobuf_encode(mp_read_buf(&doc), &encoded))
        json_write(mp_read_buf(&doc), &encoded);
    return encoded.len;
}

static bool etcd_limit_fits_without_owners(struct request *r, struct command *c,
                                           const struct object *old)
{
    if (!c->body || str_starts(http_header(r->x, "content-type"), "application/apply-patch"))
        return false;
    struct doc *unowned = edit_doc(c->body, "metadata.managedFields", (struct str){0});
    bool fits = etcd_limit_measure(r, c, unowned, old) <= etcd_limit.bytes;
    if (fits && etcd_limit.is_enforced) {
        doc_unref(c->body);
        c->body = doc_ref(unowned);
    }
    doc_unref(unowned);
    return fits;
}

bool etcd_limit_check(struct request *r, struct command *c, const struct object *old)
{
    if (!etcd_limit.bytes || c->dry_run || !r->x) return true;
    size_t bytes = etcd_limit_measure(r, c, c->body ? c->body : old->body, old);
    if (bytes <= etcd_limit.bytes || etcd_limit_fits_without_owners(r, c, old)) return true;
    mem_auto char *text =
        mem_printf("etcdserver: request is too large: the object has %zu bytes, and etcd's "
                   "--max-request-bytes is %" PRIu64 "%s",
                   bytes, etcd_limit.bytes,
                   etcd_limit.is_enforced
                       ? "; make the object smaller"
                       : " by default; Logship refuses it only if etcd is given that option");
    if (etcd_limit.is_enforced)
        reply_error(r, 500, NULL, "%s", text);
    else
        reply_warn(r, str_of(text));
    return !etcd_limit.is_enforced;
}
