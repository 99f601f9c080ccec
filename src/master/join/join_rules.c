#include "master/join/join_rules.h"

#include "actors/objects/world/node_revocation.h"
#include "base/mem.h"
#include "base/printable.h"
#include "proto/object/condition.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"

#include <inttypes.h>
#include <sodium.h>

enum { DIGEST_TEXT = 2 * crypto_generichash_BYTES + 1 };

static struct str annotation(const struct object *o, const char *name)
{
    return o ? mp_str(mp_get(doc_path(o->body, "metadata.annotations"), name)) : (struct str){0};
}

static void token_digest(const struct join_token *t, struct str expires, const unsigned char *key,
                         char out[DIGEST_TEXT])
{
    buf_auto struct buf text = BUF_INIT;
    unsigned char digest[crypto_generichash_BYTES];
    buf_printf(&text, "logship join token %d %s %s ", t->master + t->follower, t->id, t->secret);
    buf_append(&text, expires.p, expires.n);
    crypto_generichash(digest, sizeof digest, (unsigned char *)text.data, text.len, key,
                       SEAL_KEY_BYTES);
    sodium_bin2hex(out, DIGEST_TEXT, digest, sizeof digest);
}

struct doc *join_token_body(const struct join_token *token, int64_t expires_s,
                            const struct seal_keys *keys)
{
    char expires[TIME_TEXT] = "", digest[DIGEST_TEXT];
    buf_auto struct buf body = BUF_INIT;
    if (expires_s) time_format_s(expires_s, expires);
    token_digest(token, str_of(expires), keys->keys[0], digest);
    record_write(
        &body, RECORD(FIELD_MAP("metadata", FIELD_MAP("annotations",
                                                      FIELD_TEXT(JOIN_ROLE, join_token_role(token)),
                                                      OMIT_EMPTY(FIELD_TEXT(JOIN_EXPIRES, expires)),
                                                      FIELD_TEXT(JOIN_DIGEST, digest))),
                      FIELD_TEXT("type", JOIN_TOKEN_TYPE)));
    return doc_from_buf(&body);
}

static bool token_is_known(const struct join_token *t, const struct join_state *s)
{
    struct str stored = annotation(s->token, JOIN_DIGEST);
    char digest[DIGEST_TEXT];
    if (stored.n != DIGEST_TEXT - 1 || s->token->deleted_s) return false;
    for (unsigned i = 0; i < s->keys->count; i++) {
        token_digest(t, annotation(s->token, JOIN_EXPIRES), s->keys->keys[i], digest);
        if (sodium_memcmp(digest, stored.p, stored.n) == 0) return true;
    }
    return false;
}

uint64_t join_token_member(const struct object *token)
{
    struct str name = annotation(token, JOIN_MEMBER);
    uint64_t id = 0;
    return name.n && str_to_u64((struct str){name.p + 1, name.n - 1}, &id) ? id : 0;
}

static bool member_is_removed(const struct join_state *s)
{
    uint64_t id = join_token_member(s->token);
    for (unsigned i = 0; i < GATE_MEMBERS_MAX; i++)
        if (s->masters->slots[i].id == id) return false;
    return id != 0;
}

static int decide_token(const struct join_request *q, const struct join_state *s,
                        struct join_plan *plan, struct error *err)
{
    const struct join_token *t = q->token;
    const char *option = t->follower ? " --standby" : t->master ? " --master" : "";
    struct str expires = annotation(s->token, JOIN_EXPIRES), key = annotation(s->token, JOIN_KEY),
               user = annotation(s->token, JOIN_USED_BY);
    if (!token_is_known(t, s))
        return error_set(err, E_DENIED,
                         "token %s is wrong, or was revoked. 'logship token create%s' on a master "
                         "prints a new one",
                         t->id, option);
    if (expires.n && time_parse_s(expires) <= s->now_s)
        return error_set(
            err, E_DENIED,
            "token %s has expired at %.*s. 'logship token create%s' on a master prints "
            "a new one",
            t->id, STR_ARGS(expires), option);
    if (t->master != (q->peer.n > 0) || t->follower != q->follows || (q->follows && q->wants_node))
        return error_set(err, E_DENIED, "token %s is for %s only", t->id,
                         t->follower ? "a standby master"
                         : t->master ? "a master"
                                     : "nodes");
    if (t->master && key.n && (!str_eq(key, q->key) || member_is_removed(s)))
        return error_set(err, E_DENIED,
                         "token %s works once, and was used by %.*s. 'logship token create%s' on a "
                         "master prints a new one",
                         t->id, STR_ARGS(user), option);
    plan->uses_token = t->master && !key.n;
    return 0;
}

/* Plans the membership change for a joining master. Sets *heir if the machine replaces a master that is down. */
static int decide_master(const struct join_request *q, const struct join_state *s,
                         struct join_plan *plan, bool *heir, struct error *err)
{
    const struct master_place *own = NULL, *there = NULL;
    for (unsigned i = 0; i < GATE_MEMBERS_MAX; i++) {
        const struct master_place *p = &s->masters->slots[i];
        if (p->id && p->id == q->id && s->data != JOIN_DATA_OTHER) own = p;
        if (p->id && str_is(q->peer, p->peer)) there = p;
    }
    /* A machine with a token may move an existing master to its own address only if that master is down and the
     * machine's data is certain to be that master's. */
    if (own && (own == there || !q->token || (!own->up && s->data == JOIN_DATA_OURS))) {
        plan->id = own->id;
        plan->verb = own == there ? 0 : MEMBER_MOVE;
        return 0;
    }
    if (!q->token)
        return error_set(err, E_DENIED,
                         "m%" PRIu64 " is no longer a master of this cluster. To join as a new "
                         "one, use a token from 'logship token create --master'",
                         q->id);
    if (there && there->up)
        return error_set(err, E_CONFLICT,
                         "m%" PRIu64
                         " already runs at %s: set --address to this machine's own address",
                         there->id, there->peer);
    *heir = there != NULL;
    plan->verb = there && there->votes ? MEMBER_REPLACE : MEMBER_ADD;
    plan->id = plan->verb == MEMBER_REPLACE ? there->id : 0;
    return 0;
}

/* Returns whether the joining master has the address of this Node, in which case the Node cannot be running on another
 * machine. */
static bool node_is_at(const struct object *node, struct str peer)
{
    if (!node || !peer.n) return false;
    mem_auto char *address = mem_strndup(peer.p, peer.n);
    struct str host = address_host(address);
    if (host.n && str_eq(annotation(node, JOIN_MASTER_ADDRESS), host)) return true;
    mp_each(it, status_path(node->status, "addresses"))
        if (mp_is(mp_get(it.value, "type"), "InternalIP") &&
            str_eq(mp_str(mp_get(it.value, "address")), host))
            return true;
    return false;
}

static bool node_is_live(const struct object *node)
{
    return node && mp_is(mp_get(status_condition(node->status, "Ready"), "status"), "True");
}

static int decide_name(const struct join_request *q, const struct join_state *s, bool heir,
                       struct join_plan *plan, struct error *err)
{
    bool invited = q->token || q->administrator;
    bool holds = str_eq(annotation(s->holder, JOIN_KEY), q->key);
    uint64_t epoch = 0;
    if (holds && !str_to_u64(annotation(s->holder, EPOCH_ANNOTATION), &epoch)) epoch = 0;
    if (holds && node_revocation_covers(s->revocation, epoch))
        return error_set(err, E_DENIED, NODE_REVOKED_ADVICE);
    if (!invited && (!holds || !s->node))
        return error_set(err, E_DENIED,
                         "the cluster has no node %.*s with this key: it was deleted, or joined "
                         "after the restored backup was taken. Run 'logship join' with a new token",
                         STR_ARGS(q->name));
    /* After a restore no key, or an outdated one, may be registered for the name; the node's certificate then proves
     * its claim. Only a joining master may displace a registered key that way. */
    bool returns = q->is_that_node && !node_revocation_covers(s->revocation, q->epoch) &&
                   (!s->holder || q->peer.n);
    bool reinstalled = node_is_at(s->node, q->peer) || (heir && !node_is_live(s->node));
    struct str released_key = annotation(s->node, JOIN_RELEASED_KEY);
    bool released = released_key.n && str_eq(released_key, annotation(s->holder, JOIN_KEY)) &&
                    !node_is_live(s->node);
    bool may_take = reinstalled || released || returns ||
                    (!s->holder && (q->has_listed_token || q->administrator));
    if (!holds && s->node && !may_take) {
        mem_auto char *removal = printable_command("kubectl delete node %.*s", STR_ARGS(q->name));
        return error_set(err, E_CONFLICT,
                         "the cluster has a node %.*s already. Choose another --name, or delete "
                         "the old node if this machine replaces it: %s",
                         STR_ARGS(q->name), removal);
    }
    plan->holds_name = !holds;
    return 0;
}

int join_decide(const struct join_request *q, const struct join_state *s, struct join_plan *out,
                struct error *err)
{
    struct join_plan plan = {0};
    bool heir = false;
    int rc = q->token ? decide_token(q, s, &plan, err) : 0;
    if (!rc && !q->token && (q->follows || (!q->administrator && (q->peer.n || !q->wants_node))))
        rc = error_set(err, E_DENIED, "a join token is required");
    if (!rc && q->cluster.n && !str_is(q->cluster, s->cluster))
        rc = error_set(err, E_CONFLICT,
                       "this machine has the files of another cluster, %.*s. To leave that "
                       "cluster, run 'logship reset' first",
                       STR_ARGS(q->cluster));
    if (!rc && q->seen.n && !str_is(q->seen, s->system_uid))
        rc = error_set(err, E_CONFLICT,
                       "this machine's node has the files of another cluster. To leave that "
                       "cluster, run 'logship reset' first");
    if (!rc && q->peer.n && !q->follows) rc = decide_master(q, s, &plan, &heir, err);
    if (!rc && q->wants_node) rc = decide_name(q, s, heir, &plan, err);
    if (!rc) *out = plan;
    return rc;
}
