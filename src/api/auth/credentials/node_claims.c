#include "api/auth/credentials/node_claims.h"

#include "actors/objects/world/node_revocation.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"

#define NODE_ISSUER "logship:nodes"

/* A token stays valid if its Node was created at most this long after the token was issued, because a new node gets its
 * first token shortly before its Node object is created. */
enum { LEEWAY_S = 60 };

void node_claims_username(const struct node_claims *c, struct buf *out)
{
    buf_printf(out, "system:node:%.*s", STR_ARGS(c->name));
}

void node_claims_write(const struct node_claims *c, struct buf *out)
{
    buf_auto struct buf user = BUF_INIT;
    node_claims_username(c, &user);
    record_write_json(out, RECORD(FIELD_ARRAY("aud", FIELD_TEXT(NULL, NODE_ISSUER)),
                                  OMIT_EMPTY(FIELD_UINT("epoch", c->epoch)),
                                  FIELD_INT("exp", c->expires_s), FIELD_INT("iat", c->issued_s),
                                  FIELD_TEXT("iss", NODE_ISSUER), FIELD_TEXT("node", c->name),
                                  FIELD_TEXT("sub", &user)));
}

bool node_claims_read(struct str json, struct buf *memory, struct node_claims *out)
{
    struct error err = {0};
    *out = (struct node_claims){0};
    buf_clear(memory);
    if (json_parse(json.p, json.n, memory, &err)) return false;
    struct mp root = mp_read_buf(memory);
    if (!mp_is(mp_get(root, "iss"), NODE_ISSUER)) return false;
    out->name = mp_str(mp_get(root, "node"));
    out->epoch = (uint64_t)mp_i64(mp_get(root, "epoch"), 0);
    out->issued_s = mp_i64(mp_get(root, "iat"), 0);
    out->expires_s = mp_i64(mp_get(root, "exp"), 0);
    return out->name.n && out->expires_s;
}

bool node_claims_are_valid(const struct node_claims *c, struct world *w, int64_t now_s)
{
    const struct object *node = world_get(w, kind_node, NULL, c->name);
    return node && now_s < c->expires_s && node->id->created_s <= c->issued_s + LEEWAY_S &&
           !node_is_revoked(w, c->name, c->epoch);
}
