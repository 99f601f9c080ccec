/* /logship/masters lists and changes the cluster's masters. It requires a client certificate of the group
 * system:masters.
 *
 * GET lists the members. For each, it shows the address, whether it votes, and the revision up to which it has the data
 * (0 if it has none, or has not sent its status yet). It also shows whether this master votes.
 *
 * POST changes the membership. The leader makes the change, and other masters forward the request to it
 * (core/member_request.h). If no leader can make the change in time, the response is 503. A repeated request gets the
 * same response.
 *
 *   ?replace=m2             A new master replaces m2, which has lost its disk. `id` is the new master's ID.
 *   ?add=HOST:PORT          A new master joins, reachable at this address. `id` is the new master's ID.
 *   ?remove=m2              m2 leaves the cluster permanently.
 *   ?move=m2&to=HOST:PORT   m2 has this address from now on. */
#include "master/endpoints/endpoints.h"

#include "actors/system/gate_status.h"
#include "base/mem.h"
#include "master/core.h"
#include "master/core/member_request.h"
#include "net/tls/tls.h"
#include "proto/record/record.h"

#include <inttypes.h>
#include <stdio.h>

/* For each kind of change, the query parameter that requests it and the response field that confirms it. */
static const struct {
    const char *parameter, *result;
} verbs[] = {[MEMBER_REPLACE] = {.parameter = "replace", .result = "replaced"},
             [MEMBER_ADD] = {.parameter = "add", .result = "added"},
             [MEMBER_REMOVE] = {.parameter = "remove", .result = "removed"},
             [MEMBER_MOVE] = {.parameter = "move", .result = "moved"}};
enum { VERBS = COUNT_OF(verbs) };

/* A request that is passed to the core thread and back. */
struct masters_request {
    struct inbox_task task;
    const struct endpoints *edge;
    struct http_exchange *x; /* The HTTP exchange, or NULL once the client has disconnected. */
    /* The requested change. If its verb is 0, the request only lists the masters. */
    struct member_request change;
    bool votes;
    int status;
    char leader[32];
    struct record_list names;
    struct gate_status peer_status; /* The status that each master has reported about itself. */
    /* The Raft configuration of each master, in the same order as peer_status.members. */
    struct {
        bool votes;
        char address[PEER_ADDRESS_MAX];
    } seats[GATE_MEMBERS_MAX];
};

static int masters_http(int status)
{
    switch (status) {
    case 0:
    case E_EXISTS:
        return 200;
    case E_INVALID:
        return 400;
    case E_NOTFOUND:
        return 404;
    case E_CONFLICT:
    case E_FULL:
        return 409;
    default:
        return 503;
    }
}

static void masters_write(const struct masters_request *a, bool refused, struct buf *json)
{
    const struct member_request *c = &a->change;
    record_list_auto struct record_list members = {0};
    for (unsigned i = 0; i < a->peer_status.member_count; i++) {
        const struct gate_member *m = &a->peer_status.members[i];
        record_list_add(&members,
                        RECORD(FIELD_TEXT("name", m->name), FIELD_BOOL("up", m->up),
                               FIELD_BOOL("votes", a->seats[i].votes),
                               FIELD_TEXT("address", a->seats[i].address),
                               FIELD_UINT("revision", m->revision), FIELD_UINT("format", m->format),
                               FIELD_TEXT("build", m->build),
                               OMIT_EMPTY(FIELD_TEXT("host", m->host))));
    }
    mem_auto char *subject = mem_printf("m%" PRIu64, c->named ? c->named : c->member),
                  *by = mem_printf("m%" PRIu64, c->member);
    record_write_json(
        json, RECORD(FIELD_TEXT("leader", a->leader), FIELD_BOOL("votes", a->votes),
                     FIELD_LIST("masters", &a->names), FIELD_LIST("members", &members),
                     FIELD_IF(refused, FIELD_TEXT("message", c->err.text)),
                     FIELD_IF(!refused && c->verb,
                              FIELD_GROUP(FIELD_TEXT(verbs[c->verb].result, subject),
                                          FIELD_TEXT("by", by), FIELD_UINT("id", c->member)))));
    buf_putc(json, '\n');
}

static void masters_reply_result(struct inbox_task *n)
{
    struct masters_request *a = container_of(n, struct masters_request, task);
    buf_auto struct buf json = BUF_INIT;
    int http = masters_http(a->status);
    masters_write(a, http != 200, &json);
    if (a->x) {
        http_set_data(a->x, NULL, NULL);
        http_reply(a->x, http, "application/json", NULL, json.data, json.len);
    }
    record_list_free(&a->names);
    gate_status_free(&a->peer_status);
    mem_free(a->change.address);
    mem_free(a);
}

static void masters_answer(struct masters_request *a, int status)
{
    struct core *core = a->edge->core;
    struct quorum_status q = quorum_status(core->quorum);
    unsigned n = 0;
    a->status = status;
    a->votes = quorum_can_vote(core->quorum) &&
               quorum_seat(core->quorum, quorum_own_slot(core->quorum)).votes;
    core->gate.gate.status(&core->gate.gate, &a->peer_status);
    snprintf(a->leader, sizeof a->leader, "%s", core_member_name(core, q.leader_id));
    for (unsigned i = 1; i <= quorum_slots(core->quorum); i++) {
        struct quorum_seat seat = quorum_seat(core->quorum, i);
        if (!seat.member) continue;
        a->seats[n].votes = seat.votes;
        snprintf(a->seats[n++].address, sizeof a->seats[0].address, "%s", seat.address);
        record_list_add(&a->names, FIELD_TEXT(NULL, core_member_name(core, i)));
    }
    a->task.run = masters_reply_result;
    inbox_post(a->edge->home, &a->task);
}

static void masters_changed(struct member_request *change)
{
    struct masters_request *a = container_of(change, struct masters_request, change);
    masters_answer(a, change->status);
}

static void masters_on_core(struct inbox_task *n)
{
    struct masters_request *a = container_of(n, struct masters_request, task);
    if (a->change.verb)
        member_request_start(a->edge->core, &a->change);
    else
        masters_answer(a, 0);
}

static void masters_gone(struct http_exchange *x, void *data)
{
    (void)x;
    ((struct masters_request *)data)->x = NULL;
}

/* Parses the requested change from the query parameters. Returns false if they do not describe a valid change. */
static bool masters_read(struct http_exchange *x, struct member_request *r)
{
    struct str value = {0};
    for (unsigned i = MEMBER_REPLACE; i < VERBS && !value.n; i++) {
        value = http_param(x, verbs[i].parameter);
        r->verb = (enum member_verb)i;
    }
    struct str address = r->verb == MEMBER_ADD ? value : http_param(x, "to");
    bool needs_address = r->verb == MEMBER_ADD || r->verb == MEMBER_MOVE;
    if (!value.n || (needs_address && !address.n)) return false;
    if (needs_address) r->address = mem_strndup(address.p, address.n);
    if (r->verb == MEMBER_ADD) return true;
    if (*value.p == 'm') value.p++, value.n--;
    return str_to_u64(value, &r->named) && r->named;
}

void masters_endpoint_serve(struct request *request)
{
    const struct endpoints *edge = endpoints_of(request);
    int64_t now_s = gate_wall_s(request->api->options.gate);
    bool follows = request->api->options.gate->follows;
    struct http_exchange *x = request_lend_exchange(request);
    struct masters_request asked = {
        .task.run = masters_on_core, .edge = edge, .x = x, .change.done = masters_changed};
    bool post = str_is(http_method(x), "POST");
    if (!tls_peer_is_in(http_peer(x), "system:masters", now_s)) {
        plain_path_refuse(x, 403,
                          "this request requires a client certificate of the group system:masters");
        return;
    }
    if (follows) {
        plain_path_refuse(x, 503,
                          "this is a standby master. Ask a master of the leading site, or run "
                          "'logship site list'");
        return;
    }
    if (!post && !str_is(http_method(x), "GET")) {
        plain_path_refuse(x, 405, "use GET, or POST with ?replace=NAME");
        return;
    }
    if (post && !masters_read(x, &asked.change)) {
        mem_free(asked.change.address);
        plain_path_refuse(x, 400,
                          "?replace= must name a master, such as m2, and so must ?remove= and "
                          "?move=NAME&to=HOST:PORT; ?add= needs the new master's HOST:PORT");
        return;
    }
    struct masters_request *a = mem_new(struct masters_request);
    *a = asked;
    http_set_data(x, a, masters_gone);
    inbox_post(a->edge->core->inbox, &a->task);
}
