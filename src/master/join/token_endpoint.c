#include "master/join/join_endpoint.h"

#include "api/admission/admit.h"
#include "api/auth/caller.h"
#include "api/server/core_access.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "master/endpoints/endpoints.h"
#include "master/join/join_rules.h"
#include "master/keys/keyring.h"
#include "master/keys/keys_endpoint.h"
#include "proto/record/record.h"

#include <sodium.h>
#include <stdio.h>

enum { NODE_TOKEN_MAX_S = 20 * 365 * 24 * 3600 };

struct token_job {
    struct gate_query query;
    struct keyring *keyring;
    struct request *request;
    struct join_token token;
    int64_t expires_s;
    struct doc *body;
};

static void token_job_free(void *state)
{
    struct token_job *j = state;
    doc_unref(j->body);
    sodium_memzero(j, sizeof *j);
    mem_free(j);
}

static void random_digits(char *out, size_t count)
{
    unsigned char bytes[JOIN_TOKEN_SECRET / 2];
    randombytes_buf(bytes, count / 2);
    sodium_bin2hex(out, count + 1, bytes, count / 2);
}

static void token_on_core(struct gate_query *q, struct system *s)
{
    struct token_job *j = container_of(q, struct token_job, query);
    struct keyring *k = j->keyring;
    const struct peer_status *own = &k->core->members.own;
    bool is_shared = own->cluster_address[0] &&
                     (!own->address_floats || members_address_holder(&k->core->members));
    (void)s;
    key_list_certificate_id(&k->authority.trusted, 0, j->token.authority);
    snprintf(j->token.address, sizeof j->token.address, "%s",
             is_shared ? own->cluster_address : own->api_address);
    j->body = join_token_body(&j->token, j->expires_s, &k->seal);
}

static void token_stored(struct request *r, const struct result *result)
{
    const struct join_token *t = &((struct token_job *)r->state)->token;
    buf_auto struct buf json = BUF_INIT;
    struct error err = {0};
    mem_auto char *text =
        mem_printf("%s.%s.%s.%s", join_token_role(t), t->id, t->secret, t->authority);
    if (result->http >= 300) error_set(&err, E_CLOSED, "%s", result->message);
    record_write_json(&json, RECORD(FIELD_TEXT("token", text), FIELD_TEXT("address", t->address)));
    keys_reply(r, &json, &err);
}

static void token_made(struct gate_query *q, int status)
{
    struct token_job *j = container_of(q, struct token_job, query);
    struct request *r = j->request;
    if (r->x && status) reply_error(r, 503, NULL, "this master is stopping");
    if (r->x && !status) {
        mem_auto char *name = mem_printf(JOIN_TOKEN_PREFIX "%s", j->token.id);
        struct command *c = command_new(COMMAND_CREATE, kind_secret, istr_of(JOIN_NAMESPACE),
                                        str_of(name), r->user);
        c->body = doc_ref(j->body);
        caller_record(r, STR("create"));
        admit_describe(r, (struct mp){0});
        c->requester = doc_ref(r->requester);
        request_command(r, c, token_stored);
    }
    request_unref(r);
}

void token_endpoint_serve(struct request *r)
{
    struct str role = http_param(r->x, "role");
    bool follower = str_is(role, "follower"), master = follower || str_is(role, "master");
    uint64_t seconds = 0;
    if (!r->masters || r->impersonates) {
        reply_error(r, 403, NULL,
                    "only members of the group system:masters may create join tokens, and not "
                    "through impersonation");
    } else if (!str_is(http_method(r->x), "POST")) {
        reply_no_such_method(r);
    } else if ((!master && !str_is(role, "node")) ||
               !str_to_u64(http_param(r->x, "seconds"), &seconds) || seconds > NODE_TOKEN_MAX_S) {
        reply_error(r, 400, NULL,
                    "specify ?role=node, master or follower, and &seconds= up to 20 years");
    } else if (master && (!seconds || seconds > JOIN_MASTER_TOKEN_MAX_S)) {
        reply_error(r, 400, NULL,
                    "a master token grants all keys of the cluster, so its lifetime can be at most "
                    "an hour");
    } else {
        struct token_job *j = mem_new(struct token_job);
        j->query = (struct gate_query){.on_core = token_on_core, .done = token_made};
        j->keyring = endpoints_of(r)->keyring;
        j->request = request_ref(r);
        j->token.master = master;
        j->token.follower = follower;
        j->expires_s = seconds ? gate_wall_s(r->api->options.gate) + (int64_t)seconds : 0;
        random_digits(j->token.id, JOIN_TOKEN_ID);
        random_digits(j->token.secret, JOIN_TOKEN_SECRET);
        r->state = j;
        r->state_free = token_job_free;
        api_query(r->api, &j->query, FRESH_ANY);
    }
}
