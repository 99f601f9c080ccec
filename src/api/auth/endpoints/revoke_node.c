/* Serves POST /logship/revoke-node?name=NODE, which makes all present credentials of a node invalid
 * (actors/objects/world/node_revocation.h). The masters write the Secret themselves, so that a node can give up its own
 * credentials, and so that no admission webhook on that node can prevent the write. */
#include "actors/objects/world/node_revocation.h"
#include "api/auth/authorize.h"
#include "api/auth/caller.h"
#include "api/auth/endpoints/handlers.h"
#include "api/server/core_access.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "proto/node/join_token.h"
#include "proto/record/record.h"
#include "proto/scalar/names.h"

#include <inttypes.h>

static struct str revoke_node_name(struct request *r)
{
    return http_param(r->x, "name");
}

static bool revoke_is_by_node(struct request *r)
{
    return !r->impersonates && str_starts(istr_str(r->user), NODE_USER_PREFIX) &&
           str_eq(istr_str(r->revocable.node), revoke_node_name(r));
}

static struct doc *revoke_body(uint64_t number)
{
    buf_auto struct buf body = BUF_INIT;
    mem_auto char *epoch = mem_printf("%" PRIu64, number);
    record_write(
        &body,
        RECORD(FIELD_MAP("metadata", FIELD_MAP("annotations", FIELD_TEXT(EPOCH_ANNOTATION, epoch))),
               FIELD_TEXT("type", REVOCATION_TYPE)));
    return doc_from_buf(&body);
}

static void revoke_stored(struct request *r, const struct result *result)
{
    buf_auto struct buf answer = BUF_INIT;
    if (result->http >= 300) {
        reply_error(r, result->http, NULL, "%s", result->message);
        return;
    }
    record_write(&answer, RECORD(FIELD_TEXT("revoked", revoke_node_name(r)),
                                 FIELD_UINT("revision", result->revision)));
    reply_doc(r, 200, mp_read_buf(&answer));
}

/* A Secret of another type that has taken the name is overwritten, because it must not keep a node in the cluster. */
static void revoke_found(struct request *r, struct fetch *f)
{
    const struct object *old = f->count ? f->objects[0] : NULL;
    const struct object *previous = node_revocation_name(old).n ? old : NULL;
    if (revoke_is_by_node(r) && node_revocation_covers(previous, r->revocable.epoch)) {
        reply_error(r, 401, NULL, "Unauthorized");
        return;
    }
    struct command *c = command_new(old ? COMMAND_UPDATE : COMMAND_CREATE, kind_secret,
                                    istr_of(REVOCATION_NAMESPACE), str_of(f->name), r->user);
    c->body = revoke_body(node_revocation_next_epoch(previous, gate_wall_ms(r->api->options.gate)));
    c->revision = old ? old->revision : 0;
    caller_record(r, STR("revoke"));
    request_command(r, c, revoke_stored);
}

void serve_revoke_node(struct request *r)
{
    struct str node = revoke_node_name(r);
    const char *invalid = name_check_dns_subdomain(node);
    const char *read_only = r->api->options.gate->read_only;
    mem_auto char *secret = mem_printf(REVOCATION_PREFIX "%.*s", STR_ARGS(node));
    if (!revoke_is_by_node(r) && (authorize_node(r).n || !authorize_is_cluster_admin(r)))
        reply_error(r, 403, NULL,
                    "only a cluster administrator or the node itself may revoke a node");
    else if (!str_is(http_method(r->x), "POST"))
        reply_no_such_method(r);
    else if (read_only)
        reply_error(r, 403, "Forbidden", "%s", read_only);
    else if (revoke_is_by_node(r) &&
             !gate_has_feature(r->api->options.gate, FEATURE_NODE_IDENTITIES))
        reply_error(r, 409, NULL,
                    "the masters are being upgraded, and the older ones would give this node "
                    "revoked credentials if it joined again");
    else if (invalid)
        reply_error(r, 400, NULL, "?name= must be the name of a node: %s", invalid);
    else
        fetch_start(r, kind_secret, STR(REVOCATION_NAMESPACE), str_of(secret), FRESH_LINEARIZABLE,
                    revoke_found);
}
