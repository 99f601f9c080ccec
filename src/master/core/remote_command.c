/* Commands that another master sent to this one as the leader: decide them and send back the
 * outcome.
 *
 * The other master sends a command again if it gets no answer, so copies may arrive after the
 * answer. The state machine remembers requests that were executed. A refused request must not be
 * executed by a late copy either. So a command names the term it was sent in, only the leader of
 * that term takes it, and within a term all copies get the answer of the first.
 *
 * An outcome that did not go through the log (a refusal, or nothing to change) was decided on this
 * master's state. If the master was deposed without knowing it, that state is old. So such an
 * outcome counts only after a read point, which proves that this master still led. */
#include "master/core/core_internal.h"

#include "actors/objects/command/review.h"
#include "base/mem.h"
#include "base/trace.h"
#include "proto/record/record.h"

enum { REFUSED_MAX = 4096 }; /* refusals that are kept for a term */

struct remote_command {
    struct list link; /* in remote_refused, if refused */
    struct core *core;
    uint64_t from, sequence, term;
    struct request_id request;
    struct command *command; /* that the actor system has; NULL: it has answered */
    bool refused;
    struct buf result; /* encoded */
};

bool result_is_undecided(const struct result *r)
{
    return r->http == 503 || r->http == 504;
}

bool core_leads_in(struct core *core, uint64_t term)
{
    struct quorum_status q = quorum_status(core->quorum);
    return q.leads && q.term == term;
}

bool result_needs_read_point(const struct command *c, const struct result *r)
{
    bool committed = c->actor && c->actor->persisting == c;
    return !committed && !c->dry_run && !result_is_undecided(r);
}

static void remote_command_tell(struct core *core, const struct remote_command *e, const char *what)
{
    buf_auto struct buf message = BUF_INIT;
    record_write(&message, FIELD_ARRAY(NULL, FIELD_TEXT(NULL, what), FIELD_UINT(NULL, e->sequence),
                                       FIELD_BYTES(NULL, e->result.data, e->result.len),
                                       FIELD_UINT(NULL, e->term)));
    quorum_send(core->quorum, e->from, buf_str(&message));
}

static void remote_command_reply(struct core *core, const struct remote_command *e)
{
    remote_command_tell(core, e, "result");
    core->answered_peer = true;
}

/* Webhooks may take longer than the other master waits for a leader. */
static bool remote_command_is_reviewed(const struct remote_command *e)
{
    return e->command && e->command->review && e->command->review->ticket.number;
}

static void remote_command_free(struct remote_command *e)
{
    struct core_gate *g = &e->core->gate;
    if (map_get(&g->remote_commands, &e->request, sizeof e->request) == e)
        map_del(&g->remote_commands, &e->request, sizeof e->request);
    if (e->refused) {
        list_remove(&e->link);
        g->remote_refused_count--;
    }
    buf_free(&e->result);
    mem_free(e);
}

static void remote_command_remember(struct remote_command *e)
{
    struct core_gate *g = &e->core->gate;
    e->refused = true;
    list_push(&g->remote_refused, &e->link);
    if (++g->remote_refused_count > REFUSED_MAX)
        remote_command_free(container_of(g->remote_refused.next, struct remote_command, link));
}

static void remote_command_confirmed(void *arg, int status)
{
    struct remote_command *e = arg;
    bool proved = !status && core_leads_in(e->core, e->term);
    if (!proved) {
        struct result r = {0};
        result_refuse(&r, 503, "ServiceUnavailable", "the leader changed, try again");
        buf_clear(&e->result);
        result_encode(&r, &e->result);
    }
    remote_command_reply(e->core, e);
    if (proved)
        remote_command_remember(e);
    else
        remote_command_free(e);
}

static void remote_command_done(struct command *c, const struct result *r)
{
    struct remote_command *e = c->data;
    e->command = NULL;
    result_encode(r, &e->result);
    if (result_needs_read_point(c, r)) {
        quorum_read(e->core->quorum, remote_command_confirmed, e);
        return;
    }
    remote_command_reply(e->core, e);
    remote_command_free(e);
}

static void remote_command_forget_earlier_terms(struct core_gate *g, uint64_t term)
{
    list_each_safe(it, &g->remote_refused)
    {
        struct remote_command *e = container_of(it, struct remote_command, link);
        if (e->term != term) remote_command_free(e);
    }
}

static void remote_command_begin(struct core *core, struct remote_command *e, struct command *c)
{
    struct remote_command *first =
        map_get(&core->gate.remote_commands, &e->request, sizeof e->request);
    if (first && first->term == e->term) {
        if (first->refused)
            remote_command_reply(core, first);
        else if (remote_command_is_reviewed(first))
            remote_command_tell(core, first, "reviewed");
        remote_command_free(e); /* if the first copy is still running, its answer is for all */
        command_free(c);
        return;
    }
    map_put(&core->gate.remote_commands, &e->request, sizeof e->request, e);
    c->done = remote_command_done;
    c->data = e;
    e->command = c;
    system_send(core->system, c);
}

void remote_command_receive(struct core *core, uint64_t from, uint64_t sequence, uint64_t term,
                            struct str bytes)
{
    struct command *c = NULL;
    struct error err = {0};
    struct result r = {0};
    struct remote_command *e = mem_new(struct remote_command);
    *e = (struct remote_command){.core = core, .from = from, .sequence = sequence, .term = term};
    if (!core_leads_in(core, term)) {
        result_refuse(&r, 503, "ServiceUnavailable", "this master does not lead in that term");
    } else if (command_decode(bytes, &c, &err)) {
        result_refuse(&r, 500, "InternalError",
                      "the leader cannot read a request that %s forwarded to it: %s. Run the same "
                      "build on all masters, or send the request to the leader",
                      core_member_name(core, from), err.text);
        trace_error("core", "%s", r.message);
    } else {
        e->request = c->request;
        remote_command_forget_earlier_terms(&core->gate, term);
        remote_command_begin(core, e, c);
        return;
    }
    result_encode(&r, &e->result);
    remote_command_reply(core, e);
    remote_command_free(e);
}
